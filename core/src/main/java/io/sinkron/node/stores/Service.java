package io.sinkron.node.stores;

import io.sinkron.NodeId;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.node.Call;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.spi.Message;
import org.jspecify.annotations.NullMarked;

/**
 * The queues or the cache, as one member runs them. A service handles the queues or keys that the hash ring assigns to
 * this member, and keeps their data in a store. The ring is derived from the <em>view</em>, the list of serving
 * members; a new view is first <em>prepared</em>, and becomes <em>active</em> once all its members are ready.
 *
 * <p>An implementation wraps a state machine, and turns its effects into {@code NodeEffect}s and {@code StoreRequest}s.
 * {@link Services} decides when it may serve. Uses no threads, clocks or I/O.
 */
@NullMarked
interface Service {
    /** Starts a call. Returns false if the call is not meant for this service. */
    boolean call(Call call, long now);

    /** Cancels a call at its caller's request. Does nothing if the call is not one of this service's. */
    void cancel(long call, long now);

    /** Processes a message from a peer. Returns false if the message is not meant for this service. */
    boolean receive(NodeId from, Message message, long now);

    /** Called when a new view has been prepared but is not active yet. The view is in {@code state}. */
    void viewPrepared(ReplicatedState state, long now);

    /**
     * Called when a view has become active. From then on, {@code ring} decides which member serves each queue or key.
     */
    void viewActive(ReplicatedState state, Ring ring, long now);

    /** Starts or stops serving, as when the member gains or loses its lease. */
    void lease(boolean canServe, long now);

    /** Called with the current replicated state at the end of an iteration of the event loop. */
    void applied(ReplicatedState state);

    void tick(long now);

    /** Returns when {@link #tick} is next needed. */
    long deadline();

    /** Performs the pending effects of the wrapped state machine. Returns false if there were none. */
    boolean perform(long now);

    /**
     * Prepares for the node's shutdown: refuses new calls, ends waiting calls, and saves data that only this node has.
     */
    void close(long deadline, long now);

    /**
     * Whether this service has no work left that delays a shutdown. For the queues, that means no unanswered requests.
     * For the cache, it means no unsaved writes, and no copies from this node that clients may still read.
     */
    boolean isIdle();

    /** Whether this service still depends on the given node, which should then delay its shutdown. */
    boolean needs(NodeId node);

    /** Fails the open calls, because this node has been removed from the cluster. */
    void leave(long now);
}
