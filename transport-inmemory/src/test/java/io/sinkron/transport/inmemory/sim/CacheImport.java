package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.node.NodeOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** Writes new keys as fast as the calls return, removes some again, and remembers what was acknowledged. */
final class CacheImport {
    static final int VALUE_BYTES = 50_000;
    static final CallOptions PATIENT = CallOptions.DEFAULT.within(ofSeconds(100));

    /** Whether each key must be present. */
    final Map<String, Boolean> acknowledged = new TreeMap<>();

    final List<Throwable> failures = new ArrayList<>();
    private final SimulatedNodes nodes;
    private final Durability durability;
    private int keys;
    private int writers;

    CacheImport(SimulatedNodes nodes, Durability durability) {
        this.nodes = nodes;
        this.durability = durability;
    }

    /** Returns the options of a server with a heap of so many MiB. */
    static NodeOptions withHeap(NodeOptions options, long mebibytes) {
        long heap = mebibytes << 20;
        return SimulatedNodes.withCache(
                        SimulatedNodes.withRaftForHeap(options, heap),
                        options.cache().withCapacity(65_536, heap / 8))
                .withLimits(options.limits().withStateBudgetBytes(heap / 2));
    }

    CoherentCache<String, byte[]> cache(int node) {
        return nodes.node(node)
                .cache(CacheConfig.builder("import", Codec.utf8(), Codec.bytes())
                        .durability(durability)
                        .build());
    }

    /** Starts to write so many values, eight at a time. */
    void start(int node, int count, int valueBytes) {
        nodes.run(node, () -> {
            CoherentCache<String, byte[]> cache = cache(node);
            for (int i = 0; i < 8; i++) {
                writers++;
                write(cache, count / 8, new byte[valueBytes]);
            }
        });
    }

    void run(int node, int count, int valueBytes) {
        start(node, count, valueBytes);
        nodes.until(this::isDone);
    }

    boolean isDone() {
        return writers == 0;
    }

    private void write(CoherentCache<String, byte[]> cache, int left, byte[] value) {
        if (left == 0) {
            writers--;
            return;
        }
        String key = "k" + keys++;
        boolean stays = keys % 10 != 0;
        CompletableFuture<?> put = cache.putAsync(key, value, PutOptions.DEFAULT, CallOptions.DEFAULT);
        CompletableFuture<?> last =
                stays ? put : put.thenCompose(version -> cache.removeAsync(key, CallOptions.DEFAULT));
        var _ = last.whenComplete((result, failure) -> {
            if (failure == null) {
                acknowledged.put(key, stays);
            } else {
                failures.add(failure);
            }
            write(cache, left - 1, value);
        });
    }

    /** Returns the keys whose last acknowledged write this node doesn't find. */
    List<String> lost(int node) {
        assertFalse(acknowledged.isEmpty());
        Map<String, CompletableFuture<Boolean>> found = new TreeMap<>();
        nodes.run(
                node,
                () -> List.copyOf(acknowledged.keySet())
                        .forEach(key -> found.put(
                                key, cache(node).getAsync(key, PATIENT).thenApply(Optional::isPresent))));
        return found.keySet().stream()
                .filter(key -> !nodes.await(found.get(key)).equals(acknowledged.get(key)))
                .toList();
    }
}
