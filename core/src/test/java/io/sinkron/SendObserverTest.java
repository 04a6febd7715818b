package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class SendObserverTest {
    private final Sinkron node = Sinkron.inMemory();
    private final MessageQueue<String> mails = node.queue("mails", Codec.utf8());
    private final BlockingQueue<Optional<Throwable>> ends = new LinkedBlockingQueue<>();

    @BeforeEach
    void observe() {
        AtomicInteger sends = new AtomicInteger();
        node.queues().observeSends((queue, headers) -> {
            headers.put("trace", queue + sends.incrementAndGet());
            headers.put("baggage", "x".repeat(1_025));
            return ends::add;
        });
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private List<Map<String, String>> headers() {
        return mails.receive(10, Duration.ofSeconds(30)).stream()
                .map(Delivery::headers)
                .toList();
    }

    @Test
    void eachFormOfSendCarriesTheHeadersAndEndsOnce() throws InterruptedException {
        mails.send("a");
        mails.sendAll(List.of(Message.of("b")));
        mails.sendAsync(Message.of("c"), CallOptions.DEFAULT).join();
        mails.sendAllAsync(List.of(Message.of("d")), CallOptions.DEFAULT).join();

        assertEquals(
                List.of("mails1", "mails2", "mails3", "mails4"),
                headers().stream().map(headers -> headers.get("trace")).toList());
        for (int i = 0; i < 4; i++) {
            assertEquals(Optional.empty(), ends.take());
        }
        assertEquals(0, ends.size());
    }

    @Test
    void headersNeverReplaceTheSendersNorFailItsSend() {
        Message<String> full = Message.of("full");
        for (int i = 0; i < 32; i++) {
            full = full.header("h" + i, "");
        }
        mails.sendAll(List.of(full, Message.of("own").header("trace", "mine")));
        CallOptions once = CallOptions.DEFAULT.idempotent("order-1");
        mails.sendAsync(Message.of("once"), once).join();
        mails.sendAsync(Message.of("once"), once).join();

        assertEquals(List.of(full.headers(), Map.of("trace", "mine"), Map.of()), headers());
    }

    @Test
    void failuresReachTheObserverButItsOwnReachNoSender() throws InterruptedException {
        mails.configure(QueueSettings.defaults().maxLength(2));
        mails.sendAll(List.of(Message.of("a"), Message.of("b")));
        ends.take();
        assertThrows(QueueFullException.class, () -> mails.send("c"));
        assertInstanceOf(QueueFullException.class, ends.take().orElseThrow());
        var _ = mails.sendAsync(Message.of("c"), CallOptions.DEFAULT);
        assertInstanceOf(QueueFullException.class, ends.take().orElseThrow());

        node.queues().observeSends((queue, headers) -> failure -> {
            throw new IllegalStateException("the tracer is broken");
        });
        node.queue("other", Codec.utf8()).send("stored");
        assertEquals(1, node.queue("other", Codec.utf8()).stats().ready());
    }
}
