package io.sinkron.benchmarks.report;

import io.lettuce.core.Consumer;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.StreamMessage;
import io.lettuce.core.XGroupCreateArgs;
import io.lettuce.core.XReadArgs;
import io.lettuce.core.XReadArgs.StreamOffset;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.codec.StringCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Redis streams without anything around them: sends 64 messages, reads them for a group, acknowledges and deletes them, over one connection of Lettuce. */
public final class RedisStreams implements Contender {
    private static final String GROUP = "workers";
    private static final Consumer<String> CONSUMER = Consumer.from(GROUP, "worker");

    private final RedisClient client = RedisClient.create(System.getProperty("sinkron.redis"));
    private final RedisAsyncCommands<String, byte[]> redis = client.connect(
                    RedisCodec.of(StringCodec.ASCII, ByteArrayCodec.INSTANCE))
            .async();
    private final OwnQueues streams = new OwnQueues(CALLERS);

    /** Creates the streams and their groups. */
    public RedisStreams() {
        for (int i = 0; i < CALLERS; i++) {
            redis.xgroupCreate(StreamOffset.from(name(i), "0-0"), GROUP, XGroupCreateArgs.Builder.mkstream())
                    .toCompletableFuture()
                    .join();
        }
    }

    private static String name(int stream) {
        return "stream-" + stream;
    }

    @Override
    public CompletionStage<?> operate(long number) {
        return streams.run(i -> cycle(name(i)));
    }

    @SuppressWarnings("unchecked") // the library's method takes any number of generic offsets
    private CompletionStage<?> cycle(String stream) {
        List<RedisFuture<String>> sent = new ArrayList<>();
        for (int i = 0; i < Queues.BATCH; i++) {
            sent.add(redis.xadd(stream, Map.of("m", OnCluster.VALUE)));
        }
        return CompletableFuture.allOf(
                        sent.stream().map(RedisFuture::toCompletableFuture).toArray(CompletableFuture[]::new))
                .thenCompose(all -> redis.xreadgroup(
                        CONSUMER, XReadArgs.Builder.count(Queues.BATCH), StreamOffset.lastConsumed(stream)))
                .thenCompose(messages -> {
                    String[] ids = messages.stream().map(StreamMessage::getId).toArray(String[]::new);
                    redis.xack(stream, GROUP, ids);
                    return redis.xdel(stream, ids);
                });
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
