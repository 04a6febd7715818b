package io.sinkron.service.job;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.Arguments;
import io.sinkron.common.JobPlan;
import io.sinkron.common.Limits;
import io.sinkron.common.Utf8;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.JobRun.Outcome;
import io.sinkron.lock.JobStatus;
import io.sinkron.lock.LockHandle;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.runtime.Platform;
import io.sinkron.service.Request;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the cluster's record of one job up to date with this process's schedule and runs, and polls the record for an
 * operator's request to rerun the job. No method waits for the cluster, or throws if the cluster refuses a report.
 * Thread-safe.
 */
@NullMarked
public final class JobReporter {
    private static final String HOST = storable(System.getenv().getOrDefault("HOSTNAME", ""), NodeId.MAX_LENGTH);

    /** How long reporting pauses after the cluster had no room for the job's record, unless a poll finds a record. */
    private static final long NO_ROOM_NANOS = TimeUnit.HOURS.toNanos(1);

    private final JobRecorder recorder;
    private final Platform platform;
    private final String name;
    private final Supplier<JobPlan> plans;
    private final Runnable read = this::read;
    private final Map<Outcome, Long> reportedNanos = new EnumMap<>(Outcome.class);
    private volatile @Nullable Consumer<JobStatus> onRequest;
    private volatile long quietUntilNanos;
    private JobPlan plan = JobPlan.NONE;
    private long plannedMillis;
    private long seenRequestStamp;

    /** The most recent run. Only its report is retried after a refusal, because it supersedes the earlier ones. */
    private volatile @Nullable JobRun latest;

    /** A run in progress. */
    public interface Run {
        /**
         * Reports the end of the run. Call it before the job's lock is released, because a run that has neither a
         * reported end nor its lock is shown as lost.
         */
        void end(Outcome outcome, String error);
    }

    /** @param plans returns the job's current plan; it must not block or run code of the application */
    public JobReporter(JobRecorder recorder, String name, Supplier<JobPlan> plans) {
        this.recorder = recorder;
        this.platform = recorder.calls().platform();
        this.name = name;
        this.plans = plans;
        this.quietUntilNanos = platform.nanos();
    }

    /**
     * Polls the job's record until {@link #stopWatching}. A poll that finds no record asks the cluster to create one.
     *
     * @param onRequest is called on the node's timer thread when a poll finds a new request for a rerun. It is called
     *     even if another instance has started the run, so that this instance can take over if that one fails
     * @throws IllegalArgumentException if the job's name is invalid, or this node isn't allowed to use it
     */
    public void watch(Consumer<JobStatus> onRequest) {
        Arguments.name("name", name);
        recorder.calls().require(rights -> rights.denyLock(name));
        this.onRequest = onRequest;
        currentPlan();
        recorder.startPolling(read);
    }

    /** Stops polling the job's record. Runs are still reported. */
    public void stopWatching() {
        onRequest = null;
        recorder.stopPolling(read);
    }

    /**
     * Begins a run under this lock, and reports its start. For a job that runs
     * {@linkplain JobPlan#isFrequent frequently}, starts are not reported, and each outcome is reported at most once
     * per {@link JobPlan#FREQUENT_MILLIS}.
     */
    public Run begin(LockHandle lock, long tick) {
        String node = recorder.calls().port().status().self().value();
        long token = lock.fencingToken();
        long beganMillis = platform.wallMillis();
        long beganNanos = platform.nanos();
        boolean isFrequent = currentPlan().isFrequent();
        if (!isFrequent) {
            report(new JobRun(tick, token, node, HOST, beganMillis, OptionalLong.empty(), Outcome.RUNNING, ""));
        }
        return (outcome, error) -> {
            long now = platform.nanos();
            if (!isFrequent || takeSample(outcome, now)) {
                OptionalLong duration = OptionalLong.of(TimeUnit.NANOSECONDS.toMillis(now - beganNanos));
                String text = storable(error, Limits.MAX_JOB_ERROR_BYTES);
                report(new JobRun(tick, token, node, HOST, beganMillis, duration, outcome, text));
            }
        };
    }

    private synchronized boolean takeSample(Outcome outcome, long now) {
        Long before = reportedNanos.get(outcome);
        boolean isDue = before == null || TimeUnit.NANOSECONDS.toMillis(now - before) >= JobPlan.FREQUENT_MILLIS;
        if (isDue) {
            reportedNanos.put(outcome, now);
        }
        return isDue;
    }

    private void report(JobRun run) {
        synchronized (this) {
            // A run that has lost its lock may end after its successor, and must not replace it as the latest run.
            if (latest == null || run.fencingToken() >= latest.fencingToken()) {
                latest = run;
            }
        }
        send(Optional.of(run));
    }

    private void send(Optional<JobRun> run) {
        if (platform.nanos() - quietUntilNanos < 0) {
            return;
        }
        recorder.ask(Request.replicate(command(run)), answer -> {
            if (answer instanceof LockAnswer.JobView) {
                quietUntilNanos = platform.nanos() + NO_ROOM_NANOS;
                recorder.logLimitOnce(name);
            } else if (answer instanceof Refusal && run.isPresent()) {
                recorder.inOneSecond(() -> {
                    if (run.get().equals(latest)) {
                        send(run);
                    }
                });
            }
        });
    }

    private synchronized LockCommand command(Optional<JobRun> run) {
        JobPlan current = currentPlan();
        return new LockCommand.ReportJob(name, current, plannedMillis, run);
    }

    private synchronized JobPlan currentPlan() {
        JobPlan current = plans.get();
        if (!current.equals(plan) || plannedMillis == 0) {
            plan = current;
            plannedMillis = platform.wallMillis();
        }
        return current;
    }

    private void read() {
        LockCommand command = new LockCommand.ReadJob(name, platform.wallMillis());
        recorder.ask((id, deadline) -> new Call.ReadStale(id, deadline, command), answer -> {
            Consumer<JobStatus> listener = onRequest;
            if (listener != null && answer instanceof LockAnswer.JobView stored) {
                compare(stored, listener);
            }
        });
    }

    private void compare(LockAnswer.JobView stored, Consumer<JobStatus> listener) {
        if (stored.status().isEmpty()) {
            send(Optional.empty());
            return;
        }
        quietUntilNanos = platform.nanos();
        JobPlan own = currentPlan();
        // Report this instance's next tick (the time of its next run) only if it is in the future. Otherwise a timer
        // that is stuck at a past tick would overwrite the plan of another instance that has moved on.
        boolean hasOtherTick =
                own.periodMillis() == 0 && !own.equals(stored.plan()) && own.nextMillis() > platform.wallMillis();
        if (hasOtherTick || own.periodMillis() != stored.plan().periodMillis()) {
            send(Optional.empty());
        }
        if (isNewRequest(stored.requestStamp())) {
            listener.accept(stored.status().get());
        }
    }

    private synchronized boolean isNewRequest(long stamp) {
        boolean isNew = stamp > seenRequestStamp;
        seenRequestStamp = Math.max(stamp, seenRequestStamp);
        return isNew;
    }

    /**
     * Truncates a text for a report. Encoding it to UTF-8 and back replaces unpaired surrogates, for which the cluster
     * would refuse the report.
     */
    private static String storable(String text, int maxBytes) {
        return Utf8.truncate(new String(text.getBytes(UTF_8), UTF_8), maxBytes);
    }
}
