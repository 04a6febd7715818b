package io.sinkron.queue;

import org.slf4j.LoggerFactory;

/**
 * Handles the messages of a {@link MessageQueue#subscribe subscription}. Runs on threads of the consumer's own, up to {@link ConsumerOptions#concurrency} at a time; may block.
 *
 * @param <T> the content
 */
@FunctionalInterface
public interface MessageHandler<T> {
    /**
     * Handles a message. When this returns, the message is acknowledged, unless the handler has settled it.
     *
     * <p>The thread is interrupted before the message can go to another consumer, at the end of the
     * {@link ConsumerOptions#closeTimeout()}, and at the {@link ConsumerOptions#handlerTimeout()}. To leave the message
     * unfinished, throw, or return with the interrupt flag set: the message goes back to the queue.
     *
     * @param delivery the message, and the way to settle it
     * @throws Exception if the message can't be handled now: it is delivered again after a delay
     */
    void handle(Delivery<T> delivery) throws Exception;

    /**
     * Reports that {@link #handle} has failed. Runs on the handler's thread, before the message goes back. Override it
     * to log with a context of your own. The default implementation logs a warning with the stack trace.
     *
     * @param delivery the message
     * @param failure the exception of the handler
     */
    default void onFailure(Delivery<T> delivery, Throwable failure) {
        LoggerFactory.getLogger("io.sinkron.service.queue.RunningHandlers")
                .warn("The handler failed on {}", delivery, failure);
    }
}
