package io.sinkron.transport.inmemory.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.SinkronException;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.LockService;
import io.sinkron.lock.Schedule;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The calls with which a node writes and reads the cluster's records of its jobs. */
class JobReportsTest {
    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final LockService locks = node.sinkron.locks();

    private void schedule(String name, Duration dueIn) {
        Instant tick = Instant.ofEpochMilli(node.platform.wallMillis()).plus(dueIn);
        Schedule daily = new TreeSet<>(List.of(tick, tick.plus(Duration.ofDays(1))))::higher;
        locks.scheduleUntilDone(name, daily, (due, lock) -> {});
    }

    @Test
    void theEndOfARunIsReportedAgainAfterARefusal() {
        InterceptedNode.Rule outage = node.answer(LockCommand.ReportJob.class, InterceptedNode.UNAVAILABLE);
        schedule("invoices", Duration.ofMillis(100));
        node.pass(2_500);
        assertFalse(node.calls(LockCommand.ReportJob.class).isEmpty());
        outage.end();
        node.pass(2_000);
        assertEquals(
                JobRun.Outcome.SUCCEEDED,
                locks.jobs().status("invoices").lastRun().orElseThrow().outcome());
    }

    @Test
    void aRepeatedReportKeepsTheTimeAtWhichItsPlanWasMade() {
        node.answer(LockCommand.ReportJob.class, InterceptedNode.UNAVAILABLE);
        long tickMillis = node.platform.wallMillis() + 100;
        schedule("invoices", Duration.ofMillis(100));
        node.pass(10_000);

        List<LockCommand.ReportJob> reports = node.calls(LockCommand.ReportJob.class);
        List<Long> planned = reports.stream()
                .filter(report -> report.plan().nextMillis() > tickMillis)
                .map(LockCommand.ReportJob::plannedMillis)
                .toList();
        assertTrue(planned.size() > 2, reports::toString);
        planned.forEach(millis -> InterceptedNode.assertAbout(tickMillis, millis));
    }

    @Test
    void theReadsOfTenJobsAreSpreadOverFiveSeconds() {
        for (int i = 0; i < 10; i++) {
            schedule("job-" + i, Duration.ofHours(1));
        }
        node.pass(1_500);
        assertEquals(2, reads());
        node.pass(4_000);
        assertEquals(10, reads());
    }

    private long reads() {
        return node.calls(Call.ReadStale.class).stream()
                .filter(read -> read.command() instanceof LockCommand.ReadJob)
                .count();
    }

    @Test
    void theRefusalOfAnUnknownJobNamesIt() {
        String message = assertThrows(SinkronException.class, () -> locks.jobs().pause("invoices"))
                .getMessage();
        assertTrue(message.contains("no record of a job 'invoices'"), message);
    }
}
