package io.sinkron.benchmarks.report;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.distributed.proxy.ProxyManager;
import io.github.bucket4j.redis.lettuce.Bucket4jLettuce;
import io.lettuce.core.RedisClient;
import io.lettuce.core.codec.ByteArrayCodec;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.benchmarks.LoopbackCluster;
import io.sinkron.bucket4j.SinkronProxyManager;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;

/** Threads of three processes that take tokens of one Bucket4j bucket. Each backend has its default options. */
@NullMarked
public final class Buckets {
    private static final int PROCESSES = 3;

    /** No backend empties this bucket, so every call changes it. */
    private static final BucketConfiguration LIMIT = BucketConfiguration.builder()
            .addLimit(limit -> limit.capacity(10_000_000).refillGreedy(10_000_000, Duration.ofSeconds(10)))
            .build();

    private Buckets() {}

    private abstract static class OneBucket implements Contender {
        private final List<Bucket> proxies = new ArrayList<>();

        final void add(ProxyManager<byte[]> process) {
            proxies.add(process.getProxy("tenant".getBytes(StandardCharsets.UTF_8), () -> LIMIT));
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return operate(number, number);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            if (!proxies.get((int) (caller % PROCESSES)).tryConsume(1)) {
                throw new IllegalStateException("the bucket is empty");
            }
            return DONE;
        }

        @Override
        public boolean isBlocking() {
            return true;
        }
    }

    /** The bucket in a cache of three members, used by three clients. */
    public static final class AtClients extends OneBucket {
        private final LoopbackCluster cluster = new LoopbackCluster(3, builder -> {});
        private final List<Sinkron> clients = cluster.clients(PROCESSES);

        /** Starts the members and the clients. */
        public AtClients() throws IOException {
            for (Sinkron client : clients) {
                add(SinkronProxyManager.builderFor(client.cache("limits", Codec.bytes(), Codec.bytes()))
                        .build());
            }
        }

        @Override
        public void close() throws IOException {
            clients.forEach(Sinkron::halt);
            cluster.close();
        }
    }

    /** The bucket in one Redis, used by three clients of Bucket4j's own backend. */
    public static final class InRedis extends OneBucket {
        private final List<RedisClient> clients = new ArrayList<>();

        /** Connects the clients. */
        public InRedis() {
            while (clients.size() < PROCESSES) {
                RedisClient client = RedisClient.create(System.getProperty("sinkron.redis"));
                clients.add(client);
                add(Bucket4jLettuce.casBasedBuilder(client.connect(ByteArrayCodec.INSTANCE))
                        .build());
            }
        }

        @Override
        public void close() {
            clients.forEach(RedisClient::shutdown);
        }
    }
}
