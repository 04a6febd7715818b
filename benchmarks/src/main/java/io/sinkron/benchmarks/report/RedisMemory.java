package io.sinkron.benchmarks.report;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.codec.StringCodec;
import io.sinkron.Bytes;
import io.sinkron.redis.RedisOptions;
import io.sinkron.redis.RedisStores;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** How much of Redis' memory a stored message takes. */
final class RedisMemory {
    static final String NAME = "Memory of a message of 100 bytes in Redis";
    private static final String OURS = "Sinkron on Redis";

    private static final int MESSAGES = 100_000;
    private static final int BATCH = 1_000;
    private static final String QUEUE = "memory";

    private RedisMemory() {}

    private interface Step {
        void send(int batch) throws IOException;
    }

    /** {@return bytes a message, the 100 of its body included, by the name of the system} */
    static Map<String, Double> measure(String uri) throws IOException {
        Map<String, Double> bytes = new LinkedHashMap<>();
        try (RedisStores stores = RedisStores.connect(uri, RedisOptions.DEFAULT);
                RedisClient client = RedisClient.create(uri)) {
            RedisCommands<String, byte[]> redis = client.connect(
                            RedisCodec.of(StringCodec.ASCII, ByteArrayCodec.INSTANCE))
                    .sync();
            byte[][] values = Collections.nCopies(BATCH, OnCluster.VALUE).toArray(byte[][]::new);
            bytes.put("a list, as Redisson's queues", each(redis, i -> redis.rpush(QUEUE, values)));
            redis.del(QUEUE);
            bytes.put("a stream", each(redis, i -> {
                for (byte[] value : values) {
                    redis.xadd(QUEUE, Map.of("m", value));
                }
            }));
            redis.del(QUEUE);
            // The last one, as Redis frees a dropped queue in the background.
            QueueStore store = stores.queueStore();
            run(store, new QueueOp.Claim());
            List<NewMessage> messages = Collections.nCopies(BATCH, NewMessage.of(Bytes.wrap(OnCluster.VALUE)));
            bytes.put(OURS, each(redis, i -> {
                Bytes nonce = Bytes.wrap(ByteBuffer.allocate(16).putLong(i).array());
                run(store, new QueueOp.Enqueue(messages, Optional.empty(), nonce));
            }));
            run(store, new QueueOp.Drop());
        }
        return bytes;
    }

    private static void run(QueueStore store, QueueOp operation) {
        store.execute(QUEUE, 1, List.of(operation)).toCompletableFuture().join();
    }

    private static double each(RedisCommands<String, byte[]> redis, Step step) throws IOException {
        long before = used(redis);
        for (int i = 0; i < MESSAGES / BATCH; i++) {
            step.send(i);
        }
        return (double) (used(redis) - before) / MESSAGES;
    }

    private static long used(RedisCommands<String, byte[]> redis) {
        return Long.parseLong(redis.info("memory").replaceAll("(?s).*used_memory:([0-9]+).*", "$1"));
    }
}
