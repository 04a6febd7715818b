package io.sinkron.machine.lock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.common.JobPlan;
import io.sinkron.common.Limits;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.JobRun.Outcome;
import io.sinkron.lock.JobStatus;
import io.sinkron.lock.LastTick;
import io.sinkron.lock.LockLimits;
import io.sinkron.machine.image.ImageWalk;
import io.sinkron.machine.lock.LockAnswer.JobView;
import io.sinkron.machine.lock.LockAnswer.WrongJobState.Reason;
import io.sinkron.machine.lock.LockCommand.JobAction;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** The replicated rules of job records. The script also applies each command to a table restored from a snapshot. */
class JobTableTest {
    private static final long TICK = 1_800_000_000_000L;
    private static final long DAY = 86_400_000;

    private final LockScript script = LockScript.withSessions("a", "b");

    JobTableTest() {
        script.level = FeatureLevel.V6;
        script.stampMillis = TICK;
    }

    private CommandId ask(String owner, long tick) {
        LockCommand.Terms terms = new LockCommand.Terms(0, 0, 0, OptionalLong.of(tick));
        return script.run(new LockCommand.Acquire(
                LockScript.owner(owner), "j", LockScript.E, -1, "", DeadlockPolicy.REJECT, Optional.empty(), terms));
    }

    /** Takes and releases the lock for a tick, and returns its token. */
    private long use(long tick) {
        long token = script.granted(ask("a/x", tick)).token();
        script.free("a/x", "j", token);
        return token;
    }

    private void report(long token, Outcome outcome) {
        JobRun run = new JobRun(TICK, token, "n", "h", TICK, OptionalLong.empty(), outcome, "");
        script.run(new LockCommand.ReportJob("j", new JobPlan(TICK + DAY, 0), TICK, Optional.of(run)));
    }

    private Answer control(JobAction action) {
        return script.answer(script.run(new LockCommand.ControlJob("j", action, script.stampMillis)));
    }

    private void assertRefused(Reason reason, JobAction action) {
        assertEquals(new LockAnswer.WrongJobState("j", reason), control(action));
    }

    private void assertPast(long tick) {
        script.answer(ask("b/x", tick), LockAnswer.TickPast.class);
    }

    private JobStatus status() {
        return script.answer(script.run(new LockCommand.ReadJob("j", script.stampMillis)), JobView.class)
                .status()
                .orElseThrow();
    }

    @Test
    void aPauseRefusesNewAndWaitingTicksButNotPlainLocks() {
        script.granted(ask("a/x", TICK));
        CommandId waiting = ask("b/x", TICK + 1);
        CommandId plain = script.acquire("b/y", "j", LockScript.E);
        control(JobAction.PAUSE);
        script.answer(waiting, LockAnswer.TickPast.class);
        script.assertWaits(plain);
        assertEquals(List.of("a/x"), script.holders("j"));
        assertRefused(Reason.PAUSED, JobAction.RUN);
        assertRefused(Reason.PAUSED, JobAction.FORGET);
        script.run(new LockCommand.ForgetTick("j"));
        assertPast(TICK + 2);
        control(JobAction.RESUME);
        script.assertWaits(ask("b/x", TICK + 2));
    }

    @Test
    void aRequestAdmitsOnlyTheLastTickAndOnlyOnce() {
        use(TICK);
        control(JobAction.RUN);
        assertPast(TICK - 1);
        assertEquals(OptionalLong.of(TICK), status().runRequestedMillis());
        use(TICK);
        assertEquals(OptionalLong.empty(), status().runRequestedMillis());
        assertPast(TICK);
        assertRefused(Reason.REQUESTED, JobAction.RUN);
    }

    @Test
    void aRequestThatMeetsAHeldLockLeavesTheTickUsedWhenItExpires() {
        use(TICK);
        control(JobAction.RUN);
        long token = script.hold("a/y", "j", LockScript.E);
        assertPast(TICK);
        script.stampMillis += 60_000;
        assertRefused(Reason.RUNNING, JobAction.RUN);
        script.free("a/y", "j", token);
        assertPast(TICK);
        assertEquals(OptionalLong.empty(), status().runRequestedMillis());
    }

    @Test
    void anUnknownJobAndOneThatHasNeverRunAreRefused() {
        assertEquals(JobView.absent(), control(JobAction.PAUSE));
        script.run(new LockCommand.ReportJob("j", JobPlan.NONE, TICK, Optional.empty()));
        assertRefused(Reason.NEVER_RUN, JobAction.RUN);
    }

    @Test
    void aLateReportCorrectsALostRunAfterTheNextOneHasStarted() {
        long first = use(TICK);
        report(first, Outcome.RUNNING);
        long second = script.granted(ask("b/x", TICK + 1)).token();
        report(second, Outcome.RUNNING);
        assertEquals(Outcome.LOST, status().lastFailure().orElseThrow().outcome());
        assertTrue(status().isFailing());
        report(first, Outcome.SUCCEEDED);
        report(first, Outcome.RUNNING);
        report(Long.MAX_VALUE, Outcome.FAILED);
        assertEquals(Optional.empty(), status().lastFailure());
        assertEquals(second, status().lastRun().orElseThrow().fencingToken());
        assertEquals(first, status().lastSuccess().orElseThrow().fencingToken());
    }

    @Test
    void aStoppedRunIsFailingAfterAMinute() {
        report(use(TICK), Outcome.STOPPED);
        script.stampMillis += 60_000;
        assertFalse(status().isFailing());
        script.stampMillis++;
        assertTrue(status().isFailing());
    }

    @Test
    void anImageHasTheRecordAsItWasAtItsBeginning() {
        long token = use(TICK);
        report(token, Outcome.RUNNING);
        List<Runnable> changes = List.of(
                () -> report(token, Outcome.FAILED),
                () -> control(JobAction.RUN),
                () -> use(TICK),
                () -> control(JobAction.FORGET),
                () -> control(JobAction.PAUSE));
        for (Runnable change : changes) {
            List<LockRecord.OfJob> before = script.table().snapshot().jobs();
            List<Object> written = new ArrayList<>();
            script.table().beginImage(new ImageWalk.ImageSink() {
                @Override
                public void write(ImageWalk.ImageRecord record) {
                    written.add(record);
                }

                @Override
                public boolean hasRoom() {
                    return true;
                }
            });
            change.run();
            assertTrue(script.table().writeImage());
            assertNotEquals(before, script.table().snapshot().jobs());
            assertEquals(
                    before,
                    written.stream().filter(LockRecord.OfJob.class::isInstance).toList());
        }
    }

    @Test
    void recordsAreBoundedAndExpireUnlessPaused() {
        LockState state = new LockState(LockLimits.DEFAULT);
        JobTable jobs = state.jobs;
        for (int i = 0; i <= Limits.MAX_JOBS; i++) {
            JobPlan plan = new JobPlan(TICK + (i == 0 ? 365 : 1) * DAY, 0);
            Answer answer = jobs.report(new LockCommand.ReportJob("job" + i, plan, TICK, Optional.empty()), 1, TICK);
            assertEquals(i < Limits.MAX_JOBS, answer instanceof LockAnswer.Done);
        }
        for (int i = 0; i <= Limits.MAX_JOBS; i++) {
            state.ticks.finished(new LastTick("old" + i, TICK, TICK));
            Answer answer = jobs.control(
                    new LockCommand.ControlJob("old" + i, i == 0 ? JobAction.PAUSE : JobAction.RUN, TICK), TICK);
            assertEquals(i < Limits.MAX_JOBS, answer instanceof JobView);
        }
        LockCommand.ReadJobs page = new LockCommand.ReadJobs("job", "", 2, TICK);
        long end = TICK + 15 * DAY;
        assertEquals("job1", jobs.read(page, end).next());
        assertEquals(1, jobs.read(page, end + 1).jobs().size());
        jobs.report(new LockCommand.ReportJob("new", JobPlan.NONE, end, Optional.empty()), 1, end + 1);
        assertEquals(
                List.of("job0", "new", "old0"),
                jobs.all().stream().map(LockRecord.OfJob::name).toList());
    }
}
