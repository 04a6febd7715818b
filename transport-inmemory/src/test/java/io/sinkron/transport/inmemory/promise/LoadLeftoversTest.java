package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheLoader;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node tracks its loads and their claims only while they run. */
class LoadLeftoversTest {
    @ParameterizedTest
    @ValueSource(strings = {"value", "null", "failure"})
    void finishedLoadsLeaveNothingInMemory(String result) {
        CacheLoader<String, String> loader = key -> switch (result) {
            case "value" -> "v";
            case "null" -> null;
            default -> throw new IOException("no connection");
        };
        try (SimulatedNodes one = new SimulatedNodes(1, SimulatedNodes.SEED)) {
            var cache = one.call(
                    0,
                    () -> one.node(0)
                            .cache(CacheConfig.builder("c")
                                    .maxEntries(4)
                                    .loader(loader)
                                    .build()));
            one.run(0, () -> IntStream.range(0, 10).forEach(i -> cache.getAll(List.of("k" + i))));
            long before = CacheHeap.of(one.host(0), cache).serviceBytes();
            one.run(0, () -> IntStream.range(10, 110).forEach(i -> cache.getAll(List.of("k" + i))));
            long growth = CacheHeap.of(one.host(0), cache).serviceBytes() - before;
            assertTrue(growth < 100 * Long.BYTES, "100 loads have left " + growth + " bytes");
        }
    }
}
