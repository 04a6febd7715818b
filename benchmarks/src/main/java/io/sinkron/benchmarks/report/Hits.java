package io.sinkron.benchmarks.report;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.benchmarks.LoopbackCluster;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import java.io.Closeable;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;

/** Caches that have the key. An operation is 1,000 hits. */
@NullMarked
public final class Hits {
    private static final int HITS = 1_000;
    private static final String TEXT = "x".repeat(100);

    private Hits() {}

    /** Reads keys that a cache has. */
    public abstract static class LocalHits implements Contender {
        private final Function<Long, ?> cache;
        private final Closeable close;
        private final Long[] keys = LongStream.range(0, KEYS).boxed().toArray(Long[]::new);

        protected LocalHits(Function<Long, ?> cache, Closeable close) {
            this.cache = cache;
            this.close = close;
        }

        @Override
        public CompletionStage<?> operate(long number) {
            for (int i = 0; i < HITS; i++) {
                if (cache.apply(keys[(int) ((number * 31 + i * 7L) % KEYS)]) == null) {
                    throw new IllegalStateException("no hit");
                }
            }
            return DONE;
        }

        @Override
        public boolean isBlocking() {
            return true;
        }

        @Override
        public void close() throws IOException {
            close.close();
        }
    }

    /** Hits of a named cache. */
    public static final class Strict extends LocalHits {
        /** Starts a node and fills the cache. */
        public Strict() {
            this(Sinkron.inMemory());
        }

        private Strict(Sinkron node) {
            super(filled(node, ReadMode.STRICT)::get, node::close);
        }

        private static CoherentCache<Long, String> filled(Sinkron node, ReadMode mode) {
            CoherentCache<Long, String> cache = node.cache(CacheConfig.builder("work", Codec.longs(), Codec.utf8())
                    .readMode(mode)
                    .build());
            Contender.forEach(KEYS, key -> cache.putAsync(key, TEXT, PutOptions.DEFAULT, OnCluster.PATIENT));
            return cache;
        }
    }

    /** Hits of a named cache that don't read the clock. */
    public static final class Tick extends LocalHits {
        /** Starts a node and fills the cache. */
        public Tick() {
            this(Sinkron.inMemory());
        }

        private Tick(Sinkron node) {
            super(Strict.filled(node, ReadMode.TICK)::get, node::close);
        }
    }

    /** Repeated reads of keys that are absent. */
    public static final class Absent extends LocalHits {
        /** Starts a node with an empty cache. */
        public Absent() {
            this(Sinkron.inMemory());
        }

        private Absent(Sinkron node) {
            super(node.cache("work", Codec.longs(), Codec.utf8())::get, node::close);
        }
    }

    /** Hits of a client's copies. */
    public static final class AtClient extends LocalHits {
        /** Starts three nodes and a client, and fills the cache. The first read of each key fetches its copy. */
        public AtClient() throws IOException {
            this(new LoopbackCluster(3, builder -> {}));
        }

        private AtClient(LoopbackCluster cluster) throws IOException {
            this(cluster, cluster.clientOfAFollower());
        }

        private AtClient(LoopbackCluster cluster, Sinkron client) {
            super(Strict.filled(client, ReadMode.STRICT)::get, () -> {
                client.close();
                cluster.close();
            });
        }
    }

    /** Hits of Caffeine. */
    public static final class OfCaffeine extends LocalHits {
        /** Fills the cache. */
        public OfCaffeine() {
            super(filled()::getIfPresent, () -> {});
        }

        private static Cache<Long, String> filled() {
            Cache<Long, String> cache =
                    Caffeine.newBuilder().maximumSize(2 * KEYS).build();
            for (long i = 0; i < KEYS; i++) {
                cache.put(i, TEXT);
            }
            return cache;
        }
    }

    /** Hits of a map. */
    public static final class OfMap extends LocalHits {
        /** Fills the map. */
        public OfMap() {
            super(filled()::get, () -> {});
        }

        private static Map<Long, String> filled() {
            Map<Long, String> map = new ConcurrentHashMap<>();
            for (long i = 0; i < KEYS; i++) {
                map.put(i, TEXT);
            }
            return map;
        }
    }
}
