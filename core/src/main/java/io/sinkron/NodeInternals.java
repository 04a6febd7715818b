package io.sinkron;

import io.sinkron.cache.CoherentCache;
import io.sinkron.machine.cache.LineState;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.runtime.LocalNode;
import io.sinkron.runtime.PastEvent;
import io.sinkron.service.CacheLine;
import io.sinkron.service.ClientQueues;
import io.sinkron.service.ClientSessions;
import io.sinkron.service.Clusters;
import io.sinkron.service.Internals;
import io.sinkron.service.LineStates;
import io.sinkron.service.cache.LineCalls;
import io.sinkron.service.cache.NamedCaches;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Passes the internal calls on to a node's services. */
@NullMarked
record NodeInternals(
        LocalNode node,
        ClientSessions clientSessions,
        ClientQueues clientQueues,
        Clusters cluster,
        LineCalls lines,
        NamedCaches caches)
        implements Internals {
    @Override
    public Ring ring() {
        return cluster.ring();
    }

    @Override
    public List<PastEvent> recentEvents() {
        return node.recentEvents();
    }

    @Override
    public List<CacheLine> cacheLines(Bytes after, int limit) {
        return lines.list(after, limit);
    }

    @Override
    public <K> LineState lineState(CoherentCache<K, ?> cache, K key) {
        return caches.own(cache).lineState(key);
    }

    @Override
    public <K> CompletableFuture<LineStates> lineStatesAsync(CoherentCache<K, ?> cache, K key, CallOptions options) {
        return caches.own(cache).lineStatesAsync(key, options);
    }
}
