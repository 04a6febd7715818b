package io.sinkron.service.job;

import org.jspecify.annotations.NullMarked;

/**
 * Lets a scheduler outside of this module report the finding {@code job-failed} at its node. A <em>finding</em> is a
 * health problem that the node lists for operators. The lock handle that {@code runOnce} and {@code runUntilDone} pass
 * to a job implements this interface.
 */
@NullMarked
public interface JobFindings {
    /** Reports that the job of this lock has failed. The tick is the number that identifies the failed run. */
    void jobFailed(long tick, String cause);

    /** Resolves the {@code job-failed} finding of this lock's job, if there is one. */
    void jobSucceeded();
}
