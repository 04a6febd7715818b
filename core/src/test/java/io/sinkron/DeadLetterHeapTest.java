package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A backlog of the smallest messages fills the budget, and each becomes a dead letter with a long reason of its own. */
@Tag("slow")
@Timeout(300)
class DeadLetterHeapTest {
    private static final int BUDGET = 24 << 20;
    private static final int BATCH = 1_000;

    @Test
    void theHeapStaysBelowTwiceTheBudgetAlsoAfterARestart(@TempDir Path directory) throws Exception {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-ea",
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:MarkSweepDeadRatio=0",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        DeadLetterHeapTest.class.getName(),
                        directory.toString())
                .redirectErrorStream(true)
                .start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertEquals(0, process.waitFor(), output);
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[0]);
        int sent = fillAndReject(directory);
        try (Sinkron node = start(directory)) {
            assertEquals(
                    sent,
                    node.queue("sinkron:dead:orders", Codec.utf8()).stats().ready());
            assertWithinLimits(node);
        }
    }

    private static int fillAndReject(Path directory) throws Exception {
        try (Sinkron node = start(directory)) {
            MessageQueue<String> orders = node.queue("orders", Codec.utf8());
            int sent = fill(orders);
            for (int rejected = 0; rejected < sent; ) {
                List<Delivery<String>> batch = orders.receive(BATCH, Duration.ofSeconds(30));
                batch.stream()
                        .map(order -> order.rejectAsync(order.id() + "r".repeat(1_024)))
                        .toList()
                        .forEach(CompletableFuture::join);
                rejected += batch.size();
            }
            while (orders.stats().leaving() > 0) {
                Thread.sleep(50);
            }
            assertWithinLimits(node);
            node.locks().lock("job", Duration.ofSeconds(30)).close();
            return sent;
        }
    }

    private static int fill(MessageQueue<String> queue) {
        for (int sent = 0; ; sent += BATCH) {
            try {
                queue.sendAll(Collections.nCopies(BATCH, Message.of("1")));
            } catch (QueueFullException full) {
                return sent;
            }
        }
    }

    private static void assertWithinLimits(Sinkron node) {
        System.gc();
        long live = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
        String figures = live * 100 / BUDGET + " % of the budget are live, and the state counts "
                + node.cluster().status().state().percent() + " %";
        System.out.println(figures);
        assertTrue(live < 2L * BUDGET, figures);
    }

    private static Sinkron start(Path directory) throws IOException {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .dataDirectory(directory)
                .stateBudget(BUDGET)
                .start();
        node.awaitReady(Duration.ofMinutes(1));
        return node;
    }
}
