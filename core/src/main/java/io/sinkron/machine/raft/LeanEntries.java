package io.sinkron.machine.raft;

import io.sinkron.cluster.Configuration;
import io.sinkron.machine.raft.RaftMessage.CommitNotice;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;

/**
 * Announces the commit of the lean entries of one leadership ({@link Raft#proposeLean}). A follower that waits for one
 * gets a {@link CommitNotice} at once. The others learn it from the next append, or from a notice a little later.
 *
 * <p>If the leader and a waiting follower are a majority, the leader <em>offers</em> it the commit as soon as the
 * leader's own disk has the entry. The follower then applies the commit rule in the leader's place, when its disk has
 * the entry too. An offer is made only while every entry that isn't lean is committed. So it covers only commands of
 * this term under a committed membership, and the leader is the first to know the commit of any other entry.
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

    private long offered;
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

    /** Returns the highest index that a follower may have committed by itself. */
    long offered() {
        return offered;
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
        long known = peer.commitKnown();
        if (Math.min(peer.awaited(), lastLean) <= known) {
            return;
        }
        long sent = peer.next() - 1;
        long commit = Math.min(state.commitIndex(), sent);
        // planted: lean-02
        long held = Math.min(state.stream().durableIndex(), Math.min(sent, peer.awaited()));
        long offer = held > Math.max(commit, peer.offered()) && mayOffer(peer) ? held : 0;
        if (commit > known || offer > 0) {
            state.send(
                    peer.peer(),
                    new CommitNotice(state.term(), commit, offer, peer.server().identity()));
            peer.told(commit);
            peer.offer(offer);
            offered = Math.max(offered, offer);
        }
    }

    private boolean mayOffer(Progress peer) {
        Configuration members = state.configuration();
        // planted: lean-03
        boolean isMajority = members.agreed(voter -> voter.is(state.server()) || peer.is(voter) ? 1 : 0) > 0;
        return isMajority && members.isSettled() && lastOrdinary() <= state.commitIndex();
    }
}
