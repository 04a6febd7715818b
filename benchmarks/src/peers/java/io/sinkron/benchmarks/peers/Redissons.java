package io.sinkron.benchmarks.peers;

import org.jspecify.annotations.NullMarked;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** Redisson's clients for the report's Redis servers, with default options. */
@NullMarked
final class Redissons {
    private Redissons() {}

    /** Connects to the Redis that syncs once a second. */
    static RedissonClient connect() {
        return connect("sinkron.redis");
    }

    /** Connects to the Redis that syncs before it answers. */
    static RedissonClient connectSynced() {
        return connect("sinkron.redis.synced");
    }

    private static RedissonClient connect(String property) {
        Config config = new Config();
        config.useSingleServer().setAddress(System.getProperty(property));
        return Redisson.create(config);
    }
}
