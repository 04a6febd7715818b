package io.sinkron.node;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.ServiceKind;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.CacheRequest.CacheRegion;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.Relay;
import io.sinkron.spi.StoredSnapshot;
import java.util.Objects;
import java.util.Optional;

/**
 * A request of a client in this process to its node. Each call is completed exactly once with an
 * {@link io.sinkron.Answer}, in a {@link NodeEffect.Complete}. A call that comes after its deadline is refused.
 * Immutable.
 */
public sealed interface Call extends Input {
    /** The call's number, chosen by the caller and unique within one incarnation. */
    long id();

    /** The deadline of the call, on the node's monotonic clock. */
    long deadlineNanos();

    /** Returns the service that the call belongs to. The few calls of the cluster itself count with the locks. */
    default ServiceKind service() {
        if (this instanceof Queue || this instanceof ListQueues) {
            return ServiceKind.QUEUES;
        }
        return this instanceof Cache ? ServiceKind.CACHES : ServiceKind.LOCKS;
    }

    /**
     * A replicated command. It completes when this node applies it; a waiting acquire completes when it is granted or
     * its wait ends.
     *
     * @param waitNanos how long an acquire may wait, counted from now on this node's clock; 0 if it doesn't wait
     * @param isEssential whether overload must not hold the command back, because a job would miss its tick
     */
    record Replicate(long id, long deadlineNanos, CommandBody command, long waitNanos, boolean isEssential)
            implements Call {
        /** Creates a call that overload treats as its command's type demands. */
        public Replicate(long id, long deadlineNanos, CommandBody command, long waitNanos) {
            this(id, deadlineNanos, command, waitNanos, false);
        }

        /** Rejects a missing command. */
        public Replicate {
            Objects.requireNonNull(command, "command");
        }
    }

    /**
     * Extends a session, at the leader. Completed with {@link io.sinkron.machine.lock.LockAnswer.SessionOpened} or a refusal.
     */
    record KeepAlive(long id, long deadlineNanos, String session) implements Call {}

    /**
     * A request to a queue.
     *
     * @param relay identifies a call that a member makes for a client process; empty for its own calls
     */
    record Queue(long id, long deadlineNanos, String queue, QueueRequest request, Optional<Relay> relay)
            implements Call {
        /** Creates a call of this process. */
        public Queue(long id, long deadlineNanos, String queue, QueueRequest request) {
            this(id, deadlineNanos, queue, request, Optional.empty());
        }

        /** Whether the call certainly stores new messages and does nothing else. */
        public boolean isOnlyAdding() {
            return request.isOnlyAdding() && relay.map(Relay::attempt).orElse(1) == 1;
        }
    }

    /**
     * Lists queues and their sizes, in order of their names.
     *
     * @param after lists the queues behind this name; empty to begin with the first
     * @param limit the most queues to return
     */
    record ListQueues(long id, long deadlineNanos, String after, int limit) implements Call {}

    /** A request to the cache. */
    record Cache(long id, long deadlineNanos, CacheRequest request) implements Call {}

    /**
     * Declares a region of this node's cache table, or changes its limits. Needs no cluster. Completed with
     * {@link CacheRegion.Changed} or a refusal.
     */
    record DeclareRegion(long id, long deadlineNanos, CacheRegion region) implements Call {
        /** Rejects a missing region. */
        public DeclareRegion {
            Objects.requireNonNull(region, "region");
        }
    }

    /**
     * Removes the region of a named cache from this node's table, with its lines. Completed with
     * {@link CacheRegion.Changed}.
     */
    record RemoveRegion(long id, long deadlineNanos, String name) implements Call {
        /** Rejects a missing name. */
        public RemoveRegion {
            Objects.requireNonNull(name, "name");
        }
    }

    /** Runs a read-only lock command on this node's own copy of the lock table; it may be stale. */
    record ReadStale(long id, long deadlineNanos, io.sinkron.machine.lock.LockCommand command) implements Call {}

    /**
     * Changes the members of the group. Completed with {@link io.sinkron.machine.cluster.ClusterAnswer.MembersChanged}
     * when this node knows that the change is committed and finished, or with a refusal.
     *
     * @param isRepeated whether a client process has asked for this change at another member before
     */
    record Reconfigure(long id, long deadlineNanos, MembershipChange change, boolean isRepeated) implements Call {
        /** Creates a first attempt. */
        public Reconfigure(long id, long deadlineNanos, MembershipChange change) {
            this(id, deadlineNanos, change, false);
        }

        /** Rejects a missing change. */
        public Reconfigure {
            Objects.requireNonNull(change, "change");
        }
    }

    /**
     * Transfers leadership. Completed with {@link io.sinkron.machine.cluster.ClusterAnswer.LeaderIs} when this node
     * knows the new leader, or with a refusal.
     *
     * @param to the node that becomes the leader; empty for any voter except the present leader
     */
    record TransferLeadership(long id, long deadlineNanos, Optional<NodeId> to) implements Call {
        /** Rejects a missing part. */
        public TransferLeadership {
            Objects.requireNonNull(to, "to");
        }
    }

    /**
     * Asks for a snapshot with all that this node has applied. Completed with {@link Taken} or a refusal.
     */
    record TakeSnapshot(long id, long deadlineNanos) implements Call {
        /** The node's latest snapshot. The node closes its content when a later one replaces it. */
        public record Taken(StoredSnapshot snapshot) implements Answer {}
    }
}
