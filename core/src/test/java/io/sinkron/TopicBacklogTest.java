package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nobody can receive from a topic, so its backlog must be able to leave it however full the cluster is. */
@Timeout(60)
class TopicBacklogTest {
    private static final int BUDGET = 4 << 20;
    private static final Duration WAIT = Duration.ofSeconds(20);

    @TempDir
    private Path folder;

    private Sinkron start(long backlogLimit) throws Exception {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .dataDirectory(folder)
                .logSegmentBytes(512 << 10)
                .stateBudget(BUDGET)
                .backlogLimit(backlogLimit)
                .start();
        node.awaitReady(WAIT);
        while (node.cluster().status().state().backlog().limitBytes() != backlogLimit) {
            Thread.sleep(20);
        }
        return node;
    }

    private static MessageQueue<byte[]> queue(Sinkron node, String name) {
        return node.queue(name, Codec.bytes());
    }

    /** Sends messages of this size until they are refused, and returns their number. */
    private static long fill(MessageQueue<byte[]> queue, int bytes) {
        assertThrows(QueueFullException.class, () -> {
            while (true) {
                queue.sendAll(Collections.nCopies(100, Message.of(new byte[bytes])));
            }
        });
        return queue.stats().ready();
    }

    private static void take(MessageQueue<byte[]> queue, long count) {
        for (long left = count; left > 0; ) {
            List<Delivery<byte[]>> deliveries = queue.receive((int) Math.min(left, 1_000), WAIT);
            assertTrue(!deliveries.isEmpty(), left + " of " + count + " copies don't arrive");
            deliveries.stream().map(Delivery::ackAsync).toList().forEach(CompletableFuture::join);
            left -= deliveries.size();
        }
    }

    @Test
    void copiesForAStuckQueueStayWithinTheBudget() throws Exception {
        try (Sinkron node = start(64 << 20)) {
            long count = fill(queue(node, "placed"), 10);
            queue(node, "mail").reconfigure(settings -> settings.maxLength(1));
            node.queues().bind("placed", "mail");
            while (queue(node, "mail").stats().ready() == 0) {
                Thread.sleep(20);
            }
            node.queues().bind("placed", "billing");
            for (int round = 0; round < 25; round++) {
                queue(node, "billing").receive(1_000, Duration.ofMillis(20)).forEach(Delivery::ack);
                int percent = node.cluster().status().state().percent();
                assertTrue(percent <= 100, percent + " %");
            }
            queue(node, "mail").reconfigure(settings -> settings.maxLength(0));
            node.queues().unbind("placed", "billing");
            take(queue(node, "mail"), count);
        }
    }

    @Test
    void aBacklogAboveALoweredLimitIsConsumed() throws Exception {
        long count;
        try (Sinkron node = start(8 << 20)) {
            queue(node, "mail").reconfigure(settings -> settings.maxBytes(1));
            node.queues().bind("placed", "mail");
            fill(queue(node, "placed"), 5_000);
            count = queue(node, "placed").stats().enqueued();
        }
        try (Sinkron node = start(6 << 20)) {
            queue(node, "mail").reconfigure(settings -> settings.maxBytes(0));
            assertThrows(QueueFullException.class, () -> queue(node, "mail").send(new byte[1]));
            take(queue(node, "mail"), count);
            assertEquals(count, queue(node, "mail").stats().enqueued());
        }
    }

    /** The chained topic has no consumer, so its own copy must not keep the others from leaving. */
    @Test
    void copiesForManyQueuesStayNearTheLimit() throws Exception {
        try (Sinkron node = start(1 << 20)) {
            node.queues().bind("placed", "archived");
            List<String> targets =
                    IntStream.range(0, 30).mapToObj(i -> "tenant-" + i).toList();
            targets.forEach(target -> node.queues().bind(target.endsWith("0") ? "archived" : "placed", target));
            queue(node, "placed").send(new byte[200_000]);
            for (int round = 0; round < 30; round++) {
                Thread.sleep(100);
                long bytes = node.cluster().status().state().backlog().bytes();
                assertTrue(bytes < (2 << 20) + 400_000, bytes + " bytes");
            }
            CountDownLatch handled = new CountDownLatch(targets.size());
            targets.forEach(target -> queue(node, target).subscribe(_ -> handled.countDown()));
            assertTrue(handled.await(WAIT.toSeconds(), TimeUnit.SECONDS), handled::toString);
        }
    }
}
