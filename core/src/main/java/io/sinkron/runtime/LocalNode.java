package io.sinkron.runtime;

import io.sinkron.CertificateExpiry;
import io.sinkron.Metrics;
import io.sinkron.cluster.ConnectedClient;
import io.sinkron.machine.cache.CacheAnswer.Flushed;
import io.sinkron.machine.cache.LineTable;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The node of this process: its {@link Port}, and what only its own process can use. {@link EventLoop} runs one in
 * production; the simulator has its own. The futures returned here complete on the node's thread, so they are only for
 * the library's own steps. Thread-safe.
 */
public interface LocalNode extends Port {
    /** Returns the counters since the start. */
    Metrics metrics();

    /** The node's cache lines. */
    LineTable lines();

    /** Returns whether the node has founded a cluster alone, and keeps its queues only in this process's memory. */
    default boolean isLoneAndVolatile() {
        return false;
    }

    /** Returns the clients that it serves. */
    default List<ConnectedClient> clients() {
        return List.of();
    }

    /** Returns the ends of its adapters' certificates. */
    default List<CertificateExpiry> certificates() {
        return List.of();
    }

    /** Returns a future that completes when the node serves for the first time. */
    CompletableFuture<Void> whenReady();

    /** Returns the events of the last 15 minutes, the oldest first. */
    List<PastEvent> recentEvents();

    /** Says that the node is about to remove itself from its cluster, so that its log doesn't warn of that. */
    default void leaves() {}

    /**
     * Hands over this node's data as in {@link io.sinkron.node.Input.Shutdown}, within the given time, and stops.
     * Idempotent; blocks until done, even if the thread is interrupted, and keeps the interrupt flag.
     *
     * @return the writes that main memory doesn't have; empty if unknown, because the node had stopped before or didn't
     *     answer in time
     */
    Optional<Flushed> shutdown(Duration patience);

    /** Stops at once, as in a crash, but closes files and sockets. Idempotent; blocks until done. */
    void halt();
}
