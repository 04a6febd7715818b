package io.sinkron.service.job;

import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Lets a scheduler outside of this module lock and record its jobs. The node's lock service implements it. */
@NullMarked
public interface JobRecording {
    /** Returns the node's recorder. */
    JobRecorder recorder();

    /** Takes a job's lock if it is free. Like the request for a tick, this one overtakes a backlog of acquires. */
    Optional<LockHandle> tryLockForJob(LockRequest request);
}
