package io.sinkron.service.queue;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.MessageHandler;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several handlers stop their node at once. */
@Tag("slow")
@Timeout(30)
class HandlersStopNodeTest {
    private static final Duration LONG = Duration.ofMinutes(5);

    @Test
    void theNodeWaitsForAHandlerThatClosesOnlyItsConsumer() throws Exception {
        Sinkron node = Sinkron.inMemory();
        CyclicBarrier together = new CyclicBarrier(2);
        CompletableFuture<QueueConsumer> consumer = new CompletableFuture<>();
        AtomicBoolean hasReported = new AtomicBoolean();
        MessageHandler<String> handler = message -> {
            if (together.await() == 0) {
                node.close();
            } else {
                consumer.get().close();
                Thread.sleep(300);
                node.queue("reports", Codec.utf8()).send("stopped");
                hasReported.set(true);
            }
        };
        try {
            MessageQueue<String> queue = node.queue("a", Codec.utf8());
            List.of("one", "two").forEach(queue::send);
            consumer.complete(queue.subscribe(
                    handler, ConsumerOptions.defaults().concurrency(2).closeTimeout(LONG)));
            node.whenStopped().toCompletableFuture().get();
            assertTrue(hasReported.get());
        } finally {
            node.halt();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theyDoNotWaitForEachOther(boolean byShutdown) throws Exception {
        Sinkron node = Sinkron.inMemory();
        CyclicBarrier together = new CyclicBarrier(4);
        CountDownLatch stopped = new CountDownLatch(4);
        MessageHandler<String> handler = message -> {
            together.await();
            if (byShutdown) {
                node.shutdown(LONG);
            } else {
                node.close();
            }
            stopped.countDown();
        };
        try {
            for (String name : List.of("a", "b")) {
                MessageQueue<String> queue = node.queue(name, Codec.utf8());
                queue.send("one");
                queue.send("two");
                queue.subscribe(
                        handler, ConsumerOptions.defaults().concurrency(2).closeTimeout(LONG));
            }
            stopped.await();
        } finally {
            node.halt();
        }
    }
}
