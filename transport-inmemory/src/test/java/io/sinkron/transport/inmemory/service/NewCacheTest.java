package io.sinkron.transport.inmemory.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NewCacheTest {
    private static final int KEYS = 20;

    @ParameterizedTest
    @CsvSource({"true, false, REPLICATED", "true, true, EXTERNAL", "false, true, REPLICATED", "false, false, EXTERNAL"})
    void theFirstPutsAllSucceedAndKeepTheOrderOfEachKey(boolean isClient, boolean keepsLoaded, Memory memory) {
        try (SimulatedNodes cluster = new SimulatedNodes(memory)) {
            int at = isClient ? cluster.addClient() : 0;
            cluster.network().quality(new LinkQuality(5_000_000, 0, 0, 0, 0, 0, 0));
            var config = CacheConfig.builder("new", Codec.utf8(), Codec.utf8()).keepLoaded(keepsLoaded);
            List<CompletableFuture<Long>> puts = new ArrayList<>();
            cluster.run(at, () -> {
                CoherentCache<String, String> cache = cluster.node(at).cache(config.build());
                cache.putAsync("k0", "", PutOptions.DEFAULT, CallOptions.DEFAULT)
                        .cancel(false);
                for (int i = 0; i < 20 * KEYS; i++) {
                    puts.add(cache.putAsync("k" + i % KEYS, "", PutOptions.DEFAULT, CallOptions.DEFAULT));
                }
            });
            for (int key = 0; key < KEYS; key++) {
                List<Long> versions = IntStream.iterate(key, i -> i < puts.size(), i -> i + KEYS)
                        .mapToObj(i -> cluster.await(puts.get(i)))
                        .toList();
                assertEquals(versions.stream().sorted().toList(), versions);
            }
        }
    }
}
