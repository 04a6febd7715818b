package io.sinkron.queue;

import java.time.Duration;

/**
 * Numbers of a {@link MessageQueue}. Immutable. They add up: {@code enqueued = ready + delayed + inFlight + acked + dead + removed}.
 *
 * <p>The HTTP API and the command line call {@code leaving} "moving", and include those messages in their "delayed".
 *
 * @param ready messages that can be delivered now
 * @param delayed messages that are hidden until their delay is over
 * @param inFlight messages that were delivered and aren't settled
 * @param leaving messages on their way to another queue; they count as dead or removed already
 * @param dead messages that became dead letters since the queue was created
 * @param enqueued messages that were sent since the queue was created
 * @param acked messages that were acknowledged since then
 * @param removed messages that have left in another way since then: expired, cancelled, purged, or redriven to another queue
 * @param oldest the age of the oldest message; zero if there is none
 * @param isPaused whether deliveries are stopped
 * @param settings the queue's settings
 */
public record QueueStats(
        long ready,
        long delayed,
        long inFlight,
        long leaving,
        long dead,
        long enqueued,
        long acked,
        long removed,
        Duration oldest,
        boolean isPaused,
        QueueSettings settings) {}
