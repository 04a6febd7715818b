package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A member says so when its own limits cost its clients their hits. */
class DisplacedCopiesTest {
    private SimulatedNodes one;

    @AfterEach
    void stop() {
        one.close();
    }

    @ParameterizedTest
    @CsvSource({
        "50, 1000000, 1000, 100, 50 entries (--cache-entries",
        "1000, 65536, 1000, 200, 65536 bytes (--cache-size",
        "1000, 1000000, 50, 100, (maxEntries and maxBytes)"
    })
    void theFindingNamesTheLimitAndClears(int entries, long bytes, int ofCache, int keys, String limit) {
        start(entries, bytes);
        one.run(
                0,
                () -> one.node(0)
                        .cache(CacheConfig.builder("c").maxEntries(ofCache).build())
                        .get("k0"));
        int client = one.addClient();
        for (int round = 0; round < 15; round++) {
            read(client, 0, keys);
            assertTrue(round > 7 || findings().isEmpty());
        }

        assertTrue(displaced() > keys);
        assertTrue(FindingCode.CACHE_TOO_SMALL.matches(findings().get(0)));
        assertTrue(findings().get(0).message().contains(limit), findings()::toString);
        one.pass(Duration.ofMinutes(15));
        assertEquals(List.of(), findings());
    }

    @Test
    void scansOfTheSameColdKeysByTwoClientsRaiseNoAlarm() {
        start(50, 1 << 20);
        List<Integer> clients = List.of(one.addClient(), one.addClient());
        for (int first = 0; first < 1_000; first += 100) {
            for (int client : clients) {
                read(client, first, 100);
            }
        }

        assertTrue(displaced() > 500);
        assertEquals(List.of(), findings());
    }

    @Test
    void writesAndClearingDisplaceNothing() {
        start(50, 1 << 20);
        read(one.addClient(), 0, 20);
        one.run(0, () -> {
            cache(0).put("k1", "new");
            cache(0).invalidateAll();
        });

        assertEquals(0, displaced());
    }

    private void start(int entries, long bytes) {
        CacheOptions cache = CacheOptions.DEFAULT.withCapacity(entries, bytes);
        one = new SimulatedNodes(1, SimulatedNodes.SEED, options -> SimulatedNodes.withCache(options, cache));
    }

    private void read(int client, int first, int keys) {
        one.run(client, () -> {
            cache(client).putIfAbsent("k0", "creates the cache");
            for (int from = first; from < first + keys; from += 20) {
                cache(client)
                        .getAll(IntStream.range(from, from + 20)
                                .mapToObj(key -> "k" + key)
                                .toList());
            }
        });
        one.pass(Duration.ofSeconds(3));
    }

    private CoherentCache<String, String> cache(int node) {
        return one.node(node).cache("c", Codec.utf8(), Codec.utf8());
    }

    private long displaced() {
        return one.node(0).metrics().clients().displacedCopies();
    }

    private List<Finding> findings() {
        return one.node(0).cluster().findings();
    }
}
