package io.sinkron.queue;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Observes each send to a node's {@link MessageQueue}s, to time it or to propagate a trace in the messages' headers.
 *
 * <pre>{@code
 * node.queues().observeSends((queue, headers) -> {
 *     Span span = tracer.start("send " + queue);
 *     headers.put("traceparent", span.parentHeader());
 *     return failure -> span.end();
 * });
 * }</pre>
 *
 * <p>Must be thread-safe.
 */
@NullMarked
@FunctionalInterface
public interface SendObserver {
    /**
     * Called on the sender's thread when a send of one or more messages begins. An exception fails the send without
     * effect.
     *
     * @param queue the queue's name
     * @param headers accepts headers for the messages. A header is left out where the message has one of that name, or
     *     where it exceeds the limits of headers. A send with an idempotency key gets none, since its repetition must
     *     have the same messages
     * @return the callback for the end of the send
     */
    End begin(String queue, Map<String, String> headers);

    /** A callback for the end of one send. */
    @FunctionalInterface
    interface End {
        /**
         * Called once when the send has ended: on the thread of a blocking send, or as a continuation of an
         * asynchronous one. An exception from this method is logged.
         *
         * @param failure the failure of the send; empty if it succeeded
         */
        void ended(Optional<Throwable> failure);
    }
}
