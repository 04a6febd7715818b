package io.sinkron.node.log;

import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Repeats an append that has overtaken its predecessor, once the predecessor arrives. Otherwise the follower would
 * reject all entries in flight, and on a saturated link their retransmission would double its lag. Raft sees only a
 * duplicated message. Pure.
 */
@NullMarked
public final class AppendOrder {
    private @Nullable AppendEntries early;

    /**
     * Notes an append that Raft has received, and returns the one to deliver again after it.
     *
     * @param lastIndex the end of the follower's log
     */
    public Optional<AppendEntries> received(AppendEntries append, long lastIndex) {
        if (append.entries().isEmpty()) {
            return Optional.empty();
        }
        AppendEntries kept = early;
        early = append.prevIndex() > lastIndex ? append : null;
        // The same term implies the same sender.
        boolean isNext = kept != null && kept.term() == append.term() && kept.prevIndex() == lastIndex;
        return Optional.ofNullable(isNext ? kept : null);
    }
}
