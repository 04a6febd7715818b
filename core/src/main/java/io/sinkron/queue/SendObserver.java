package io.sinkron.queue;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Sees each send of a node's {@link MessageQueue}s, to time it or to pass a trace on in the messages' headers.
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
     * Begins a send of one or more messages, on the sender's thread. An exception fails the send without effect.
     *
     * @param queue the queue's name
     * @param headers accepts headers for the messages. A header is left out where the message has one of that name, or
     *     where it exceeds the limits of headers. A send with an idempotency key gets none, since its repetition must
     *     have the same messages
     * @return gets the send's end
     */
    End begin(String queue, Map<String, String> headers);

    /** The end of one send. */
    @FunctionalInterface
    interface End {
        /**
         * Is called once: on the thread of a blocking send, or as a continuation of an asynchronous one. An exception is
         * logged.
         *
         * @param failure the failure of the send; empty if it succeeded
         */
        void ended(Optional<Throwable> failure);
    }
}
