package io.sinkron.benchmarks.report;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;

/** Sinkron's caches between nodes. */
@NullMarked
public final class Caches {

    private Caches() {}

    private abstract static class OnCaches extends OnCluster {
        private final List<CoherentCache<Long, byte[]>> caches = new ArrayList<>();

        OnCaches() throws IOException {
            super(builder -> {});
            for (Sinkron node : nodes()) {
                caches.add(node.cache("work", Codec.longs(), Codec.bytes()));
            }
        }

        CoherentCache<Long, byte[]> cache(long number) {
            return caches.get((int) (number % caches.size()));
        }

        CompletionStage<?> read(long node, long key) {
            return cache(node).getAsync(key, PATIENT);
        }

        CompletionStage<?> write(long node, long key) {
            return cache(node).putAsync(key, VALUE, PutOptions.DEFAULT, PATIENT);
        }
    }

    /** A write takes the copies of the two others away, who then read. */
    public static final class SharedWrites extends OnCaches {
        /** Starts the nodes. */
        public SharedWrites() throws IOException {}

        @Override
        public CompletionStage<?> operate(long number) {
            long key = number % KEYS;
            return write(number, key)
                    .thenCompose(written -> read(number + 1, key))
                    .thenCompose(read -> read(number + 2, key));
        }
    }

    /** A client writes a key of which four clients have copies, and they all read it again. */
    public static final class ClientWrites extends OnCluster {
        private final List<Sinkron> clients = new ArrayList<>();
        private final List<CoherentCache<Long, byte[]>> caches = new ArrayList<>();

        /** Starts the clients, and only one member, so that the result doesn't depend on their choice of members. */
        public ClientWrites() throws IOException {
            super(1, builder -> {});
            clients.addAll(cluster.clients(4));
            clients.forEach(client -> caches.add(client.cache("work", Codec.longs(), Codec.bytes())));
        }

        @Override
        public CompletionStage<?> operate(long number) {
            long key = number % KEYS;
            return caches.get(0)
                    .putAsync(key, VALUE, PutOptions.DEFAULT, PATIENT)
                    .thenCompose(written -> CompletableFuture.allOf(caches.stream()
                            .map(cache -> cache.getAsync(key, PATIENT))
                            .toArray(CompletableFuture<?>[]::new)));
        }

        @Override
        public void close() throws IOException {
            clients.forEach(Sinkron::close);
            super.close();
        }
    }

    /** One node writes a line that all have. */
    public static final class Invalidations extends OnCaches {
        /** Starts the nodes. */
        public Invalidations() throws IOException {
            Contender.forEach(ROUND, this::operate);
        }

        @Override
        public boolean prepare(long first) {
            Contender.forEach(3 * ROUND, i -> read(i / ROUND, i % ROUND));
            return true;
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return write(number, number % ROUND);
        }
    }

    /** One node reads a line that another has just written. */
    public static final class ModifiedReads extends OnCaches {
        /** Starts the nodes. */
        public ModifiedReads() throws IOException {}

        @Override
        public boolean prepare(long first) {
            Contender.forEach(ROUND, i -> write(first + i, (first + i) % ROUND));
            return true;
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return read(number + 1, number % ROUND);
        }
    }

    /** Writes a line and reads another, in the full cache of one node. Three nodes of the largest size need too much memory. */
    public static final class ManyLines extends OnCluster {
        /** A prime that spreads consecutive operations over the keys. */
        private static final long STRIDE = 1_000_003;

        private final CoherentCache<Long, Long> cache;
        private final int lines;

        /** Starts the node and fills the cache. */
        public ManyLines(int lines) throws IOException {
            super(1, builder -> builder.cacheCapacity(2 * lines, 4L << 30).stateBudget(3L << 30));
            this.lines = lines;
            cache = node(0).cache(CacheConfig.builder("work", Codec.longs(), Codec.longs())
                    .maxEntries(2 * lines)
                    .maxBytes(4L << 30)
                    .build());
            Contender.forEach(lines, key -> cache.putAsync(key, key, PutOptions.DEFAULT, PATIENT));
        }

        @Override
        public CompletionStage<?> operate(long number) {
            long key = number * STRIDE % lines;
            return cache.putAsync(key, number, PutOptions.DEFAULT, PATIENT)
                    .thenCompose(written -> cache.getAsync(lines - 1 - key, PATIENT));
        }
    }

    /** One node reads a key that no node has read before, and that doesn't exist. */
    public static final class AbsentReads extends OnCaches {
        private final AtomicLong keys = new AtomicLong();

        /** Starts the nodes. */
        public AbsentReads() throws IOException {}

        @Override
        public CompletionStage<?> operate(long number) {
            return read(number, keys.incrementAndGet());
        }
    }

    /** One node reads a line that only main memory has. */
    public static final class CleanReads extends OnCaches {
        private static final int CLEAN_KEYS = 50_000;
        private static final int ENTRIES = 1_000;

        private final List<CoherentCache<Long, byte[]>> clean = new ArrayList<>();

        /** Starts the nodes and writes more than their caches hold. */
        public CleanReads() throws IOException {
            CacheConfig<Long, byte[]> config = CacheConfig.builder("clean", Codec.longs(), Codec.bytes())
                    .maxEntries(ENTRIES)
                    .build();
            nodes().forEach(node -> clean.add(node.cache(config)));
            Map<Long, byte[]> page = new HashMap<>();
            for (long key = 0; key < CLEAN_KEYS; key++) {
                page.put(key, VALUE);
                if (page.size() == ENTRIES) {
                    clean.get(0).putAll(page);
                    page.clear();
                }
            }
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return clean.get((int) (number % clean.size())).getAsync(number % CLEAN_KEYS, PATIENT);
        }
    }
}
