package io.sinkron.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the calls of each {@link RunOnce} job that are waiting or running at this instance. Each call belongs to a
 * <i>tick</i>, which is a scheduled time of its job. Thread-safe.
 *
 * <p>Spring's thread pool scheduler makes a schedule's next call only after the previous one has returned. With a cron
 * or fixed-rate schedule, Spring's scheduler for virtual threads doesn't wait, so calls would pile up during a slow
 * run. This class allows about as many calls as the pool would make.
 *
 * <p>Spring never waits for a reactive job with a cron or fixed-rate schedule, whichever scheduler it uses. Each call
 * of a reactive job occupies a thread, so such a job is limited to one call at a time.
 */
@NullMarked
final class CallsInProgress {
    /** The ticks of the calls in progress, by job name. */
    private final Map<String, List<Long>> ticks = new HashMap<>();

    /** Registers a call and returns true, unless the job already has too many calls in progress. */
    synchronized boolean tryBegin(ScheduledJob job, long tick) {
        List<Long> calls = ticks.computeIfAbsent(job.name(), first -> new ArrayList<>());
        long earlier = calls.stream().filter(other -> other < tick).distinct().count();
        // A blocking job's call is refused once calls for this many earlier ticks are in progress. The limit imitates
        // Spring's thread pool scheduler, which runs one call per schedule at a time. The limit is one higher if the
        // job has a schedule other than cron, because the pool makes up for missed fixed-rate calls, but skips missed
        // cron times.
        int room = job.schedules().size() + (job.cronScheduler().isPresent() ? 0 : 1);
        boolean isBusy =
                job.kind().isReactive() ? !calls.isEmpty() : !job.schedules().isEmpty() && earlier >= room;
        if (isBusy) {
            return false;
        }
        calls.add(tick);
        return true;
    }

    /** Removes a call that {@link #tryBegin} has registered. */
    synchronized void end(ScheduledJob job, long tick) {
        ticks.getOrDefault(job.name(), new ArrayList<>()).remove(Long.valueOf(tick));
    }
}
