package io.sinkron.spring;

import io.sinkron.Sinkron;
import io.sinkron.redis.RedisOptions;
import io.sinkron.redis.RedisStores;
import java.io.File;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Configures a member to keep its queues and caches in Redis. This class is loaded only if {@code sinkron.redis}
 * properties are set, so other applications may exclude the Redis store from their dependencies.
 */
@NullMarked
final class RedisConnection {
    private RedisOptions options = RedisOptions.DEFAULT;

    private RedisConnection(SinkronProperties.Redis set) {
        Property.set("redis.prefix", set.prefix(), prefix -> options = options.withPrefix(prefix));
        Property.set("redis.connections", set.connections(), count -> options = options.withConnections(count));
        Property.set(
                "redis.connect-timeout",
                set.connectTimeout(),
                time -> options = options.withTimeouts(time, options.commandTimeout()));
        Property.set(
                "redis.command-timeout",
                set.commandTimeout(),
                time -> options = options.withTimeouts(options.connectTimeout(), time));
        Property.set(
                "redis.acknowledge-timeout",
                set.acknowledgeTimeout(),
                time -> options = options.withAcknowledge(options.acknowledge(), time));
    }

    /**
     * Connects to Redis and sets the builder's stores. Returns an action that disconnects, for use if the node fails to
     * start.
     */
    static Runnable connect(SinkronProperties.Redis set, @Nullable File dataDirectory, Sinkron.Builder builder) {
        RedisOptions options = new RedisConnection(set).options;
        if (set.uri() == null) {
            throw Property.wrong(
                    "redis.uri",
                    "this is required when other sinkron.redis properties are set; use a URI such as"
                            + " redis://localhost:6379");
        }
        try {
            RedisStores stores = dataDirectory == null
                    ? RedisStores.connect(set.uri(), options)
                    : RedisStores.connect(set.uri(), options, dataDirectory.toPath());
            builder.queueStore(stores.queueStore()).memoryStore(stores.memoryStore());
            return stores::close;
        } catch (IOException | IllegalArgumentException refused) {
            throw Property.wrong("redis.uri", String.valueOf(refused.getMessage()));
        }
    }
}
