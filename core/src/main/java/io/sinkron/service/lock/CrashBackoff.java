package io.sinkron.service.lock;

import io.sinkron.CallOptions;
import io.sinkron.SinkronException;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.LockAdministration;
import io.sinkron.lock.LockOperations;
import io.sinkron.logging.Log;
import io.sinkron.service.Calls;
import io.sinkron.service.job.AttemptCount;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Delays the catch-up runs of a job that keeps crashing its process. A <em>tick</em> is a time at which the job is due,
 * and a newly started timer catches up on a tick that is still unfinished. Without a delay, a job that kills its
 * process would do so again immediately after each restart.
 *
 * <p>Each catch-up run increments a counter in the cluster before it begins, and deletes the counter when it returns or
 * throws. The count that a timer finds while it holds the job's lock is therefore the number of catch-up runs of this
 * tick that have crashed in a row.
 */
@NullMarked
final class CrashBackoff {
    private static final Log LOG = Log.of(JobTimer.class);

    /**
     * The time from the start of a crashed run to the start of the next, after one crash, two crashes, and so on. The
     * last value applies to all further crashes.
     */
    private static final long[] PAUSE_MINUTES = {1, 4, 16, 60};

    /**
     * How long {@link #forget} waits. It is short, because a closing node gives an interrupted job at most a second to
     * clean up.
     */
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
     * Counts a run that is about to begin, unless it must still wait after a crash. The caller holds the job's lock. If
     * the counter can't be updated, for example because the cluster is full, the run may begin anyway.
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
                // Delete the counter first, because it is at its limit and won't record the same number twice.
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

    /** Deletes the crash counter, and waits up to {@link #FORGET_PATIENCE} for the cluster's answer. */
    void forget() {
        calls.platform()
                .awaitUninterruptibly(
                        administration.forgetTickAsync(count.name(), CallOptions.DEFAULT), FORGET_PATIENCE.toNanos());
    }
}
