package io.sinkron.lock;

import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/**
 * This process's timer for a scheduled job. {@link LockOperations#schedule} starts it, and closing it ends it. The
 * timers of other processes keep running. Thread-safe.
 */
@NullMarked
public interface JobTimer extends AutoCloseable {
    /**
     * Ends the timer, and waits for its job if that is running. {@link LockHandle#isStopRequested} returns true
     * immediately, so that the job can stop early. After 30 seconds the job is interrupted, and gets one more second to
     * return. An interrupted job doesn't count as done, even if it returns: {@code scheduleUntilDone} leaves that run
     * to another timer, and {@code schedule} logs a warning.
     *
     * <p>A job that closes its own timer doesn't wait. Closing twice does nothing.
     */
    @Override
    void close();

    /** The work of a scheduled job. */
    @FunctionalInterface
    interface Job {
        /**
         * Does the work for one scheduled time, on a thread of the timer's own. It may block without delaying other
         * jobs. Set an MDC or other thread-local values here.
         *
         * @param due the scheduled time of this run; the same in every process
         * @param lock the job's lock, for its fencing token, {@link LockHandle#isValid} and
         *     {@link LockHandle#isStopRequested}; the job must not close it
         * @throws Exception if the job fails; the failure is logged, and the timer keeps running
         */
        void run(Instant due, LockHandle lock) throws Exception;
    }
}
