package io.sinkron.spring.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.runtime.AdapterCache;
import io.sinkron.simulation.ClientWorld;
import io.sinkron.simulation.Simulation;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A real timer would call a simulated node from a thread that the simulator doesn't control. */
class SimulatedOutageTest {
    private final AtomicBoolean hasRecovered = new AtomicBoolean();

    @Test
    void aMissedEvictionIsRepeatedInVirtualTime() {
        Simulation.builder()
                .nodes(1)
                .faults()
                .duration(Duration.ofSeconds(5))
                .clients(1, world -> () -> missEviction(world))
                .replay(1);
        assertTrue(hasRecovered.get());
    }

    private void missEviction(ClientWorld world) {
        CoherentCache<String, String> cache = world.node()
                .cache(CacheConfig.builder("rows", Codec.utf8(), Codec.utf8()).build());
        CacheOutage outage = new CacheOutage(
                world.node(),
                "rows",
                false,
                AdapterCache.of(cache)::runLater,
                () -> cache.removeAsync("probe", CallOptions.DEFAULT),
                key -> cache.removeAsync(key, CallOptions.DEFAULT));
        cache.put("row", "old");

        outage.missed("row");
        world.sleep(Duration.ofSeconds(2));

        assertFalse(outage.isBehind());
        assertEquals(Optional.empty(), cache.get("row"));
        hasRecovered.set(true);
    }
}
