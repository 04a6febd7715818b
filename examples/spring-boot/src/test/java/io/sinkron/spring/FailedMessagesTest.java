package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.messaging.handler.annotation.Header;

/** Lets listeners fail in every way, in both stores and without any setting, and finds the messages afterwards. */
@Tag("slow")
class FailedMessagesTest {
    private static final List<String> QUEUES =
            List.of("thrown", "final", "rejected", "future", "hung", "undecodable", "headless");

    record Order(long id) {}

    static class Listeners {
        @QueueListener(value = "thrown", retryDelay = "1ms", maxRetryDelay = "1ms")
        void thrown(String text) throws IOException {
            throw new IOException(text);
        }

        @QueueListener(value = "final", noRetryFor = IOException.class)
        void notRetried(String text) throws IOException {
            throw new IOException(text);
        }

        @QueueListener("rejected")
        void rejected(Delivery<String> message) {
            message.reject("bad");
        }

        @QueueListener(value = "future", retryDelay = "1ms", maxRetryDelay = "1ms")
        CompletableFuture<Void> future(String text) {
            return CompletableFuture.failedFuture(new IOException(text));
        }

        @QueueListener(value = "hung", retryDelay = "1ms", maxRetryDelay = "1ms", handlerTimeout = "20ms")
        void hung(String text) throws InterruptedException {
            Thread.sleep(60_000);
        }

        @QueueListener(value = "undecodable", retryDelay = "1ms", maxRetryDelay = "1ms")
        void undecodable(Order order) {}

        @QueueListener(value = "headless", retryDelay = "1ms", maxRetryDelay = "1ms")
        void headless(String text, @Header("tenant") long tenant) {}
    }

    @Test
    void inTheReplicatedState() {
        assertEveryMessageIsKept(Listeners.class);
    }

    @Test
    void inRedis(@TempDir Path directory) throws Exception {
        String port = String.valueOf(FreePorts.next());
        try (Child redis = ShopIT.redis(port, directory)) {
            Apps.await("Redis serves", () -> redis.toString().contains("Ready to accept"));
            assertEveryMessageIsKept(Listeners.class, "sinkron.redis.uri=redis://127.0.0.1:" + port);
        }
    }

    private static void assertEveryMessageIsKept(Object... parts) {
        try (var app = Apps.start(parts)) {
            Sinkron node = app.getBean(Sinkron.class);
            QUEUES.forEach(name -> node.queue(name, Codec.utf8()).send(name));
            for (String name : QUEUES) {
                MessageQueue<String> dead = node.queue("sinkron:dead:" + name, Codec.utf8());
                assertEquals(
                        List.of(name),
                        dead.receive(2, Apps.PATIENCE.dividedBy(2)).stream()
                                .map(Delivery::value)
                                .toList());
            }
        }
    }
}
