package io.sinkron.node.log;

import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Repeats appends that have overtaken their predecessors, once the gap is closed. Otherwise the follower would
 * reject all entries in flight, and on a saturated link their retransmission would double its lag. Raft sees only
 * duplicated messages. Pure.
 */
@NullMarked
public final class AppendOrder {
    /** Beyond this number, the farthest append is dropped, and the leader sends it again. */
    private static final int MAX_APPENDS = 64;

    /** By their previous index. They don't overlap, so the leader's window limits their size. */
    private final NavigableMap<Long, AppendEntries> early = new TreeMap<>();

    /**
     * Notes an append that Raft has received, and returns the one to deliver again after it. Call this method for the
     * returned append as well.
     *
     * @param lastIndex the end of the follower's log
     */
    public Optional<AppendEntries> received(AppendEntries append, long lastIndex) {
        if (append.entries().isEmpty()) {
            return Optional.empty();
        }
        // The same term implies the same sender.
        early.values()
                .removeIf(
                        kept -> kept.term() != append.term() || kept.prevIndex() < lastIndex || overlap(kept, append));
        if (append.prevIndex() > lastIndex) {
            early.put(append.prevIndex(), append);
        }
        if (early.size() > MAX_APPENDS) {
            early.pollLastEntry();
        }
        return Optional.ofNullable(early.remove(lastIndex));
    }

    private static boolean overlap(AppendEntries one, AppendEntries other) {
        long distance = other.prevIndex() - one.prevIndex();
        return distance < one.entries().size() && -distance < other.entries().size();
    }
}
