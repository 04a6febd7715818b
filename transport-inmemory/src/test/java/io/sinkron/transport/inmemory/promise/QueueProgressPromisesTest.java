package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Codec;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.PurgeOptions;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises that work goes on where the features of queues meet. A client makes the calls. */
@Tag("slow")
class QueueProgressPromisesTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final QueueSettings WITH_DEAD_LETTERS =
            QueueSettings.defaults().deadLetterQueue("failed");

    private final List<String> handled = new ArrayList<>();
    private SimulatedNodes cluster;
    private int client;

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void start(boolean isExternal) {
        cluster =
                new SimulatedNodes(1, 1, options -> isExternal ? SimulatedNodes.withExternalQueues(options) : options);
        client = cluster.addClient();
    }

    private <T> T ask(String queue, Function<MessageQueue<String>, T> call) {
        return cluster.call(client, () -> call.apply(cluster.node(client).queue(queue, Codec.utf8())));
    }

    private void tell(String queue, Consumer<MessageQueue<String>> call) {
        cluster.run(client, () -> call.accept(cluster.node(client).queue(queue, Codec.utf8())));
    }

    private QueueStats stats(String queue) {
        return ask(queue, MessageQueue::stats);
    }

    private long redrive() {
        return cluster.call(client, () -> cluster.node(client).queues().redrive("failed", "jobs", 0));
    }

    private List<String> stuck() {
        return cluster.node(0).cluster().findings().stream()
                .filter(FindingCode.MESSAGES_STUCK::matches)
                .map(Finding::message)
                .toList();
    }

    /** Rejects jobs until both queues are full, and returns their number. */
    private int fillWithDeadLetters(QueueSettings bounded) {
        tell("jobs", jobs -> jobs.configure(bounded.deadLetterQueue("failed")));
        tell("failed", failed -> failed.configure(bounded));
        for (int sent = 0; ; sent++) {
            try {
                tell("jobs", jobs -> jobs.send("x".repeat(1_000)));
            } catch (QueueFullException full) {
                return sent;
            }
            tell("jobs", jobs -> jobs.receive(1, SECOND).get(0).reject("the database is down"));
        }
    }

    @ParameterizedTest
    @CsvSource({"false, 5, 0", "false, 0, 8000", "true, 5, 0", "true, 0, 8000"})
    void deadLettersReturnBetweenTwoFullQueues(boolean isExternal, long maxLength, long maxBytes) {
        start(isExternal);
        int sent = fillWithDeadLetters(
                QueueSettings.defaults().maxLength(maxLength).maxBytes(maxBytes));
        tell("jobs", jobs -> jobs.subscribe(job -> handled.add(job.id())));
        for (int i = 0; i < 2; i++) {
            assertEquals(sent / 2, redrive());
            cluster.pass(SECOND.multipliedBy(5));
        }
        assertEquals(sent, handled.size());
        assertEquals(List.of(), stuck());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void messagesThatCannotMoveAreAFindingUntilAPurgeDiscardsThem(boolean isExternal) {
        start(isExternal);
        fillWithDeadLetters(QueueSettings.defaults().maxLength(3));
        cluster.pass(SECOND.multipliedBy(10));
        assertEquals(List.of("the queue 'jobs' has dead letters that can't move to 'failed': it is full"), stuck());
        assertTrue(cluster.node(client).cluster().findings().stream().anyMatch(FindingCode.MESSAGES_STUCK::matches));
        assertEquals(3, cluster.call(client, () -> cluster.node(client).queues().purge("jobs")));
        assertEquals(List.of(), stuck());
        assertEquals(
                List.of(0L, 3L),
                List.of(stats("jobs").leaving(), stats("failed").ready()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void postponedMessagesLetOthersBegin(boolean isExternal) {
        start(isExternal);
        tell("calls", calls -> calls.sendAll(Collections.nCopies(10, Message.of("throttled"))));
        tell("calls", calls -> calls.sendAll(Collections.nCopies(3, Message.of("healthy"))));
        ConsumerOptions paced = ConsumerOptions.defaults().rate(10, SECOND);
        tell(
                "calls",
                calls -> calls.subscribe(
                        call -> {
                            if (call.value().equals("healthy")) {
                                handled.add(call.id());
                            } else {
                                call.postpone(SECOND.dividedBy(5));
                            }
                        },
                        paced));
        cluster.pass(SECOND.multipliedBy(3));
        assertEquals(3, handled.size());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVersionIsReplacedHoweverLongItHasWaitedAlsoInAFullQueue(boolean isExternal) {
        start(isExternal);
        tell("reindex", queue -> queue.configure(QueueSettings.defaults().maxLength(2)));
        tell("reindex", queue -> queue.sendLatest("doc", "v1", Duration.ZERO));
        tell("reindex", queue -> queue.receive(1, SECOND).get(0).postpone(Duration.ofMinutes(10)));
        tell("reindex", queue -> queue.send(Message.of("plain").group("doc")));
        for (String version : List.of("v2", "v3")) {
            cluster.pass(SECOND.multipliedBy(13));
            tell("reindex", queue -> queue.sendLatest("doc", version, SECOND));
        }
        tell("reindex", queue -> queue.subscribe(job -> handled.add(job.value())));
        cluster.pass(SECOND.multipliedBy(2));
        assertEquals(List.of("plain", "v3"), handled);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVersionIsReplacedByAnySender(boolean isExternal) {
        start(isExternal);
        Duration quiet = SECOND.multipliedBy(5);
        tell("reindex", queue -> queue.subscribe(job -> handled.add(job.value())));
        tell("reindex", queue -> queue.sendLatest("doc", "v1", quiet));
        tell("reindex", queue -> queue.sendLatest("doc", "v2", quiet));
        client = cluster.addClient();
        tell("reindex", queue -> queue.sendLatest("doc", "v3", quiet));
        tell("reindex", queue -> queue.sendLatest("doc", "v4", quiet));
        cluster.pass(quiet.plus(SECOND));
        assertEquals(List.of("v4"), handled);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWaitingConsumerGetsTheFirstSendOfAGroup(boolean isExternal) {
        start(isExternal);
        tell(
                "orders",
                orders -> orders.sendAll(List.of(
                        Message.of("create").group("order"),
                        Message.of("cancel").group("order").priority(9).delay(Duration.ofHours(1)))));
        tell("orders", orders -> orders.subscribe(order -> handled.add(order.value())));
        cluster.pass(SECOND);
        assertEquals(List.of("create"), handled);
    }

    @Test
    void aPriorityDoesNotOvertakeARetryInItsGroup() {
        start(false);
        tell("orders", orders -> {
            orders.send(Message.of("create").group("order"));
            Delivery<String> first = orders.receive(1, SECOND).get(0);
            orders.send(Message.of("cancel").group("order").priority(9));
            first.retry(SECOND);
            orders.subscribe(order -> handled.add(order.value()));
        });
        cluster.pass(SECOND.multipliedBy(2));
        assertEquals(List.of("create", "cancel"), handled);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNamedDeadLetterQueueExistsAndKeepsItsSettings(boolean isExternal) {
        start(isExternal);
        tell("jobs", jobs -> jobs.configure(WITH_DEAD_LETTERS));
        assertEquals(0, redrive());

        tell("failed", failed -> failed.configure(QueueSettings.defaults().maxLength(7)));
        tell("mails", mails -> mails.configure(WITH_DEAD_LETTERS));
        assertEquals(7, stats("failed").settings().maxLength());
        tell("mails", mails -> mails.reconfigure(settings -> settings.deadLetterQueue("bounced")));
        assertEquals(0, stats("bounced").enqueued());
    }

    @Test
    void aSendThatCanNeverFitIsNotRetryable() {
        start(false);
        tell(
                "jobs",
                jobs -> jobs.configure(QueueSettings.defaults().maxLength(1).maxBytes(1_000)));
        tell("jobs", jobs -> jobs.send("small"));
        assertTrue(refusalOf(jobs -> jobs.send("small")).isRetryable());
        assertFalse(refusalOf(jobs -> jobs.send("x".repeat(1_000))).isRetryable());
        assertFalse(refusalOf(jobs -> jobs.sendLatest("key", "x".repeat(1_000), SECOND))
                .isRetryable());
        assertEquals(
                "These messages alone exceed the queue's maxLength of 1: send fewer or smaller messages per call, or raise the bound"
                        + ". The send to queue 'jobs' had no effect",
                refusalOf(jobs -> jobs.sendAll(List.of(Message.of("a"), Message.of("b"))))
                        .getMessage());
    }

    private QueueFullException refusalOf(Consumer<MessageQueue<String>> send) {
        return assertThrows(QueueFullException.class, () -> tell("jobs", send));
    }

    private long purge(PurgeOptions options) {
        return cluster.call(client, () -> cluster.node(client).queues().purge("failed", options));
    }

    private void drop() {
        cluster.run(client, () -> cluster.node(client).queues().drop("failed"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void redrivenMessagesOutlastAPurgeAndADropOfTheirSource(boolean isExternal) {
        start(isExternal);
        tell("jobs", jobs -> jobs.configure(WITH_DEAD_LETTERS.maxLength(5)));
        tell("failed", failed -> failed.sendAll(Collections.nCopies(20, Message.of("job"))));
        assertEquals(20, redrive());
        tell("failed", failed -> failed.send("hopeless"));
        String refusal = assertThrows(BadRequestException.class, this::drop).getMessage();
        assertTrue(refusal.contains("wait there for 'jobs'"), refusal);
        assertEquals(1, purge(PurgeOptions.defaults()));
        tell("jobs", jobs -> jobs.subscribe(job -> handled.add(job.value())));
        cluster.pass(SECOND.multipliedBy(10));
        assertEquals(Collections.nCopies(20, "job"), handled);
        drop();
    }

    @ParameterizedTest
    @CsvSource({"false, 1, 0", "false, 0, 2000", "true, 1, 0", "true, 0, 2000"})
    void aMistakenRedriveCanBeDiscarded(boolean isExternal, long maxLength, long maxBytes) {
        start(isExternal);
        tell(
                "jobs",
                jobs -> jobs.configure(WITH_DEAD_LETTERS.maxLength(maxLength).maxBytes(maxBytes)));
        tell("jobs", jobs -> jobs.send("first"));
        tell("failed", failed -> failed.sendAll(Collections.nCopies(5, Message.of("x".repeat(5_000)))));
        redrive();
        PurgeOptions discard = PurgeOptions.defaults().discardRedriven(true);
        assertEquals(5, purge(discard));
        assertEquals(1, stats("jobs").ready());
        drop();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBusyKeyIsDeliveredOnceInEachPassThroughABacklog(boolean isExternal) {
        start(isExternal);
        tell("jobs", jobs -> jobs.sendAll(Collections.nCopies(4, Message.of("other"))));
        assertEquals(4, ask("jobs", QueueProgressPromisesTest::busyAmongTwenty).intValue());
    }

    /** Changes a key before each of twenty deliveries. Its versions fail, and the backlog stays as long as it is. */
    private static int busyAmongTwenty(MessageQueue<String> jobs) {
        int busy = 0;
        for (int i = 0; i < 20; i++) {
            jobs.sendLatest("key", "busy", Duration.ZERO);
            Delivery<String> next = jobs.receive(1, SECOND).get(0);
            if (next.value().equals("busy")) {
                busy++;
                next.retry(Duration.ZERO);
            } else {
                next.ack();
                jobs.send("other");
            }
        }
        return busy;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGroupKeepsItsOrderThroughRedrivesInPortions(boolean isExternal) {
        start(isExternal);
        tell("failed", failed -> {
            failed.send("newsletter");
            failed.send(Message.of("opened").group("account").priority(0));
            failed.send(Message.of("closed").group("account").priority(8));
            failed.send(Message.of("reset").priority(9));
        });
        for (String expected : List.of("reset", "opened", "closed", "newsletter")) {
            cluster.run(
                    client, () -> assertEquals(1, cluster.node(client).queues().redrive("failed", "jobs", 1)));
            Delivery<String> next = ask("jobs", jobs -> jobs.receive(1, SECOND).get(0));
            assertEquals(expected, next.value());
            cluster.run(client, next::ack);
        }
    }
}
