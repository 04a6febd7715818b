package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.machine.queue.DroppedMessages.Cause;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DroppedMessagesTest {
    private static final long MINUTE = 60_000;
    private static final Map<Cause, Long> ONE = Map.of(Cause.CONSUMERS_LOST, 1L);

    private final DroppedMessages dropped = new DroppedMessages();

    @Test
    void aQueueIsCountedUntilFifteenMinutesAfterItsLastDrop() {
        dropped.add("q", ONE, 0);
        Finding two = FindingCode.MESSAGES_DROPPED.finding(
                "q", "the queue 'q' has dropped 2 messages for lack of a dead-letter queue: 2 lost too many consumers");
        assertEquals(two, dropped.add("q", ONE, 14 * MINUTE));
        assertEquals(List.of(two), dropped.findings(28 * MINUTE));
        assertEquals(List.of(), dropped.findings(29 * MINUTE));
    }

    @Test
    void queuesBeyondTheLimitAreCountedTogether() {
        for (int i = 0; i < 100; i++) {
            dropped.add("q" + i, ONE, 0);
        }
        List<Finding> findings = dropped.findings(0);
        assertEquals(17, findings.size());
        assertEquals(
                "further queues have dropped 84 messages for lack of a dead-letter queue: 84 lost too many consumers",
                findings.get(16).message());
    }
}
