package io.sinkron.queue;

import org.slf4j.LoggerFactory;

/**
 * Handles the messages of a {@link MessageQueue#subscribe subscription}. Runs on threads that the node's consumers share, up to {@link ConsumerOptions#concurrency} at a time; may block.
 *
 * <p><b>Interrupts.</b> A handler is interrupted before its message can go to another consumer, and when {@link
 * QueueConsumer#close} stops waiting. If it then throws, or returns with the interrupt flag set, the message goes back
 * without a failure. If it clears the flag and returns, the message is acknowledged. At its {@link
 * ConsumerOptions#handlerTimeout() handlerTimeout} the delivery fails with the reason {@code handler-timeout}. A handler
 * that ignores that interrupt loses its message a second later, but counts towards the concurrency until it returns.
 *
 * <p><b>Locks.</b> Each run, including its {@link #onFailure}, is a lock owner of its own, whichever thread it gets. A
 * {@link io.sinkron.lock.LockHandle} stays held after the run until it is closed, and later runs wait for it. To share a
 * lock between runs, name an {@linkplain io.sinkron.lock.LockRequest#owner(String) owner}. The locks of {@link
 * io.sinkron.lock.LockOperations#asLock asLock} that a run still holds at its end are released with a warning.
 *
 * <p><b>Prefetching.</b> A consumer takes only as many messages as its handlers will begin within about 100 ms, and gives
 * back those that wait longer. So a pause, a purge or an urgent message takes effect at once. A message that never
 * reached a handler doesn't count as an attempt.
 *
 * <p><b>Crashes.</b> After a consumer has died, each of its messages is delivered alone. The new consumer begins nothing
 * else while that message runs, for 3 s at most, and for three times as long after each further crash. With handlers
 * that are faster than 50 ms, the first crash may not count as an attempt. A message that kills each of its consumers is
 * dead after ten more deliveries than {@code maxDeliveries}, with the reason {@code consumers-lost}.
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
