package io.sinkron.service.lock;

import io.sinkron.CallOptions;
import io.sinkron.SinkronException;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockOperations;
import io.sinkron.service.Calls;
import io.sinkron.service.job.AttemptCount;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Spaces out the runs with which new timers make up for one tick, if these runs die with their processes. Otherwise a
 * job that kills its process would do so again after each restart.
 *
 * <p>A run is counted in the cluster before it begins, and the count is deleted however the run ends. So a count that
 * a timer finds under the job's lock is the number of runs that have died.
 */
@NullMarked
final class CrashBackoff {
    private static final Logger LOG = LoggerFactory.getLogger(JobTimer.class);

    /** From the start of a run that has died to the start of the next. The last pause repeats. */
    private static final long[] PAUSE_MINUTES = {1, 4, 16, 60};

    /** A close gives a job one second for all its last steps. */
    private static final Duration FORGET_PATIENCE = Duration.ofMillis(500);

    private final Calls calls;
    private final LockOperations locks;
    private final LockAdministration administration;
    private final AttemptCount count;
    private final long tick;

    CrashBackoff(Calls calls, LockOperations locks, String job, long tick) {
        this.calls = calls;
        this.locks = locks;
        this.administration = new LockReports(calls);
        this.count = AttemptCount.of(job);
        this.tick = tick;
    }

    /** Returns the name under which the runs are counted. */
    String countName() {
        return count.name();
    }

    /**
     * Counts a run, under the job's lock. A run that can't be counted, as in a full store, may begin all the same.
     *
     * @return empty if the run may begin; otherwise the rest of the pause, and the run is not counted
     */
    Optional<Duration> beginOrPause() {
        try {
            Optional<AttemptCount.Attempt> dead = count.latest(administration, tick);
            int deaths = dead.map(AttemptCount.Attempt::number).orElse(0);
            Optional<Duration> pause = dead.filter(run -> deaths > 0).flatMap(this::restOfPause);
            if (pause.isPresent()) {
                return pause;
            }
            if (deaths == AttemptCount.LIMIT) {
                // The count can't grow, and the same number is recorded again only after a deletion.
                administration.forgetTick(count.name());
            }
            count.record(locks, tick, Math.min(deaths + 1, AttemptCount.LIMIT));
        } catch (SinkronException | IllegalArgumentException uncounted) {
            LOG.debug("Could not update the job's crash counter '{}': {}", count.name(), uncounted.toString());
        }
        return Optional.empty();
    }

    private Optional<Duration> restOfPause(AttemptCount.Attempt dead) {
        Duration pause = Duration.ofMinutes(PAUSE_MINUTES[Math.min(dead.number(), PAUSE_MINUTES.length) - 1]);
        long sinceMillis = Math.max(0, calls.port().status().clusterTimeMillis() - dead.beganMillis());
        return sinceMillis < pause.toMillis() ? Optional.of(pause.minusMillis(sinceMillis)) : Optional.empty();
    }

    /** Deletes the count, and waits briefly for the cluster. */
    void forget() {
        calls.platform()
                .awaitUninterruptibly(
                        administration.forgetTickAsync(count.name(), CallOptions.DEFAULT), FORGET_PATIENCE.toNanos());
    }
}
