package io.sinkron.transport.inmemory.service;

import static io.sinkron.transport.inmemory.service.InterceptedNode.UNAVAILABLE;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertAbout;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertGaps;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand.Acquire;
import io.sinkron.machine.lock.LockCommand.OpenSession;
import io.sinkron.machine.queue.QueueRequest.Dequeue;
import io.sinkron.node.NodeEffect;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp.Ack;
import io.sinkron.spi.QueueOp.Extend;
import io.sinkron.spi.QueueOp.Nack;
import io.sinkron.transport.inmemory.service.InterceptedNode.Rule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A consumer whose calls fail, or whose answers come late. A delivery lasts 60 s, and its handler may use 54 s of them. */
@Tag("slow")
class ConsumerLoopTest {
    private static final ConsumerOptions USUAL = ConsumerOptions.defaults();

    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final MessageQueue<String> queue = node.sinkron.queue("q", Codec.utf8());

    /** Each run of a handler, as its message and attempt. */
    private final List<String> begun = new ArrayList<>();

    private final CompletableFuture<Long> interrupted = new CompletableFuture<>();

    private void note(Delivery<String> message) {
        begun.add(message.value() + "/" + message.attempt());
    }

    /** Runs until it is interrupted, unless the message is "quick". */
    private void hang(Delivery<String> message) throws InterruptedException {
        note(message);
        try {
            node.sleep(message.value().equals("quick") ? 0 : 600_000);
        } catch (InterruptedException e) {
            interrupted.complete(node.millis());
            throw e;
        }
    }

    private void send(int count) {
        queue.sendAll(
                IntStream.range(0, count).mapToObj(i -> Message.of("m" + i)).toList());
    }

    private long last(Class<?> subject) {
        return Collections.max(node.times(subject));
    }

    private void loseSession() {
        node.tell(new NodeEffect.Loss.OfSession(
                node.calls(OpenSession.class).get(0).session()));
    }

    // Receiving

    @ParameterizedTest
    @ValueSource(classes = {Dequeue.class, OpenSession.class})
    void thePauseAfterAFailureDoublesUntilAReceiveWorks(Class<?> failing) {
        Rule outage = node.answer(failing, UNAVAILABLE);
        queue.subscribe(this::note);
        node.pass(3_000);
        assertEquals(0, node.warnings("cannot receive messages"));
        node.pass(17_000);
        assertGaps(node.times(failing), 100, 200, 400, 800, 1_600, 3_200, 6_400, 6_400);
        assertEquals(1, node.warnings("cannot receive messages"));
        outage.end();
        node.until(() -> node.times(failing).size() == 10);
        node.pass(100);
        node.answer(Dequeue.class, UNAVAILABLE).once();
        queue.send("m");
        node.pass(500);
        List<Long> receives = node.times(Dequeue.class);
        assertGaps(receives.subList(receives.size() - 2, receives.size()), 100);
    }

    @Test
    void aMessageForWhichNoThreadStartsGoesBackUncountedAndIsHandledAfterAPause() {
        queue.subscribe(this::note);
        node.refuseThreads(true);
        queue.send("m");
        node.pass(1_000);
        assertEquals(1, node.warnings("cannot start threads"));
        assertEquals(1, queue.stats().ready());
        node.refuseThreads(false);
        assertAbout(last(Nack.class) + 6_400, node.until(() -> !begun.isEmpty()));
        assertEquals(List.of("m/1"), begun);
    }

    @Test
    void aConsumerEndsWithItsNode() {
        node.answer(Dequeue.class, new Refusal.Closed());
        queue.subscribe(this::note);
        node.pass(5_000);
        assertEquals(1, node.calls(Dequeue.class).size());
    }

    @Test
    void aReceiveThatFindsTheSessionExpiredInterruptsTheHandlersAndGoesOnInAnother() {
        LockHandle lock = node.sinkron.locks().lock("a", Duration.ZERO);
        queue.subscribe(this::hang, USUAL.concurrency(3));
        queue.send("first");
        node.pass(1_000);
        node.answer(Dequeue.class, new LockAnswer.SessionExpired("any")).once();
        queue.send("quick");
        assertAbout(1_000, node.await(interrupted));
        assertFalse(lock.isValid());
        node.pass(1_000);
        assertEquals(2, node.calls(OpenSession.class).size());
    }

    @Test
    void aReceiveThatIsMadeWhileItsSessionEndsIsCancelled() {
        node.during(Dequeue.class, this::loseSession);
        queue.subscribe(this::note);
        node.pass(1_000);
        assertTrue(node.wasCancelled(Dequeue.class));
        queue.send("m");
        node.pass(100);
        assertEquals(List.of("m/1"), begun);
    }

    @Test
    void messagesThatArriveAfterTheCloseGoBackUncounted() {
        send(1);
        Rule late = node.holdAnswers(Dequeue.class);
        QueueConsumer consumer = queue.subscribe(this::note);
        late.awaitUse();
        consumer.close();
        late.end();
        assertEquals(1, queue.receive(1, ofSeconds(1)).get(0).attempt());
        assertEquals(List.of(), begun);
    }

    @ParameterizedTest
    @ValueSource(classes = {Dequeue.class, Extend.class})
    void noHandlerBeginsInASessionThatRanOutWhileAnAnswerWasOnItsWay(Class<?> subject) {
        send(1);
        Rule late = node.holdAnswers(subject).once();
        LockSession session = node.sinkron.locks().openSession();
        queue.subscribe(this::note, USUAL.session(session));
        late.awaitUse();
        node.suspend(ofSeconds(28));
        late.end();
        node.pass(5_000);
        assertEquals(List.of(), begun);
        assertEquals(subject == Extend.class ? 1 : 0, node.calls(Extend.class).size());
        assertThrows(SessionExpiredException.class, () -> queue.subscribe(this::note, USUAL.session(session)));
    }

    @Test
    void noHandlerBeginsAMessageOfAnEarlierSession() {
        send(1);
        Rule late = node.holdAnswers(Extend.class).once();
        queue.subscribe(this::note, USUAL.concurrency(2));
        late.awaitUse();
        loseSession();
        node.pass(1_000);
        assertEquals(2, node.calls(OpenSession.class).size());
        node.holdCalls(Nack.class);
        late.end();
        node.pass(1_000);
        assertEquals(List.of(), begun);
    }

    @Test
    void noHandlerBeginsAMessageWhoseConfirmationIsStaleOrFails() {
        send(1);
        Rule confirmation = node.holdCalls(Extend.class).once();
        queue.subscribe(this::note);
        confirmation.awaitUse();
        node.sinkron.queues().purge("q");
        node.answer(Extend.class, UNAVAILABLE).once();
        queue.send("next");
        confirmation.end();
        node.pass(2_000);
        assertEquals(List.of("next/1"), begun);
        assertEquals(3, node.calls(Extend.class).size());
    }

    @Test
    void noReceiveOvertakesMessagesThatAreGoingBack() {
        queue.sendAll(Stream.of("quick", "slow", "waiting").map(Message::of).toList());
        Rule late = node.holdCalls(Nack.class);
        queue.subscribe(message -> {
            note(message);
            node.pass(message.value().equals("slow") ? 500 : 0);
        });
        late.awaitUse();
        queue.send("later");
        node.pass(2_000);
        late.end();
        node.pass(1_000);
        assertEquals(List.of("quick/1", "slow/1", "waiting/1", "later/1"), begun);
    }

    @Test
    void aMessageThatCannotBeginTakesThoseAfterItBack() {
        queue.send("quick");
        Rule ready = node.holdCalls(Ack.class);
        queue.subscribe(this::note);
        ready.awaitUse();
        Rule late = node.holdAnswers(Dequeue.class).once();
        queue.sendAll(List.of(Message.of("expiring").timeToLive(ofSeconds(1)), Message.of("next")));
        node.pass(2_000);
        late.end();
        node.pass(500);
        assertEquals(2, node.calls(Nack.class).get(0).receipts().size());
        assertEquals(List.of("quick/1", "next/1"), begun);
    }

    @Test
    void aConsumerAsksForItsIdleHandlersAndStartsAThreadForEachMessage() {
        Set<Thread> threads = new HashSet<>();
        queue.subscribe(
                message -> {
                    threads.add(Thread.currentThread());
                    node.pass(1_000);
                },
                USUAL.concurrency(5).prefetch(0));
        node.pass(100);
        send(2);
        node.pass(500);
        assertEquals(
                List.of(5, 3),
                node.calls(Dequeue.class).stream().map(Dequeue::max).toList());
        assertEquals(
                Set.of("sinkron-consumer-q-1", "sinkron-consumer-q-2"),
                threads.stream().map(Thread::getName).collect(Collectors.toSet()));
        assertAbout(
                11_100,
                node.until(() -> threads.stream().allMatch(thread -> thread.getState() == Thread.State.TERMINATED)));
    }

    /** Lets one of four handlers run, and answers the receive after it with these messages. */
    private void receiveBesideAHandler(QueueAnswer.Delivery... messages) {
        Rule late = node.holdAnswers(Dequeue.class).once();
        send(1);
        queue.subscribe(this::hang, USUAL.concurrency(4));
        late.awaitUse();
        node.answer(Dequeue.class, UNAVAILABLE).once();
        node.answer(Dequeue.class, new QueueAnswer.Received(List.of(messages), 0, false))
                .once();
        late.end();
        node.until(() -> !begun.isEmpty());
        node.holdCalls(Extend.class);
        node.holdCalls(Nack.class);
        node.pass(170);
    }

    private static QueueAnswer.Delivery delivery(String id, int bytes, boolean isSuspect) {
        return new QueueAnswer.Delivery(
                id, id, Bytes.wrap(new byte[bytes]), Map.of(), 4, Optional.empty(), 1, 0, 0, 0, isSuspect, 0);
    }

    @Test
    void onlyIdleHandlersTakeMessagesBeyondTheWindowsBytes() {
        receiveBesideAHandler(Stream.of("a", "b", "c", "d")
                .map(id -> delivery(id, 3 << 20, false))
                .toArray(QueueAnswer.Delivery[]::new));
        assertEquals(4, node.calls(Extend.class).size());
        assertEquals(List.of("d"), node.calls(Nack.class).get(0).receipts());
    }

    @Test
    void prefetchedMessagesGoBackWhenTheyHaveWaitedATenthOfASecondForTheHandler() {
        queue.subscribe(this::hang, USUAL.concurrency(1));
        queue.send("quick");
        node.pass(1_000);
        queue.send("quick");
        node.pass(1_000);
        send(3);
        long sent = node.millis();
        node.pass(1_000);
        assertEquals(List.of("quick/1", "quick/1", "m0/1"), begun);
        assertAbout(sent + 100, node.times(Nack.class).get(0));
        assertEquals(
                List.of("m1", "m2"),
                queue.receive(3, Duration.ZERO).stream().map(Delivery::value).toList());
    }

    @Test
    void aSuspectWaitsFiftyMillisecondsForRunningHandlersAndComesAlone() {
        receiveBesideAHandler(delivery("suspect", 0, true), delivery("next", 0, false));
        assertEquals(50.0, (double) (last(Extend.class) - last(Dequeue.class)), 2);
        assertEquals(List.of("next"), node.calls(Nack.class).get(0).receipts());
    }

    // Running

    @Test
    void aDeliveryIsExtendedEveryTwentySecondsAndSoonAfterAFailure() {
        send(1);
        queue.subscribe(this::hang);
        node.pass(30_000);
        node.answer(Extend.class, UNAVAILABLE).once();
        node.pass(91_000);
        assertGaps(node.times(Extend.class), 20_000, 20_000, 1_000, 20_000, 20_000, 20_000);
        assertFalse(interrupted.isDone());
        assertEquals(
                List.of(1L, 1L, 1L, 3L),
                Stream.of("30 s", "60 s", "120 s", "")
                        .map(age -> node.warnings("has run for " + age))
                        .toList());
    }

    @Test
    void aDeliveryCountsFromTheSendingOfItsExtension() {
        send(1);
        queue.subscribe(this::hang);
        node.pass(1_000);
        Rule late = node.holdAnswers(Extend.class);
        late.awaitUse();
        long sent = last(Extend.class);
        node.answer(Extend.class, UNAVAILABLE);
        node.pass(4_000);
        assertEquals(sent, last(Extend.class));
        late.end();
        assertAbout(sent + 54_000, node.await(interrupted));
        assertEquals(1, node.warnings("could not extend"));
    }

    @Test
    void anUnconfirmedDeliveryCountsFromTheSendingOfItsReceive() {
        queue.send("quick");
        queue.subscribe(this::hang);
        node.pass(10_000);
        long asked = last(Dequeue.class);
        node.answer(Extend.class, UNAVAILABLE);
        queue.send("slow");
        long sent = node.millis();
        assertAbout(asked + 54_000, node.await(interrupted));
        assertTrue(last(Extend.class) < asked + 53_900);
        assertAbout(sent + 100, node.times(Extend.class).get(1));
    }

    @Test
    void aHandlerThatSettlesWhileItsExtensionIsUnderWayIsNotInterrupted() {
        send(1);
        queue.subscribe(message -> {
            Rule late = node.holdCalls(Extend.class);
            late.awaitUse();
            message.ack();
            late.end();
            hang(message);
        });
        node.pass(90_000);
        assertFalse(interrupted.isDone());
        assertEquals(2, node.calls(Extend.class).size());
    }

    @Test
    void aStaleExtensionDoesNotInterruptTheThreadsNextHandler() {
        send(2);
        Rule[] late = new Rule[1];
        queue.subscribe(message -> {
            if (late[0] == null) {
                late[0] = node.holdCalls(Extend.class).once();
                late[0].awaitUse();
            } else {
                node.pass(100);
                late[0].end();
                hang(message);
            }
        });
        node.pass(25_000);
        assertEquals(List.of("m1/1"), begun);
        assertFalse(interrupted.isDone());
    }

    @Test
    void aHandlerThatIgnoresItsTimeLimitLosesItsMessageASecondLater() {
        send(1);
        queue.subscribe(message -> node.pass(message.attempt() == 1 ? 30_000 : 0), USUAL.handlerTimeout(ofSeconds(2)));
        node.pass(29_000);
        assertEquals(1, node.calls(Extend.class).size());
        node.pass(2_000);
        assertEquals(
                List.of("handler-timeout"),
                node.calls(Nack.class).stream().map(Nack::reason).toList());
        assertAbout(3_000, last(Nack.class));
        assertEquals(1, node.calls(Ack.class).size());
        assertEquals(1, node.warnings("has reached its handlerTimeout"));
    }

    // Settling

    @Test
    void theDelayOfAFailedMessageDoublesUpToItsLimit() {
        queue.configure(QueueSettings.defaults().maxDeliveries(10));
        send(1);
        queue.subscribe(
                message -> {
                    throw new IllegalStateException("by the test");
                },
                USUAL.retryDelay(ofSeconds(1), ofSeconds(5)));
        node.pass(13_000);
        assertEquals(
                List.of(1_000L, 2_000L, 4_000L, 5_000L, 5_000L),
                node.calls(Nack.class).stream().map(Nack::delayMillis).toList());
    }

    @Test
    void anAcknowledgementIsRepeatedWhileItsDeliveryLasts() {
        send(1);
        node.answer(Ack.class, UNAVAILABLE);
        queue.subscribe(this::note);
        node.pass(55_000);
        assertGaps(node.times(Ack.class).subList(0, 3), 100, 100);
        assertEquals(54_050.0, (double) last(Ack.class), 100);
        assertEquals(1, node.warnings("did not record the result"));
    }

    @Test
    void aRepeatedAcknowledgementMayFindItsReceiptStale() {
        send(1);
        node.loseAnswers(Ack.class).once();
        queue.subscribe(this::note);
        node.pass(1_000);
        assertEquals(2, node.calls(Ack.class).size());
        assertEquals(0, node.warnings(""));
        node.answer(Ack.class, new Refusal.Closed());
        send(1);
        node.pass(1_000);
        assertEquals(3, node.calls(Ack.class).size());
        assertEquals(1, node.warnings("did not record the result"));
    }

    @Test
    void aHandlersOwnSettlementIsReportedOnlyIfItsFirstOneIsStale() {
        queue.subscribe(message -> {
            if (message.value().equals("purged")) {
                node.sinkron.queues().purge("q");
            } else {
                message.ack();
            }
            assertFalse(message.ack());
        });
        queue.send("twice");
        node.pass(500);
        assertEquals(0, node.warnings(""));
        queue.send("purged");
        node.pass(500);
        assertEquals(1, node.warnings("the delivery had ended"));
    }

    @Test
    void acknowledgementsGatherAndAThousandOfThemStopTheReceives() {
        Rule late = node.holdCalls(Ack.class).once();
        for (int i = 0; i < 20; i++) {
            send(100);
        }
        queue.subscribe(this::note);
        node.pass(4_000); // less than the timeout of the held call, which would otherwise be repeated
        assertEquals(1, node.calls(Ack.class).size());
        assertTrue(begun.size() >= 1_000 && begun.size() < 1_600, () -> begun.size() + " handled");
        late.end();
        node.until(() -> queue.stats().acked() == 2_000);
        assertEquals(1_000, node.calls(Ack.class).get(1).receipts().size());
    }

    // Closing

    @ParameterizedTest
    @CsvSource({"500, false, 500", "3500, false, 3500", "60000, false, 4000", "500, true, 3000", "2500, true, 4500"})
    void closeWaitsForTheHandlerItsInterruptAndItsResult(long handlerMillis, boolean isQueueAway, long closeMillis) {
        send(1);
        QueueConsumer consumer = queue.subscribe(
                message -> {
                    note(message);
                    node.pass(handlerMillis);
                },
                USUAL.closeTimeout(ofSeconds(3)));
        node.until(() -> !begun.isEmpty());
        if (isQueueAway) {
            node.holdCalls(Ack.class);
        }
        assertAbout(closeMillis, node.millisOf(consumer::close));
        assertEquals(handlerMillis > 3_000 ? 1 : 0, node.warnings("are still running after the shutdown timeout"));
        assertEquals("consumer of the queue 'q'", consumer.toString());
    }

    @Test
    void aClosedNodeTakesNoConsumer() {
        node.sinkron.close();
        assertThrows(UnavailableException.class, () -> queue.subscribe(this::note));
    }

    @Test
    void aTurnLastsAsLongAsTheRateNeedsForItsPermitRoundedUp() {
        send(1);
        QueueConsumer consumer = queue.subscribe(this::note, USUAL.rate(2, ofSeconds(1)));
        node.until(() -> begun.size() == 1);
        consumer.close();

        assertEquals(500, node.calls(Acquire.class).get(0).terms().leastMillis());
    }

    @Test
    void aQuickHandlerGetsSeveralPermitsInEachTurn() {
        send(100);
        queue.subscribe(this::note, USUAL.concurrency(1).prefetch(0).rate(10_000, ofSeconds(1)));
        node.until(() -> begun.size() == 100);
        int turns = node.calls(Acquire.class).size();
        assertTrue(turns <= 60, turns + " turns");
    }

    @Test
    void aConsumerThatWaitsForItsRateClosesAtOnce() {
        send(2);
        QueueConsumer consumer = queue.subscribe(this::note, USUAL.rate(1, ofSeconds(60)));
        node.pass(500);
        assertEquals(
                1,
                node.sinkron
                        .locks()
                        .administration()
                        .status("sinkron:rate:q")
                        .waiters()
                        .size());

        assertAbout(0, node.millisOf(consumer::close));
        assertTrue(node.wasCancelled(Acquire.class));
    }

    @Test
    void aPostponeThatTheStoreDoesNotKnowFailsTheDeliveryAndDelaysNoClose() {
        node.answer(Nack.class, new Refusal.BadRequest("postpone", "unknown")).once();
        send(1);
        QueueConsumer consumer = queue.subscribe(message -> {
            note(message);
            if (message.attempt() == 1) {
                var _ = message.postponeAsync(Duration.ofMinutes(10));
            }
        });
        node.until(() -> begun.size() == 2);

        assertEquals(1, node.warnings("the delivery counts as failed"));
        assertAbout(0, node.millisOf(consumer::close));
    }

    @Test
    void aHandlerThatHasTimedOutFailsAlthoughItsConsumerClosesBeforeItReturns() {
        send(1);
        QueueConsumer consumer = queue.subscribe(
                message -> {
                    try {
                        hang(message);
                    } finally {
                        node.pass(300);
                    }
                },
                USUAL.concurrency(2).handlerTimeout(ofSeconds(1)).closeTimeout(Duration.ofMillis(100)));
        node.pass(700);
        queue.send("still runs at the close");
        node.await(interrupted);
        consumer.close();

        node.pass(5_000);
        assertEquals(
                List.of(0, 1),
                queue.receive(2, ofSeconds(1)).stream()
                        .map(Delivery::failures)
                        .sorted()
                        .toList());
    }
}
