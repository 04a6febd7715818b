package io.sinkron.transport.inmemory.promise;

import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheLoader;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PartitionPolicy;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Draws the options of one cache from a seed. The fields hold the options that all processes have alike. Each process
 * draws the others for itself, as in the middle of a change of the configuration.
 */
final class DrawnOptions {
    static final long BOUND_BYTES = 160 << 10;
    static final Duration REFRESH_AFTER = Duration.ofSeconds(1);
    static final Duration SHORT_LIFE = Duration.ofMillis(700);

    final boolean isBounded;
    final boolean keepsLoaded;
    final boolean hasLoader;
    final boolean refreshes;
    final boolean hasWriter;
    final boolean isIdle;
    final PartitionPolicy policy;

    private final SplittableRandom random;

    DrawnOptions(long seed) {
        random = new SplittableRandom(seed);
        isBounded = random.nextBoolean();
        keepsLoaded = random.nextInt(3) == 0;
        hasLoader = random.nextInt(3) > 0;
        refreshes = hasLoader && random.nextInt(3) > 0;
        hasWriter = random.nextBoolean();
        isIdle = random.nextInt(3) == 0;
        policy = oneOf(PartitionPolicy.values());
    }

    /** Returns the configuration of one process. */
    CacheConfig<String, String> config(
            CacheLoader<String, String> loader, CacheWriter<String, String> writer, Executor executor) {
        CacheConfig.Builder<String, String> config =
                CacheConfig.builder("drawn").partitionPolicy(policy);
        if (isBounded) {
            config.maxStoredBytes(BOUND_BYTES);
        }
        if (keepsLoaded) {
            config.keepLoaded(true);
        }
        if (hasLoader) {
            config.loader(loader);
        }
        if (refreshes) {
            config.refreshAfter(REFRESH_AFTER);
        }
        if (hasWriter) {
            config.writer(writer);
        }
        if (isIdle) {
            config.maxIdle(Duration.ofSeconds(20));
        }
        maybe(config::maxEntries, 40, 1_000);
        maybe(config::maxBytes, 64L << 10, 1L << 30);
        maybe(config::timeToLive, Duration.ofSeconds(30), Duration.ofMinutes(1), Duration.ofDays(1));
        maybe(config::durability, Durability.values());
        maybe(config::readMode, ReadMode.values());
        maybe(config::loadTimeout, Duration.ofMillis(500), Duration.ofSeconds(1));
        maybe(config::writeTimeout, Duration.ofMillis(500), Duration.ofSeconds(1));
        maybe(config::timeout, Duration.ofSeconds(2), Duration.ofSeconds(3));
        maybe(config::executor, executor);
        return config.build();
    }

    /** Returns the options of one put, whose key has this version; 0 if it is absent. */
    PutOptions put(long version) {
        PutOptions how = PutOptions.DEFAULT;
        how = chance(2) ? how.timeToLive(oneOf(Duration.ZERO, SHORT_LIFE, Duration.ofHours(1))) : how;
        how = chance(2) ? how.durable(oneOf(Durability.values())) : how;
        how = chance(3) ? how.ifVersion(oneOf(version, version + 1)) : how;
        return chance(4) ? how.asLoaded() : how;
    }

    /** Returns true in one of so many cases. */
    boolean chance(int cases) {
        return below(cases) == 0;
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    @SafeVarargs
    private <T> T oneOf(T... values) {
        return values[below(values.length)];
    }

    /** Sets an option to one of the values, or leaves its default. */
    @SafeVarargs
    private <T> void maybe(Consumer<T> option, T... values) {
        int choice = below(values.length + 1);
        if (choice < values.length) {
            option.accept(values[choice]);
        }
    }
}
