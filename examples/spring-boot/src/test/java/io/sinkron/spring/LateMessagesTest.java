package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.FullBudget;
import io.sinkron.NodeId;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** Committed messages that take longer than their threads wait, and the transactions that come after them. */
@Tag("slow")
@Timeout(120)
class LateMessagesTest {
    private final TestCluster cluster = TestCluster.start(1);
    private final Sinkron client = cluster.addClient("shop");
    private final ConfigurableApplicationContext app = Apps.start(client);
    private final QueueSender sender = app.getBean(QueueSender.class);
    private final MessageQueue<String> orders = cluster.node("n1").queue("orders", Codec.utf8());
    private final Logs logs = new Logs();

    @AfterEach
    void stop() {
        app.close();
        logs.close();
        cluster.close();
    }

    private static void inTransaction(Runnable work) {
        new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> work.run());
    }

    private void commit(Object value) {
        inTransaction(() -> sender.send("orders", value));
    }

    /** Commits a transaction whose sends were accepted just before an outage. */
    private void commitDuringAnOutage(List<String> values) {
        inTransaction(() -> {
            values.forEach(value -> sender.send("orders", value));
            cutOff();
        });
    }

    private void assertRefused(String reason) {
        String message = assertThrows(UnavailableException.class, () -> commit("refused"))
                .getMessage();
        assertTrue(message.contains("'orders'") && message.contains(reason), message);
    }

    private void cutOff() {
        cluster.isolate("shop");
        Apps.await("the queues are away", () -> !client.cluster().isReady(ServiceKind.QUEUES));
    }

    private void assertStored(List<String> values) {
        assertEquals(
                values,
                orders.receive(100, Duration.ZERO).stream().map(Delivery::value).toList());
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
    void committedMessagesOutlastAnOutageInOrderAndLaterTransactionsRollBack() {
        List<String> values = IntStream.range(0, 50).mapToObj(i -> "m" + i).toList();
        orders.configure(QueueSettings.defaults());
        commitDuringAnOutage(values);
        IntStream.range(0, 100).forEach(i -> assertRefused("not ready"));
        cluster.heal();
        Apps.await("all are stored", () -> orders.stats().ready() == values.size());
        assertStored(values);
    }

    @Test
    void aFullQueueDelaysOneMessageAndRefusesTheNextTransactions() {
        orders.configure(QueueSettings.defaults().maxLength(1));
        commit("first");
        commit("second");
        assertRefused("has not accepted the earlier messages");
        assertThrows(UnavailableException.class, () -> sender.send("orders", "refused"));
        inTransaction(() -> sender.send("mails", "another queue is not affected"));
        assertEquals(1, logs.with("WARN", "'orders'", "is full").size(), logs::toString);

        orders.configure(QueueSettings.defaults());
        Apps.await("the second is stored", () -> orders.stats().ready() == 2);
        assertStored(List.of("first", "second"));
    }

    @Test
    void aSendWaitsForABacklogThatMovesSlowly() throws InterruptedException {
        orders.configure(QueueSettings.defaults().maxLength(1));
        inTransaction(() -> IntStream.range(0, 7).forEach(i -> sender.send("orders", "m" + i)));
        CompletableFuture<?> last = Apps.inThread(() -> {
            commit("m7");
            return true;
        });
        for (int i = 0; i < 8; i++) {
            Delivery<String> next = orders.receive(1, Duration.ofSeconds(30)).get(0);
            assertEquals("m" + i, next.value());
            next.ack();
            Thread.sleep(1_200);
        }
        last.join();
    }

    @Test
    void aMessageThatExceedsItsQueuesBoundIsRefusedBeforeTheCommit() {
        String large = "x".repeat(2_000);
        orders.configure(QueueSettings.defaults().maxBytes(2_000));
        assertFalse(assertThrows(QueueFullException.class, () -> commit(large)).isRetryable());
        commit("small");
        orders.configure(QueueSettings.defaults());
        commit(large);
        try (var limited = Apps.start(client, "sinkron.max-command-size=1KB")) {
            assertThrows(
                    BadRequestException.class,
                    () -> inTransaction(() -> limited.getBean(QueueSender.class).send("orders", large)));
        }
        assertStored(List.of("small", large));
    }

    @Test
    void aMessageWhoseAnswerIsLostIsStoredOnce() {
        commit("placed");
        MessageQueue<Bytes> queue = client.queue("orders", Codec.sharedBytes());
        CallOptions brief = CallOptions.DEFAULT.within(Duration.ofMillis(500));
        CommittedSend send = new CommittedSend(
                queue, Message.of(Bytes.utf8("paid")), brief, CompletableFuture.completedFuture(null));
        cluster.network().cut(NodeId.of("n1"), NodeId.of("shop"));
        send.runInBackground();
        Apps.await("the attempt has failed", () -> !logs.with("is retried").isEmpty());
        cluster.heal();
        send.ended.join();
        assertStored(List.of("placed", "paid"));
    }

    @Test
    void aMessageThatCanNeverBeStoredIsReportedAndNotRetried() {
        CommittedSend send = new CommittedSend(
                client.queue("orders", Codec.sharedBytes()),
                Message.of(Bytes.wrap(new byte[9 << 20])),
                CommittedSend.ATTEMPT,
                CompletableFuture.completedFuture(null));
        send.runInBackground();
        send.ended.join();
        Apps.await("the report", () -> !logs.with("may be lost").isEmpty());
        assertEquals(List.of(), logs.with("is retried"));
    }

    @Test
    void aMembersCrashRefusesNoSend() {
        try (TestCluster three = TestCluster.start(3);
                var shop = Apps.start(three.addClient("till"))) {
            String crashing = three.memberOf("till");
            Sinkron other = three.node(crashing.equals("n1") ? "n2" : "n1");
            for (int i = 0; i < 60; i++) {
                if (i == 20) {
                    three.kill(crashing);
                }
                String queue = "q" + i % 10;
                inTransaction(() -> shop.getBean(QueueSender.class).send(queue, "order"));
            }
            for (int i = 0; i < 10; i++) {
                MessageQueue<String> queue = other.queue("q" + i, Codec.utf8());
                Apps.await("all are stored once", () -> queue.stats().ready() == 6);
            }
        }
    }

    @Test
    void theShutdownWaitsForALateMessage() {
        FullBudget.during(client, () -> commit("placed"));
        app.close();
        assertStored(List.of("placed"));
    }

    @Test
    void eachMessageThatIsLeftAtTheShutdownIsReportedOnce() {
        commitDuringAnOutage(List.of("placed", "paid", "shipped"));
        app.close();
        assertEquals(3, logs.with("ERROR", "'orders' may be lost", "stopping").size(), logs::toString);
        client.halt();
        assertEquals(3, logs.with("may be lost").size(), logs::toString);
    }
}
