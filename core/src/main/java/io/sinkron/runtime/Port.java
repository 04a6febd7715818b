package io.sinkron.runtime;

import io.sinkron.Answer;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.Subscription;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.common.Command.CommandId;
import io.sinkron.node.Call;
import io.sinkron.node.NodeEffect;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The interface through which the lock, queue and cache services use their node: they make calls, and receive answers
 * and events.
 *
 * <p>Answers, and notices of lost locks and sessions, are delivered by one library thread at a time, in the order of
 * the log. The exception is an immediate refusal: see {@link #call}. The callbacks must neither block nor run
 * application code. Thread-safe.
 */
@NullMarked
public interface Port {
    /**
     * The answer to a successful request to acquire or downgrade a lock.
     *
     * @param id the id of the granted command; a release that names this id releases exactly this grant
     */
    record Grant(CommandId id, Answer answer) implements Answer {}

    /** Returns the id for a new call. It is above 0, and above all earlier ones. */
    long nextCall();

    /**
     * Makes a call.
     *
     * @param then receives the answer exactly once, by the call's deadline. It runs on the calling thread if the call
     *     is refused immediately
     */
    void call(Call call, Consumer<Answer> then);

    /** Cancels a call: it stops waiting, and a lock that it was granted is released. The call still gets an answer. */
    void cancel(long call);

    /** Sets the callback that is notified when a lock or a session is lost. */
    void onLoss(Consumer<NodeEffect.Loss> step);

    /** Subscribes a listener to the node's events. The listener runs on its own thread. */
    Subscription subscribe(Consumer<NodeEvent> listener);

    /** Returns the node's last known status. */
    NodeStatus status();

    /** Returns the problems that the node currently detects, the worst first. */
    List<Finding> findings();

    /** Adds a finding about a past event. The finding expires some minutes after the last such event. */
    void happened(Finding finding);

    /** Removes the finding with this code and subject, if there is one, without waiting for it to expire. */
    void resolved(FindingCode code, String subject);

    /** Records that a call was refused before it reached the node. */
    default void refused(ServiceKind service, Refusal.Overloaded refusal) {}

    /** Records how long a lock of this process was held. */
    void lockWasHeld(long nanos);

    /**
     * Returns a future that completes when the node has stopped; if a failure stopped the node, the future fails with
     * it.
     */
    CompletableFuture<Void> whenStopped();
}
