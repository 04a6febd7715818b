package io.sinkron.queue;

import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The result of {@linkplain QueueService#redrive(String, int) returning dead letters to their queues}. Immutable.
 *
 * @param redriven how many messages are on their way. It may be too low if the queue's owner failed during the call
 * @param skipped how many messages stay because they can't return. Ids of messages that aren't ready don't count
 * @param reasons why they can't return, in one sentence for each queue of origin; at most 32
 * @param isComplete false if the call stopped early, because its time ran out or a queue became unavailable. Repeat the
 *     call to continue
 */
@NullMarked
public record RedriveResult(long redriven, long skipped, List<String> reasons, boolean isComplete) {
    /**
     * Makes an immutable copy.
     *
     * @param redriven how many messages are on their way
     * @param skipped how many messages stay because they can't return
     * @param reasons why they can't return
     * @param isComplete false if the call stopped early
     */
    public RedriveResult {
        reasons = List.copyOf(reasons);
    }
}
