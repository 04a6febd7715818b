package io.sinkron.service.lock;

import io.sinkron.CallOptions;
import io.sinkron.FindingCode;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.common.TickText;
import io.sinkron.lock.LastTick;
import io.sinkron.machine.lock.LockAnswer.Ticks;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.service.Blocking;
import io.sinkron.service.Calls;
import io.sinkron.service.Refusals;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Reports scheduled jobs that are refused because a <em>later</em> tick has already run. A <em>tick</em> is the number
 * that identifies a run, usually its scheduled time. Thread-safe.
 *
 * <p>A single refusal suggests a late timer, and is only reported as a finding. A job is <em>stuck</em> if the
 * requested ticks keep growing but stay far below its <em>last tick</em>, the highest that has run. This happens when a
 * process with a wrong clock has run a tick in the future. No process can run a stuck job, so the caller gets an
 * exception.
 */
@NullMarked
final class SkippedJobs {
    private static final int MAX_JOBS = 1_000;
    private static final int TICKS_TO_FAIL = 3;

    /**
     * A job isn't considered stuck until its refusals span more than this time, because a timer may fire its old ticks
     * in a burst after a pause.
     */
    private static final long BURST_NANOS = Duration.ofSeconds(1).toNanos();

    /** A job isn't considered stuck if its ticks will catch up with the last tick within this time. */
    private static final long NEAR_NANOS = Duration.ofMinutes(1).toNanos();

    private static final CallOptions BRIEFLY = CallOptions.DEFAULT.within(Duration.ofSeconds(1));

    private final Calls calls;

    /** The refusals of each job, by its name; the least recently refused job comes first. */
    private final Map<String, Skips> jobs = new LinkedHashMap<>();

    /** A series of consecutive refusals with growing ticks, all caused by the same last tick. */
    private record Skips(LastTick last, long firstTick, long firstNanos, long latestTick, int count) {
        boolean isStuck(long now) {
            double nanosATick = (now - firstNanos) / ((double) latestTick - (double) firstTick);
            return count >= TICKS_TO_FAIL
                    && now - firstNanos > BURST_NANOS
                    && nanosATick * ((double) last.tick() - (double) latestTick) > NEAR_NANOS;
        }
    }

    private record TickAhead(String detail) implements Refusal {
        @Override
        public String code() {
            return "tick-ahead";
        }
    }

    SkippedJobs(Calls calls) {
        this.calls = calls;
    }

    /** Forgets a job's refusals and resolves its finding. Called when a later tick no longer blocks the job. */
    void goesOn(String job) {
        if (remove(job)) {
            calls.port().resolved(FindingCode.RUN_ONCE_REFUSED, job);
        }
    }

    private synchronized boolean remove(String job) {
        return jobs.remove(job) != null;
    }

    /**
     * Handles a tick that was refused because it or a later tick has already run, or because the job is paused. Blocks
     * to read the job's last tick.
     *
     * @throws SinkronException if the job is stuck behind a tick in the future
     */
    void refused(String job, long tick) {
        Optional<LastTick> later;
        try {
            later = lastTick(job).filter(last -> last.tick() > tick);
        } catch (SinkronException unknown) {
            return; // The run is still skipped; the cause is looked up again at the next refusal.
        }
        if (later.isEmpty()) {
            goesOn(job);
            return;
        }
        String cause = "the tick " + TickText.of(tick) + " of the job '" + job + "' is skipped, because the later tick "
                + TickText.of(later.get().tick()) + " has run";
        calls.port().happened(FindingCode.RUN_ONCE_REFUSED.finding(job, cause));
        long now = calls.platform().nanos();
        if (skip(later.get(), tick, now).isStuck(now)) {
            throw new SinkronException(
                    new TickAhead(
                            "No instance runs the job: " + cause + ". If a wrong clock has used"
                                    + " that tick, delete it with `sinkron lock forget-tick` or administration().forgetTick(name)"));
        }
    }

    private Optional<LastTick> lastTick(String job) {
        LockCommand read = new LockCommand.ReadTicks(job, "", 1);
        Ticks page = Blocking.join(() -> calls.call(
                (id, deadline) -> new Call.ReadStale(id, deadline, read),
                BRIEFLY,
                answer -> Refusals.expect(answer, Ticks.class)));
        return page.ticks().stream().filter(last -> last.name().equals(job)).findFirst();
    }

    private synchronized Skips skip(LastTick last, long tick, long now) {
        Skips before = jobs.remove(last.name());
        Skips skips = new Skips(last, tick, now, tick, 1);
        if (before != null && before.last.equals(last) && tick >= before.latestTick) {
            int count = Math.min(TICKS_TO_FAIL, before.count + (tick > before.latestTick ? 1 : 0));
            skips = new Skips(last, before.firstTick, before.firstNanos, tick, count);
        }
        jobs.put(last.name(), skips);
        if (jobs.size() > MAX_JOBS) {
            jobs.remove(jobs.keySet().iterator().next());
        }
        return skips;
    }
}
