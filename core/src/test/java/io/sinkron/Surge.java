package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/** Offers numbered calls in an open loop and in real time. Its phases end by what happens, so a slow machine passes. */
public final class Surge {
    private final IntFunction<CompletableFuture<Outcome>> call;
    private final List<CompletableFuture<Outcome>> calls = new ArrayList<>();

    /** How a call has ended. */
    public enum Outcome {
        SERVED,
        OVERLOADED,
        TIMED_OUT
    }

    public Surge(IntFunction<CompletableFuture<Outcome>> call) {
        this.call = call;
    }

    /**
     * Offers four times the capacity until the calls after the first refusal have had a second's worth of successes.
     * When all have ended, further calls must succeed.
     *
     * @param capacity in calls per second
     */
    public void run(int capacity) throws InterruptedException {
        long began = System.nanoTime();
        while (count(0, Outcome.OVERLOADED) == 0) {
            offer(began, 4 * capacity);
        }
        int shedding = calls.size();
        while (count(shedding, Outcome.SERVED) < capacity) {
            offer(began, 4 * capacity);
        }
        calls.forEach(CompletableFuture::join);
        // The calls that were in flight at the first timeout, and their cancellations, cause a gap.
        while (calls.get(shedding).join() != Outcome.SERVED) {
            shedding++;
        }
        assertTrue(count(shedding, Outcome.TIMED_OUT) < count(shedding, Outcome.OVERLOADED), this::toString);
        for (int i = 0; i < 10; i++) {
            assertEquals(Outcome.SERVED, next().join(), "after the surge");
        }
    }

    private void offer(long beganNanos, int rate) throws InterruptedException {
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
        assertTrue(millis < 40_000, this::toString);
        while (calls.size() < millis * rate / 1_000) {
            var _ = next();
        }
        Thread.sleep(20);
    }

    private CompletableFuture<Outcome> next() {
        CompletableFuture<Outcome> next = call.apply(calls.size());
        calls.add(next);
        return next;
    }

    private long count(int from, Outcome outcome) {
        return calls.stream()
                .skip(from)
                .filter(each -> each.getNow(null) == outcome)
                .count();
    }

    /** Asserts that the calls with an effect include all served ones, and no refused one. */
    public void assertEffects(Set<Integer> applied) {
        for (int i = 0; i < calls.size(); i++) {
            Outcome outcome = calls.get(i).join();
            if (outcome != Outcome.TIMED_OUT) {
                assertEquals(outcome == Outcome.SERVED, applied.contains(i), "the effect of call " + i);
            }
        }
    }

    @Override
    public String toString() {
        return calls.size() + " calls: " + count(0, Outcome.SERVED) + " served, " + count(0, Outcome.OVERLOADED)
                + " overloaded, " + count(0, Outcome.TIMED_OUT) + " timed out";
    }
}
