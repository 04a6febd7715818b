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
 * Counts the messages that a store has dropped because their queues have no dead-letter queue, and makes findings of
 * them. A queue is forgotten 15 minutes after its last drop. No part of the replicated state; not thread-safe.
 */
@NullMarked
public final class DroppedMessages {
    private static final long LISTED_MILLIS = Duration.ofMinutes(15).toMillis();

    /** Further queues are counted together. */
    private static final int MAX_QUEUES = 16;

    private static final String OTHERS = "(others)";

    private final Map<String, Tally> queues = new LinkedHashMap<>();

    /** Why a message has died. The scripts for Redis count in this order. */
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
     * Adds drops, and returns the finding that has them.
     *
     * @param counts not empty
     * @param nowMillis of any clock that doesn't go back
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
