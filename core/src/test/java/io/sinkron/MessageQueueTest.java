package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueuedMessage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Typed queues and their consumers, on one node. */
@Timeout(60)
class MessageQueueTest {
    private static final Duration SOON = Duration.ofSeconds(10);
    private static final ConsumerOptions QUICK_RETRIES =
            ConsumerOptions.defaults().retryDelay(Duration.ZERO, Duration.ZERO);
    private static Sinkron node;

    @BeforeAll
    static void start() {
        node = Sinkron.inMemory();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static MessageQueue<String> queue(TestInfo test) {
        return node.queue(test.getTestMethod().orElseThrow().getName(), Codec.utf8());
    }

    @Test
    void messagesArriveWithWhatTheyWereSentWith(TestInfo test) {
        MessageQueue<String> queue = queue(test);
        String id = queue.send(
                Message.of("hello").header("kind", "greeting").priority(9).group("g"));
        Delivery<String> delivery = queue.receive(1, SOON).get(0);
        assertEquals("hello", delivery.value());
        assertEquals(id, delivery.id());
        assertEquals(Map.of("kind", "greeting"), delivery.headers());
        assertEquals(9, delivery.priority());
        assertEquals("g", delivery.group().orElseThrow());
        assertEquals(1, delivery.attempt());
        assertTrue(delivery.ack());
        assertFalse(delivery.ack(), "it is settled");
    }

    @Test
    void aWrongArgumentNamesItsLimit(TestInfo test) {
        MessageQueue<String> queue = queue(test);
        IllegalArgumentException priority = assertThrows(
                IllegalArgumentException.class, () -> queue.send(Message.of("x").priority(10)));
        assertEquals("priority is 10, but must be between 0 and 9", priority.getMessage());
        assertThrows(
                IllegalArgumentException.class, () -> ConsumerOptions.defaults().concurrency(0));
        assertThrows(IllegalArgumentException.class, () -> node.queue("a{b}", Codec.utf8()));
    }

    @Test
    void aMessageThatTheCodecCannotReadCanBeRejected(TestInfo test) {
        MessageQueue<String> texts = queue(test);
        texts.configure(QueueSettings.defaults().deadLetterQueue("unreadable"));
        texts.send("not eight bytes");
        Delivery<Long> delivery =
                node.queue(texts.name(), Codec.longs()).receive(1, SOON).get(0);
        CodecException unreadable = assertThrows(CodecException.class, delivery::value);
        assertInstanceOf(IllegalArgumentException.class, unreadable.getCause());
        assertTrue(delivery.reject("no number"));
        assertEquals(
                "not eight bytes",
                node.queue("unreadable", Codec.utf8()).receive(1, SOON).get(0).value());
    }

    @Test
    void aConsumerHandlesAsManyMessagesAtATimeAsItMay(TestInfo test) throws Exception {
        MessageQueue<String> queue = queue(test);
        CyclicBarrier together = new CyclicBarrier(4);
        Set<String> handled = ConcurrentHashMap.newKeySet();
        CountDownLatch all = new CountDownLatch(40);
        QueueConsumer consumer = queue.subscribe(
                delivery -> {
                    together.await(10, TimeUnit.SECONDS);
                    handled.add(delivery.value());
                    all.countDown();
                },
                ConsumerOptions.defaults().concurrency(4));
        queue.sendAll(IntStream.range(0, 40).mapToObj(i -> Message.of("m" + i)).toList());
        assertTrue(all.await(20, TimeUnit.SECONDS), handled.toString());
        consumer.close();
        assertEquals(40, handled.size());
        assertEquals(0, queue.stats().ready() + queue.stats().inFlight(), "all are acknowledged when it is closed");
    }

    @Test
    void aFailingHandlerGetsTheMessageAgainUntilItIsADeadLetter(TestInfo test) throws Exception {
        MessageQueue<String> queue = queue(test);
        queue.configure(QueueSettings.defaults().maxDeliveries(3).deadLetterQueue("failed"));
        BlockingQueue<Integer> attempts = new LinkedBlockingQueue<>();
        QueueConsumer consumer = queue.subscribe(
                delivery -> {
                    attempts.add(delivery.attempt());
                    throw new AssertionError("an Error, too, is a failure of the handler " + "€".repeat(10_000));
                },
                QUICK_RETRIES);
        queue.send("poison");
        for (int attempt = 1; attempt <= 3; attempt++) {
            assertEquals(attempt, attempts.poll(10, TimeUnit.SECONDS));
        }
        Delivery<String> dead =
                node.queue("failed", Codec.utf8()).receive(1, SOON).get(0);
        assertEquals("poison", dead.value());
        assertTrue(
                dead.headers().toString().contains("an Error, too"),
                dead.headers().toString());
        consumer.close();
    }

    @Test
    void messagesSettledByTheHandlerAreNotAcknowledgedAgain(TestInfo test) throws Exception {
        MessageQueue<String> queue = queue(test);
        BlockingQueue<Integer> attempts = new LinkedBlockingQueue<>();
        QueueConsumer consumer = queue.subscribe(delivery -> {
            if (delivery.attempt() == 1) {
                delivery.retry(Duration.ZERO);
            }
            attempts.add(delivery.attempt());
        });
        queue.send("twice");
        assertEquals(1, attempts.poll(10, TimeUnit.SECONDS));
        assertEquals(2, attempts.poll(10, TimeUnit.SECONDS));
        consumer.close();
    }

    @Test
    void closingWaitsForTheHandlerAndReturnsUnstartedMessages(TestInfo test) throws Exception {
        MessageQueue<String> queue = queue(test);
        queue.sendAll(List.of(Message.of("first"), Message.of("second"), Message.of("third")));
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch mayEnd = new CountDownLatch(1);
        QueueConsumer consumer = queue.subscribe(delivery -> {
            begun.countDown();
            mayEnd.await();
        });
        assertTrue(begun.await(10, TimeUnit.SECONDS));
        Thread closing = new Thread(consumer::close);
        closing.start();
        List<Delivery<String>> others = queue.receive(10, SOON);
        assertEquals(
                List.of("second", "third"), others.stream().map(Delivery::value).toList());
        assertEquals(1, others.get(0).attempt(), "a message that no handler had doesn't count as delivered");
        assertTrue(closing.isAlive(), "the handler still runs");
        mayEnd.countDown();
        closing.join(10_000);
        assertFalse(closing.isAlive());
        others.forEach(Delivery::ack);
        assertEquals(0, queue.stats().ready() + queue.stats().inFlight());
    }

    @Test
    void messagesAreLookedAtInPagesAndRedrivenBySelection(TestInfo test) throws Exception {
        MessageQueue<String> queue = queue(test);
        queue.sendAll(List.of(Message.of("a"), Message.of("b"), Message.of("c")));
        MessageQueue.Page<String> first = queue.peek(MessageState.READY, "", 2);
        MessageQueue.Page<String> second =
                queue.peek(MessageState.READY, first.next().orElseThrow(), 2);
        assertEquals(
                List.of("a", "b"),
                first.messages().stream().map(QueuedMessage::value).toList());
        assertEquals("c", second.messages().get(0).value());
        assertEquals(0, second.messages().get(0).attempt());
        assertTrue(second.next().isEmpty());
        List<String> selected = List.of(first.messages().get(1).id());
        assertEquals(
                1,
                node.queues()
                        .redriveAsync(queue.name(), "selected", selected, CallOptions.DEFAULT)
                        .get());
        assertEquals(
                "b",
                node.queue("selected", Codec.utf8()).receive(1, SOON).get(0).value());
        assertEquals(2, queue.stats().ready());
    }

    @Test
    void aHandlerThatDoesNotEndIsInterrupted(TestInfo test) throws Exception {
        MessageQueue<String> queue = queue(test);
        queue.configure(QueueSettings.defaults().maxDeliveries(1));
        queue.send("long");
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch interrupted = new CountDownLatch(1);
        QueueConsumer consumer = queue.subscribe(
                delivery -> {
                    begun.countDown();
                    try {
                        new CountDownLatch(1).await();
                    } finally {
                        interrupted.countDown();
                    }
                },
                ConsumerOptions.defaults().closeTimeout(Duration.ofMillis(50)));
        assertTrue(begun.await(10, TimeUnit.SECONDS));
        consumer.close();
        assertTrue(interrupted.await(10, TimeUnit.SECONDS));
        Delivery<String> again = queue.receive(1, SOON).get(0);
        assertEquals(List.of(2, 0), List.of(again.attempt(), again.failures()), "the message hasn't failed");
    }

    @Test
    void aHandlerMayCloseItsConsumer(TestInfo test) throws Exception {
        MessageQueue<String> queue = queue(test);
        BlockingQueue<QueueConsumer> itself = new LinkedBlockingQueue<>();
        CountDownLatch closed = new CountDownLatch(1);
        itself.add(queue.subscribe(delivery -> {
            itself.take().close();
            closed.countDown();
        }));
        queue.send("last");
        assertTrue(closed.await(10, TimeUnit.SECONDS));
    }

    @Test
    void undeliveredMessagesCanBeCancelledOrRescheduled(TestInfo test) {
        MessageQueue<String> queue = queue(test);
        String unwanted = queue.send(Message.of("reminder").delay(Duration.ofHours(1)));
        String urgent = queue.send(Message.of("order").delay(Duration.ofHours(1)));
        assertTrue(queue.cancel(unwanted));
        assertFalse(queue.cancel(unwanted));
        assertTrue(queue.reschedule(urgent, Duration.ZERO));
        Delivery<String> order = queue.receive(2, Duration.ofSeconds(5)).get(0);
        assertEquals("order", order.value());
        assertFalse(queue.cancel(urgent), "it is with a consumer");
        order.ack();
        assertEquals(0, queue.stats().delayed());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void handlersRunOnTheThreadsOfAFactoryUnlessItFails(boolean isFailing, TestInfo test) throws Exception {
        ThreadFactory factory = code -> isFailing ? null : new Thread(code, "own");
        CompletableFuture<String> thread = new CompletableFuture<>();
        QueueConsumer consumer = queue(test)
                .subscribe(job -> thread.complete(Thread.currentThread().getName()), QUICK_RETRIES.threads(factory));
        queue(test).send("job");
        assertEquals(!isFailing, thread.get(SOON.toSeconds(), TimeUnit.SECONDS).equals("own"));
        consumer.close();
        assertEquals(0, queue(test).stats().inFlight());
    }
}
