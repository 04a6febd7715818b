package io.sinkron.transport.inmemory.named;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.sinkron.Codec;
import io.sinkron.Effort;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Two clients update rows through a cache with default options, while members crash, links are cut and the power fails.
 * Each update adds a different power of two, so a row shows exactly which calls it includes. A counter in a cache
 * without a writer gets the same additions.
 */
class WriterFaultsTest {
    private static final int THREADS = 6;
    private static final int CALLS_PER_THREAD = 10;

    private enum Fault {
        CRASH,
        CUT_MEMBER,
        DEAF_CLIENT,
        POWER_LOSS
    }

    /** The amounts of the calls that were acknowledged, and of those with an unknown outcome. */
    private static final class Sums {
        long done;
        long unknown;

        void call(long amount, Runnable update) {
            try {
                update.run();
                done |= amount;
            } catch (SinkronException failed) {
                unknown |= failed.effect() == Refusal.Effect.NOT_APPLIED ? 0 : amount;
            }
        }

        void check(String what, long value) {
            assertNotEquals(0, done, what);
            assertEquals(Long.toBinaryString(done), Long.toBinaryString(value & ~unknown), what);
        }
    }

    static LongStream seeds() {
        return LongStream.range(0, Effort.scale(8)).map(seed -> Effort.firstSeed() + seed);
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("seeds")
    void theCacheAndItsDatabaseAgreeAndLoseNoUpdate(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Memory memory = seed % 2 == 0 ? Memory.REPLICATED : Memory.EXTERNAL;
        try (SimulatedNodes cluster = new SimulatedNodes(memory, options -> options, seed)) {
            List<Integer> clients = List.of(cluster.addClient(), cluster.addClient());
            for (Fault fault : Fault.values()) {
                episode(cluster, clients, fault, random);
            }
        }
    }

    private static void episode(SimulatedNodes cluster, List<Integer> clients, Fault fault, SplittableRandom random) {
        VersionedStore store = new VersionedStore();
        store.seed("k", 1L << 62);
        Duration timeToLive = random.nextInt(3) == 0 ? ofMillis(200) : Duration.ZERO;
        List<CoherentCache<String, Long>> rows = new ArrayList<>();
        List<CoherentCache<String, Long>> counts = new ArrayList<>();
        for (int client : clients) {
            rows.add(cluster.node(client)
                    .cache(CacheConfig.builder("rows " + fault, Codec.utf8(), Codec.longs())
                            .loader(store)
                            .writer(store.after(
                                    () -> cluster.sleepUninterruptibly(client, ofMillis(random.nextInt(40)))))
                            .timeToLive(timeToLive)
                            .build()));
            counts.add(cluster.node(client).cache("counts " + fault, Codec.utf8(), Codec.longs()));
        }
        cluster.network().quality(new LinkQuality(500_000, 500_000, 0, 0, 0, 0, 0));
        Sums ofRow = new Sums();
        Sums ofCounter = new Sums();
        ofRow.done = 1L << 62;
        List<CompletableFuture<?>> threads = new ArrayList<>();
        for (int thread = 0; thread < THREADS; thread++) {
            int at = thread % 2;
            int node = clients.get(at);
            int firstBit = thread * CALLS_PER_THREAD;
            threads.add(cluster.begin(node, () -> {
                for (int bit = firstBit; bit < firstBit + CALLS_PER_THREAD; bit++) {
                    long amount = 1L << bit;
                    boolean isMerge = random.nextBoolean();
                    ofRow.call(amount, () -> {
                        if (isMerge) {
                            rows.get(at).merge("k", amount, Long::sum);
                        } else {
                            cluster.node(node).counters(rows.get(at)).add("k", amount);
                        }
                    });
                    ofCounter.call(
                            amount,
                            () -> cluster.node(node).counters(counts.get(at)).add("k", amount));
                }
                return true;
            }));
        }
        int goal = 5 + random.nextInt(50);
        cluster.until(() -> Long.bitCount(ofCounter.done) >= goal);
        strike(cluster, fault, clients.get(0), random);
        cluster.pass(ofMillis(List.of(300, 3_000, 7_000).get(random.nextInt(3))));
        cluster.heal();
        cluster.machines().forEach(member -> member.start());
        threads.forEach(cluster::await);
        cluster.awaitReady();
        cluster.pass(ofSeconds(20));

        ofRow.check(fault + ": the row", store.value("k"));
        for (int at = 0; at < 2; at++) {
            CoherentCache<String, Long> row = rows.get(at);
            CoherentCache<String, Long> count = counts.get(at);
            assertEquals(Optional.of(store.value("k")), cluster.call(clients.get(at), () -> row.get("k")), fault::name);
            ofCounter.check(
                    fault + ": the counter",
                    cluster.call(clients.get(at), () -> count.get("k").orElse(0L)));
        }
    }

    private static void strike(SimulatedNodes cluster, Fault fault, int client, SplittableRandom random) {
        int member = cluster.memberOf(client);
        switch (fault) {
            case CRASH -> cluster.machine(member).crash(random.nextBoolean());
            case CUT_MEMBER -> cluster.isolate(member);
            case DEAF_CLIENT ->
                cluster.machines()
                        .forEach(each -> cluster.network()
                                .cut(each.id(), cluster.host(client).id(), true));
            case POWER_LOSS -> cluster.machines().forEach(each -> each.crash(true));
        }
    }
}
