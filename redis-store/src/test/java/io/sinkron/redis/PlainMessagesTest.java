package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.ackOf;
import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.nonce;
import static io.sinkron.redis.StoreCalls.receive;
import static io.sinkron.redis.StoreCalls.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Plain messages pass a queue without its indexes. {@link RedisQueueProperties} shows that the answers are the same. */
@Tag("slow")
class PlainMessagesTest {
    private static final String QUEUE = "q";

    private final String prefix = "test-" + UUID.randomUUID();
    private RedisStores stores;
    private QueueStore store;

    @BeforeEach
    void connect() throws IOException {
        stores = RedisStores.connect(
                SharedRedis.uri(),
                RedisProcess.OPTIONS.withPrefix(prefix),
                RedisStores.Parts.real().withClock(new ManualClock(1_000_000)));
        store = stores.queueStore();
    }

    @AfterEach
    void close() {
        stores.close();
    }

    @Test
    void theyAreCountedAlthoughNoIndexHasThem() throws Exception {
        run(store, QUEUE, new QueueOp.Claim(), enqueue("a", "b", "c"), receive(1));
        assertIndexed(0, 0);
        QueueAnswer.Counted listed = await(store.list("", 10)).get(0).counted();
        assertEquals(List.of(2L, 1L), List.of(listed.ready(), listed.inFlight()));
        assertEquals(List.of(listed), run(store, QUEUE, new QueueOp.Stats()));
    }

    /** Each call has an ack, an enqueue and a receive, so the queue is never empty and never without a delivery. */
    @Test
    void aBusyQueueLeavesItsIndexesAgainAfterANack() throws Exception {
        List<QueueAnswer> first =
                run(store, QUEUE, new QueueOp.Claim(), enqueue("a", "b", "c"), receive(1), receive(1));
        String receipt = deliveries(first.get(2)).get(0).receipt();
        run(store, QUEUE, new QueueOp.Nack(List.of(receipt), 0, false, ""), new QueueOp.Sweep(1));
        assertIndexed(1, 1);
        QueueAnswer received = first.get(3);
        for (int i = 0; i < 2; i++) {
            received =
                    run(store, QUEUE, ackOf(received), enqueue("d"), receive(1)).get(2);
        }
        assertIndexed(0, 0);
    }

    @Test
    void aQueueThatIsLongerThanARunKeepsItsOrderWhenAMessageIsCancelled() throws Exception {
        List<NewMessage> thousand = Collections.nCopies(1_000, NewMessage.of(Bytes.EMPTY));
        List<String> sent = new ArrayList<>();
        run(store, QUEUE, new QueueOp.Claim());
        for (int i = 0; i < 101; i++) {
            QueueAnswer answer = run(store, QUEUE, new QueueOp.Enqueue(thousand, Optional.empty(), nonce()))
                    .get(0);
            ((QueueAnswer.Enqueued) answer).items().forEach(item -> sent.add(item.id()));
        }
        assertEquals(
                List.of(new QueueAnswer.Purged(1)), run(store, QUEUE, new QueueOp.Reschedule(sent.remove(4_999), -1)));
        assertIndexed(4_999 + 1_000, 0);
        List<String> received = new ArrayList<>();
        for (int i = 0; i < 101; i++) {
            deliveries(run(store, QUEUE, receive(1_000)).get(0)).forEach(delivery -> received.add(delivery.id()));
        }
        assertEquals(sent, received);
        run(store, QUEUE, new QueueOp.Drop());
    }

    @Test
    void manyLongOnesAreDeliveredInOrderThroughTheIndexes() throws Exception {
        List<NewMessage> messages = Collections.nCopies(100, NewMessage.of(Bytes.wrap(new byte[4_000])));
        List<QueueAnswer> answers = run(
                store,
                QUEUE,
                new QueueOp.Claim(),
                new QueueOp.Enqueue(messages, Optional.empty(), nonce()),
                receive(1));
        assertIndexed(0, 0);
        List<Delivery> received = new ArrayList<>(deliveries(answers.get(2)));
        received.addAll(deliveries(run(store, QUEUE, receive(100)).get(0)));
        assertEquals(":1\r\n", SharedRedis.process().command("EXISTS", prefix + ":{" + QUEUE + "}:flight"));
        assertEquals(
                ((QueueAnswer.Enqueued) answers.get(1))
                        .items().stream().map(QueueAnswer.Enqueued.Item::id).toList(),
                received.stream().map(Delivery::id).toList());
    }

    private static List<Delivery> deliveries(QueueAnswer answer) {
        return ((QueueAnswer.Received) answer).deliveries();
    }

    private void assertIndexed(int ready, int inFlight) {
        String start = prefix + ":{" + QUEUE + "}:";
        assertEquals(":" + ready + "\r\n", SharedRedis.process().command("ZCARD", start + "ready"), "ready");
        assertEquals(":" + inFlight + "\r\n", SharedRedis.process().command("ZCARD", start + "flight"), "in flight");
    }
}
