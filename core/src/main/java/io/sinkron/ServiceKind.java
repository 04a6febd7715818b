package io.sinkron;

import org.jspecify.annotations.NullMarked;

/**
 * One of the three services of a node. Each can be ready while another is not: locks never depend on an external store.
 *
 * @see io.sinkron.cluster.ClusterService#isReady(ServiceKind)
 */
@NullMarked
public enum ServiceKind {
    /** Locks, sessions, and all that is built on them, such as leader elections. */
    LOCKS,
    /** Message queues. */
    QUEUES,
    /** Coherent caches. */
    CACHES
}
