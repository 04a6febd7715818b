package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.report.Contender;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.infinispan.AdvancedCache;
import org.infinispan.configuration.cache.CacheMode;
import org.infinispan.configuration.cache.ConfigurationBuilder;
import org.infinispan.configuration.global.GlobalConfigurationBuilder;
import org.infinispan.context.Flag;
import org.infinispan.manager.DefaultCacheManager;

/** A cache of Infinispan on three nodes, over loopback TCP. */
public abstract class InfinispanWrites implements Contender {
    private static final byte[] VALUE = new byte[VALUE_BYTES];

    private final List<DefaultCacheManager> managers = new ArrayList<>();
    private final List<AdvancedCache<Long, byte[]>> caches = new ArrayList<>();

    InfinispanWrites(CacheMode mode) throws Exception {
        System.setProperty("jgroups.bind.address", "127.0.0.1");
        for (int i = 0; i < 3; i++) {
            GlobalConfigurationBuilder global = GlobalConfigurationBuilder.defaultClusteredBuilder();
            global.transport().addProperty("configurationXml", stack());
            DefaultCacheManager manager = new DefaultCacheManager(global.build());
            manager.defineConfiguration(
                    "work",
                    new ConfigurationBuilder()
                            .clustering()
                            .cacheMode(mode)
                            .build());
            managers.add(manager);
            // Nobody reads the previous value that a put returns.
            caches.add(manager.<Long, byte[]>getCache("work").getAdvancedCache().withFlags(Flag.IGNORE_RETURN_VALUES));
        }
        while (managers.stream().anyMatch(manager -> manager.getMembers().size() < managers.size())) {
            Thread.onSpinWait();
        }
    }

    /** Returns Infinispan's default TCP stack, with discovery inside this process instead of by multicast. */
    private static String stack() throws IOException {
        try (InputStream in = InfinispanWrites.class.getResourceAsStream("/org/infinispan/configuration/default-jgroups-tcp.xml")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).replaceAll("<MPING[^>]*>", "<LOCAL_PING/>");
        }
    }

    /** One node writes to all; the two others read their copies. */
    public static final class Replicating extends InfinispanWrites {
        /** Starts three nodes. */
        public Replicating() throws Exception {
            super(CacheMode.REPL_SYNC);
        }

        @Override
        public CompletionStage<?> operate(long number) {
            long key = number % KEYS;
            return cache(number)
                    .putAsync(key, VALUE)
                    .thenCompose(written -> cache(number + 1).getAsync(key))
                    .thenCompose(read -> cache(number + 2).getAsync(key));
        }
    }

    /** One node writes a key that all have. */
    public static final class Invalidating extends InfinispanWrites {
        /** Starts three nodes. */
        public Invalidating() throws Exception {
            super(CacheMode.INVALIDATION_SYNC);
        }

        @Override
        public boolean prepare(long first) {
            for (long i = 0; i < 3 * ROUND; i++) {
                cache(i).putForExternalRead(i / 3, VALUE);
            }
            return true;
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return cache(number).putAsync(number % ROUND, VALUE);
        }
    }

    AdvancedCache<Long, byte[]> cache(long number) {
        return caches.get((int) (number % caches.size()));
    }

    @Override
    public void close() {
        managers.forEach(DefaultCacheManager::stop);
    }
}
