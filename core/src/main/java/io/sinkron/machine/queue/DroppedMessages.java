package io.sinkron.machine.queue;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the messages that a store has dropped because their queues have no dead-letter queue, and reports them to
 * operators as {@link Finding}s. A queue is forgotten 15 minutes after its last drop. The counts are not part of the
 * replicated state. Not thread-safe.
 */
@NullMarked
public final class DroppedMessages {
    private static final long LISTED_MILLIS = Duration.ofMinutes(15).toMillis();

    /** The most queues that are counted separately. Any further queues share one count. */
    private static final int MAX_QUEUES = 16;

    private static final String OTHERS = "(others)";

    private final Map<String, Tally> queues = new LinkedHashMap<>();

    /** The reason why a message was dropped. The Redis scripts report their counts in the order of these constants. */
    public enum Cause {
        REJECTED("rejected by a consumer"),
        MAX_DELIVERIES("failed as often as the queue allows"),
        CONSUMERS_LOST("lost too many consumers");

        private final String words;

        Cause(String words) {
            this.words = words;
        }
    }

    private static final class Tally {
        private final Map<Cause, Long> counts = new EnumMap<>(Cause.class);
        private long lastMillis;
    }

    /**
     * Adds to a queue's counts of dropped messages, and returns the updated finding.
     *
     * @param counts the number of dropped messages for each cause; must not be empty
     * @param nowMillis the current time, from any clock that never goes back
     */
    public Finding add(String queue, Map<Cause, Long> counts, long nowMillis) {
        expire(nowMillis);
        String subject = queues.containsKey(queue) || queues.size() < MAX_QUEUES ? queue : OTHERS;
        Tally tally = queues.computeIfAbsent(subject, first -> new Tally());
        counts.forEach((cause, count) -> tally.counts.merge(cause, count, Long::sum));
        tally.lastMillis = nowMillis;
        return finding(subject, tally);
    }

    /** Returns the findings of all queues with recent drops. */
    public List<Finding> findings(long nowMillis) {
        expire(nowMillis);
        return queues.entrySet().stream()
                .map(queue -> finding(queue.getKey(), queue.getValue()))
                .toList();
    }

    private void expire(long nowMillis) {
        queues.values().removeIf(tally -> nowMillis - tally.lastMillis >= LISTED_MILLIS);
    }

    private static Finding finding(String subject, Tally tally) {
        long total = tally.counts.values().stream().mapToLong(Long::longValue).sum();
        return FindingCode.MESSAGES_DROPPED.finding(
                subject,
                (subject.equals(OTHERS) ? "further queues have" : "the queue '" + subject + "' has") + " dropped "
                        + total + (total == 1 ? " message" : " messages") + " for lack of a dead-letter queue: "
                        + tally.counts.entrySet().stream()
                                .map(count -> count.getValue() + " " + count.getKey().words)
                                .collect(Collectors.joining(", ")));
    }
}
