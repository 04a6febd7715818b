package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.service.cache.CacheRepairs;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An operator changes a cache through a node that has not opened it. */
class CacheRepairsTest {
    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        three.close();
    }

    private CoherentCache<String, String> open(int node, String name) {
        return three.node(node).cache(CacheConfig.builder(name).build());
    }

    private boolean remove(String cache, String key) {
        return three.await(three.call(
                1,
                () -> CacheRepairs.beside(open(1, "other")).removeAsync(cache, Bytes.utf8(key), CallOptions.DEFAULT)));
    }

    @Test
    void aRemovalSaysWhetherTheKeyHadAValue() {
        three.run(0, () -> open(0, "prices").put("tea", "3"));
        assertTrue(remove("prices", "tea"));
        assertEquals(Optional.empty(), three.call(0, () -> open(0, "prices").get("tea")));
        assertFalse(remove("prices", "tea"));
        assertFalse(remove("unknown", "tea"));
    }
}
