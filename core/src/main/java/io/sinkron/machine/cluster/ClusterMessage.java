package io.sinkron.machine.cluster;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.spi.Message;
import java.util.Collections;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Messages between nodes and their leader about leases, views and membership. Immutable. */
public sealed interface ClusterMessage extends Message {
    /** Lease messages use the control lane, because a delayed lease is a lost lease. */
    @Override
    default Lane lane() {
        return Lane.CONTROL;
    }

    /**
     * Asks the leader for a lease. It is also the node's sign of life and its request to join the view.
     *
     * @param sentAtNanos the sender's own clock; the lease counts from here
     * @param self the sender as it wants to appear in the view
     * @param installedEpoch the newest view that the sender has installed, as a member or not; a node that hasn't
     *     installed the leader's current view can't join the next one
     * @param reachesQueues whether the sender's external queue store has answered, in use or not
     * @param reachesMemory the same for the cache's external store, unless the sender waits for it to install a view
     */
    record LeaseRequest(
            long sentAtNanos, Member self, long installedEpoch, boolean reachesQueues, boolean reachesMemory)
            implements ClusterMessage {
        /** Creates a request of a node without external stores. */
        public LeaseRequest(long sentAtNanos, Member self, long installedEpoch) {
            this(sentAtNanos, self, installedEpoch, false, false);
        }

        /** Returns this request with the external stores that the sender has reached. */
        public LeaseRequest reaching(boolean queues, boolean memory) {
            return new LeaseRequest(sentAtNanos, self, installedEpoch, queues, memory);
        }
    }

    /**
     * The leader's answer to a {@link LeaseRequest}.
     *
     * @param incarnation from the request; an answer to an earlier start must not be judged by a later start's clock
     * @param sentAtNanos from the request
     * @param durationNanos how long the lease lasts, counted by the node from {@code sentAtNanos}; 0 for no lease,
     *     because the node is not in the view
     * @param clusterTimeMillis the leader's cluster time
     * @param epoch the current view's epoch at the leader
     * @param status the node's status in the group
     * @param latest the latest start of the node that the leader knows; above the request's if that has too low a
     *     number
     * @param allowsEarlyElection whether this start of the leader answers no reads by lease, so that voters may replace
     *     it when its connections close; from message version 2 on
     */
    record LeaseGrant(
            long incarnation,
            long sentAtNanos,
            long durationNanos,
            long clusterTimeMillis,
            long epoch,
            MemberStatus status,
            long latest,
            boolean allowsEarlyElection)
            implements ClusterMessage {
        /** Rejects a missing part. */
        public LeaseGrant {
            Objects.requireNonNull(status, "status");
        }

        /** Creates an answer that allows no early election. */
        public LeaseGrant(
                long incarnation,
                long sentAtNanos,
                long durationNanos,
                long clusterTimeMillis,
                long epoch,
                MemberStatus status,
                long latest) {
            this(incarnation, sentAtNanos, durationNanos, clusterTimeMillis, epoch, status, latest, false);
        }

        /** Returns this answer with the leader's word on early elections. */
        public LeaseGrant allowingEarlyElection(boolean allows) {
            return new LeaseGrant(
                    incarnation, sentAtNanos, durationNanos, clusterTimeMillis, epoch, status, latest, allows);
        }
    }

    /** A node's status in the group, as the leader knows it. */
    enum MemberStatus {
        /** The node is a member. */
        MEMBER,
        /**
         * The node is about to be removed. Its lease is not renewed, so it must save its data while the last lease
         * lasts.
         */
        LEAVING,
        /** The node is not a member: it was removed, or not added yet. */
        STRANGER
    }

    /**
     * Returns a lease, because the sender is about to stop. This start of the node serves nothing any more and never
     * will, so the others need not wait for the lease's end. Sent to the leader repeatedly, until a view without the
     * node is active.
     */
    record LeaseReturned(long incarnation) implements ClusterMessage {}

    /**
     * Asks another member of the view whether it still needs the sender, which is about to stop.
     *
     * @param epoch the epoch of the active view, in which the sender has no share of the ring
     */
    record StopRequest(long epoch) implements ClusterMessage {}

    /**
     * Allows the receiver to stop. Sent only if the sender acts by the view of this epoch or a later one, has no
     * request open at the receiver, and relies on no value that only the receiver holds.
     */
    record StopGranted(long epoch) implements ClusterMessage {}

    /**
     * Reports that the sender has installed the prepared view of this epoch. Sent to the leader at once and with each
     * {@link LeaseRequest}.
     */
    record ViewInstalled(long epoch) implements ClusterMessage {}

    /**
     * Tells a node that looks for a leader that it was removed. The leader tells only nodes that know it, and a node
     * that was down during its removal doesn't.
     *
     * @param incarnation the start of the receiver that has asked
     */
    record NotAMember(long incarnation) implements ClusterMessage {}

    /**
     * Asks the leader to change the group's members. The leader acts on a request at most once, and only in the named
     * term, because a late request must not undo a later decision.
     *
     * @param term the leader's term, as the sender knows it
     * @param attempt grows with every request of this start of the sender
     * @param voters the nodes to become voters, with transport addresses
     * @param learners the nodes to follow without a vote
     * @param removed the nodes to remove from the group
     */
    record ChangeMembers(
            long term,
            long attempt,
            SortedMap<NodeId, String> voters,
            SortedMap<NodeId, String> learners,
            SortedSet<NodeId> removed)
            implements ClusterMessage {
        /** Takes immutable copies. */
        public ChangeMembers {
            voters = Collections.unmodifiableSortedMap(new TreeMap<>(voters));
            learners = Collections.unmodifiableSortedMap(new TreeMap<>(learners));
            removed = Collections.unmodifiableSortedSet(new TreeSet<>(removed));
        }
    }

    /**
     * Asks the leader to transfer leadership. As with {@link ChangeMembers}, the leader acts on it at most once.
     *
     * @param term the leader's term, as the sender knows it
     * @param attempt grows with every request of this start of the sender
     * @param to the next leader; empty for any suitable voter
     */
    record HandOver(long term, long attempt, Optional<NodeId> to) implements ClusterMessage {
        /** Rejects a missing part. */
        public HandOver {
            Objects.requireNonNull(to, "to");
        }
    }

    /**
     * The leader's decision on a request.
     *
     * @param attempt from the request
     * @param verdict the decision
     * @param index a log index; a node that has committed up to it has seen the state that the verdict describes
     * @param detail an explanation for people; may be empty
     */
    record Decision(long attempt, Verdict verdict, long index, String detail) implements ClusterMessage {
        /** Rejects missing parts. */
        public Decision {
            Objects.requireNonNull(verdict, "verdict");
            Objects.requireNonNull(detail, "detail");
        }
    }

    /** Tells a member that looks for a leader the leader's address in the sender's log. */
    record LeaderAt(NodeId leader, String address) implements ClusterMessage {}

    /** Tells another member how many clients the sender serves. */
    record ServesClients(int clients) implements ClusterMessage {}

    /**
     * Tells another member, every second, that the sender reaches it and how the sender is.
     *
     * @param number grows with every pulse of this start of the sender
     * @param heard the nodes whose messages have reached the sender in the last seconds
     * @param slowDiskMillis how long the sender's disk takes for a write, if it is slow; otherwise 0
     */
    record Pulse(long number, SortedSet<NodeId> heard, long slowDiskMillis) implements ClusterMessage {
        /** Takes an immutable copy. */
        public Pulse {
            heard = Collections.unmodifiableSortedSet(new TreeSet<>(heard));
        }
    }

    /** The leader's decision on a request. */
    enum Verdict {
        /** The wanted state is reached already. */
        DONE,
        /** The change has begun or continues. */
        UNDERWAY,
        /** The change has not begun: the node to remove is still in the view and is leaving it. */
        DRAINING,
        /** No effect: this node doesn't lead, leads in another term, or can't act at the moment. */
        NOT_NOW,
        /** No effect: another change is in progress. */
        OTHER_CHANGE,
        /** No effect: a named node is not a member. */
        NO_SUCH_MEMBER,
        /** No effect, and a repetition won't have one either. */
        BAD_REQUEST
    }
}
