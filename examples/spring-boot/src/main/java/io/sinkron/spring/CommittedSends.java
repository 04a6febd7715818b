package io.sinkron.spring;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.common.Limits;
import io.sinkron.logging.Log;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.runtime.Failures;
import io.sinkron.runtime.RevocableFuture;
import io.sinkron.runtime.SystemPlatform;
import io.sinkron.service.queue.TypedQueue;
import io.sinkron.spring.UnsentMessagesException.Unsent;
import io.sinkron.spring.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Sends a transaction's messages after its commit. It retries even a refusal that is not retryable, because an operator
 * can raise the queue's bound. Each queue gets its messages in order, and one that refuses doesn't hold up the others.
 * An interrupt doesn't end the wait. One thread may add messages while another sends.
 */
@NullMarked
final class CommittedSends {
    private static final Log LOG = Log.of(QueueSender.class);
    private static final long PAUSE_NANOS = Duration.ofMillis(200).toNanos();

    /**
     * An attempt has the longest timeout, because an overloaded node refuses the calls that it can't finish in time.
     * Within that time, the node itself repeats the call after a failover.
     */
    private static final CallOptions ATTEMPT = CallOptions.DEFAULT.within(Duration.ofMillis(Limits.MAX_CALL_MILLIS));

    private final SendAdmission admission;
    private final Queue<Send> sends = new ConcurrentLinkedQueue<>();
    private long progressNanos;
    private boolean isNodeClosed;
    private boolean hasStopped;
    private boolean hasWarned;
    private @Nullable Throwable lastFailure;

    private static final class Send {
        final Unsent content;
        final Supplier<CompletableFuture<?>> attempt;
        boolean isInvalid;

        Send(MessageQueue<Bytes> queue, Message<Bytes> message) {
            content = new Unsent(queue.name(), message);
            // The queue has another class if a test has mocked or simulated the node.
            attempt = queue instanceof TypedQueue<Bytes> real
                    ? real.repeatableSend(message, ATTEMPT)
                    : () -> queue.sendAsync(message, ATTEMPT);
        }
    }

    CommittedSends(SendAdmission admission) {
        this.admission = admission;
    }

    void add(MessageQueue<Bytes> queue, Message<Bytes> message) {
        sends.add(new Send(queue, message));
    }

    CommittedSends addAll(CommittedSends later) {
        sends.addAll(later.sends);
        return this;
    }

    boolean hasMessageFor(String queue) {
        return sends.stream()
                .anyMatch(send -> !send.isInvalid && send.content.queue().equals(queue));
    }

    boolean isEmpty() {
        return sends.isEmpty();
    }

    /**
     * Sends the messages, and keeps those that remain.
     *
     * @param patience how long the sends may make no progress
     * @param mustGoOn whether to keep sending even after that time
     */
    void run(Duration patience, BooleanSupplier mustGoOn) {
        BooleanSupplier hasGivenUp = () -> {
            hasStopped |= isNodeClosed
                    || (System.nanoTime() - progressNanos > patience.toNanos() && !mustGoOn.getAsBoolean());
            return hasStopped;
        };
        hasStopped = false;
        progressNanos = System.nanoTime();
        while (true) {
            Set<String> blocked = new HashSet<>();
            sends.removeIf(send -> {
                boolean isDue =
                        !send.isInvalid && !blocked.contains(send.content.queue()) && !hasGivenUp.getAsBoolean();
                boolean isStored = isDue && trySend(send, hasGivenUp);
                if (isDue && !isStored && !send.isInvalid) {
                    blocked.add(send.content.queue());
                }
                return isStored;
            });
            if (blocked.isEmpty()) {
                break;
            }
            SystemPlatform.shared().awaitUninterruptibly(new CompletableFuture<>(), PAUSE_NANOS);
        }
    }

    /**
     * Drops the messages that the last {@link #run} couldn't send. If there are any, it logs an error and returns the
     * exception for the caller.
     */
    @Nullable
    UnsentMessagesException giveUp() {
        List<Unsent> unsent = new ArrayList<>();
        sends.removeIf(send -> (hasStopped || send.isInvalid) && unsent.add(send.content));
        if (unsent.isEmpty()) {
            return null;
        }
        var failure = new UnsentMessagesException(unsent, lastFailure);
        LOG.error("{}", failure.getMessage());
        return failure;
    }

    private boolean trySend(Send send, BooleanSupplier hasGivenUp) {
        String queue = send.content.queue();
        try {
            CompletableFuture<?> call = send.attempt.get();
            while (!(call instanceof RevocableFuture<?> own
                    ? own.awaitUninterruptibly(PAUSE_NANOS)
                    : SystemPlatform.shared().awaitUninterruptibly(call, PAUSE_NANOS))) {
                admission.stalled(queue);
                if (hasGivenUp.getAsBoolean() && call.cancel(false)) {
                    return false;
                }
            }
            Futures.join(call);
            progressNanos = System.nanoTime();
            admission.moved(queue);
            return true;
        } catch (Exception failed) {
            lastFailure = failed;
            isNodeClosed = failed instanceof SinkronException refused && refused.refusal() instanceof Refusal.Closed;
            // If the message itself is at fault, it would block its queue for ever.
            send.isInvalid = failed instanceof IllegalArgumentException;
            if (!send.isInvalid && !isNodeClosed) {
                admission.stalled(queue);
                if (!hasWarned && !Failures.isOverload(failed)) {
                    hasWarned = true;
                    LOG.warn(
                            "A committed transaction waits while its message for the queue '{}' is retried: {}",
                            queue,
                            failed.getMessage());
                }
            }
            return false;
        }
    }
}
