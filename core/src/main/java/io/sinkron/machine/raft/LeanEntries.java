package io.sinkron.machine.raft;

import io.sinkron.machine.raft.RaftMessage.CommitNotice;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;

/**
 * Announces the commit of the lean entries of one leadership ({@link Raft#proposeLean}). A follower that waits for one
 * gets a {@link CommitNotice} at once. The others learn it from the next append, or from a notice a little later.
 * Single-threaded.
 */
@NullMarked
final class LeanEntries {
    /** How long after a proposal all followers count as waiting for it. Bounds the lag of listeners and stale reads. */
    static final long LINGER_NANOS = 10_000_000;

    private final RaftState state;
    private long lastLean;
    /** The entry before the run of lean entries that ends at {@link #lastLean}. */
    private long beforeRun;

    private boolean isLingering;
    private long lingerDeadline;

    LeanEntries(RaftState state) {
        this.state = state;
    }

    /** Marks the last entry of the log as lean. */
    void appended() {
        long index = state.log().lastIndex();
        beforeRun = lastOrdinary(index - 1);
        lastLean = index;
        if (!isLingering) {
            isLingering = true;
            lingerDeadline = state.now() + LINGER_NANOS;
        }
    }

    /** Returns the index of the last entry that isn't lean; at least that of the term's first entry. */
    long lastOrdinary() {
        return lastOrdinary(state.log().lastIndex());
    }

    private long lastOrdinary(long end) {
        return end == lastLean ? beforeRun : end;
    }

    /** Returns the earlier of this time and the one at which {@link #tick} is needed. */
    long deadline(long other) {
        return isLingering && lingerDeadline - other < 0 ? lingerDeadline : other;
    }

    /** Lets time pass. Returns whether there may be notices to send. */
    boolean tick(Collection<Progress> peers) {
        if (!isLingering || state.now() - lingerDeadline < 0) {
            return false;
        }
        isLingering = false;
        peers.forEach(peer -> peer.awaits(lastLean));
        return true;
    }

    /** Sends a notice if the follower waits for a lean entry and there is news about the entries sent to it. */
    void announce(Progress peer) {
        long commit = Math.min(state.commitIndex(), peer.next() - 1);
        if (Math.min(commit, Math.min(peer.awaited(), lastLean)) > peer.commitTold()) {
            state.send(peer.peer(), new CommitNotice(state.term(), commit));
            peer.told(commit);
        }
    }
}
