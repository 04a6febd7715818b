package io.sinkron.service.job;

import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Lets a scheduler outside of this module lock and record its jobs. The node's lock service implements it. */
@NullMarked
public interface JobRecording {
    /** Returns the recorder through which this node updates and polls the cluster's job records. */
    JobRecorder recorder();

    /**
     * Acquires a job's lock if it is free. Unlike an ordinary request, this one isn't held back when the node is
     * overloaded, because the job would miss its run.
     */
    Optional<LockHandle> tryLockForJob(LockRequest request);
}
