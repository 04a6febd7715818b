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
 * All that locks and queues know of their node: calls go in, answers and events come out. Only data passes, so the node
 * may as well be in another process. Answers and losses arrive on one thread of the library, in the order of the log;
 * the steps that take them must neither block nor run code of the application. Thread-safe.
 */
@NullMarked
public interface Port {
    /**
     * The answer to an acquire or a downgrade that was granted.
     *
     * @param id the command that was granted; releasing by it gives back exactly this grant
     */
    record Grant(CommandId id, Answer answer) implements Answer {}

    /** Returns the id for a new call. It is above 0, and above all earlier ones. */
    long nextCall();

    /**
     * Makes a call.
     *
     * @param then gets the answer, once and by the call's deadline; on the calling thread if the call is refused at once
     */
    void call(Call call, Consumer<Answer> then);

    /** Ends a call's wait, and gives back a lock that it was granted. The call is answered all the same. */
    void cancel(long call);

    /** Sets the step that takes losses of locks and sessions. */
    void onLoss(Consumer<NodeEffect.Loss> step);

    /** Subscribes a listener to the node's events. It gets a thread of its own. */
    Subscription subscribe(Consumer<NodeEvent> listener);

    /** Returns the node's last known status. */
    NodeStatus status();

    /** Returns what is wrong at present, the worst first. */
    List<Finding> findings();

    /** Lists a finding about a past event. It ends by itself, some minutes after the last such event. */
    void happened(Finding finding);

    /** Ends a finding before its time, if it is listed. */
    void resolved(FindingCode code, String subject);

    /** Records that a call was refused before it reached the node. */
    default void refused(ServiceKind service, Refusal.Overloaded refusal) {}

    /** Records how long a lock of this process was held. */
    void lockWasHeld(long nanos);

    /** Returns a future that completes when the node has stopped; it fails with the reason if the node had to stop. */
    CompletableFuture<Void> whenStopped();
}
