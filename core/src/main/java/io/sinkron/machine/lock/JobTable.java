package io.sinkron.machine.lock;

import io.sinkron.common.Limits;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.JobStatus;
import io.sinkron.lock.LastTick;
import io.sinkron.machine.image.ImageList;
import io.sinkron.machine.image.ImageWalk;
import io.sinkron.machine.lock.JobRecord.LockUse;
import io.sinkron.machine.lock.LockAnswer.JobView;
import io.sinkron.machine.lock.LockAnswer.WrongJobState.Reason;
import io.sinkron.machine.lock.LockCommand.JobAction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * The replicated records of all scheduled jobs. Their number and size are limited, but they don't count towards the
 * state budget, so that a job can be paused while the store is full. An expired record is invisible, and is removed
 * when its room is needed.
 *
 * <p>A job runs under the lock of the same name, and a <em>tick</em> identifies one run; see {@link TickTable}. Not
 * thread-safe.
 */
@NullMarked
final class JobTable {
    private final ImageWalk image;
    private final ImageList<JobRecord> list;
    private final TreeMap<String, JobRecord> byName = new TreeMap<>(Names::compare);
    private final TickTable ticks;
    private final Map<String, LockModel.Lock> locks;

    JobTable(ImageWalk image, TickTable ticks, Map<String, LockModel.Lock> locks) {
        this.image = image;
        this.list = new ImageList<>(image, job -> image.write(job.image()));
        this.ticks = ticks;
        this.locks = locks;
    }

    /** Adds the records to the snapshot that has just begun. */
    void beginImage() {
        image.add(list);
    }

    /** Returns all records, including expired ones, in order of their names. */
    List<LockRecord.OfJob> all() {
        return byName.values().stream().map(JobRecord::image).toList();
    }

    void add(JobRecord job) {
        list.add(job);
        byName.put(job.name, job);
    }

    /** Deletes a job's record, unless the job is paused, because deleting the record would resume it. */
    void forget(String name) {
        JobRecord job = byName.get(name);
        if (job != null && !job.isPaused()) {
            list.remove(job);
            byName.remove(name);
        }
    }

    /**
     * Records a job's schedule, and its run if the report has one. The schedule is ignored if it comes with an outdated
     * report of a run.
     *
     * @param lastToken an upper bound for the fencing tokens issued so far. A report of a run with a greater token is
     *     ignored, because it would hide the reports of all later runs
     */
    LockAnswer report(LockCommand.ReportJob report, long lastToken, long stamp) {
        JobRecord job =
                find(report.name(), stamp).orElseGet(() -> new JobRecord(report.name(), report.plannedMillis()));
        if (!prepareChange(job, Limits.MAX_JOBS, stamp)) {
            return JobView.absent();
        }
        JobRun run = report.run().orElse(null);
        if (run == null || (run.fencingToken() <= lastToken && job.report(run, stamp))) {
            job.announce(report.plan(), report.plannedMillis(), lockOf(job.name));
        }
        return new LockAnswer.Done();
    }

    LockAnswer control(LockCommand.ControlJob control, long stamp) {
        String name = control.name();
        LockUse lock = lockOf(name);
        Optional<JobRecord> stored = find(name, stamp);
        if (stored.isEmpty() && (lock.lastTick().isEmpty() || control.action() == JobAction.FORGET)) {
            return JobView.absent();
        }
        JobRecord job = stored.orElseGet(() -> new JobRecord(name, control.wallMillis()));
        Optional<Reason> refusal = switch (control.action()) {
            case PAUSE -> change(job, stamp, job::pause);
            case RESUME ->
                job.isPaused() ? change(job, stamp, () -> job.resume(control.wallMillis())) : Optional.empty();
            case RUN -> job.objectionToRun(lock, stamp).or(() -> change(job, stamp, () -> job.openRequest(stamp)));
            case FORGET -> job.isPaused() ? Optional.of(Reason.PAUSED) : change(job, stamp, () -> forget(name));
        };
        return refusal.isPresent()
                ? new LockAnswer.WrongJobState(name, refusal.get())
                : job.view(lock, stamp, control.wallMillis());
    }

    /**
     * Applies an operator's change, and returns the reason if it is refused. The limit on the number of records is
     * doubled for such a change, so that a job can be paused even when the reports of other jobs have filled the table.
     */
    private Optional<Reason> change(JobRecord job, long stamp, Runnable change) {
        if (!prepareChange(job, 2 * Limits.MAX_JOBS, stamp)) {
            return Optional.of(Reason.NO_ROOM);
        }
        change.run();
        return Optional.empty();
    }

    /**
     * Prepares a record for a change: adds it to the table if it is new, and postpones its expiry. Returns false if
     * there is no room for it.
     */
    private boolean prepareChange(JobRecord job, int limit, long stamp) {
        if (find(job.name, stamp).isEmpty()) {
            forget(job.name);
            if (byName.size() >= limit) {
                byName.values().stream()
                        .filter(old -> old.isExpired(stamp))
                        .toList()
                        .forEach(old -> forget(old.name));
            }
            if (byName.size() >= limit) {
                return false;
            }
            add(job);
        }
        list.changes(job);
        job.changedAt(stamp);
        return true;
    }

    boolean isPaused(String name) {
        JobRecord job = byName.get(name);
        return job != null && job.isPaused();
    }

    /**
     * Whether the job's last tick may be granted again, because an operator has requested a rerun. The lock must be
     * free, so that no caller queues for it and is granted the tick after the request has ended.
     */
    boolean admitsAgain(String name, long tick, long stamp) {
        JobRecord job = byName.get(name);
        return job != null
                && job.hasOpenRequest(stamp)
                && !locks.containsKey(name)
                && tick == lockOf(name).tick();
    }

    /**
     * Closes an open request for a rerun when the job's lock is granted for a tick. If the grant repeats the last tick,
     * the recorded tick is set back by one, so that the rerun is treated like the tick's first run.
     */
    void granted(String name, long tick, long stamp) {
        JobRecord job = byName.get(name);
        if (job != null && job.hasOpenRequest(stamp)) {
            list.changes(job);
            job.closeRequest();
            ticks.last(name)
                    .filter(last -> last.tick() == tick)
                    .ifPresent(last -> ticks.finished(new LastTick(name, tick - 1, last.beganMillis())));
        }
    }

    JobView read(LockCommand.ReadJob read, long stamp) {
        return find(read.name(), stamp)
                .map(job -> job.view(lockOf(job.name), stamp, read.wallMillis()))
                .orElseGet(JobView::absent);
    }

    LockAnswer.Jobs read(LockCommand.ReadJobs page, long stamp) {
        int limit = Math.max(1, Math.min(Limits.MAX_PAGE, page.limit()));
        boolean isFirst = Names.compare(page.prefix(), page.after()) > 0;
        List<JobStatus> found = byName.tailMap(isFirst ? page.prefix() : page.after(), isFirst).values().stream()
                .takeWhile(job -> job.name.startsWith(page.prefix()))
                .filter(job -> !job.isExpired(stamp))
                .limit(limit + 1L)
                .map(job -> job.status(lockOf(job.name), stamp, page.wallMillis()))
                .toList();
        return found.size() > limit
                ? new LockAnswer.Jobs(
                        found.subList(0, limit), found.get(limit - 1).name())
                : new LockAnswer.Jobs(found, "");
    }

    private Optional<JobRecord> find(String name, long stamp) {
        return Optional.ofNullable(byName.get(name)).filter(job -> !job.isExpired(stamp));
    }

    private LockUse lockOf(String name) {
        LockModel.Lock lock = locks.get(name);
        return new LockUse(lock == null || lock.firstHold == null ? 0 : lock.firstHold.token, ticks.last(name));
    }
}
