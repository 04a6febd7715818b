package io.sinkron.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * The calls of {@link RunOnce} methods that wait or run at this instance. Spring's thread pool makes a schedule's next
 * call only when the last one has returned. Its scheduler for virtual threads doesn't wait, so after a slow run the
 * calls for all missed ticks would run in a burst. This class holds such a scheduler to the pool's rule. Spring never
 * waits for a reactive job either, and each of its calls occupies a thread, so it has one call at a time. Thread-safe.
 */
@NullMarked
final class CallsInProgress {
    /** The tick of each call, by the name of its job. */
    private final Map<String, List<Long>> ticks = new HashMap<>();

    /** Notes a call and returns true, unless the job's calls in progress leave no room for it. */
    synchronized boolean tryBegin(ScheduledJob job, long tick) {
        List<Long> calls = ticks.computeIfAbsent(job.name(), first -> new ArrayList<>());
        long earlier = calls.stream().filter(other -> other < tick).distinct().count();
        // After a slow run, the pool skips the missed times of a cron, but calls a job with a fixed rate again.
        int room = job.schedules().size() + (job.cronScheduler().isPresent() ? 0 : 1);
        boolean isBusy =
                job.kind().isReactive() ? !calls.isEmpty() : !job.schedules().isEmpty() && earlier >= room;
        if (isBusy) {
            return false;
        }
        calls.add(tick);
        return true;
    }

    /** Forgets a call that has begun. */
    synchronized void end(ScheduledJob job, long tick) {
        ticks.getOrDefault(job.name(), new ArrayList<>()).remove(Long.valueOf(tick));
    }
}
