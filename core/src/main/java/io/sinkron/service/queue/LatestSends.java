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
 * Chooses how a process makes {@code sendLatest}. It is one write to the store. Where the cluster or its store is
 * below feature level 4, it takes the steps of {@link LatestSend}. The store can't tell the messages of those steps
 * from plain ones. So where a new version follows a plain message, the call cancels the one that the line names.
 * Thread-safe.
 */
@NullMarked
final class LatestSends {
    /** How long a store that has refused the operation isn't asked again. The queues may move to another store. */
    private static final long REFUSED_NANOS = Duration.ofSeconds(10).toNanos();

    private final Calls calls;
    private final TicketOrder order = new TicketOrder();
    private volatile long refusedUntilNanos;

    LatestSends(Calls calls) {
        this.calls = calls;
        this.refusedUntilNanos = now();
    }

    /**
     * Returns the application's side of a call, which ends with the message's id.
     *
     * @param message has the key as its group, and the quiet time as its delay
     */
    CompletableFuture<String> send(String queue, NewMessage message, Duration timeout) {
        Operation<String> call = calls.<String>begin(timeout).about(CallSubject.send(queue));
        LatestSend send = new LatestSend(calls, queue, message, call);
        if (refusedUntilNanos - now() > 0) {
            return call.endWith(send.withLine()).future();
        }
        boolean hasLevel = calls.port().status().level() >= NeededLevel.SEND_LATEST.level();
        return call.endWith(send.asVersion(order).thenCompose(answer -> answered(send, answer, hasLevel)))
                .future();
    }

    /** @param hasLevel whether the cluster had the level before the call, so that only its store can lack it */
    private CompletableFuture<String> answered(LatestSend send, Answer answer, boolean hasLevel) {
        // A client refuses the operation under another name if its member is of an earlier release.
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
