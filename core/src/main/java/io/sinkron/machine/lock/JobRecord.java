package io.sinkron.machine.lock;

import io.sinkron.common.JobPlan;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.JobRun.Outcome;
import io.sinkron.lock.JobStatus;
import io.sinkron.lock.LastTick;
import io.sinkron.machine.image.ImageList;
import io.sinkron.machine.lock.LockAnswer.WrongJobState.Reason;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * The replicated record of one scheduled job, and the rules that derive the job's status from it. Not thread-safe.
 *
 * <p>A <em>tick</em> is the scheduled time that identifies one run. An <em>instance</em> is a process that schedules
 * the job; it announces its next tick in a {@link JobPlan}, and reports its runs. A tick is <em>covered</em> if it
 * doesn't count as missed, because a run has happened since or the tick is excused (see {@link #excusedMillis}).
 *
 * <p>Values named {@code stamp}, and {@link LastTick#beganMillis}, are in cluster time. All other times come from wall
 * clocks, as the ticks do, because cluster time may lag behind the wall clocks.
 */
@NullMarked
final class JobRecord extends ImageList.ImageElement<JobRecord> {
    /**
     * How long the instances have to start a run. After this time, a due tick makes the job overdue, a stopped run that
     * was not repeated makes it failing, and an operator's request for a rerun expires.
     */
    private static final long GRACE_MILLIS = 60_000;

    /**
     * If the job's lock records a tick more than this long after the last report of a run, the tick is assumed to have
     * run on an instance that sends no reports. {@link #hasUnreportedRun} has the exceptions.
     */
    private static final long UNREPORTED_MILLIS = 3 * JobPlan.FREQUENT_MILLIS;

    private static final long RETENTION_MILLIS = Duration.ofDays(14).toMillis();

    final String name;
    private JobPlan plan = JobPlan.NONE;

    /**
     * An announced tick that was already due when a new plan replaced it. It makes the job overdue unless it is
     * covered.
     */
    private long missedTick;

    /** Ticks up to this time don't count as missed, because the job was unknown, paused or on another schedule. */
    private long excusedMillis;

    private boolean isPaused;
    private long changeStamp;

    /** When {@link #last} was reported. */
    private long runStamp;

    /** When a rerun was last requested; 0 if none was, or if the job has been paused since. */
    private long requestStamp;

    private boolean isRequestOpen;
    private Optional<JobRun> last = Optional.empty();
    private Optional<JobRun> success = Optional.empty();
    private Optional<JobRun> failure = Optional.empty();

    /**
     * The state of the job's lock.
     *
     * @param token the fencing token of the lock's holder; 0 if the lock is free
     */
    record LockUse(long token, Optional<LastTick> lastTick) {
        boolean isFree() {
            return token == 0;
        }

        long tick() {
            return lastTick.map(LastTick::tick).orElse(0L);
        }
    }

    JobRecord(String name, long wallMillis) {
        this.name = name;
        this.excusedMillis = wallMillis;
    }

    JobRecord(LockRecord.OfJob image) {
        name = image.name();
        plan = image.plan();
        missedTick = image.missedTick();
        excusedMillis = image.excusedMillis();
        isPaused = image.isPaused();
        changeStamp = image.changeStamp();
        runStamp = image.runStamp();
        requestStamp = image.requestStamp();
        isRequestOpen = image.isRequestOpen();
        last = image.last();
        success = image.success();
        failure = image.failure();
    }

    LockRecord.OfJob image() {
        return new LockRecord.OfJob(
                name,
                plan,
                missedTick,
                excusedMillis,
                isPaused,
                changeStamp,
                runStamp,
                requestStamp,
                isRequestOpen,
                last,
                success,
                failure);
    }

    void changedAt(long stamp) {
        changeStamp = stamp;
    }

    boolean isExpired(long stamp) {
        return !isPaused
                && stamp - RETENTION_MILLIS > Math.max(plan.nextMillis(), changeStamp + 2 * plan.periodMillis());
    }

    // Reports

    void announce(JobPlan next, long plannedMillis, LockUse lock) {
        if (missedTick <= coveredMillis(lock)) {
            // Remember the old plan's tick as missed only if it was already due. If it was still in the future, the
            // schedule has merely changed.
            if (plan.periodMillis() == 0 && plan.nextMillis() <= plannedMillis) {
                missedTick = plan.nextMillis();
            }
            if (next.periodMillis() > 0 && next.periodMillis() != plan.periodMillis()) {
                excusedMillis = Math.max(excusedMillis, plannedMillis);
            }
        }
        plan = next;
    }

    /** Records the report of a run, which may be late or repeated. Returns whether it is now the latest report. */
    boolean report(JobRun run, long stamp) {
        long token = run.fencingToken();
        boolean hasEnded = run.outcome() != Outcome.RUNNING;
        boolean isLatest = token > token(last) || (token == token(last) && hasEnded);
        if (isLatest) {
            failure = lostUnlessHeldBy(token).or(() -> failure);
            last = Optional.of(run);
            runStamp = stamp;
        }
        if (run.outcome() == Outcome.FAILED && token >= token(failure)) {
            failure = Optional.of(run);
        } else if (hasEnded && token == token(failure)) {
            // This run was recorded as lost, but has now reported that it ended without failing.
            failure = Optional.empty();
        }
        if (run.outcome() == Outcome.SUCCEEDED && token > token(success)) {
            success = Optional.of(run);
        }
        return isLatest;
    }

    // Operators' commands

    boolean isPaused() {
        return isPaused;
    }

    void pause() {
        isPaused = true;
        isRequestOpen = false;
        requestStamp = 0;
    }

    void resume(long wallMillis) {
        isPaused = false;
        excusedMillis = wallMillis;
    }

    Optional<Reason> objectionToRun(LockUse lock, long stamp) {
        if (isPaused) {
            return Optional.of(Reason.PAUSED);
        } else if (!lock.isFree()) {
            return Optional.of(Reason.RUNNING);
        } else if (lock.lastTick().isEmpty() && last.isEmpty()) {
            return Optional.of(Reason.NEVER_RUN);
        }
        return hasRecentRequest(stamp) ? Optional.of(Reason.REQUESTED) : Optional.empty();
    }

    void openRequest(long stamp) {
        requestStamp = stamp;
        isRequestOpen = true;
    }

    void closeRequest() {
        isRequestOpen = false;
    }

    boolean hasOpenRequest(long stamp) {
        return isRequestOpen && hasRecentRequest(stamp);
    }

    private boolean hasRecentRequest(long stamp) {
        return requestStamp != 0 && stamp - requestStamp < GRACE_MILLIS;
    }

    // The status

    LockAnswer.JobView view(LockUse lock, long stamp, long wallMillis) {
        return new LockAnswer.JobView(
                Optional.of(status(lock, stamp, wallMillis)), plan, hasRecentRequest(stamp) ? requestStamp : 0);
    }

    JobStatus status(LockUse lock, long stamp, long wallMillis) {
        Optional<JobRun> lost = lostUnlessHeldBy(lock.token());
        Optional<JobRun> lastRun = hasUnreportedRun(lock, stamp) ? Optional.empty() : lost.or(() -> last);
        Optional<JobRun> lastFailure = lost.or(() -> failure);
        long lateMillis = wallMillis - GRACE_MILLIS;
        boolean isAbandoned = lock.isFree()
                && lastRun.filter(run -> run.outcome() == Outcome.STOPPED && endMillis(run) < lateMillis)
                        .isPresent();
        long next = Math.max(plan.nextMillis(), lock.tick() + plan.periodMillis());
        return new JobStatus(
                name,
                isPaused,
                isAbandoned || (lastRun.isPresent() && token(lastFailure) > token(success)),
                !isPaused && lock.isFree() && expectedMillis(lock) < lateMillis,
                next > Math.max(0, lock.tick()) ? OptionalLong.of(next) : OptionalLong.empty(),
                hasOpenRequest(stamp) ? OptionalLong.of(requestStamp) : OptionalLong.empty(),
                lastRun,
                success,
                lastFailure);
    }

    private boolean hasUnreportedRun(LockUse lock, long stamp) {
        long usedStamp = lock.lastTick().map(LastTick::beganMillis).orElse(0L);
        boolean maySoonReport = !lock.isFree() && stamp - usedStamp < UNREPORTED_MILLIS;
        // An outage can make the lock record a tick long after its run was reported. There is no unreported run if the
        // last report is a success for the lock's tick.
        boolean isReported = last.filter(run -> run.outcome() == Outcome.SUCCEEDED && run.tick() == lock.tick())
                .isPresent();
        // There is none either if the lock's tick precedes the reported one. It may be the placeholder that is recorded
        // for a job's first run (see FirstTick), delayed by an outage.
        boolean isEarlier = last.filter(run -> run.tick() > lock.tick()).isPresent();
        return usedStamp - runStamp > UNREPORTED_MILLIS && !maySoonReport && !isReported && !isEarlier;
    }

    /** Returns the time by which the next run should have started; {@link Long#MAX_VALUE} if none is expected. */
    private long expectedMillis(LockUse lock) {
        long covered = coveredMillis(lock);
        if (plan.periodMillis() > 0) {
            return covered + 2 * plan.periodMillis();
        } else if (missedTick > covered) {
            return missedTick;
        }
        // A run is expected at the announced tick, unless the lock has already recorded that tick. If the tick is
        // covered, for example by a pause, the run is expected when the covered time ends. A job without instances thus
        // becomes overdue, whereas a live instance soon announces a later tick.
        return plan.nextMillis() > Math.max(0, lock.tick()) ? Math.max(plan.nextMillis(), covered) : Long.MAX_VALUE;
    }

    /** Returns the time up to which no tick counts as missed. */
    private long coveredMillis(LockUse lock) {
        long byRun = last.map(run -> Math.max(run.tick(), endMillis(run))).orElse(0L);
        return Math.max(Math.max(excusedMillis, byRun), lock.tick());
    }

    private Optional<JobRun> lostUnlessHeldBy(long token) {
        return last.filter(run -> run.outcome() == Outcome.RUNNING && run.fencingToken() != token)
                .map(run -> new JobRun(
                        run.tick(),
                        run.fencingToken(),
                        run.node(),
                        run.host(),
                        run.beganMillis(),
                        OptionalLong.empty(),
                        Outcome.LOST,
                        ""));
    }

    private static long endMillis(JobRun run) {
        return run.beganMillis() + run.durationMillis().orElse(0);
    }

    private static long token(Optional<JobRun> run) {
        return run.map(JobRun::fencingToken).orElse(0L);
    }
}
