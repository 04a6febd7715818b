package io.sinkron.machine.cluster;

import io.sinkron.cluster.Member;
import io.sinkron.machine.cluster.ClusterMessage.LeaseGrant;
import io.sinkron.machine.cluster.ClusterMessage.LeaseRequest;
import io.sinkron.machine.cluster.ClusterMessage.LeaseReturned;
import io.sinkron.machine.cluster.ClusterMessage.MemberStatus;
import java.util.Optional;

/**
 * The member's side of node leases: requests the lease repeatedly and knows until when this node may act as an owner
 * and as a home. A lease counts from when this node <em>asked</em>, by its own monotonic clock, shortened by the drift
 * allowance. The leader counts from when it <em>answered</em>. So the lease ends here before the leader may consider it
 * over (C. Gray and D. Cheriton, "Leases", SOSP 1989).
 *
 * <p>Pure and single-threaded. Times are monotonic nanoseconds of this node.
 */
public final class LeaseHolder {
    private LeaseOptions options;
    private long askAtNanos;
    private long leaseEndNanos;
    private boolean asked;
    private long incarnation;
    private long firstAskedNanos;
    private long lastAskedNanos;
    private boolean isReturned;
    private boolean isWithheld;
    private boolean waitsForMemory;
    private long epochHeard = -1;
    private MemberStatus status = MemberStatus.MEMBER;
    private long placedByNanos;

    /** Creates a holder without a lease; its first request is due at once. */
    public LeaseHolder(LeaseOptions options, long now) {
        this.options = options;
        askAtNanos = now;
        leaseEndNanos = now;
    }

    /**
     * Returns a request for the leader, if one is due.
     *
     * @param self this node as it wants to appear in the view
     * @param installedEpoch the newest view that this node has installed, as a member or not
     */
    public Optional<LeaseRequest> poll(Member self, long installedEpoch, long now) {
        if (isReturned || now - askAtNanos < 0) {
            return Optional.empty();
        }
        askAtNanos = now + options.renewNanos();
        if (isWithheld) {
            return Optional.empty();
        }
        if (!asked) {
            asked = true;
            firstAskedNanos = now;
            placedByNanos = now;
        }
        lastAskedNanos = now;
        incarnation = self.incarnation();
        return Optional.of(new LeaseRequest(now, self, installedEpoch));
    }

    /** Sets other times from now on. The leader determines a lease's duration. */
    public void times(LeaseOptions times) {
        options = times;
    }

    /**
     * Makes the next request due now, because a leader has just become known, or a view has just taken this node in.
     */
    public void askSoon(long now) {
        askAtNanos = now;
    }

    /**
     * Makes the next request due now if it is nearly due, because this node is awake or sends to the leader anyway. A
     * request that travels with the answer to a heartbeat wakes neither node again.
     */
    public void askAlong(long now) {
        if (askAtNanos - now <= earlyNanos()) {
            askAtNanos = now;
        }
    }

    private long earlyNanos() {
        return options.renewNanos() / 4;
    }

    /** Returns how long a member counts a lease, from its request. */
    public long durationNanos() {
        return options.shortened(options.durationNanos());
    }

    /** Returns the longest round trip to the leader with which a lease can arrive before the previous one ends. */
    public long allowedRoundTripNanos() {
        return durationNanos() - (options.renewNanos() - earlyNanos());
    }

    /**
     * Takes an answer. An answer to an earlier start of this node, or to a request before {@link #dropped}, is ignored,
     * because its time has no meaning on this clock.
     *
     * @return whether a lease begins after a gap, so that everything held under an earlier lease is void
     */
    public boolean granted(LeaseGrant grant, long now) {
        boolean mine = asked
                && !isReturned
                && grant.incarnation() == incarnation
                && grant.sentAtNanos() - firstAskedNanos >= 0
                && lastAskedNanos - grant.sentAtNanos() >= 0;
        if (!mine) {
            return false;
        }
        epochHeard = Math.max(epochHeard, grant.epoch());
        if (grant.sentAtNanos() - placedByNanos >= 0) {
            placedByNanos = grant.sentAtNanos();
            status = grant.status();
        }
        if (grant.durationNanos() <= 0) {
            return false;
        }
        boolean wasValid = isValid(now);
        long end = grant.sentAtNanos() + options.shortened(grant.durationNanos());
        if (end - leaseEndNanos > 0) {
            leaseEndNanos = end;
        }
        return !wasValid && isValid(now);
    }

    /**
     * Takes a member's message that this start of the node is not a member of the group. The leader's answer to a later
     * request overrides it.
     */
    public void removed(long toIncarnation) {
        if (asked && toIncarnation == incarnation) {
            placedByNanos = lastAskedNanos;
            status = MemberStatus.STRANGER;
        }
    }

    /**
     * Returns this node's standing in the group, from the leader's answer to the latest answered request or from
     * {@link #removed}; {@link MemberStatus#MEMBER} before the first answer.
     */
    public MemberStatus status() {
        return status;
    }

    /** Sets whether this node can't install the current view before the external main memory has taken some values. */
    public void waitsForMemory(boolean waits) {
        waitsForMemory = waits;
    }

    /** Whether its requests must tell the leader that this node waits for the external main memory. */
    public boolean waitsForMemory() {
        return waitsForMemory;
    }

    /** Returns the newest epoch that a leader has told this node; -1 before its first answer. */
    public long epochHeard() {
        return epochHeard;
    }

    /** Returns when the lease ends, exclusive; in the past if there has been none. Compare by difference. */
    public long leaseEndNanos() {
        return leaseEndNanos;
    }

    /** Whether this node may act as an owner and as a home at this time. */
    public boolean isValid(long now) {
        // planted: view-01
        return !isReturned && now - leaseEndNanos < 0;
    }

    /** Returns when {@link #poll} or {@link #pollReturned} is next due. */
    public long deadline() {
        return askAtNanos;
    }

    /**
     * Gives up the lease and all future ones, because this node is about to stop. The caller must stop serving before
     * {@link #pollReturned} tells the leader.
     */
    public void returned(long now) {
        isReturned = true;
        askAtNanos = now;
    }

    /**
     * Returns the message that tells the leader about the returned lease, if it is due; none before {@link #returned}.
     */
    public Optional<LeaseReturned> pollReturned(long self, long now) {
        if (!isReturned || now - askAtNanos < 0) {
            return Optional.empty();
        }
        askAtNanos = now + options.renewNanos();
        return Optional.of(new LeaseReturned(self));
    }

    /**
     * Sets whether this node does without a lease, because it can't work. It then gives up the lease and asks for no
     * other, so the leader excludes it as it does a silent node.
     */
    public void withhold(boolean withholds) {
        isWithheld = withholds;
        if (withholds) {
            dropped();
        }
    }

    /** Gives up the lease at once, and any lease still to come for a request already sent. */
    public void dropped() {
        if (asked) {
            asked = false;
            leaseEndNanos = lastAskedNanos;
            askAtNanos = Math.max(askAtNanos - lastAskedNanos, 1) + lastAskedNanos;
        }
    }
}
