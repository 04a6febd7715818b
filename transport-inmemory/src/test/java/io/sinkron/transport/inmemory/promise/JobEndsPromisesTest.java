package io.sinkron.transport.inmemory.promise;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CancelledException;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.LastTick;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.Schedule;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What becomes of a scheduled job that is stopped, that hangs, or that dies in its first run. */
class JobEndsPromisesTest {
    private static final String JOB = "invoices";
    private static final Duration HANG = Duration.ofHours(1);

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);
    private final int shop = three.addClient();
    private final List<Instant> begun = new ArrayList<>();
    private final List<Instant> takenOver = new ArrayList<>();
    private final Instant tick;
    private final Schedule nightly;

    JobEndsPromisesTest() {
        three.machines().forEach(member -> member.setWallClock(0));
        three.host(shop).setWallClock(0);
        tick = Instant.ofEpochMilli(three.host(shop).wallMillis() + 500);
        nightly = new TreeSet<>(List.of(tick, tick.plus(Duration.ofDays(1))))::higher;
    }

    @AfterEach
    void stop() {
        three.close();
    }

    private LockService locks(int node) {
        return three.node(node).locks();
    }

    private List<String> findings(int node, FindingCode code) {
        return three.node(node).cluster().findings().stream()
                .filter(finding -> code.matches(finding) && finding.subject().equals(JOB))
                .map(Finding::message)
                .toList();
    }

    private List<Long> lastTicks() {
        return three.call(0, () -> locks(0).administration().ticks("", "", 9)).ticks().stream()
                .map(LastTick::tick)
                .toList();
    }

    /** Returns when the job has begun at the client. */
    private JobTimer begin(boolean isUntilDone, Schedule schedule, JobTimer.Job job) {
        JobTimer.Job noted = (due, lock) -> {
            begun.add(due);
            job.run(due, lock);
        };
        JobTimer timer = isUntilDone
                ? locks(shop).scheduleUntilDone(JOB, schedule, noted)
                : locks(shop).schedule(JOB, schedule, noted);
        three.until(() -> !begun.isEmpty());
        return timer;
    }

    private void startSuccessor() {
        locks(0).scheduleUntilDone(JOB, nightly, (due, lock) -> takenOver.add(due));
        three.pass(ofMillis(200));
    }

    private void workUntilTold(LockHandle lock) {
        while (!lock.isStopRequested()) {
            three.sleepUninterruptibly(shop, ofMillis(50));
        }
    }

    private void returnAtInterrupt() {
        assertThrows(InterruptedException.class, () -> three.sleep(shop, HANG));
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void aJobThatIsToldOfTheCloseHandsOverByThrowingAndIsDoneByReturning(boolean isNode, boolean isThrown) {
        List<Boolean> valid = new ArrayList<>();
        JobTimer timer = begin(true, nightly, (due, lock) -> {
            workUntilTold(lock);
            valid.add(lock.isValid());
            if (isThrown) {
                throw new IOException("the rest is left");
            }
        });
        startSuccessor();
        assertEquals(List.of(), valid);
        Duration began = three.now();
        three.run(shop, isNode ? three.node(shop)::close : timer::close);
        three.pass(ofMillis(200));

        SimulatedNodes.assertBetween(Duration.ZERO, ofSeconds(1), three.now().minus(began));
        assertEquals(List.of(true), valid);
        assertEquals(isThrown ? List.of(tick) : List.of(), takenOver);
        assertEquals(List.of(tick.toEpochMilli()), lastTicks());
        if (!isNode) {
            assertEquals(List.of(), findings(shop, FindingCode.JOB_FAILED));
        }
    }

    @Test
    void aJobOnTheApplicationsThreadIsToldToo() {
        LockRequest request = LockRequest.exclusive(JOB);
        CompletableFuture<CancellationException> thrown = three.begin(
                shop,
                () -> assertThrows(
                        CancellationException.class,
                        () -> locks(shop).runUntilDone(request, 1, lock -> {
                            workUntilTold(lock);
                            throw new CancellationException("valid: " + lock.isValid());
                        })));
        three.pass(ofMillis(200));
        assertFalse(thrown.isDone());
        three.run(shop, three.node(shop)::close);
        assertEquals("valid: true", three.await(thrown).getMessage());
        assertTrue(three.call(0, () -> locks(0).runUntilDone(request, 1, lock -> {})));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anExceptionIsAFailureUnlessTheJobAsksAndIsClosed(boolean isClosed) {
        JobTimer timer = begin(true, nightly, (due, lock) -> {
            three.sleep(shop, ofMillis(100));
            if (isClosed || !lock.isStopRequested()) {
                throw new IOException("no database");
            }
        });
        if (isClosed) {
            three.run(shop, timer::close);
        }
        three.pass(ofMillis(200));
        assertNamesShopAndTick(findings(shop, FindingCode.JOB_FAILED), tick);
    }

    private void assertNamesShopAndTick(List<String> findings, Instant due) {
        assertEquals(1, findings.size(), findings::toString);
        assertTrue(findings.get(0).contains("'" + three.host(shop).status().self() + "/"), findings::toString);
        assertTrue(findings.get(0).contains(due.toEpochMilli() + " (" + due + ")"), findings::toString);
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInterruptedJobThatReturnsIsNotDone(boolean isNode) {
        JobTimer timer = begin(true, nightly, (due, lock) -> returnAtInterrupt());
        three.run(shop, isNode ? three.node(shop)::close : timer::close);
        startSuccessor();
        assertEquals(List.of(tick), takenOver);
    }

    @Test
    void aJobWithinAnInterruptedJobIsNotDoneEither() {
        LockRequest part = LockRequest.exclusive("part");
        begin(true, nightly, (due, lock) -> locks(shop).runUntilDone(part, 1, inner -> returnAtInterrupt()));
        three.run(shop, () -> three.node(shop).shutdown(ofSeconds(2)));
        assertEquals(List.of(tick.toEpochMilli() - 1), lastTicks());
    }

    @Test
    @Tag("slow")
    void aFirstTickThatHasBegunIsRepeatedByANewTimer() {
        begin(true, nightly, (due, lock) -> three.sleep(shop, HANG));
        three.host(shop).crash(true);
        startSuccessor();
        three.until(() -> !takenOver.isEmpty());
        assertEquals(List.of(tick), takenOver);
    }

    @Test
    @Tag("slow")
    void aJobThatKillsEachRestartedProcessBacksOff() {
        begin(true, nightly, (due, lock) -> three.sleep(shop, HANG));
        three.host(shop).crash(false);
        List<Duration> starts = new ArrayList<>();
        for (int deaths = 0; deaths < 3; deaths++) {
            int restarted = three.addClient();
            three.host(restarted).setWallClock(0);
            locks(restarted).scheduleUntilDone(JOB, nightly, (due, lock) -> {
                starts.add(three.now());
                three.sleep(restarted, HANG);
            });
            while (starts.size() == deaths) {
                assertTrue(three.now().toMinutes() < 10, starts::toString);
                three.pass(ofSeconds(1));
            }
            assertEquals(
                    deaths > 0, !findings(restarted, FindingCode.JOB_FAILED).isEmpty());
            three.host(restarted).crash(false);
        }
        // The members' clocks drift by up to a tenth.
        SimulatedNodes.assertBetween(ofSeconds(54), ofSeconds(67), starts.get(1).minus(starts.get(0)));
        SimulatedNodes.assertBetween(
                ofSeconds(216), ofSeconds(265), starts.get(2).minus(starts.get(1)));
    }

    @Test
    void onlyTheFirstRunRecordsTheMillisecondBefore() {
        // A name that begins with the job's is the first that a read by prefix finds.
        three.run(0, () -> locks(0).runOnce(JOB + "-old", 7, lock -> {}));
        Schedule twice = new TreeSet<>(List.of(tick, tick.plusSeconds(1)))::higher;
        locks(shop).scheduleUntilDone(JOB, twice, (due, lock) -> {
            begun.add(due);
            three.sleep(shop, ofMillis(500));
        });
        three.pass(ofMillis(200));
        assertEquals(List.of(7L), lastTicks());
        three.until(() -> begun.size() == 1);
        assertEquals(List.of(tick.toEpochMilli() - 1, 7L), lastTicks());
        three.until(() -> begun.size() == 2);
        assertEquals(List.of(tick.toEpochMilli(), 7L), lastTicks());
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLoneTimerWhoseJobHangsIsNamedAtAllMembersAndUsesNoTick(boolean isUntilDone) {
        begin(isUntilDone, Schedule.every(ofSeconds(2)), (due, lock) -> {
            three.sleep(shop, ofMillis(begun.size() == 1 ? 15_000 : 1));
        });
        List<Long> before = lastTicks();
        three.pass(ofSeconds(14));
        for (int member = 0; member < 3; member++) {
            assertNamesShopAndTick(
                    findings(member, FindingCode.JOB_STUCK), begun.get(0).plusSeconds(2));
        }
        assertEquals(before, lastTicks());
        three.pass(ofSeconds(3));
        assertEquals(begun.get(0).plusSeconds(14), begun.get(1));
        assertEquals(List.of(), findings(0, FindingCode.JOB_STUCK));
    }

    @Test
    @Tag("slow")
    void aRunThatOutlastsOneTickIsNotStuck() {
        Schedule uneven = new TreeSet<>(List.of(tick, tick.plusSeconds(1), tick.plus(HANG)))::higher;
        begin(false, uneven, (due, lock) -> three.sleep(shop, HANG));
        three.pass(ofSeconds(13));
        assertEquals(List.of(), findings(0, FindingCode.JOB_STUCK));
    }

    @Test
    void aJobThatHangsOnWithoutItsLockRenewsItsFinding() {
        Schedule twice = new TreeSet<>(List.of(tick, tick.plusSeconds(1)))::higher;
        begin(false, twice, (due, lock) -> three.sleep(shop, HANG));
        three.run(0, () -> locks(0).administration().forceRelease(JOB));
        three.pass(ofMillis(200));
        assertNamesShopAndTick(findings(shop, FindingCode.JOB_LOST_LOCK), tick);
        three.pass(ofSeconds(2));
        assertNamesShopAndTick(findings(shop, FindingCode.JOB_LOST_LOCK), tick.plusSeconds(1));
        assertEquals(List.of(tick.toEpochMilli()), lastTicks());
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void innerJobsCountUnlessTheyAreInterruptedAndWillBeRepeated(boolean isUntilDone) {
        List<Boolean> counted = new ArrayList<>();
        JobTimer timer = begin(isUntilDone, nightly, (due, lock) -> {
            try {
                counted.add(locks(shop).runUntilDone(LockRequest.exclusive("ann"), 1, inner -> returnAtInterrupt()));
            } catch (CancelledException unfinished) {
                counted.add(false);
            }
            counted.add(locks(shop).runUntilDone(LockRequest.exclusive("ben"), 1, inner -> {}));
        });
        three.run(shop, timer::close);
        assertEquals(List.of(!isUntilDone, true), counted);
    }

    @Test
    void aSlowRuleDoesNotKeepTheLockOfAFinishedJob() {
        Schedule slow = after -> {
            if (!begun.isEmpty()) {
                three.sleepUninterruptibly(shop, ofSeconds(3));
            }
            return Schedule.every(ofMillis(800)).next(after);
        };
        begin(false, slow, (due, lock) -> three.sleep(shop, ofMillis(1_200)));
        three.pass(ofMillis(1_500));
        assertTrue(three.call(0, () -> locks(0).tryLock(JOB)).isPresent());
    }

    @Test
    void aRuleIsAskedOnOneThreadAtATime() {
        AtomicInteger inside = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        Schedule slow = after -> {
            most.accumulateAndGet(inside.incrementAndGet(), Math::max);
            if (!begun.isEmpty()) {
                three.sleepUninterruptibly(shop, ofMillis(400));
            }
            inside.decrementAndGet();
            return Schedule.every(ofMillis(800)).next(after);
        };
        begin(false, slow, (due, lock) -> three.sleep(shop, ofMillis(1_200)));
        three.until(() -> begun.size() == 2);
        assertEquals(1, most.get());
    }
}
