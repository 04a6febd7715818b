package io.sinkron.lock;

import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * One attempt of a scheduled job, as reported by the process that ran it. Immutable.
 *
 * @param tick the scheduled time of the run, in milliseconds since 1970
 * @param fencingToken the token of the job's lock; a later run has a greater one
 * @param node the name of the member or client that ran the job
 * @param host the environment variable {@code HOSTNAME} of that process, which is the pod's name in Kubernetes; empty
 *     if it is not set
 * @param beganMillis when the run started, in milliseconds since 1970 on that machine's clock
 * @param durationMillis how long the run took; empty if it is running or lost
 * @param outcome how the run ended
 * @param error for a failed run, the classes of the exception and of its root cause, and one stack frame; otherwise
 *     empty. It has at most 200 bytes, and never contains the exception's message, which may hold secrets
 */
@NullMarked
public record JobRun(
        long tick,
        long fencingToken,
        String node,
        String host,
        long beganMillis,
        OptionalLong durationMillis,
        Outcome outcome,
        String error) {
    /** Whether a run has ended, and how. */
    public enum Outcome {
        /** The run holds the job's lock, and has not reported an end. */
        RUNNING,
        /** The job returned. */
        SUCCEEDED,
        /** The job threw an exception. */
        FAILED,
        /** A shutdown ended the job before it was done. */
        STOPPED,
        /**
         * The run lost its lock without reporting an end, usually because its process died. If the report arrives
         * later, its outcome replaces this one.
         */
        LOST
    }
}
