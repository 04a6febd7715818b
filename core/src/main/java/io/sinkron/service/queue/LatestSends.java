package io.sinkron.service.queue;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.machine.queue.NeededLevel;
import io.sinkron.service.CallSubject;
import io.sinkron.service.Calls;
import io.sinkron.service.Operation;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses how to perform {@code sendLatest}. Normally, it is a single write to the queue's store. If the cluster or the
 * store is below feature level 4, {@link LatestSend} emulates it with a plain message, and keeps that message's id in a
 * cache entry. Thread-safe.
 *
 * <p>Emulated messages can remain after an upgrade, and the store can't tell them from other plain messages. If the
 * store reports that a new message follows a plain one, the call therefore cancels the message named in the cache
 * entry.
 */
@NullMarked
final class LatestSends {
    /**
     * How long the emulation is used after the store has refused the operation. After that, the operation is tried
     * again, because the queues may have moved to a store that supports it.
     */
    private static final long REFUSED_NANOS = Duration.ofSeconds(10).toNanos();

    private final Calls calls;
    private final TicketOrder order = new TicketOrder();
    private volatile long refusedUntilNanos;

    LatestSends(Calls calls) {
        this.calls = calls;
        this.refusedUntilNanos = now();
    }

    /**
     * Starts a send, and returns its operation, which ends with the message's id.
     *
     * @param message the message to send. Its group is the {@code sendLatest} key, and its delay gives later calls time
     *     to replace it
     */
    Operation<String> send(String queue, NewMessage message, Duration timeout) {
        Operation<String> call = calls.<String>begin(timeout).about(CallSubject.send(queue));
        LatestSend send = new LatestSend(calls, queue, message, call);
        if (refusedUntilNanos - now() > 0) {
            return call.endWith(send.withLine());
        }
        boolean hasLevel = calls.port().status().level() >= NeededLevel.SEND_LATEST.level();
        return call.endWith(send.asVersion(order).thenCompose(answer -> answered(send, answer, hasLevel)));
    }

    /**
     * Handles the result of {@link LatestSend#asVersion}, and falls back to the emulation if the operation is
     * unsupported.
     *
     * @param hasLevel whether the cluster had the required feature level before the call. If it did, an "unsupported"
     *     answer must come from the queue's store
     */
    private CompletableFuture<String> answered(LatestSend send, Answer answer, boolean hasLevel) {
        // Fall back if a BadRequest names this feature as its field. If the cluster's feature level is too low, fall
        // back after any BadRequest, because a member of an earlier release names a different field when it refuses a
        // client's request.
        if (answer instanceof Refusal.BadRequest bad
                && (!hasLevel || bad.field().equals(NeededLevel.SEND_LATEST.feature()))) {
            if (hasLevel) {
                refusedUntilNanos = now() + REFUSED_NANOS;
            }
            return send.withLine();
        }
        QueueAnswer.Enqueued.Item stored = send.itemOf(answer);
        return stored.followsPlain() ? send.cancelEarlier(stored.id()) : CompletableFuture.completedFuture(stored.id());
    }

    private long now() {
        return calls.platform().nanos();
    }
}
