package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.SinkronException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * One seed of {@link CacheOptionsTest} in which three members and a client put more short-lived entries than main memory
 * can hold. It must get its room back without any call. Even seeds keep main memory in the external store.
 */
final class FillingStore {
    private static final int USERS = 4;
    private static final int ROUNDS = 60;

    /** It is below the bound of a bounded cache, so eviction makes no room. */
    private static final long EXTERNAL_BYTES = 128 << 10;

    /** An ended entry stays for a minute, and so may those that have waited for its room. */
    private static final int DRAIN_SECONDS = 150;

    /** More than the cache's descriptor and the lasting entry take, and less than a page. */
    private static final long DRAINED_BYTES = 1_500;

    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final PutOptions LASTING =
            PutOptions.DEFAULT.timeToLive(Duration.ZERO).durable(Durability.WRITE_THROUGH);

    private final DrawnOptions drawn;
    private final SimulatedNodes nodes;
    private final boolean isExternal;
    private final String page;
    private final List<CoherentCache<String, String>> caches = new ArrayList<>();

    private FillingStore(DrawnOptions drawn, SimulatedNodes nodes, boolean isExternal) {
        this.drawn = drawn;
        this.nodes = nodes;
        this.isExternal = isExternal;
        this.page = "p".repeat((isExternal ? 2_000 : 8_000) + drawn.below(4_000));
    }

    static void run(long seed) {
        boolean isExternal = seed % 2 == 0;
        DrawnOptions drawn = new DrawnOptions(seed);
        CacheOptions cache = CacheOptions.DEFAULT.withPartitionPolicy(drawn.policy);
        try (SimulatedNodes nodes = new SimulatedNodes(
                isExternal ? Memory.EXTERNAL : Memory.REPLICATED, o -> SimulatedNodes.withCache(o, cache), seed)) {
            FillingStore store = new FillingStore(drawn, nodes, isExternal);
            store.open();
            store.fill();
            store.drain();
        } catch (RuntimeException | AssertionError failed) {
            throw new AssertionError(
                    failed + "; replay with -Pslow \"-Dtest=CacheOptionsTest#aStoreThat*\" \"-Dsinkron.seed=" + seed
                            + "\"",
                    failed);
        }
    }

    private void open() {
        nodes.store().capacity(EXTERNAL_BYTES);
        nodes.addClient();
        for (int user = 0; user < USERS; user++) {
            caches.add(nodes.node(user)
                    .cache(drawn.config(
                            key -> null,
                            new ManyUsers.Database(() -> {}),
                            nodes.host(user).process().orElseThrow().executor())));
            nodes.await(caches.get(user).whenOpen());
        }
        nodes.await(caches.get(0).putAsync("lasting", "kept", LASTING, CALL));
    }

    private void fill() {
        PutOptions brief = PutOptions.DEFAULT.timeToLive(Duration.ofSeconds(1L + drawn.below(5)));
        List<CompletableFuture<Throwable>> failures = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            for (CoherentCache<String, String> cache : caches) {
                failures.add(cache.putAsync("page-" + failures.size(), page, brief, CALL)
                        .handle((version, failure) -> failure));
            }
            nodes.pass(Duration.ofMillis(20L + drawn.below(60)));
        }
        failures.stream()
                .map(nodes::await)
                .filter(Objects::nonNull)
                .forEach(failure -> assertInstanceOf(SinkronException.class, failure));
        nodes.pass(Duration.ofSeconds(6));
        long least = isExternal ? EXTERNAL_BYTES : drawn.isBounded ? 0 : SimulatedNodes.BUDGET_BYTES / 4 * 3;
        assertTrue(usedBytes() >= least, () -> "the store has filled only to " + usedBytes() + " bytes");
    }

    private void drain() {
        for (int second = 0; second < DRAIN_SECONDS && usedBytes() > DRAINED_BYTES; second++) {
            nodes.pass(Duration.ofSeconds(1));
        }
        assertTrue(usedBytes() <= DRAINED_BYTES, () -> "the store keeps " + usedBytes() + " bytes");
        for (CoherentCache<String, String> cache : caches) {
            nodes.await(cache.putAsync("after", page, LASTING, CALL));
        }
        if (!drawn.isBounded && !drawn.isIdle) {
            assertEquals(
                    "kept",
                    nodes.await(caches.get(1).getAsync("lasting", ReadMode.STRICT, CALL))
                            .orElseThrow()
                            .value());
        }
    }

    private long usedBytes() {
        return isExternal
                ? nodes.store().memoryBytes()
                : nodes.node(0).cluster().status().state().contents().caches();
    }
}
