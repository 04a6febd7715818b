package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FullBudget;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** Committed messages that take longer than their threads wait. */
@Tag("slow")
@Timeout(120)
class LateMessagesTest {
    private final TestCluster cluster = TestCluster.start(1);
    private final Sinkron client = cluster.addClient("shop");
    private final ConfigurableApplicationContext app = Apps.start(client);
    private final QueueSender sender = app.getBean(QueueSender.class);
    private final Logs logs = new Logs();

    @AfterEach
    void stop() {
        app.close();
        logs.close();
        cluster.close();
    }

    private void commit(Object value) {
        new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> sender.send("orders", value));
    }

    private void cutOff() {
        cluster.isolate("shop");
        Apps.await("the queues are away", () -> !client.cluster().isReady(ServiceKind.QUEUES));
    }

    private void assertStored(List<String> values) {
        assertEquals(
                values,
                cluster.node("n1").queue("orders", Codec.utf8()).receive(100, Duration.ZERO).stream()
                        .map(Delivery::value)
                        .toList());
        assertEquals(List.of(), logs.with("may be lost"));
    }

    @Test
    void aMessageOutlastsALongOverloadAndAnInterruptAndIsNotOvertaken() {
        Thread.currentThread().interrupt();
        FullBudget.during(client, () -> commit("placed"));
        assertTrue(Thread.interrupted());
        sender.send("orders", "paid");
        assertStored(List.of("placed", "paid"));
    }

    @Test
    void messagesOutlastAnOutageInOrder() {
        List<String> values = IntStream.range(0, 50).mapToObj(i -> "m" + i).toList();
        MessageQueue<String> orders = cluster.node("n1").queue("orders", Codec.utf8());
        orders.configure(QueueSettings.defaults());
        cutOff();
        values.forEach(this::commit);
        cluster.heal();
        Apps.await("all are stored", () -> orders.stats().ready() == values.size());
        assertStored(values);
    }

    @Test
    void theBacklogOfAnOutageIsSentInBatchesAsFarAsTheQueueHasRoom() {
        Sinkron member = cluster.node("n1");
        MessageQueue<String> orders = member.queue("orders", Codec.utf8());
        orders.configure(QueueSettings.defaults().maxLength(1_010));
        cutOff();
        IntStream.range(0, 1_020).forEach(i -> commit("m" + i));
        long before = member.cluster().status().commitIndex();
        cluster.heal();
        Apps.await("the rest is reported", () -> logs.with("may be lost").size() == 10);
        assertEquals(1_010, orders.stats().ready());
        long entries = member.cluster().status().commitIndex() - before;
        assertTrue(entries < 200, entries + " entries");
    }

    @Test
    void aBatchThatExceedsTheRoomIsSplitIntoFewSends() {
        Sinkron member = cluster.node("n1");
        MessageQueue<String> orders = member.queue("orders", Codec.utf8());
        orders.configure(QueueSettings.defaults().maxLength(190));
        cutOff();
        IntStream.range(0, 195).forEach(i -> commit("m" + i));
        long before = member.cluster().status().commitIndex();
        cluster.heal();
        Apps.await("the rest is reported", () -> logs.with("may be lost").size() == 5);
        assertEquals(190, orders.stats().ready());
        long entries = member.cluster().status().commitIndex() - before;
        assertTrue(entries < 100, entries + " entries");
    }

    @Test
    void theShutdownWaitsForALateMessage() {
        FullBudget.during(client, () -> commit("placed"));
        app.close();
        assertStored(List.of("placed"));
    }

    @Test
    void eachMessageBeyondTheLimitOrLeftAtTheShutdownIsReportedOnce() {
        cutOff();
        IntStream.range(0, 20).forEach(i -> commit(new byte[1_000_000]));
        assertEquals(4, logs.with("ERROR", "'orders' may be lost", "limit").size(), logs::toString);
        app.close();
        assertEquals(16, logs.with("may be lost", "stopping").size(), logs::toString);
        client.halt();
        assertEquals(20, logs.with("may be lost").size(), logs::toString);
    }
}
