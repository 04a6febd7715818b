package io.sinkron.transport.inmemory.named;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Effort;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.common.FeatureLevel;
import io.sinkron.service.cache.CacheRepairs;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares a cache with its database, while members and clients update and read three rows through it. The writers are
 * slow, and fail before or after their commit. Each update adds a different power of four, so a row shows how often it
 * includes each call.
 */
class DatabaseFirstTest {
    private static final int HOSTS = 5;
    private static final int CALLS_PER_ROW = 30;
    private static final long ONCE_EACH = 0x5555_5555_5555_5555L;

    private enum Trouble {
        NONE,
        WRITERS_OUTLIVE_CLAIMS,
        CLEARS,
        OPERATOR_REMOVES,
        HOST_CRASHES,
        POWER_LOSS,
        UPGRADE
    }

    static LongStream seeds() {
        return LongStream.range(0, Effort.scale(3)).map(seed -> Effort.firstSeed() + seed);
    }

    @Test
    void failingWritersLoseNoUpdate() {
        run(SimulatedNodes.SEED, List.of(Trouble.NONE, Trouble.CLEARS));
    }

    @Test
    void anUpdateThatOverlapsAClearIsNotAppliedAgainByItsRetry() {
        try (SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED)) {
            VersionedStore store = new VersionedStore();
            store.seed("k", 100L);
            CoherentCache<String, Long> cache = cluster.node(0)
                    .cache(CacheConfig.builder("accounts", Codec.utf8(), Codec.longs())
                            .loader(store)
                            .writer(store.after(() -> cluster.sleepUninterruptibly(0, ofMillis(500))))
                            .build());
            Supplier<CompletableFuture<?>> deposit = () -> cache.computeAsync(
                    "k", (_, cents) -> cents + 10, PutOptions.DEFAULT, CallOptions.DEFAULT.idempotent("deposit"));
            CompletableFuture<?> first = cluster.call(0, deposit::get);
            cluster.pass(ofMillis(250));
            cluster.run(0, cache::invalidateAll);
            cluster.until(first::isDone);
            CompletableFuture<?> retry = cluster.call(0, deposit::get);
            cluster.until(retry::isDone);
            assertInstanceOf(IndeterminateException.class, first.exceptionNow());
            assertEquals(Optional.of(110L), cluster.call(0, () -> cache.get("k")));
        }
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("seeds")
    void theCacheFollowsItsDatabaseThroughEveryTrouble(long seed) {
        run(seed, List.of(Trouble.values()));
    }

    private static void run(long seed, List<Trouble> troubles) {
        SplittableRandom random = new SplittableRandom(seed);
        for (Trouble trouble : troubles) {
            Memory memory = random.nextBoolean() ? Memory.REPLICATED : Memory.EXTERNAL;
            int level = trouble == Trouble.UPGRADE ? FeatureLevel.V8 : FeatureLevel.HIGHEST;
            try (SimulatedNodes cluster = new SimulatedNodes(memory, options -> options.withLevel(level), seed)) {
                new Episode(cluster, trouble, random).run();
            }
        }
    }

    /** A row of the database, and what the callers know of it. */
    private static final class Row {
        final String key;
        final boolean isLoadable;
        final Set<Long> history = new HashSet<>();
        long value;
        long version;
        int calls;
        int writers;
        long confirmed;
        long unknown;

        Row(String key, boolean isLoadable, long value) {
            this.key = key;
            this.isLoadable = isLoadable;
            this.value = value;
            this.confirmed = value;
            history.add(value);
        }
    }

    private static final class Episode {
        private final SimulatedNodes cluster;
        private final Trouble trouble;
        private final SplittableRandom random;
        private final boolean keepsLoaded;
        private final List<CacheConfig<String, Long>> configs = new ArrayList<>();
        private final List<String> breaches = new ArrayList<>();
        private final List<Row> rows =
                new ArrayList<>(List.of(new Row("old", true, 1L << 60), new Row("new", true, 0)));

        Episode(SimulatedNodes cluster, Trouble trouble, SplittableRandom random) {
            this.cluster = cluster;
            this.trouble = trouble;
            this.random = random;
            this.keepsLoaded = random.nextInt(4) == 0;
            if (trouble != Trouble.CLEARS && trouble != Trouble.OPERATOR_REMOVES) {
                rows.add(new Row("only in the cache", false, 0));
            }
        }

        void run() {
            cluster.addClient();
            cluster.addClient();
            cluster.network().quality(new LinkQuality(200_000, 1_500_000, 0, 0, 0, 0, 0));
            for (int host = 0; host < HOSTS; host++) {
                configs.add(config(host));
                startUsers(host);
            }
            int goal = 5 + random.nextInt(15);
            cluster.until(() -> rows.getFirst().calls >= goal);
            strike();
            cluster.until(() -> rows.stream().allMatch(row -> row.calls == CALLS_PER_ROW));
            cluster.pass(ofSeconds(20));
            for (Row row : rows) {
                String what = trouble + ", the row '" + row.key + "'";
                assertTrue(Long.bitCount(row.confirmed) > 1, what + ": hardly any update has succeeded");
                assertEquals(Long.toString(row.confirmed, 4), Long.toString(row.value & ~row.unknown, 4), what);
                for (int host : List.of(0, HOSTS - 1)) {
                    long cached =
                            cluster.call(host, () -> cache(host).get(row.key).orElse(0L));
                    long compared = row.isLoadable ? -1 : ~row.unknown;
                    assertEquals(
                            Long.toString(row.value & compared, 4),
                            Long.toString(cached & compared, 4),
                            what + " in the cache");
                }
            }
            assertEquals(List.of(), breaches, trouble::name);
        }

        private void strike() {
            switch (trouble) {
                case HOST_CRASHES -> {
                    int host = random.nextInt(HOSTS);
                    cluster.host(host).crash(random.nextBoolean());
                    cluster.pass(ofMillis(random.nextInt(3_000)));
                    cluster.host(host).start();
                    startUsers(host);
                }
                case POWER_LOSS -> {
                    cluster.machines().forEach(member -> member.crash(true));
                    cluster.machines().forEach(SimulatedNode::start);
                }
                case UPGRADE -> {
                    for (int host = 0; host < cluster.machines().size(); host++) {
                        SimulatedNode member = cluster.machine(host);
                        member.crash(false);
                        member.start(
                                member.options().withLevel(FeatureLevel.HIGHEST).withUpgradeDelay(ofMillis(100)));
                        cluster.awaitReady();
                        startUsers(host);
                    }
                    cluster.until(() -> cluster.node(0).cluster().status().level() == FeatureLevel.HIGHEST);
                }
                case NONE, WRITERS_OUTLIVE_CLAIMS, CLEARS, OPERATOR_REMOVES -> {}
            }
        }

        private void startUsers(int host) {
            var _ = cluster.begin(host, () -> {
                        while (rows.stream().anyMatch(row -> row.calls < CALLS_PER_ROW)) {
                            cluster.sleep(host, ofMillis(random.nextInt(trouble == Trouble.UPGRADE ? 1_500 : 100)));
                            use(host, rows.get(random.nextInt(rows.size())));
                        }
                        return true;
                    })
                    .exceptionally(failure -> breaches.add(failure.toString()));
        }

        private void use(int host, Row row) {
            CoherentCache<String, Long> cache = cache(host);
            int choice = random.nextInt(10);
            if (choice == 0 && trouble == Trouble.CLEARS) {
                effectOf(() -> cache.invalidateAllAsync(CallOptions.DEFAULT));
            } else if (choice < 2 && trouble == Trouble.OPERATOR_REMOVES) {
                effectOf(() -> CacheRepairs.beside(cluster.node(host).cache())
                        .removeAsync("rows", Bytes.utf8(row.key), CallOptions.DEFAULT));
            } else if (choice < 5) {
                read(cache, row);
            } else if (row.calls < CALLS_PER_ROW) {
                update(host, cache, row);
            }
        }

        private void read(CoherentCache<String, Long> cache, Row row) {
            long confirmed = row.confirmed;
            try {
                long value = cache.get(row.key).orElse(0L);
                if (!row.history.contains(value) || (confirmed & ~value) != 0 || (value & ~ONCE_EACH) != 0) {
                    breaches.add("'" + row.key + "' was read as " + Long.toString(value, 4) + " after "
                            + Long.toString(confirmed, 4));
                }
            } catch (SinkronException unavailable) {
                // A read may time out while writers have the key.
            }
        }

        private void update(int host, CoherentCache<String, Long> cache, Row row) {
            long amount = 1L << (2 * row.calls++);
            row.unknown |= amount;
            int kind = random.nextInt(3);
            // A clear forgets the idempotency keys.
            boolean isRepeated = kind == 0 && trouble != Trouble.CLEARS;
            CallOptions options = isRepeated ? CallOptions.DEFAULT.idempotent("call " + amount) : CallOptions.DEFAULT;
            Set<Refusal.Effect> effects = new HashSet<>();
            for (int attempt = 0; attempt < (isRepeated ? 3 : 1); attempt++) {
                effects.add(effectOf(() -> kind == 1
                        ? cluster.node(host).counters(cache).addAsync(row.key, amount, options)
                        : cache.mergeAsync(row.key, amount, Long::sum, PutOptions.DEFAULT, options)));
            }
            row.confirmed |= effects.contains(Refusal.Effect.APPLIED) ? amount : 0;
            if (effects.contains(Refusal.Effect.APPLIED) || !effects.contains(Refusal.Effect.UNKNOWN)) {
                row.unknown &= ~amount;
            }
        }

        private static Refusal.Effect effectOf(Supplier<CompletableFuture<?>> call) {
            try {
                call.get().join();
                return Refusal.Effect.APPLIED;
            } catch (CompletionException failed) {
                return ((SinkronException) failed.getCause()).effect();
            }
        }

        private CoherentCache<String, Long> cache(int host) {
            return cluster.node(host).cache(configs.get(host));
        }

        private CacheConfig<String, Long> config(int host) {
            return CacheConfig.builder("rows", Codec.utf8(), Codec.longs())
                    .keepLoaded(keepsLoaded)
                    .loadTimeout(ofSeconds(1))
                    .writeTimeout(ofSeconds(1))
                    .loader(key -> {
                        long value = row(key).isLoadable ? row(key).value : 0;
                        cluster.sleep(host, ofMillis(random.nextInt(20)));
                        return value == 0 ? null : value;
                    })
                    .writer(new CacheWriter<>() {
                        @Override
                        public void write(String key, Long value, long version) throws IOException {
                            store(host, row(key), value, version);
                        }

                        @Override
                        public void delete(String key, long version) {
                            breaches.add("'" + key + "' was deleted");
                        }
                    })
                    .build();
        }

        private Row row(String key) {
            return rows.stream().filter(row -> row.key.equals(key)).findFirst().orElseThrow();
        }

        private void store(int host, Row row, long value, long version) throws IOException {
            if (++row.writers > 1 && trouble == Trouble.NONE) {
                breaches.add("two writers of '" + row.key + "' overlap");
            }
            int pace = random.nextInt(10);
            boolean outlives = pace == 0 && trouble == Trouble.WRITERS_OUTLIVE_CLAIMS;
            cluster.sleepUninterruptibly(host, ofMillis(outlives ? 6_000 : random.nextInt(pace < 3 ? 600 : 20)));
            row.writers--;
            int luck = random.nextInt(8);
            if (luck != 0 && version > row.version) {
                row.value = value;
                row.version = version;
                row.history.add(value);
            }
            if (luck < 2) {
                throw new IOException("the connection was reset");
            }
        }
    }
}
