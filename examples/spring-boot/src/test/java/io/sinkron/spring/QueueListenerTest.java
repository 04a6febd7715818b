package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Headers;

@Timeout(120)
class QueueListenerTest {
    private static final BlockingQueue<Object> SEEN = new LinkedBlockingQueue<>();
    private static final AtomicInteger PAYOUTS = new AtomicInteger();
    private static ConfigurableApplicationContext app;
    private static Sinkron node;

    record Order(String id, Instant placed) {}

    private static final Order ORDER = new Order("o-1", Instant.parse("2030-05-01T10:00:00Z"));

    abstract static class Batches<T> {
        @QueueListener("batches")
        void batch(List<T> batch) {
            SEEN.add(batch);
        }
    }

    interface Mails {
        @QueueListener("${mails}")
        void mail(String text);
    }

    static class Listeners extends Batches<Order> implements Mails {
        @QueueListener(value = "orders", concurrency = "${workers:2}")
        @WithLock("'order/' + #p0.id()")
        void ship(Order order) {
            SEEN.add(List.of(order, CurrentLock.get().name()));
        }

        @QueueListener(value = "flaky", retryDelay = "1ms")
        void flaky(Delivery<Order> delivery) throws IOException {
            if (delivery.attempt() < 3) {
                throw new IOException("not yet");
            }
            SEEN.add(List.of(delivery.value(), delivery.attempt()));
        }

        @QueueListener(value = "lone", retryDelay = "1h", maxRetryDelay = "1h")
        void lone(Order order) {
            SEEN.add(order);
        }

        @QueueListener(value = "#{'ten' + 'ants'}", id = "tenants", autoStartup = "false")
        void tenant(
                String text,
                @Header long tenant,
                @Header(name = "zone", defaultValue = "eu") String zone,
                @Header("day") Optional<DayOfWeek> day,
                @Headers Map<String, String> all) {
            SEEN.add(List.of(text, tenant, zone, day, all.keySet()));
        }

        @QueueListener(value = "cards", retryDelay = "1ms", noRetryFor = IOException.class)
        void charge(Delivery<String> card) {
            throw card.attempt() == 1
                    ? new IllegalStateException("busy")
                    : new UncheckedIOException(new EOFException("declined at " + card.attempt()));
        }

        @QueueListener("payouts")
        void pay(String payout) {
            if (PAYOUTS.incrementAndGet() < 4) {
                throw new PostponeException(Duration.ofMillis(1));
            }
            SEEN.add(payout);
        }

        @QueueListener(value = "calls", rate = "${partner:1/h}")
        void call(String call) {
            SEEN.add(call);
        }

        @Override
        public void mail(String text) {
            SEEN.add(text);
        }
    }

    @BeforeAll
    static void start() {
        app = Apps.start(
                Listeners.class,
                new LazyInitializationBeanFactoryPostProcessor(),
                "mails=outbox",
                "sinkron.queues.tenants.max-deliveries=9",
                "sinkron.queues.tenants.dead-letter-queue=tenants-failed",
                "sinkron.queues.cards.max-deliveries=9",
                "sinkron.queues.cards.dead-letter-queue=cards-failed",
                "sinkron.queues.payouts.max-deliveries=1",
                "sinkron.queues.payouts.max-bytes=2MB",
                "sinkron.queues.orders.max-deliveries=5",
                "sinkron.queues.orders.visibility-timeout=1m",
                "sinkron.queues.orders.dead-letter-queue=orders-failed");
        node = app.getBean(Sinkron.class);
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    private static MessageQueue<Order> orders(String queue) {
        return node.queue(queue, app.getBean(Codecs.class).json(Order.class));
    }

    @Test
    void aListenerGetsTheValueThroughItsProxyAlsoWithLazyInitialization() throws InterruptedException {
        orders("orders").send(ORDER);
        assertEquals(List.of(ORDER, "order/o-1"), SEEN.take());
        Apps.await("it is acknowledged", () -> orders("orders").stats().acked() == 1);
        assertEquals(
                QueueSettings.defaults()
                        .maxDeliveries(5)
                        .visibilityTimeout(Duration.ofMinutes(1))
                        .deadLetterQueue("orders-failed"),
                orders("orders").stats().settings());
    }

    @Test
    void typesComeFromTheParameter() throws InterruptedException {
        node.queue("batches", app.getBean(Codecs.class).json(new ParameterizedTypeReference<List<Order>>() {}))
                .send(List.of(ORDER));
        assertEquals(List.of(ORDER), SEEN.take());
        node.queue("outbox", Codec.utf8()).send("no \"JSON\"");
        assertEquals("no \"JSON\"", SEEN.take());
    }

    @Test
    void aPostponedMessageHasNotFailed() throws InterruptedException {
        MessageQueue<String> payouts = node.queue("payouts", Codec.utf8());
        payouts.send("payout");
        assertEquals("payout", SEEN.take());
        assertEquals(2 << 20, payouts.stats().settings().maxBytes());
    }

    @Test
    void aListenerKeepsItsRate() throws InterruptedException {
        MessageQueue<String> calls = node.queue("calls", Codec.utf8());
        calls.send("first");
        calls.send("second");
        assertEquals("first", SEEN.take());
        Apps.await(
                "the listener waits for its next turn",
                () -> !node.locks()
                        .administration()
                        .status("sinkron:rate:calls")
                        .waiters()
                        .isEmpty());
        assertEquals(1, calls.stats().ready());
    }

    @Test
    void aMessageComesAgainAfterAnException() throws InterruptedException {
        orders("flaky").send(ORDER);
        assertEquals(List.of(ORDER, 3), SEEN.take());
    }

    @Test
    void poisonGoesToTheDeadLetterQueueAndIsKeptWithoutOne() {
        for (String poison : List.of("{broken", "null")) {
            node.queue("orders", Codec.utf8()).send(poison);
            Delivery<String> dead = node.queue("orders-failed", Codec.utf8())
                    .receive(1, Duration.ofSeconds(30))
                    .get(0);
            assertEquals(poison, dead.value());
            dead.ack();
        }
        node.queue("lone", Codec.utf8()).send("{broken");
        Apps.await("it waits for its retry", () -> orders("lone").stats().delayed() == 1);
        assertEquals(List.of(), List.copyOf(SEEN));
    }

    private static Delivery<String> deadLetter(String queue) {
        return node.queue(queue, Codec.utf8())
                .receive(1, Duration.ofSeconds(30))
                .get(0);
    }

    @Test
    void aListenerIsFoundStartedAndStoppedByItsIdAndGetsHeaders() throws InterruptedException {
        QueueListenerRegistry registry = app.getBean(QueueListenerRegistry.class);
        assertTrue(registry.get("queueListenerTest.Listeners.ship").isRunning());
        assertThrows(IllegalArgumentException.class, () -> registry.get("nobody"));
        Lifecycle listener = registry.get("tenants");
        assertFalse(listener.isRunning());
        MessageQueue<String> queue = node.queue("tenants", Codec.utf8());
        queue.send(Message.of("hello").header("tenant", "7"));
        queue.send("lacks its header");

        listener.start();
        assertEquals(List.of("hello", 7L, "eu", Optional.empty(), Set.of("tenant")), SEEN.take());
        assertTrue(deadLetter("tenants-failed").headers().containsValue("the header 'tenant' is missing"));

        listener.stop();
        app.stop();
        app.start();
        assertFalse(listener.isRunning());
        queue.send(Message.of("waits").header("tenant", "7"));
        assertEquals("waits", queue.receive(1, Duration.ofSeconds(30)).get(0).value());
    }

    @Test
    void aNamedExceptionEndsTheAttempts() {
        node.queue("cards", Codec.utf8()).send("4711");
        String headers = deadLetter("cards-failed").headers().toString();
        assertTrue(headers.contains("declined at 2"), headers);
    }

    public static class Mailer {
        @QueueListener("mails")
        void mail(String text) {
            SEEN.add(Thread.currentThread().toString());
        }
    }

    @Test
    void listenersCanStartLaterAndUseVirtualThreads() throws InterruptedException {
        try (var other = Apps.start(
                node, Mailer.class, "spring.threads.virtual.enabled=true", "sinkron.listeners.auto-startup=false")) {
            Lifecycle listener = other.getBean(QueueListenerRegistry.class).get("queueListenerTest.Mailer.mail");
            assertFalse(listener.isRunning());
            listener.start();
            other.getBean(QueueSender.class).send("mails", "hello");
            assertTrue(SEEN.take().toString().startsWith("VirtualThread"));
        }
    }

    @Test
    void listenersPauseWithTheContextAndKeepTheProcessAlive() throws InterruptedException {
        BooleanSupplier isKept = () -> Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().equals("sinkron-listeners") && !thread.isDaemon());
        assertTrue(isKept.getAsBoolean());
        app.stop();
        Apps.await("the thread has ended", () -> !isKept.getAsBoolean());
        node.queue("outbox", Codec.utf8()).send("later");
        Apps.await("the message waits", () -> orders("outbox").stats().ready() == 1);
        app.start();
        assertEquals("later", SEEN.take());
    }
}
