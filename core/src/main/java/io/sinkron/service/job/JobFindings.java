package io.sinkron.service.job;

import org.jspecify.annotations.NullMarked;

/**
 * Lets a scheduler outside of this module report the finding {@code job-failed} at its node. The lock that
 * {@code runOnce} and {@code runUntilDone} pass to a job implements it.
 */
@NullMarked
public interface JobFindings {
    /** Reports that the job of this lock has failed for a tick. */
    void jobFailed(long tick, String cause);

    /** Ends the finding about the job of this lock, if there is one. */
    void jobSucceeded();
}
