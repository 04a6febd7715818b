package io.sinkron.spring;

import io.sinkron.CallOptions;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.NullMarked;
import org.springframework.util.Assert;

/**
 * The bound on the attempts of a {@link RunOnce#untilDone} job. Each attempt uses a tick of a second name before it
 * begins. So all instances share the count, and an attempt that kills its instance counts too.
 *
 * @param counter that second name
 */
@NullMarked
record JobAttempts(String counter, int most, Duration pause) {
    private static final int LIMIT = 100;
    private static final int USUAL = 3;
    private static final Duration USUAL_PAUSE = Duration.ofSeconds(10);

    /**
     * Returns the bound of a job; empty if it runs once at most.
     *
     * @throws IllegalArgumentException if the annotation is wrong
     */
    static Optional<JobAttempts> of(AnnotatedMethod<RunOnce> source, String job) {
        RunOnce set = source.annotation();
        if (!set.untilDone()) {
            Assert.isTrue(
                    set.maxAttempts().isEmpty() && set.retryDelay().isEmpty(),
                    "maxAttempts and retryDelay need untilDone = true");
            return Optional.empty();
        }
        int most = source.number("maxAttempts", set.maxAttempts(), USUAL);
        Assert.isTrue(most >= 1 && most <= LIMIT, "maxAttempts is " + most + ", allowed are 1 to " + LIMIT);
        Duration pause = source.duration("retryDelay", set.retryDelay(), USUAL_PAUSE);
        Assert.isTrue(!pause.isNegative(), "retryDelay is " + pause + ", and must not be negative");
        return Optional.of(new JobAttempts(job + "#attempts", most, pause));
    }

    /** Counts an attempt, under the job's lock. Returns its number from 1; empty if the tick has had all. */
    OptionalInt next(LockService locks, long tickMillis) {
        for (int attempt = 1; attempt <= most; attempt++) {
            if (count(locks, tickMillis, attempt)) {
                return OptionalInt.of(attempt);
            }
        }
        return OptionalInt.empty();
    }

    private boolean count(LockService locks, long tickMillis, int attempt) {
        LockRequest request = LockRequest.exclusive(counter).maxWait(CallOptions.DEFAULT.timeout());
        return locks.runOnce(request, tickMillis * LIMIT + attempt, lock -> {});
    }

    /**
     * Takes the latest attempt back, under the job's lock. Ticks only grow, so the count is deleted and written again.
     * An instance that dies in between leaves the tick all its attempts.
     */
    void giveBack(LockService locks, long tickMillis, int attempt) {
        locks.administration().forgetTick(counter);
        if (attempt > 1) {
            count(locks, tickMillis, attempt - 1);
        }
    }

    /** Removes the count of a tick that is over. If that fails, the next tick replaces it. */
    void forget(LockService locks) {
        var unused = locks.administration().forgetTickAsync(counter, CallOptions.DEFAULT);
    }
}
