package io.sinkron.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockSession;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A subscription of a whole node, with its queue in a real Redis. */
@Tag("slow")
@Timeout(60)
class RedisConsumersTest {
    private static final Duration SOON = Duration.ofSeconds(20);

    private static Sinkron start() throws IOException {
        RedisOptions options = RedisProcess.OPTIONS.withPrefix("consumers-" + UUID.randomUUID());
        RedisStores stores = RedisStores.connect(SharedRedis.newestUri(), options);
        return Sinkron.builder()
                .node("n1")
                .volatileLog()
                .queueStore(stores.queueStore())
                .memoryStore(stores.memoryStore())
                .start();
    }

    @Test
    void theLatestMessageOfABoundedQueueIsPostponedAtARate() throws Exception {
        try (Sinkron node = start()) {
            node.awaitReady(SOON);
            MessageQueue<String> jobs = node.queue("jobs", Codec.utf8());
            jobs.configure(QueueSettings.defaults().maxDeliveries(1));
            jobs.sendLatest("doc", "first", Duration.ofHours(1));
            jobs.reconfigure(settings -> settings.maxBytes(1_000));
            assertThrows(QueueFullException.class, () -> jobs.send("x".repeat(300)));
            jobs.sendLatest("doc", "last", Duration.ZERO);

            BlockingQueue<String> seen = new LinkedBlockingQueue<>();
            long began = System.nanoTime();
            jobs.subscribe(
                    job -> {
                        seen.add(job.value() + " " + job.attempt());
                        job.postpone(Duration.ZERO);
                    },
                    ConsumerOptions.defaults().rate(1, Duration.ofMillis(100)));
            for (int i = 0; i < 4; i++) {
                assertEquals("last 1", seen.take());
            }
            assertTrue(System.nanoTime() - began > Duration.ofMillis(290).toNanos());
        }
    }

    @Test
    void messagesBehindAHungHandlerCostNothingAndItsOwnComesBackAlone() throws Exception {
        Semaphore mayReturn = new Semaphore(0);
        try (Sinkron node = start()) {
            node.awaitReady(SOON);
            MessageQueue<String> jobs = node.queue("jobs", Codec.utf8());
            jobs.configure(QueueSettings.defaults().maxDeliveries(1));
            jobs.sendAll(IntStream.range(0, 300)
                    .mapToObj(i -> Message.of(i == 200 ? "hangs" : "quick"))
                    .toList());
            LockSession session = node.locks().openSession();
            CountDownLatch hangs = new CountDownLatch(1);
            jobs.subscribe(
                    job -> {
                        if (job.value().equals("hangs")) {
                            // Confirms the delivery, as the consumer does after 100 ms.
                            job.extend(Duration.ofMinutes(1));
                            hangs.countDown();
                            mayReturn.acquireUninterruptibly();
                        }
                    },
                    ConsumerOptions.defaults().session(session));
            hangs.await();

            List<Delivery<String>> behind = new ArrayList<>();
            while (behind.size() < 99) {
                behind.addAll(jobs.receive(100, SOON));
            }
            assertTrue(behind.stream().allMatch(job -> job.attempt() == 1 && !job.isRedelivered()));
            while (jobs.stats().acked() < 200) {
                Thread.sleep(10);
            }
            session.close();
            while (jobs.stats().ready() == 0) {
                Thread.sleep(10);
            }
            jobs.send("later");
            List<Delivery<String>> again = jobs.receive(10, SOON);
            assertEquals(List.of("hangs"), again.stream().map(Delivery::value).toList());
            assertEquals(
                    List.of(2, 0), List.of(again.get(0).attempt(), again.get(0).failures()));
            mayReturn.release();
        }
    }
}
