package io.sinkron.service;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.cache.CoherentCache;
import io.sinkron.machine.cache.LineState;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.runtime.PastEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * The calls of a node that only Sinkron's own modules make, such as the server and the outbox. They can change in any
 * release. Thread-safe.
 */
@NullMarked
public interface Internals {
    /** Returns the locks for other processes, which keep their own sessions alive. */
    ClientSessions clientSessions();

    /** Returns the queues for other processes, which settle their deliveries by receipt. */
    ClientQueues clientQueues();

    /** Returns the ring of the active view, which maps queues and keys to their owners. */
    Ring ring();

    /**
     * Returns this node's events of the last 15 minutes, the oldest first, and at most 500. Those of locks and keys
     * aren't kept.
     */
    List<PastEvent> recentEvents();

    /**
     * Returns the copies of cache entries that this node keeps, of all caches. Takes time linear in their number.
     *
     * @param after the {@link CacheLine#id} after which the list begins; empty for the first ones
     * @param limit the most lines, 1 to 10 000
     */
    List<CacheLine> cacheLines(Bytes after, int limit);

    /** Returns the coherence state of this node's copy of a key. Never asks other nodes. */
    <K> LineState lineState(CoherentCache<K, ?> cache, K key);

    /** Returns the coherence states of a key's copies at all members. Clients are not listed. */
    <K> CompletableFuture<LineStates> lineStatesAsync(CoherentCache<K, ?> cache, K key, CallOptions options);

    /** Waits for {@link #lineStatesAsync}, with the cache's timeout. */
    default <K> LineStates lineStates(CoherentCache<K, ?> cache, K key) {
        return Blocking.join(() -> lineStatesAsync(
                cache, key, CallOptions.DEFAULT.within(cache.config().timeout())));
    }
}
