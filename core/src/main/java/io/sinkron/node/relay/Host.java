package io.sinkron.node.relay;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.machine.cache.Lender;
import io.sinkron.node.Call;
import io.sinkron.node.state.ReplicatedState;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The operations that the classes in this package need from the member on which they serve clients. */
@NullMarked
public interface Host {
    /** Returns this member's copy of the replicated state, which may lag behind the leader's. */
    ReplicatedState state();

    /** Returns the cluster's members, including those that are being added. */
    Set<NodeId> members();

    /** Returns the member's estimate of the cluster time. */
    long clusterMillis();

    /** Returns why the member can't serve clients at present, for example because it is stopping; empty if it can. */
    Optional<String> objection();

    /** Forwards a command to the leader, without retrying if it is lost. */
    void propose(Bytes command);

    /**
     * Makes a call on behalf of a client. The call's id must be negative, which routes the answer to
     * {@code Outputs.Clients.completed}.
     */
    void call(Call call);

    /** Returns the component that serves the clients' cache calls and tracks their copies of cache entries. */
    Lender lender();

    /** Cancels a waiting call, such as a receive that is waiting for messages. */
    void cancel(long call);

    /**
     * Reports that the member no longer waits for a client to confirm a call's answer: see
     * {@link io.sinkron.machine.queue.QueueBroker#confirm}. {@code hasArrived} is true if the client has confirmed the
     * answer.
     */
    void confirm(long call, boolean hasArrived);
}
