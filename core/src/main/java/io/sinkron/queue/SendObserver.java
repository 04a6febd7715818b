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
     * Called on the sender's thread when a send of one or more messages begins. If this method throws, the send fails
     * and nothing is sent.
     *
     * @param queue the queue's name
     * @param headers an empty map for the headers to add to each message. A header is skipped if the message already
     *     has one of that name, or would exceed a header limit. No headers are added to a send with an idempotency key,
     *     because a retry must have identical messages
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
