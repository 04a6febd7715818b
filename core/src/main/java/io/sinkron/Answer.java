package io.sinkron;

import io.sinkron.common.HeapSize;

/**
 * An answer of the cluster to a call: a result, or a {@link Refusal}. Immutable.
 *
 * <p>Internal: applications meet only {@link Refusal}, inside a {@link SinkronException}.
 *
 * @hidden
 */
public interface Answer {
    /**
     * Estimates the heap that the answer occupies. Answers that carry more than a few short names have their own estimate.
     *
     * @return the bytes
     */
    default long heapBytes() {
        return 4L * HeapSize.OBJECT;
    }
}
