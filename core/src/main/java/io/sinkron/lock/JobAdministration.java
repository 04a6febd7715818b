package io.sinkron.lock;

import io.sinkron.CallOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Shows, pauses and reruns scheduled jobs. The cluster keeps one record for each job of
 * {@link LockOperations#schedule}, {@link LockOperations#scheduleUntilDone} and Spring's {@code @RunOnce}. The record
 * outlives the job's <em>instances</em>, which are the processes that schedule it. A <em>tick</em> is the scheduled
 * time that identifies one run.
 *
 * <pre>{@code
 * JobAdministration jobs = node.locks().jobs();
 * if (jobs.status("billing").isFailing()) {
 *     jobs.run("billing");
 * }
 * }</pre>
 *
 * <p>Instances report in the background, so a job never waits or fails because of its record. Up to 2,000 jobs are
 * recorded. Further jobs run without a record, and 2,000 of those can still be paused or rerun. The record of a job
 * that is no longer scheduled expires after 14 days or more, unless the job is paused.
 *
 * <p>A client with restricted rights needs the right to the job's lock. Thread-safe.
 */
@NullMarked
public interface JobAdministration {
    /**
     * Lists the recorded jobs, in the order of their names' bytes.
     *
     * @param prefix the prefix of the job names to list; empty for all jobs
     * @param after the name after which the page begins; empty for the first page
     * @param limit the maximum number of jobs on the page, 1 to 1,000
     * @return a page of jobs
     */
    JobPage list(String prefix, String after, int limit);

    /**
     * Asynchronous {@link #list}.
     *
     * @param prefix the prefix of the job names to list; empty for all jobs
     * @param after the name after which the page begins; empty for the first page
     * @param limit the maximum number of jobs on the page, 1 to 1,000
     * @param isStale whether to read this member's copy, which needs no quorum but may lag behind
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<JobPage> listAsync(String prefix, String after, int limit, boolean isStale, CallOptions options);

    /**
     * Returns the status of a job.
     *
     * @param name the job's name
     * @return its status
     * @throws NoSuchJobException if the job has no record
     */
    JobStatus status(String name);

    /**
     * Asynchronous {@link #status}.
     *
     * @param name the job's name
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<JobStatus> statusAsync(String name, CallOptions options);

    /**
     * Pauses a job in all instances until {@link #resume} is called. A run that has started continues. Pausing a paused
     * job has no effect.
     *
     * <p>The cluster treats every tick of a paused job as if it had already run. So {@code runOnce} and
     * {@code runUntilDone} return false for this name.
     *
     * @param name the job's name
     * @return its new status
     * @throws NoSuchJobException if the name has neither a record nor a last tick
     * @throws JobStateException if the job has no record and there is no room for one
     */
    JobStatus pause(String name);

    /**
     * Asynchronous {@link #pause}.
     *
     * @param name the job's name
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<JobStatus> pauseAsync(String name, CallOptions options);

    /**
     * Ends a job's pause, if it has one. The job runs again at its next tick. However, a timer of
     * {@code scheduleUntilDone} that starts before then makes up for the latest skipped tick.
     *
     * @param name the job's name
     * @return its new status
     * @throws NoSuchJobException if the name has neither a record nor a last tick
     */
    JobStatus resume(String name);

    /**
     * Asynchronous {@link #resume}.
     *
     * @param name the job's name
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<JobStatus> resumeAsync(String name, CallOptions options);

    /**
     * Asks the job's instances to run its latest tick again, <em>even if the job otherwise runs at most once</em>. The
     * run follows the job's usual rules for its lock and for retries.
     *
     * <p>This method doesn't wait for the run; watch {@link JobStatus#lastRun}. An instance notices the request within
     * five seconds, or later if it has more than 250 jobs. The request expires after a minute.
     *
     * <p>Spring's {@code @RunOnce} computes the latest tick from the job's current schedule, which has two consequences:
     *
     * <ul>
     *   <li>For a {@code fixedRate} or {@code fixedDelay} job, the latest tick is the current interval. If the job has
     *       not yet run in that interval, the rerun takes the place of the regular run.
     *   <li>A change of the schedule can prevent a rerun. Suppose that a daily job has run today at 03:00, and you then
     *       move it to 02:00. Its latest tick is then today at 02:00, which is older than its last run. Until the next
     *       tick is due, the instances ignore a request, and log a warning.
     * </ul>
     *
     * @param name the job's name
     * @return its new status
     * @throws NoSuchJobException if the name has neither a record nor a last tick
     * @throws JobStateException if the job is paused, is running or has never run, if a rerun was already requested in
     *     the last minute, or if the job has no record and there is no room for one
     */
    JobStatus run(String name);

    /**
     * Asynchronous {@link #run}.
     *
     * @param name the job's name
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<JobStatus> runAsync(String name, CallOptions options);

    /**
     * Deletes the record of a retired job, which would otherwise be overdue until the record expires. The job's
     * {@link LastTick} stays. An instance that still schedules the job creates a new record.
     *
     * @param name the job's name
     * @return its last status
     * @throws NoSuchJobException if the job has no record
     * @throws JobStateException if the job is paused
     */
    JobStatus forget(String name);

    /**
     * Asynchronous {@link #forget}.
     *
     * @param name the job's name
     * @param options how the call is made
     * @return a future of the blocking form's result
     */
    CompletableFuture<JobStatus> forgetAsync(String name, CallOptions options);

    /**
     * One page of jobs.
     *
     * @param jobs the jobs, in the order of their names
     * @param next the name after which the next page begins; empty if this is the last page
     */
    record JobPage(List<JobStatus> jobs, String next) {
        /**
         * Makes an immutable copy of the list of jobs.
         *
         * @param jobs the jobs, in the order of their names
         * @param next the name after which the next page begins; empty if this is the last page
         */
        public JobPage {
            jobs = List.copyOf(jobs);
        }
    }
}
