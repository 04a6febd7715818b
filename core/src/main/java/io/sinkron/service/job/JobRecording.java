package io.sinkron.service.job;

import org.jspecify.annotations.NullMarked;

/** Lets a scheduler outside of this module keep the records of its jobs. The node's lock service implements it. */
@NullMarked
public interface JobRecording {
    /** Returns the node's recorder. */
    JobRecorder recorder();
}
