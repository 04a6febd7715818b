package io.sinkron.service.queue;

import io.sinkron.logging.Log;
import io.sinkron.machine.queue.RequestRules;
import io.sinkron.queue.Message;
import io.sinkron.queue.SendObserver;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Blocking;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Reports the start and the end of one send to the {@link SendObserver}, and adds the observer's headers. */
@NullMarked
final class ObservedSend {
    private static final Log LOG = Log.of(ObservedSend.class);
    private static final ObservedSend UNOBSERVED = new ObservedSend(Map.of(), failure -> {});

    private final Map<String, String> headers;
    private final SendObserver.End end;

    private ObservedSend(Map<String, String> headers, SendObserver.End end) {
        this.headers = headers;
        this.end = end;
    }

    static ObservedSend begin(@Nullable SendObserver observer, String queue) {
        if (observer == null) {
            return UNOBSERVED;
        }
        Map<String, String> headers = new TreeMap<>();
        return new ObservedSend(headers, observer.begin(queue, headers));
    }

    /**
     * Returns the message with the observer's headers added, except those that it already has or that break a limit.
     */
    <T> Message<T> stamped(Message<T> message) {
        Message<T> stamped = message;
        for (Map.Entry<String, String> header : headers.entrySet()) {
            if (!message.headers().containsKey(header.getKey())
                    && RequestRules.fitsAsHeader(stamped.headers().size(), header.getKey(), header.getValue())) {
                stamped = stamped.header(header.getKey(), header.getValue());
            }
        }
        return stamped;
    }

    /** Runs the send and waits for it. The observer's end callback runs on the calling thread, not on an executor. */
    <R> R join(Supplier<CompletableFuture<R>> send) {
        Throwable failure = null;
        try {
            return Blocking.join(send);
        } catch (Throwable failed) {
            failure = failed;
            throw failed;
        } finally {
            end(failure);
        }
    }

    <R> CompletableFuture<R> follow(CompletableFuture<R> send) {
        if (!equals(UNOBSERVED)) {
            var _ = send.whenComplete((sent, failure) -> end(failure));
        }
        return send;
    }

    private void end(@Nullable Throwable failure) {
        try {
            end.ended(Optional.ofNullable(failure).map(Failures::cause));
        } catch (Exception failed) {
            LOG.warn("The observer that was passed to observeSends has failed; the send is not affected", failed);
        }
    }
}
