package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sinkron.FindingCode;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.LastTick;
import io.sinkron.lock.LockService;
import io.sinkron.lock.Schedule;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.service.job.AttemptCount;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** What a timer of {@code scheduleUntilDone} checks between the grant of its lock and the start of its job. */
class JobStartTest {
    private static final String JOB = "invoices";
    private static final AttemptCount COUNT = AttemptCount.of(JOB);

    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final LockService locks = node.sinkron.locks();

    /** The count that each run has found in the cluster. */
    private final List<Optional<Integer>> runs = new ArrayList<>();

    private Instant tick;

    private JobTimer start(String name, JobTimer.Job job) {
        Schedule once = new TreeSet<>(List.of(tick, tick.plus(ofDays(1))))::higher;
        return locks.scheduleUntilDone(name, once, job);
    }

    private JobTimer start() {
        return start(JOB, (due, lock) -> runs.add(count()));
    }

    private Optional<Integer> count() {
        return COUNT.latest(locks.administration(), tick.toEpochMilli()).map(AttemptCount.Attempt::number);
    }

    private void tickIsDueIn(Duration time) {
        tick = Instant.ofEpochMilli(node.platform.wallMillis()).plus(time);
    }

    private void missTick(String name) {
        tickIsDueIn(ofMinutes(-1));
        locks.runOnce(name, tick.minus(ofDays(1)).toEpochMilli(), yesterday -> {});
    }

    /** Leaves what so many runs leave if their processes die. */
    private void missTickAfterDeaths(int deaths) {
        missTick(JOB);
        COUNT.record(locks, tick.toEpochMilli(), deaths);
    }

    private List<String> names() {
        return locks.administration().ticks("", "", 9).ticks().stream()
                .map(LastTick::name)
                .toList();
    }

    private boolean hasFinding() {
        return node.sinkron.cluster().findings().stream().anyMatch(FindingCode.JOB_FAILED::matches);
    }

    @Test
    void aJobDoesNotBeginWithALockThatWasLostWhileItsFirstTickWasRecorded() {
        tickIsDueIn(ofMillis(100));
        InterceptedNode.Rule recording =
                node.holdCalls(LockCommand.FinishTick.class).once();
        List<Boolean> valid = new ArrayList<>();
        start(JOB, (due, lock) -> valid.add(lock.isValid()));
        recording.awaitUse();
        assertFalse(locks.administration().forceRelease(JOB).isEmpty());
        node.until(() -> valid.contains(true));
        assertEquals(List.of(true), valid);
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 4", "3, 16", "4, 60", "5, 60"})
    void thePauseGrowsWithTheDeaths(int deaths, int minutes) {
        missTickAfterDeaths(deaths);
        start();
        node.until(this::hasFinding);
        String message = node.sinkron.cluster().findings().get(0).message();
        int seconds = Integer.parseInt(message.replaceAll(".* for another (\\d+) s .*", "$1"));
        assertEquals(minutes * 60.0, seconds, 2.0, message);
        assertEquals(List.of(), runs);
    }

    @Test
    void thePauseCountsFromTheStartOfTheRunThatDied() {
        missTickAfterDeaths(1);
        long died = node.millis();
        node.pass(20_000);
        start();
        assertEquals(60_000.0, (double) (node.until(() -> !runs.isEmpty()) - died), 1_000.0);
        node.pass(200);
        assertEquals(List.of(Optional.of(2)), runs);
        assertEquals(List.of(JOB), names());
        assertFalse(hasFinding());
    }

    @Test
    void deletingTheCountEndsThePause() {
        missTickAfterDeaths(3);
        start();
        node.pass(70_000);
        assertTrue(hasFinding());
        locks.administration().forgetTick(COUNT.name());
        node.pass(55_000);
        assertEquals(List.of(Optional.of(1)), runs);
    }

    @Test
    void aTickThatAnotherProcessFinishesMeanwhileLeavesNoCount() {
        missTickAfterDeaths(1);
        start();
        node.until(this::hasFinding);
        node.pass(200);
        assertTrue(locks.runOnce(JOB, tick.toEpochMilli(), standby -> {}));
        node.pass(61_000);
        assertEquals(List.of(), runs);
        assertEquals(List.of(JOB), names());
    }

    @Test
    void closingAPausingTimerKeepsTheCount() {
        missTickAfterDeaths(2);
        JobTimer timer = start();
        node.until(this::hasFinding);
        assertTrue(node.millisOf(timer::close) < 1_000);
        assertEquals(Optional.of(2), count());
    }

    @Test
    void aRunThatThrowsIsNoDeath() {
        missTick(JOB);
        start(JOB, (due, lock) -> {
            runs.add(count());
            throw new IOException("no database");
        });
        node.pass(ofSeconds(4).toMillis());
        assertEquals(List.of(Optional.of(1), Optional.of(1), Optional.of(1)), runs);
    }

    @Test
    void aTimerThatWasWaitingForTheTickNeitherPausesNorCounts() {
        tickIsDueIn(ofSeconds(1));
        COUNT.record(locks, tick.toEpochMilli(), 3);
        start();
        node.pass(1_500);
        assertEquals(List.of(Optional.of(3)), runs);
    }

    @Test
    void theDeathsAtAnEarlierTickDoNotCount() {
        missTick(JOB);
        COUNT.record(locks, tick.minus(ofDays(1)).toEpochMilli(), 3);
        start();
        node.pass(500);
        assertEquals(List.of(Optional.of(1)), runs);
    }

    @Test
    void aRunThatCannotBeCountedBegins() {
        String longest = "x".repeat(512);
        missTick(longest);
        start(longest, (due, lock) -> runs.add(Optional.empty()));
        node.pass(500);
        assertEquals(1, runs.size());
    }

    /** A Spring instance leaves this count when it hands its first attempt over. */
    @Test
    void aCountOfZeroCausesNoPause() {
        missTickAfterDeaths(0);
        start();
        node.pass(500);
        assertEquals(List.of(Optional.of(1)), runs);
    }

    @Test
    void aLongPauseIsLoggedOnce() {
        Logger logger = (Logger) LoggerFactory.getLogger(JobTimer.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        logger.setLevel(Level.WARN);
        try {
            missTickAfterDeaths(2);
            start();
            node.pass(65_000);
            assertEquals(1, log.list.size(), log.list::toString);
        } finally {
            logger.setLevel(null);
            logger.detachAppender(log);
        }
    }

    @Test
    void theCountOfALaterTickOrOfALongerNameIsNotThisTicks() {
        tickIsDueIn(ofMinutes(-1));
        new AttemptCount(COUNT.name() + "-eu").record(locks, tick.toEpochMilli(), 3);
        assertEquals(Optional.empty(), count(), "a longer name");
        COUNT.record(locks, tick.plusSeconds(1).toEpochMilli(), 3);
        assertEquals(Optional.empty(), count(), "a later tick");
    }
}
