package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.UnavailableException;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.Schedule;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The timers of scheduled jobs, and what becomes of a job when its node closes or its lock is lost. */
class SchedulePromisesTest {
    private static final String JOB = "report";
    private static final Duration PERIOD = ofSeconds(1);
    private static final Schedule OFTEN = Schedule.every(PERIOD);
    private static final Schedule SELDOM = Schedule.every(ofSeconds(10));

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);
    private final List<Instant> runs = new ArrayList<>();

    SchedulePromisesTest() {
        three.machines().forEach(member -> member.setWallClock(0));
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
                .filter(code::matches)
                .map(Finding::subject)
                .toList();
    }

    private void assertEachTickRanOnce() {
        assertEquals(
                IntStream.range(0, runs.size())
                        .mapToObj(i -> runs.get(0).plus(PERIOD.multipliedBy(i)))
                        .toList(),
                runs);
    }

    private Duration timeOf(int node, SimulatedNodes.Code code) {
        Duration began = three.now();
        three.run(node, code);
        return three.now().minus(began);
    }

    @Test
    void eachTickRunsOnceAlsoAfterAFailureAndNoneAfterTheClose() {
        List<Integer> nodes = List.of(0, 1, three.addClient());
        List<JobTimer> timers = nodes.stream()
                .map(node -> locks(node).schedule(JOB, OFTEN, (due, lock) -> {
                    runs.add(due);
                    assertTrue(lock.isValid()
                            && due.toEpochMilli() <= three.host(node).wallMillis());
                    if (runs.size() == 2) {
                        throw new IOException("the printer is away");
                    }
                }))
                .toList();
        three.until(() -> runs.size() == 2);
        three.pass(ofMillis(100));
        assertEquals(
                List.of(JOB),
                nodes.stream()
                        .flatMap(node -> findings(node, FindingCode.JOB_FAILED).stream())
                        .toList());
        three.until(() -> runs.size() == 5);
        IntStream.range(0, 3).forEach(i -> three.run(nodes.get(i), timers.get(i)::close));
        three.pass(PERIOD.multipliedBy(2));
        assertEquals(5, runs.size());
        assertEachTickRanOnce();
    }

    @Test
    @Tag("slow")
    void aTickWaitsForTheEndOfAnOutageAndOfAnEarlierRun() {
        int worker = (three.leader() + 1) % 3;
        locks(worker).schedule(JOB, SELDOM, (due, lock) -> runs.add(due));
        three.until(() -> runs.size() == 1);
        three.pass(ofSeconds(9));
        three.isolate(worker);
        three.pass(ofSeconds(7));
        three.heal();
        three.until(() -> runs.size() == 2);
        three.pass(ofMillis(100));
        var earlier = three.call(0, () -> locks(0).lock(JOB, ofSeconds(1)));
        three.pass(ofSeconds(8));
        three.run(0, earlier::close);
        three.until(() -> runs.size() == 3);
        assertEquals(List.of(SELDOM.next(runs.get(0)), SELDOM.next(runs.get(1))), runs.subList(1, 3));
    }

    @Test
    void aJobThatOutlastsSeveralTicksIsFollowedByTheLatest() {
        locks(0).schedule(JOB, OFTEN, (due, lock) -> {
            runs.add(due);
            three.sleep(0, ofMillis(runs.size() == 1 ? 3_500 : 1));
        });
        three.until(() -> runs.size() == 3);
        assertEquals(List.of(runs.get(0).plusSeconds(3), runs.get(0).plusSeconds(4)), runs.subList(1, 3));
    }

    @Test
    @Tag("slow")
    void aClockThatIsAheadUsesNoTickAndItsTimerWorksOnceItIsSet() {
        int client = three.addClient();
        three.host(client).setWallClock(Duration.ofDays(400).toMillis());
        locks(client).schedule(JOB, OFTEN, (due, lock) -> runs.add(due));
        three.pass(ofSeconds(3));
        assertEquals(List.of(), runs);
        assertEquals(List.of(JOB), findings(client, FindingCode.JOB_FAILED));
        three.host(client).setWallClock(0);
        three.until(() -> runs.size() == 2);
        assertEachTickRanOnce();
        assertEquals(List.of(), findings(client, FindingCode.JOB_FAILED));
    }

    @Test
    void aScheduleWhoseTicksMoveWithTheQuestionIsRefused() {
        JobTimer.Job job = (due, lock) -> runs.add(due);
        IllegalArgumentException refused = assertThrows(
                IllegalArgumentException.class, () -> locks(0).schedule(JOB, after -> after.plusSeconds(2), job));
        assertTrue(refused.getMessage().contains("Schedule.every"), refused::getMessage);
        assertThrows(
                IllegalArgumentException.class,
                () -> locks(0).scheduleUntilDone(JOB, after -> after.plusSeconds(2), job));
        locks(0).schedule(JOB, OFTEN, job);
        three.until(() -> runs.size() == 3);
        assertEachTickRanOnce();
    }

    @Test
    void aSecondTimerOfAJobIsRefusedUntilTheFirstIsClosed() {
        JobTimer first = locks(0).schedule(JOB, OFTEN, (due, lock) -> {});
        JobTimer.Job job = (due, lock) -> runs.add(due);
        LockSession session = three.call(0, locks(0)::openSession);
        assertThrows(IllegalArgumentException.class, () -> locks(0).schedule(JOB, OFTEN, job));
        assertThrows(IllegalArgumentException.class, () -> session.scheduleUntilDone(JOB, OFTEN, job));
        three.run(0, first::close);
        session.schedule(JOB, OFTEN, job);
        three.until(() -> runs.size() == 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJobMayReplaceItsOwnTimer(boolean isLastTick) {
        Instant only = Instant.ofEpochMilli(three.host(0).wallMillis() + 500);
        Schedule schedule = isLastTick ? after -> after.isBefore(only) ? only : null : OFTEN;
        List<JobTimer> own = new ArrayList<>();
        own.add(locks(0).schedule(JOB, schedule, (due, lock) -> {
            if (!isLastTick) {
                own.get(0).close();
            }
            locks(0).schedule(JOB, OFTEN, (later, held) -> runs.add(later));
        }));
        three.until(() -> runs.size() == 2);
        assertEquals(List.of(), findings(0, FindingCode.JOB_FAILED));
        assertThrows(IllegalArgumentException.class, () -> locks(0).schedule(JOB, OFTEN, (due, lock) -> {}));
    }

    @Test
    void aScheduleThatEndsOrBreaksEndsItsTimerAndSoDoesASession() {
        assertThrows(IllegalArgumentException.class, () -> locks(0).schedule(JOB, after -> after, (due, lock) -> {}));
        Instant only = Instant.ofEpochMilli(three.host(0).wallMillis() + 500);
        List<String> ran = new ArrayList<>();
        locks(0).schedule("ends", after -> after.isBefore(only) ? only : null, (due, lock) -> ran.add("ends"));
        locks(0).schedule("breaks", after -> only, (due, lock) -> ran.add("breaks"));
        locks(0).schedule("never", after -> Instant.MAX, (due, lock) -> ran.add("never"));
        LockSession session = three.call(0, locks(0)::openSession);
        session.schedule("closed", OFTEN, (due, lock) -> ran.add("closed"));
        three.run(0, session::close);
        three.pass(ofSeconds(3));
        assertEquals(List.of("breaks", "ends"), ran.stream().sorted().toList());
        assertEquals(List.of("breaks"), findings(0, FindingCode.JOB_FAILED));
    }

    @Test
    @Tag("slow")
    void aJobUntilDoneIsRepeatedAfterGrowingPausesAndByTheNextProcess() {
        List<Duration> times = new ArrayList<>();
        locks(0).scheduleUntilDone(JOB, SELDOM, (due, lock) -> {
            runs.add(due);
            times.add(three.now());
            if (runs.size() != 3) {
                throw new IOException("no database");
            }
        });
        three.until(() -> runs.size() == 4);
        assertBetween(ofSeconds(1), ofMillis(1_100), times.get(1).minus(times.get(0)));
        assertBetween(ofSeconds(2), ofMillis(2_100), times.get(2).minus(times.get(1)));
        three.run(0, three.node(0)::close);
        locks(1).scheduleUntilDone(JOB, SELDOM, (due, lock) -> runs.add(due));
        locks(2).scheduleUntilDone(JOB, SELDOM, (due, lock) -> runs.add(due));
        three.pass(ofSeconds(3));
        Instant first = runs.get(0);
        assertEquals(List.of(first, first, first, SELDOM.next(first), SELDOM.next(first)), runs);
    }

    @Test
    @Tag("slow")
    void closingATimerWaitsForItsJobButNotForItsPlaceInLine() {
        List<Integer> working = new ArrayList<>();
        List<JobTimer> timers = IntStream.range(0, 2)
                .mapToObj(node -> locks(node).scheduleUntilDone(JOB, SELDOM, (due, lock) -> {
                    working.add(node);
                    three.sleep(node, ofSeconds(4));
                    runs.add(due);
                }))
                .toList();
        three.until(() -> !working.isEmpty());
        three.pass(ofSeconds(1).plusMillis(100));
        int worker = working.get(0);
        assertBetween(Duration.ZERO, ofMillis(100), timeOf(1 - worker, timers.get(1 - worker)::close));
        assertBetween(ofMillis(2_700), ofSeconds(3), timeOf(worker, timers.get(worker)::close));
        assertEquals(1, runs.size());
        assertEquals(List.of(), findings(1 - worker, FindingCode.JOB_FAILED));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void closingANodeWaitsForItsJobsAndBeginsNoOther(boolean isUntilDone) {
        int client = three.addClient();
        LockService locks = locks(client);
        LockRequest request = LockRequest.exclusive(JOB).maxWait(ofSeconds(20));
        List<Boolean> validAtEnd = new ArrayList<>();
        CompletableFuture<Boolean> running = three.begin(client, () -> {
            Consumer<LockHandle> job = lock -> {
                three.sleepUninterruptibly(client, ofSeconds(7));
                validAtEnd.add(lock.isValid() && locks.runOnce("inner", 1, inner -> {}));
            };
            return isUntilDone ? locks.runUntilDone(request, 1, job) : locks.runOnce(request, 1, job);
        });
        three.pass(ofMillis(100));
        CompletableFuture<Duration> closed = three.begin(client, () -> {
            three.node(client).close();
            return three.now();
        });
        Duration began = three.now();
        three.pass(ofMillis(100));
        assertThrows(UnavailableException.class, () -> three.call(client, () -> locks.runOnce("late", 1, lock -> {})));

        assertBetween(ofMillis(6_800), ofSeconds(8), three.await(closed).minus(began));
        assertEquals(List.of(true), validAtEnd);
        assertTrue(running.join());
        assertFalse(three.call(0, () -> locks(0).runUntilDone(request, 1, lock -> {})));
        assertTrue(three.call(0, () -> locks(0).runOnce("late", 1, lock -> {})));
    }

    @Test
    @Tag("slow")
    void aCloseInterruptsAScheduledJobAfterThirtySecondsAndAShutdownSooner() {
        List<Integer> interrupted = new ArrayList<>();
        for (int node : List.of(0, 1)) {
            locks(node).schedule(JOB + node, OFTEN, (due, lock) -> {
                runs.add(due);
                assertThrows(InterruptedException.class, () -> three.sleep(node, Duration.ofHours(1)));
                interrupted.add(node);
            });
        }
        three.until(() -> runs.size() == 2);
        assertBetween(ofSeconds(30), ofSeconds(32), timeOf(0, three.node(0)::close));
        assertBetween(ofSeconds(1), ofSeconds(4), timeOf(1, () -> three.node(1).shutdown(ofSeconds(4))));
        assertEquals(List.of(0, 1), interrupted);
    }

    @Test
    void aJobMayCloseItsOwnNode() {
        assertBetween(
                Duration.ZERO,
                ofSeconds(2),
                timeOf(0, () -> locks(0).runOnce(JOB, 1, lock -> three.node(0).close())));
    }

    @Test
    void aJobThatLosesItsLockIsAFindingAndKeepsItsResult() {
        assertTrue(three.call(0, () -> locks(0).runOnce("well", 1, lock -> {})));
        CompletableFuture<Boolean> robbed =
                three.begin(0, () -> locks(0).runOnce(JOB, 1, lock -> three.sleepUninterruptibly(0, ofSeconds(1))));
        three.pass(ofMillis(100));
        three.run(1, () -> locks(1).administration().forceRelease(JOB));
        three.pass(ofMillis(100));
        assertEquals(List.of(JOB), findings(0, FindingCode.JOB_LOST_LOCK));
        assertTrue(three.await(robbed));
    }
}
