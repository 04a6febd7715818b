package io.sinkron.transport.inmemory.pause;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.function.Executable;

/**
 * One run of a race. The first call begins alone. The thread that reaches a chosen point pauses there, while the second
 * call goes as far as it can. On a busy machine the pause may end too early, which can hide a fault but not cause one.
 */
final class Trial {
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    /** A call counts as blocked if no thread has reached a point for this long. */
    private static final int BLOCKED_MILLIS = 10;

    /** The same for the work that a call has left to other threads. */
    private static final int IDLE_MILLIS = 2;

    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Race race;
    private final String pausePoint;
    private final int maxVisits;
    private final Map<String, Integer> visits = new ConcurrentHashMap<>();
    private final Set<String> reached = new ConcurrentSkipListSet<>();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final AtomicLong steps = new AtomicLong();
    private final AtomicBoolean hasSecondBegun = new AtomicBoolean();
    private final CompletableFuture<Void> firstEnd = new CompletableFuture<>();
    private final CompletableFuture<Void> secondEnd = new CompletableFuture<>();
    private final CompletableFuture<Void> pauseEnd = new CompletableFuture<>();

    /**
     * @param pausePoint one of the points that an earlier trial has {@link #reached}
     * @param maxVisits how many visits of one instruction count as different points
     */
    Trial(Race race, String pausePoint, int maxVisits) {
        this.race = race;
        this.pausePoint = pausePoint;
        this.maxVisits = maxVisits;
    }

    /** Runs both calls, and checks the outcome. */
    void run() throws Exception {
        PausePoints.observer = point -> countStep();
        awaitQuiet(IDLE_MILLIS, () -> false);
        PausePoints.observer = this::reach;
        begin(race.first(), firstEnd);
        awaitQuiet(Integer.MAX_VALUE, () -> firstEnd.isDone() || hasSecondBegun.get());
        awaitQuiet(BLOCKED_MILLIS, hasSecondBegun::get);
        if (beginSecond()) {
            pauseEnd.complete(null);
        }
        CompletableFuture.allOf(firstEnd, secondEnd, pauseEnd).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        assertTrue(eventually(race.outcome()), "the outcome is wrong");
    }

    /** Returns the points that any thread has reached before the second call began. */
    Set<String> reached() {
        return reached;
    }

    private void reach(String instruction) {
        countStep();
        if (hasSecondBegun.get()) {
            return;
        }
        String point = instruction + ", visit " + Math.min(visits.merge(instruction, 1, Integer::sum), maxVisits);
        reached.add(point);
        if (point.equals(pausePoint) && beginSecond()) {
            awaitQuiet(BLOCKED_MILLIS, secondEnd::isDone);
            awaitQuiet(IDLE_MILLIS, () -> false);
            pauseEnd.complete(null);
        }
    }

    private void countStep() {
        steps.incrementAndGet();
        threads.add(Thread.currentThread());
    }

    /** On a busy machine, a thread that takes no step may only be waiting for a processor. */
    private boolean isAnotherThreadRunnable() {
        return threads.stream()
                .anyMatch(
                        thread -> !thread.equals(Thread.currentThread()) && thread.getState() == Thread.State.RUNNABLE);
    }

    private boolean beginSecond() {
        boolean isNow = hasSecondBegun.compareAndSet(false, true);
        if (isNow) {
            begin(race.second(), secondEnd);
        }
        return isNow;
    }

    private void begin(Executable call, CompletableFuture<Void> end) {
        Thread thread = new Thread(() -> {
            try {
                call.execute();
                end.complete(null);
            } catch (Throwable failed) {
                end.completeExceptionally(failed);
            }
        });
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    private void awaitQuiet(int millis, BooleanSupplier isOver) {
        long began = System.nanoTime();
        int quietMillis = 0;
        while (quietMillis < millis && !isOver.getAsBoolean() && System.nanoTime() - began < MAX_PAUSE_NANOS) {
            long before = steps.get();
            sleepOneMillisecond();
            quietMillis = steps.get() == before && !isAnotherThreadRunnable() ? quietMillis + 1 : 0;
        }
    }

    static boolean eventually(BooleanSupplier condition) {
        long began = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - began > PATIENCE.toNanos()) {
                return false;
            }
            sleepOneMillisecond();
        }
        return true;
    }

    /** Keeps the thread's interrupt flag, and the permit that parking would use up. */
    private static void sleepOneMillisecond() {
        boolean isInterrupted = Thread.interrupted();
        try {
            Thread.sleep(1);
        } catch (InterruptedException again) {
            isInterrupted = true;
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
