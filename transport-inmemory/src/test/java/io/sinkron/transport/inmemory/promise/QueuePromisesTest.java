package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LockSession;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueService.QueuePage;
import io.sinkron.queue.QueueService.QueueStatus;
import io.sinkron.queue.QueueSettings;
import io.sinkron.service.ClientQueues.ClientMessage;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost.Stopped;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of queues that need one exact story, with the queues in the cluster and in an external store. */
class QueuePromisesTest {
    private static final Duration WAIT = Duration.ofSeconds(10);

    private SimulatedNodes three;

    @AfterEach
    void stop() {
        three.close();
    }

    private void start(boolean isExternal) {
        three = new SimulatedNodes(
                Memory.REPLICATED, options -> isExternal ? SimulatedNodes.withExternalQueues(options) : options);
    }

    private MessageQueue<String> queue(int node, String name) {
        return three.node(node).queue(name, Codec.utf8());
    }

    private void configure(String name, QueueSettings settings) {
        three.run(0, () -> queue(0, name).configure(settings));
    }

    private List<Delivery<String>> receive(int node, String name, int most, Duration wait) {
        return three.call(node, () -> queue(node, name).receive(most, wait));
    }

    private List<String> drain(int node, String name) {
        return receive(node, name, 1_000, Duration.ZERO).stream()
                .map(Delivery::value)
                .toList();
    }

    private int owner(String name) {
        return three.index(
                three.call(0, () -> three.node(0).queues().status(name)).owner());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReceiptActsOnItsOwnDeliveryOnly(boolean isExternal) {
        start(isExternal);
        configure("q", QueueSettings.defaults().visibilityTimeout(Duration.ofSeconds(1)));
        three.run(0, () -> queue(0, "q").send("m"));
        Delivery<String> first = receive(1, "q", 1, WAIT).get(0);
        Delivery<String> second = receive(2, "q", 1, WAIT).get(0);
        assertFalse(three.call(1, () -> first.extend(WAIT)));
        assertFalse(three.call(1, first::ack));
        assertEquals(1, three.call(0, () -> queue(0, "q").stats()).inFlight());
        assertTrue(three.call(2, second::ack));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void firstDeliveriesKeepTheOrderWithinAPriority(boolean isExternal) {
        start(isExternal);
        for (int i = 0; i < 6; i++) {
            Message<String> message = Message.of("m" + i).priority(i % 2 == 0 ? 1 : 8);
            int node = i % 3;
            three.run(node, () -> queue(node, "q").send(message));
        }
        assertEquals(List.of("m1", "m3", "m5", "m0", "m2", "m4"), drain(1, "q"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMessageIsDeadAfterItsFailuresOrTenMoreLostSessions(boolean isExternal) {
        start(isExternal);
        configure("q", QueueSettings.defaults().maxDeliveries(2).deadLetterQueue("dead"));
        three.run(0, () -> queue(0, "q").send("failing"));
        assertEquals(2, failUntilGone("q"));
        assertEquals(List.of("failing"), drain(2, "dead"));

        three.run(0, () -> queue(0, "q").send("crashing"));
        int deliveries = 0;
        while (deliveries < 100 && three.call(1, this::receiveAndLoseTheSession)) {
            deliveries++;
        }
        assertEquals(2 + QueueSettings.EXTRA_DELIVERIES, deliveries);
        assertEquals(List.of("crashing"), drain(2, "dead"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeduplicationIdIsRememberedForItsWindow(boolean isExternal) {
        start(isExternal);
        configure("q", QueueSettings.defaults().deduplicationWindow(WAIT));
        Message<String> message = Message.of("m").deduplicationId("order-17");
        String id = three.call(0, () -> queue(0, "q").send(message));
        three.pass(WAIT.minusSeconds(1));
        assertEquals(id, three.call(1, () -> queue(1, "q").send(message)));
        three.pass(Duration.ofSeconds(2));
        three.run(2, () -> queue(2, "q").send(message));
        assertEquals(List.of("m", "m"), drain(0, "q"));
    }

    private boolean receiveAndLoseTheSession() throws Exception {
        try (LockSession session = three.node(1).locks().openSession()) {
            List<ClientMessage> messages = three.node(1)
                    .internals()
                    .clientQueues()
                    .dequeueAsync("q", 1, Duration.ofMillis(500), Duration.ZERO, session.id(), CallOptions.DEFAULT)
                    .get();
            messages.forEach(message -> assertEquals(0, message.failures()));
            return !messages.isEmpty();
        }
    }

    /** Fails each delivery until none comes, and returns their number. */
    private int failUntilGone(String name) {
        int failures = 0;
        for (; failures < 100; failures++) {
            List<Delivery<String>> deliveries = receive(1, name, 1, Duration.ofMillis(500));
            if (deliveries.isEmpty()) {
                break;
            }
            three.run(1, () -> deliveries.get(0).retry(Duration.ZERO));
        }
        return failures;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeadLetterWaitsVisiblyForRoomAndMovesOnce(boolean isExternal) {
        start(isExternal);
        configure("dead", QueueSettings.defaults().maxLength(1));
        configure("q", QueueSettings.defaults().maxDeliveries(1).deadLetterQueue("dead"));
        three.run(0, () -> queue(0, "dead").send("earlier"));
        three.run(0, () -> queue(0, "q").send("m"));
        assertEquals(1, failUntilGone("q"));
        assertEquals(1, three.call(2, () -> queue(2, "q").stats()).leaving());
        assertEquals(
                1,
                three.call(2, () -> queue(2, "q").peek(MessageState.DELAYED, "", 10))
                        .messages()
                        .size());

        configure("dead", QueueSettings.defaults());
        three.pass(WAIT);
        assertEquals(List.of("earlier", "m"), drain(2, "dead"));
        assertEquals(0, three.call(2, () -> queue(2, "q").stats()).leaving());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCircleOfDeadLetterQueuesEnds(boolean isExternal) {
        start(isExternal);
        configure("a", QueueSettings.defaults().maxDeliveries(1).deadLetterQueue("b"));
        configure("b", QueueSettings.defaults().maxDeliveries(1).deadLetterQueue("a"));
        three.run(0, () -> queue(0, "a").send("m"));
        int rounds = 0;
        while (failUntilGone("a") + failUntilGone("b") > 0) {
            assertTrue(++rounds < 70, "the message still circles");
        }
        assertTrue(rounds > 0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void everyNodeSeesAnAcknowledgedSendAndListsTheSamePages(boolean isExternal) {
        start(isExternal);
        for (int i = 0; i < 6; i++) {
            String name = "q" + i;
            int node = i % 3;
            int other = (i + 1) % 3;
            three.run(node, () -> queue(node, name).send("m"));
            assertEquals(
                    1,
                    three.call(other, () -> queue(other, name).peek(MessageState.READY, "", 9))
                            .messages()
                            .size());
            assertEquals(1, three.call(other, () -> queue(other, name).stats()).ready());
        }
        for (int i = 0; i < 3; i++) {
            QueueService queues = three.node(i).queues();
            QueuePage page = three.call(i, () -> queues.queues("q0", 2));
            assertEquals(
                    List.of("q1", "q2"),
                    page.queues().stream().map(QueueStatus::queue).toList());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSendWaitsForTheSuccessorOfADeadOwnerAndHasOneEffect(boolean isExternal) {
        start(isExternal);
        configure("q", QueueSettings.defaults());
        int owner = owner("q");
        int sender = (owner + 1) % 3;
        three.network().cut(three.machine(owner).id(), three.machine(sender).id(), true);
        CompletableFuture<String> answerIsLost =
                three.begin(sender, () -> queue(sender, "q").send("first"));
        three.pass(Duration.ofMillis(20));
        three.machine(owner).crash(true);
        Duration died = three.now();

        CallOptions hurried = CallOptions.DEFAULT.within(Duration.ofMillis(300));
        assertThrows(
                CompletionException.class,
                () -> three.call(
                        sender, () -> queue(sender, "q").statsAsync(hurried).get()));
        assertBetween(hurried.timeout(), Duration.ofMillis(350), three.now().minus(died));
        three.await(answerIsLost);
        assertBetween(Duration.ZERO, Duration.ofSeconds(4), three.now().minus(died));
        assertEquals(List.of("first"), drain(sender, "q"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplacedOwnerChangesNothing(boolean isExternal) {
        start(isExternal);
        three.run(0, () -> queue(0, "q").send("before"));
        int owner = owner("q");
        int other = (owner + 1) % 3;
        // The purge is in the owner's mailbox when its loop stops, and it still reaches an external store afterwards.
        three.machine(owner).pause(Duration.ofSeconds(4).toNanos(), Stopped.LOOP);
        three.isolate(owner);
        CompletableFuture<Long> purge =
                three.begin(owner, () -> three.node(owner).queues().purge("q"));
        three.run(other, () -> queue(other, "q").send("after"));
        assertThrows(SinkronException.class, () -> three.await(purge));
        assertEquals(List.of("before", "after"), drain(other, "q"));
    }

    @Test
    void nothingIsAcknowledgedWhileTheStoreIsAway() {
        start(true);
        three.run(0, () -> queue(0, "q").send("before"));
        three.store().away(true);
        Duration asked = three.now();
        assertThrows(
                UnavailableException.class,
                () -> three.run(1, () -> queue(1, "q").send("refused")));
        assertBetween(Duration.ZERO, Duration.ofMillis(5_050), three.now().minus(asked));
        three.store().away(false);
        three.awaitReady();
        assertEquals(List.of("before"), drain(2, "q"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void queuesWorkAgainAfterAFailOver(boolean isOldPrimaryMute) {
        start(true);
        three.run(0, () -> queue(0, "q").send("before"));
        three.store().move(isOldPrimaryMute, Duration.ofSeconds(1).toNanos());
        CallOptions patient = CallOptions.DEFAULT.within(Duration.ofSeconds(30));
        three.run(1, () -> queue(1, "q").sendAsync(Message.of("after"), patient).get());
        assertEquals(List.of("before", "after"), drain(2, "q"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void otherQueuesContinueWhileALongOneIsRedriven(boolean isExternal) {
        start(isExternal);
        for (int i = 0; i < 2; i++) {
            three.run(0, () -> queue(0, "long").sendAll(Collections.nCopies(600, Message.of(""))));
        }
        configure("other", QueueSettings.defaults());
        CompletableFuture<Long> redrive =
                three.begin(0, () -> three.node(0).queues().redrive("long", "target", 0));
        three.run(1, () -> queue(1, "other").send("m"));
        assertFalse(redrive.isDone(), "the send has waited for the redrive");
        assertEquals(1_200, three.await(redrive));
    }
}
