package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tests begin at several times, because the origin of {@link System#nanoTime} is arbitrary. */
class FailingCallsTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    /** Returns the findings after ten calls that were refused at once. */
    private static List<String> findingsAfterRefusals(long originSeconds, int secondsApart) {
        FailingCalls calls = new FailingCalls();
        long now = originSeconds * SECOND;
        for (int call = 0; call < 10; call++) {
            now += secondsApart * SECOND;
            calls.failed(ServiceKind.QUEUES, new Refusal.Unavailable("no owner", 500), now, now);
        }
        return calls.findings(List.of(), now).stream().map(Finding::message).toList();
    }

    @ParameterizedTest
    @ValueSource(longs = {-1_000, 0, 1_000})
    void failuresInCloseSuccessionAreReported(long originSeconds) {
        assertEquals(
                List.of("10 calls of queues have failed within 18 s; the last one: Unavailable: no owner"),
                findingsAfterRefusals(originSeconds, 2));
    }

    @ParameterizedTest
    @ValueSource(longs = {-1_000, 0, 1_000})
    void occasionalFailuresAreNotReported(long originSeconds) {
        assertEquals(List.of(), findingsAfterRefusals(originSeconds, 3));
    }

    @Test
    void onlyAFindingThatAffectsTheServiceExplainsItsFailures() {
        Finding takeover = FindingCode.TAKEOVER_DELAYED.finding("late").withServices(Set.of(ServiceKind.CACHES));
        assertTrue(FailingCalls.isExplainedBy(takeover, ServiceKind.CACHES));
        assertFalse(FailingCalls.isExplainedBy(takeover, ServiceKind.QUEUES));
        assertFalse(FailingCalls.isExplainedBy(FindingCode.RELEASES_DIFFER.finding("two"), ServiceKind.QUEUES));
        assertTrue(FailingCalls.isExplainedBy(FindingCode.DISK_HANGS.finding("n1", "hangs"), ServiceKind.LOCKS));
    }
}
