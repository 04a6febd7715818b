package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The lines of findings in a node's log. */
class FindingLogTest {
    private final List<String> lines = new ArrayList<>();
    private final FindingLog log = new FindingLog(text -> lines.add("WARN " + text), text -> lines.add("INFO " + text));

    private static Finding finding(FindingCode code, String subject, String message) {
        return code.finding(subject, message).withAction("Act.");
    }

    private void at(int seconds, Finding... findings) {
        log.compare(List.of(findings), true, TimeUnit.SECONDS.toNanos(seconds));
    }

    @Test
    void aFindingHasOneLineAtItsBeginAndOneAtItsEnd() {
        at(0, finding(FindingCode.QUEUE_LOST_WRITES, "a\nb", "queue a\nb lost 1"));
        at(1, finding(FindingCode.QUEUE_LOST_WRITES, "a\nb", "queue a\nb lost 2"));
        at(12);
        at(13);
        assertEquals(
                List.of(
                        "WARN finds [queue-lost-writes] queue a b lost 1. Act.",
                        "INFO no longer finds [queue-lost-writes] of a b after 12 s"),
                lines);
    }

    @Test
    void aStartLogsOnlyWhatNoHealthyStartHas() {
        Finding lease = finding(FindingCode.NO_LEASE, "", "no lease");
        log.compare(List.of(lease, finding(FindingCode.REDIS_AWAY, "", "away")), false, 0);
        assertEquals(List.of("WARN finds [redis-away] away. Act."), lines);
    }

    @Test
    void aMemberThatRestartsQuicklyIsNotLogged() {
        Finding down = finding(FindingCode.MEMBER_DOWN, "n2", "n2 is down");
        at(0, down);
        at(4, down);
        at(5);
        assertEquals(List.of(), lines);
        at(6, down);
        at(11, down);
        assertEquals(List.of("WARN finds [member-down] n2 is down. Act."), lines);
    }

    @Test
    void aStateAtItsBudgetIsLoggedOnce() {
        for (int second = 0; second < 20; second += 2) {
            at(second, finding(FindingCode.STATE_FULL, "", "full"));
            at(second + 1);
        }
        assertEquals(1, lines.size());
        at(23);
        assertEquals("INFO no longer finds [state-full] after 23 s", lines.get(1));
    }

    @Test
    void aNodeWithoutALeaseDoesNotClaimThatAMemberIsBack() {
        Finding down = finding(FindingCode.MEMBER_DOWN, "n2", "n2 is down");
        at(0, down);
        at(5, down);
        at(6, finding(FindingCode.NO_LEASE, "", "no lease"));
        at(7, down);
        assertEquals(
                List.of(
                        "WARN finds [member-down] n2 is down. Act.",
                        "WARN finds [no-lease] no lease. Act.",
                        "INFO no longer finds [no-lease] after 1000 ms"),
                lines);
    }

    @Test
    void aListThatWasOvertakenIsIgnored() {
        at(2);
        at(1, finding(FindingCode.NO_LEASE, "", "no lease"));
        assertEquals(List.of(), lines);
    }
}
