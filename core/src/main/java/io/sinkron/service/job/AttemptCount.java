package io.sinkron.service.job;

import io.sinkron.CallOptions;
import io.sinkron.lock.LastTick;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockOperations;
import io.sinkron.lock.LockRequest;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Counts, in the cluster, the attempts to run one tick of a job. A <em>tick</em> is the number that identifies a run,
 * usually its scheduled time. The cluster stores the last tick of each job by name, so the count is kept as the last
 * tick of a second name, with the value {@code tick * LIMIT + attempt}. Callers record an attempt under the job's lock
 * before running the job, so that the attempt counts even if the job kills its process.
 *
 * @param name the second name, under which the count is stored
 */
@NullMarked
public record AttemptCount(String name) {
    /** The highest attempt number. It must not change, because the stored counts are encoded with it. */
    public static final int LIMIT = 100;

    /**
     * An attempt that has begun.
     *
     * @param number the attempt's number, starting at 1; 0 if the tick has begun but no attempt is counted yet
     * @param beganMillis when the attempt was counted, in cluster time
     */
    public record Attempt(int number, long beganMillis) {}

    /** Returns a handle to the attempt counter of the job with this name, without contacting the cluster. */
    public static AttemptCount of(String job) {
        return new AttemptCount(job + "#attempts");
    }

    /** Records an attempt. Returns false, and records nothing, if this attempt or a later one is already recorded. */
    public boolean record(LockOperations locks, long tick, int number) {
        LockRequest request = LockRequest.exclusive(name).maxWait(CallOptions.DEFAULT.timeout());
        return locks.runOnce(request, tick * LIMIT + number, lock -> {});
    }

    /** Returns the job's latest attempt, if that was an attempt at this tick. */
    public Optional<Attempt> latest(LockAdministration locks, long tick) {
        for (LastTick last : locks.ticks(name, "", 1).ticks()) {
            long number = last.tick() - tick * LIMIT;
            if (last.name().equals(name) && number >= 0 && number <= LIMIT) {
                return Optional.of(new Attempt((int) number, last.beganMillis()));
            }
        }
        return Optional.empty();
    }
}
