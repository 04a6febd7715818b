package io.sinkron.node.log;

import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Buffers {@code AppendEntries} messages that reach a follower out of order, and delivers them to Raft again once the
 * missing entries have arrived. Otherwise the leader would have to resend all entries in flight, which on a saturated
 * link would double the follower's lag. Redelivery is safe, because to Raft it only looks like a duplicated message.
 * Uses no threads, clocks or I/O.
 */
@NullMarked
public final class AppendOrder {
    /**
     * The most messages that are buffered. Beyond that, the one with the highest index is dropped, and the leader
     * resends it.
     */
    private static final int MAX_APPENDS = 64;

    /**
     * The buffered messages, by {@code prevIndex}. They don't overlap, so the leader's limit on entries in flight also
     * bounds their total size.
     */
    private final NavigableMap<Long, AppendEntries> early = new TreeMap<>();

    /**
     * Called after Raft has processed an append. Buffers the append if entries before it are missing, and returns the
     * buffered append that now continues the log, if any. The caller must deliver that one to Raft, and then pass it to
     * this method too. An append without entries is ignored.
     *
     * @param lastIndex the index of the last entry in the follower's log
     */
    public Optional<AppendEntries> received(AppendEntries append, long lastIndex) {
        if (append.entries().isEmpty()) {
            return Optional.empty();
        }
        // A term has only one leader, so there is no need to compare the senders as well.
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
