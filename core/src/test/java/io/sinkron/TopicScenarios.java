package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.PurgeOptions;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

/** Topics as their users meet them, in any store. */
@Timeout(30)
public abstract class TopicScenarios {
    protected Sinkron node;
    protected QueueService queues;
    protected MessageQueue<String> topic;

    /** Returns a node that hasn't started, with the store. */
    protected abstract Sinkron.Builder builder() throws Exception;

    @BeforeEach
    void start() throws Exception {
        start(builder().node("n1").volatileLog());
    }

    protected final void start(Sinkron.Builder builder) throws Exception {
        node = builder.start();
        node.awaitReady(Duration.ofSeconds(30));
        queues = node.queues();
        topic = queue("placed");
    }

    @AfterEach
    void close() {
        node.close();
    }

    protected final MessageQueue<String> queue(String name) {
        return node.queue(name, Codec.utf8());
    }

    protected final List<String> send(int from, int to) {
        List<String> values = IntStream.range(from, to).mapToObj(i -> "m" + i).toList();
        topic.sendAll(values.stream().map(Message::of).toList());
        return values;
    }

    protected final List<String> take(String queue, int count) {
        List<String> values = new ArrayList<>();
        while (values.size() < count) {
            List<Delivery<String>> batch = queue(queue).receive(count - values.size(), Duration.ofSeconds(1));
            batch.forEach(delivery -> values.add(delivery.value()));
            batch.stream().map(Delivery::ackAsync).toList().forEach(ack -> assertTrue(ack.join()));
        }
        return values;
    }

    protected static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(5);
        }
    }

    protected final void bindFull(String queue, int maxLength) {
        queue(queue).reconfigure(settings -> settings.maxLength(maxLength));
        queues.bind("placed", queue);
    }

    private static void assertRefused(String cure, Executable call) {
        String message = assertThrows(BadRequestException.class, call).getMessage();
        assertTrue(message.contains(cure), message);
    }

    @Test
    void theFirstQueueGetsWhatHasWaitedAndEveryQueueWhatFollows() {
        List<String> early = send(0, 3);
        queues.bind("placed", "mail");
        assertEquals(early, take("mail", 3));
        queues.bind("placed", "billing");
        queues.bind("placed", "billing");
        queues.bind("billing", "archive");
        assertEquals(0, queue("archive").stats().enqueued());
        assertEquals(Map.of("placed", List.of("billing", "mail"), "billing", List.of("archive")), queues.bindings());

        List<String> later = send(3, 1_000);
        assertEquals(later, take("mail", later.size()));
        assertEquals(later, take("archive", later.size()));
        queues.unbind("placed", "mail");
        queues.unbind("placed", "billing");
        assertEquals(0, queues.unbind("placed", "billing"));
        assertEquals(0, queues.unbind("unknown", "billing"));
        assertEquals(send(0, 1), take("placed", 1));
    }

    @Test
    void aCopyKeepsItsMessageAndFailsOnItsOwn() {
        queues.bind("placed", "billing");
        queues.bind("placed", "mail");
        String cancelled = topic.send(Message.of("cancelled").delay(Duration.ofHours(1)));
        Message<String> order = Message.of("order")
                .header("sender", "shop")
                .priority(8)
                .group("anna")
                .deduplicationId("order/1")
                .delay(Duration.ofMillis(100));
        topic.send(order);
        topic.send(order);
        assertTrue(topic.cancel(cancelled));
        Delivery<String> copy = queue("mail").receive(9, Duration.ofSeconds(20)).get(0);
        assertEquals(
                List.of("order", Map.of("sender", "shop"), 8, Optional.of("anna")),
                List.of(copy.value(), copy.headers(), copy.priority(), copy.group()));
        copy.reject("bad address");
        assertEquals(List.of("order"), take("sinkron:dead:mail", 1));
        queues.redrive("sinkron:dead:mail", 0);
        assertEquals(List.of("order"), take("billing", 1));
        assertEquals(1, queue("billing").stats().enqueued());
    }

    @Test
    void aFullQueueHoldsUpNoOtherUntilTheTopicIsFull() throws Exception {
        topic.reconfigure(settings -> settings.maxLength(10));
        queues.bind("placed", "billing");
        bindFull("mail", 2);
        List<String> orders = new ArrayList<>(send(0, 10));
        assertEquals(orders, take("billing", 10));
        await(() -> topic.stats().leaving() == 8);
        orders.addAll(send(10, 12));
        assertEquals(orders.subList(10, 12), take("billing", 2));
        await(() -> assertThrows(QueueFullException.class, () -> topic.send("refused"))
                .getMessage()
                .contains("copies wait for the bound queue 'mail'"));
        assertEquals(0, queues.purge("placed"));
        assertEquals(orders, take("mail", 12));
        await(() -> topic.stats().leaving() == 0);
    }

    @Test
    @Tag("slow")
    void waitingCopiesAreReportedUntilTheyAreDiscarded() throws Exception {
        bindFull("mail", 1);
        send(0, 3);
        BooleanSupplier isReported = () -> node.cluster().findings().stream()
                .anyMatch(finding -> FindingCode.MESSAGES_STUCK.matches(finding)
                        && finding.message().contains("copies that can't move to 'mail': it is full"));
        await(isReported);
        assertEquals(2, queues.unbind("placed", "mail"));
        await(() -> !isReported.getAsBoolean());
    }

    @Test
    void unbindAndPurgeSayHowManyCopiesTheyDiscard() throws Exception {
        bindFull("mail", 1);
        bindFull("billing", 2);
        for (int i = 0; i < 3; i++) {
            send(0, 1_000);
        }
        await(() -> topic.stats().leaving() == 2_999 && queue("billing").stats().ready() == 2);
        assertEquals(2_999, queues.unbind("placed", "mail"));
        await(() -> topic.stats().leaving() == 2_998);
        assertEquals(2_998, queues.purge("placed", PurgeOptions.defaults().discardRedriven(true)));
        queues.drop("mail");
        assertEquals(List.of("m0", "m1"), take("billing", 2));
        assertEquals(send(7, 8), take("billing", 1));
    }

    @Test
    void copiesExpireWithTheirMessageWhereverTheyWait() throws Exception {
        bindFull("mail", 1);
        queues.bind("placed", "billing");
        send(0, 1);
        topic.send(Message.of("brief").timeToLive(Duration.ofMillis(300)));
        await(() -> queue("mail").stats().ready() == 1
                && topic.stats().leaving() + topic.stats().ready() == 0
                && queue("billing").stats().ready() == 1);
        assertEquals(1, queue("mail").stats().enqueued());
    }

    @Test
    void noCopyPassesOneThatIsTooLargeForItsQueue() throws Exception {
        queue("mail").reconfigure(settings -> settings.maxBytes(2_000));
        queues.bind("placed", "mail");
        List<String> orders = List.of("first", "x".repeat(3_000), "last");
        topic.sendAll(
                orders.stream().map(each -> Message.of(each).group("anna")).toList());
        assertEquals(List.of("first"), take("mail", 1));
        assertEquals(List.of(), queue("mail").receive(1, Duration.ofMillis(200)));
        queue("mail").reconfigure(settings -> settings.maxBytes(0));
        assertEquals(orders.subList(1, 3), take("mail", 2));
    }

    @Test
    void whatWouldHarmATopicIsRefusedWithTheCure() {
        queues.bind("placed", "billing");
        queues.bind("billing", "archive");
        assertRefused("bind a queue of your own", () -> topic.receive(1, Duration.ofSeconds(1)));
        assertRefused("bind a queue of your own", () -> topic.subscribe(_ -> {}));
        assertRefused("use send", () -> topic.sendLatest("key", "value", Duration.ZERO));
        assertRefused("'billing' is bound to the topic 'placed': unbind it", () -> queues.drop("placed"));
        assertRefused("'archive' is bound to the topic 'billing': unbind it", () -> queues.drop("archive"));
        assertRefused("would form a cycle", () -> queues.bind("archive", "placed"));
        assertRefused("must be another queue", () -> queues.bind("placed", "placed"));
        assertRefused("choose a name of your own", () -> queues.bind("sinkron:dead:jobs", "alerts"));
        assertRefused("name an ordinary queue", () -> queue("jobs").reconfigure(s -> s.deadLetterQueue("placed")));
        queue("jobs").reconfigure(settings -> settings.deadLetterQueue("failed"));
        assertRefused("dead-letter queue of 'jobs'", () -> queues.bind("failed", "alerts"));
        assertEquals(Map.of("placed", List.of("billing"), "billing", List.of("archive")), queues.bindings());
    }

    @Test
    void aQueueWhoseConsumerIsAtWorkDoesNotBecomeATopic() throws Exception {
        send(0, 1);
        Delivery<String> open = topic.receive(1, Duration.ZERO).get(0);
        assertRefused("close the consumer", () -> queues.bind("placed", "mail"));
        open.ack();
        var waiting = topic.receiveAsync(1, Duration.ofSeconds(30), CallOptions.DEFAULT);
        assertRefused("close the consumer", () -> queues.bind("placed", "mail"));
        send(1, 2);
        waiting.join().get(0).ack();
        queues.bind("placed", "mail");
        assertEquals(send(2, 3), take("mail", 1));
    }

    @Test
    void aTopicServesAsManyQueuesAsItsLimit() {
        List<String> bound = IntStream.range(0, 256).mapToObj(i -> "queue-" + i).toList();
        bound.stream()
                .map(queue -> queues.bindAsync("placed", queue, CallOptions.DEFAULT.within(Duration.ofSeconds(30))))
                .toList()
                .forEach(bind -> bind.join());
        assertRefused("has 256 bound queues", () -> queues.bind("placed", "one-more"));
        List<String> orders = send(0, 20);
        bound.forEach(queue -> assertEquals(orders, take(queue, 20), queue));
    }
}
