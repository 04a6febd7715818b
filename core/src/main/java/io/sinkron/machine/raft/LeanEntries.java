package io.sinkron.machine.raft;

import io.sinkron.machine.raft.RaftMessage.CommitNotice;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;

/**
 * Tells followers when the lean entries of one leader's term are committed. A <em>lean</em> entry
 * ({@link Raft#proposeLean}) saves messages, because only the followers that wait for it get a {@link CommitNotice} at
 * once. The others learn of the commit from the next append, or from a notice a little later. Single-threaded.
 */
@NullMarked
final class LeanEntries {
    /**
     * The maximum time from the proposal of a lean entry until all followers are treated as waiting for its commit.
     * This limits how far event listeners and stale reads on followers lag behind.
     */
    static final long LINGER_NANOS = 10_000_000;

    private final RaftState state;
    private long lastLean;
    /** The index of the entry just before the consecutive lean entries that end at {@link #lastLean}. */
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

    /** Returns the index of the last entry that isn't lean. The first entry of a term is never lean. */
    long lastOrdinary() {
        return lastOrdinary(state.log().lastIndex());
    }

    private long lastOrdinary(long end) {
        return end == lastLean ? beforeRun : end;
    }

    /** Returns the time at which {@link #tick} must be called, or {@code other} if that is earlier. */
    long deadline(long other) {
        return isLingering && lingerDeadline - other < 0 ? lingerDeadline : other;
    }

    /**
     * Marks all followers as waiting for the last lean entry, once {@link #LINGER_NANOS} has passed. Returns whether it
     * did so, in which case there may be notices to send.
     */
    boolean tick(Collection<Progress> peers) {
        if (!isLingering || state.now() - lingerDeadline < 0) {
            return false;
        }
        isLingering = false;
        peers.forEach(peer -> peer.awaits(lastLean));
        return true;
    }

    /**
     * Sends the follower a {@link CommitNotice} if it hasn't yet been told of a commit that it waits for. The notice
     * covers only entries that were already sent to the follower.
     */
    void announce(Progress peer) {
        long commit = Math.min(state.commitIndex(), peer.next() - 1);
        if (Math.min(commit, Math.min(peer.awaited(), lastLean)) > peer.commitTold()) {
            state.send(peer.peer(), new CommitNotice(state.term(), commit));
            peer.told(commit);
        }
    }
}
