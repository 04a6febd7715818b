package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.assertServes;
import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.awaitFinding;
import static io.sinkron.redis.StoreCalls.awaitNo;
import static io.sinkron.redis.StoreCalls.bodies;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.failureOf;
import static io.sinkron.redis.StoreCalls.receive;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.sinkron.FindingCode;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The stores in a process with 10 MiB of direct memory, which the application takes for itself in the end. */
@Tag("slow")
class DirectMemoryTest {
    @Test
    void longMessagesPassAndALackOfMemoryIsAFindingThatEnds(@TempDir Path directory) throws Exception {
        Path output = directory.resolve("output");
        try (RedisProcess redis = RedisProcess.start()) {
            Process application = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:MaxDirectMemorySize=10M",
                            "-XX:TieredStopAtLevel=1",
                            "-Xmx384m",
                            "-cp",
                            System.getProperty("java.class.path"),
                            Application.class.getName(),
                            redis.uri())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertTrue(application.waitFor(2, TimeUnit.MINUTES));
                assertEquals(0, application.exitValue(), Files.readString(output));
            } finally {
                application.destroyForcibly();
            }
        }
    }

    static final class Application {
        private static final Duration PATIENCE = Duration.ofSeconds(20);

        private Application() {}

        public static void main(String[] arguments) throws Exception {
            AtomicLong nanos = new AtomicLong();
            try (RedisStores stores = RedisStores.connect(
                    arguments[0],
                    RedisProcess.OPTIONS.withTimeouts(PATIENCE, PATIENCE),
                    RedisStores.Parts.real().withNanos(nanos::get))) {
                QueueStore store = stores.queueStore();
                assertServes(stores);
                carryLongMessages(store);
                List<ByteBuf> taken = new ArrayList<>();
                takeAll(taken, 64 * 1024);
                takeAll(taken, 16);
                failureOf(store.queues());
                awaitFinding(store::findings, FindingCode.DIRECT_MEMORY_FULL, "-XX:MaxDirectMemorySize");

                taken.forEach(ByteBuf::release);
                assertServes(stores);
                nanos.set(RedisBuffers.LISTED.toNanos());
                awaitNo(store::findings, FindingCode.DIRECT_MEMORY_FULL);
            }
        }

        /** Together they are longer than all direct memory, and so are the answers. */
        private static void carryLongMessages(QueueStore store) throws Exception {
            String body = "~".repeat(6_000_000);
            List<QueueOp> round = List.of(new QueueOp.Claim(), enqueue(body), receive(1));
            List<CompletionStage<List<QueueAnswer>>> rounds = Stream.of("x", "y", "z")
                    .map(queue -> store.execute(queue, EPOCH, round))
                    .toList();
            for (CompletionStage<List<QueueAnswer>> answers : rounds) {
                assertTrue(bodies(await(answers).get(2)).equals(List.of(body)));
            }
        }

        /** Netty counts its direct memory apart from the JDK's buffers, so only another user of Netty can take it. */
        private static void takeAll(List<ByteBuf> taken, int bytes) {
            try {
                while (true) {
                    taken.add(PooledByteBufAllocator.DEFAULT.directBuffer(bytes));
                }
            } catch (OutOfMemoryError expected) {
                // No further buffer of this size is left.
            }
        }
    }
}
