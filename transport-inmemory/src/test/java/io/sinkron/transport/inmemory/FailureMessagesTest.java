package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.cache.CacheMismatchException;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The messages of exceptions, as an application reads them. */
class FailureMessagesTest {
    @Test
    void mistakesNameTheirQueueOrCacheAndKeepTheirRefusal() {
        try (TestCluster cluster = TestCluster.start(1)) {
            Sinkron node = cluster.node("n1");
            MessageQueue<String> mails = node.queue("mails$1", Codec.utf8());
            mails.configure(QueueSettings.defaults().maxLength(1));
            mails.send("first");
            QueueFullException full = assertThrows(QueueFullException.class, () -> mails.send("second"));
            assertEquals(
                    "Queue 'mails$1' is full (maxLength 1). Retry when the consumers have caught up, raise maxLength, or"
                            + " remove its dead letters",
                    full.getMessage());
            assertEquals(new QueueAnswer.QueueFull(1), full.refusal());

            node.cache("c", Codec.utf8(), Codec.utf8());
            assertEquals(
                    "Cache 'c' is already in use with the key codec utf8 and the value codec utf8, but this call"
                            + " uses the key codec utf8 and the value codec bytes. Use the same configuration"
                            + " everywhere, or another name",
                    assertThrows(CacheMismatchException.class, () -> node.cache("c", Codec.utf8(), Codec.bytes()))
                            .getMessage());
        }
    }

    @Test
    @Tag("slow")
    void failuresInAnOutageNameTheirSubjectAndOutcomeOnce() {
        try (TestCluster cluster = TestCluster.start(3)) {
            List<Sinkron> nodes = List.of(cluster.node("n1"), cluster.addClient("c1"));
            cluster.kill("n2");
            cluster.kill("n3");
            List<Map.Entry<String, CompletableFuture<?>>> calls = new ArrayList<>();
            for (Sinkron node : nodes) {
                calls.add(Map.entry(
                        "queue 'mails'",
                        node.queue("mails", Codec.utf8()).sendAsync(Message.of("hello"), CallOptions.DEFAULT)));
                calls.add(Map.entry(
                        "lock 'orders'",
                        node.locks().lockAsync(LockRequest.exclusive("orders").maxWait(Duration.ofSeconds(1)))));
                calls.add(Map.entry(
                        "cache 'stock'",
                        node.cache("stock", Codec.utf8(), Codec.utf8()).getAsync("tea", CallOptions.DEFAULT)));
            }
            for (Map.Entry<String, CompletableFuture<?>> call : calls) {
                SinkronException failure = assertInstanceOf(
                        SinkronException.class,
                        assertThrows(ExecutionException.class, call.getValue()::get)
                                .getCause());
                String message = failure.getMessage();
                assertEquals(2, message.split("(?i)" + call.getKey(), -1).length, message);
                assertTrue(
                        message.contains(
                                failure.effect() == Refusal.Effect.UNKNOWN ? "may have taken effect" : "had no effect"),
                        message);
                assertEquals(message.indexOf("This node finds:"), message.lastIndexOf("This node finds:"), message);
            }
        }
    }
}
