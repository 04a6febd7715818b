package io.sinkron.transport.inmemory.service;

import static io.sinkron.CallOptions.DEFAULT;
import static io.sinkron.transport.inmemory.service.InterceptedNode.UNAVAILABLE;
import static io.sinkron.transport.inmemory.service.InterceptedNode.assertAbout;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.CodecException;
import io.sinkron.IdempotencyMismatchException;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.common.XxHash64;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.QueueRequest.Dequeue;
import io.sinkron.node.Call;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.service.ClientQueues;
import io.sinkron.service.ClientQueues.ClientMessage;
import io.sinkron.service.ClientQueues.Settled;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueOp.Ack;
import io.sinkron.spi.QueueOp.Nack;
import io.sinkron.transport.inmemory.service.InterceptedNode.Rule;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What each call of the queue service passes on to the node, and what it makes of the answer. */
@Tag("slow")
class QueueCallsTest {
    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final QueueService queues = node.sinkron.queues();
    private final ClientQueues raw = node.sinkron.internals().clientQueues();
    private final MessageQueue<String> queue = node.sinkron.queue("q", Codec.utf8());

    private List<String> receive() {
        return node.await(raw.dequeueAsync("q", 1, ofSeconds(1), Duration.ZERO, "", DEFAULT)).stream()
                .map(ClientMessage::receipt)
                .toList();
    }

    @Test
    void aClientSendsReceivesAndSettlesByReceipts() {
        Message<Bytes> message = Message.of(Bytes.utf8("body"))
                .header("h", "v")
                .priority(7)
                .group("g")
                .deduplicationId("d");
        List<ClientQueues.Stored> stored = node.await(raw.enqueueAsync("q", List.of(message, message), DEFAULT));
        String id = stored.get(0).id();
        assertEquals(List.of(new ClientQueues.Stored(id, false), new ClientQueues.Stored(id, true)), stored);
        ClientMessage first = node.await(raw.dequeueAsync("q", 5, ofSeconds(2), ofSeconds(40), "", DEFAULT))
                .get(0);
        assertEquals(
                List.of(id, message.value(), message.headers(), 7, Optional.of("g"), 1),
                List.of(first.id(), first.body(), first.headers(), first.priority(), first.group(), first.attempt()));
        assertAbout(40_000, first.visibleUntilMillis() - first.sentAtMillis());
        assertAbout(7_000, node.timeoutMillis(Dequeue.class));

        Settled one = new Settled(1, List.of());
        List<String> receipt = List.of(first.receipt());
        assertEquals(one, node.await(raw.extendAsync("q", receipt, ofSeconds(5), DEFAULT)));
        assertEquals(one, node.await(raw.nackAsync("q", receipt, Duration.ZERO, false, "", DEFAULT)));
        assertEquals(new Settled(0, receipt), node.await(raw.ackAsync("q", receipt, DEFAULT)));
        assertEquals(one, node.await(raw.returnUnhandledAsync("q", receive(), DEFAULT)));
        node.await(raw.giveBackAsync("q", receive(), DEFAULT));
        ClientQueues.MessagePage page = node.await(raw.peekAsync("q", MessageState.READY, "", 5, DEFAULT));
        assertEquals(
                List.of(1, 1, ""),
                List.of(page.messages().get(0).attempt(), page.messages().get(0).failures(), page.next()));
        assertEquals(one, node.await(raw.ackAgainAsync("q", receive(), DEFAULT)));
    }

    @Test
    void anIdempotencyKeyTellsMessagesApartByEachOfTheirParts() {
        CallOptions once = DEFAULT.idempotent("k");
        Message<String> message = Message.of("a");
        String id = node.await(queue.sendAsync(message, once));
        assertEquals(List.of(id), node.await(queue.sendAllAsync(List.of(message), once)));
        Stream.of(
                        Message.of("b"),
                        message.header("h", ""),
                        message.priority(1),
                        message.delay(ofSeconds(1)),
                        message.timeToLive(ofSeconds(1)),
                        message.deduplicationId("d"),
                        message.group("g"))
                .forEach(other -> node.failure(IdempotencyMismatchException.class, queue.sendAsync(other, once)));
    }

    @Test
    void aDeliveryTellsWhetherEachOfItsCallsHadAnEffect() {
        long sentMillis = node.sinkron.cluster().status().clusterTimeMillis();
        String id = queue.send(Message.of("a").priority(2).group("g"));
        Delivery<String> first = queue.receive(1, Duration.ZERO).get(0);
        assertEquals(
                List.of(2, Optional.of("g"), 0, false),
                List.of(first.priority(), first.group(), first.failures(), first.isRedelivered()));
        assertEquals((double) sentMillis, (double) first.sentAt().toEpochMilli(), 1_000);
        assertEquals("message " + id + " of the queue 'q', attempt 1", first.toString());
        assertTrue(first.extend(ofSeconds(5)) && first.retry(Duration.ZERO));
        assertFalse(first.extend(ofSeconds(5)) || first.retry(Duration.ZERO) || first.reject("") || first.ack());
        Delivery<String> second = queue.receive(1, ofSeconds(1)).get(0);
        assertEquals(List.of(1, true), List.of(second.failures(), second.isRedelivered()));
        assertTrue(second.reject("no"));
    }

    @Test
    void onlyAnAcknowledgementAfterAnUnansweredOneIsARepetition() {
        queue.send("a");
        Delivery<String> delivery = queue.receive(1, Duration.ZERO).get(0);
        node.answer(Nack.class, UNAVAILABLE);
        assertThrows(UnavailableException.class, () -> delivery.retry(Duration.ZERO));
        node.loseAnswers(Ack.class).once();
        assertThrows(IndeterminateException.class, delivery::ack);
        delivery.ack();
        delivery.ack();
        assertEquals(
                List.of(false, true, false),
                node.calls(Ack.class).stream().map(Ack::isRepeated).toList());
    }

    @Test
    void aCancelledReceiveGivesBackWhatItStillGets() {
        queue.send("a");
        for (int round = 0; round < 2; round++) {
            Rule late = node.holdAnswers(Dequeue.class);
            CompletableFuture<?> receive = round == 0
                    ? queue.receiveAsync(1, Duration.ZERO, DEFAULT)
                    : raw.dequeueAsync("q", 1, Duration.ZERO, Duration.ZERO, "", DEFAULT);
            late.awaitUse();
            receive.cancel(false);
            late.end();
            node.pass(100);
            assertEquals(1, queue.stats().ready());
        }
    }

    @Test
    void anAdministratorListsPausesPurgesAndDrops() {
        QueueSettings settings = QueueSettings.defaults().maxLength(9);
        assertEquals(
                settings.deadLetterQueue("sinkron:dead:a"), node.await(raw.configureAsync("a", settings, DEFAULT)));
        queue.sendAll(List.of(Message.of("x"), Message.of("y"), Message.of("z").delay(ofMinutes(1))));
        QueueService.QueuePage first = queues.queues("", 1);
        assertEquals(
                List.of("a", "a", 1),
                List.of(
                        first.queues().get(0).queue(),
                        first.next(),
                        first.queues().size()));
        QueueService.QueuePage second = queues.queues(first.next(), 1);
        assertEquals(List.of(1L, ""), List.of(second.queues().get(0).stats().delayed(), second.next()));
        assertEquals(2, queues.queues("", 10).queues().size());
        queues.pause("q");
        assertTrue(queues.status("q").stats().isPaused());
        queues.resume("q");
        assertFalse(queues.status("q").stats().isPaused());
        assertEquals(3, queues.purge("q"));
        queues.drop("q");
        assertEquals(1, queues.queues("", 10).queues().size());
        assertEquals(List.of("q", "queue 'q'"), List.of(queue.name(), queue.toString()));
        node.failure(BadRequestException.class, queues.queuesAsync("", 10_001, DEFAULT));
        node.failure(BadRequestException.class, queues.queuesAsync("\ud800", 1, DEFAULT));
        node.failure(BadRequestException.class, raw.peekAsync("q", MessageState.READY, "no place", 1, DEFAULT));
        node.failure(BadRequestException.class, queues.redriveAsync("q", "a", List.of(), DEFAULT));
    }

    @Test
    void aListOfLongNamesIsCutAtFourMebibytes() {
        QueueSettings settings = QueueSettings.defaults().deadLetterQueue("d".repeat(224));
        QueueAnswer.Counted counted = new QueueAnswer.Counted(0, 0, 0, 0, 0, 0, 0, 0, false, settings);
        node.answer(
                Call.ListQueues.class,
                new QueueReply.QueueList(Collections.nCopies(5_000, new QueueInfo("n".repeat(500), 1, counted))));
        assertEquals(4_096, queues.queues("", 10_000).queues().size());
    }

    @Test
    void aCodecsFailureNamesTheCodecAndTheMessage() {
        String id = queue.send("no long");
        Delivery<Long> delivery =
                node.sinkron.queue("q", Codec.longs()).receive(1, Duration.ZERO).get(0);
        Refusal refusal = assertThrows(CodecException.class, delivery::value).refusal();
        assertEquals("codec-failed", refusal.code());
        assertTrue(
                refusal.detail().contains("'" + Codec.longs().id() + "' of the queue 'q' failed on the message " + id));
    }

    /** Leaves a plain message and its cache entry, as {@code sendLatest} did below feature level 4. */
    private void sendEarlierVersion() {
        String id = queue.send(Message.of("first").group("k").delay(ofMinutes(1)));
        String key = "sinkron:latest:" + Long.toHexString(XxHash64.hash("q", 0)) + ":k";
        node.sinkron.cache().put(Bytes.utf8(key), Bytes.utf8("1 " + id + " x"));
    }

    @Test
    void aLatestSendReplacesAVersionOfAnEarlierLevel() {
        sendEarlierVersion();
        queue.sendLatest("k", "second", ofMinutes(2));
        assertEquals(List.of("second"), delayed());
    }

    @ParameterizedTest
    @ValueSource(classes = {CacheRequest.Get.class, QueueOp.Reschedule.class})
    void aLatestSendThatCannotReplaceStillSendsAndWarns(Class<?> failing) {
        sendEarlierVersion();
        node.answer(failing, UNAVAILABLE);
        queue.sendLatest("k", "second", ofMinutes(2));
        assertAbout(2_500, node.timeoutMillis(CacheRequest.Get.class));
        assertEquals(1, node.warnings("could not replace"));
        assertEquals(List.of("first", "second"), delayed());
    }

    @Test
    void aCancelledLatestSendThatArrivesLateReplacesNoLaterOne() {
        Rule late = node.holdCalls(QueueOp.Enqueue.class).once();
        CompletableFuture<String> first = queue.sendLatestAsync("k", "first", ofSeconds(5), CallOptions.DEFAULT);
        late.awaitUse();
        first.cancel(false);
        queue.sendLatest("k", "second", ofSeconds(5));
        late.end();
        node.pass(100);
        assertEquals(List.of("second"), delayed());
    }

    @ParameterizedTest
    @ValueSource(classes = {QueueRequest.DrawTicket.class, QueueOp.Enqueue.class})
    void latestSendsThatOverlapCountInTheOrderOfTheirCalls(Class<?> overtaken) {
        Rule late = node.holdCalls(overtaken).once();
        List<CompletableFuture<String>> calls = Stream.of("first", "second", "third")
                .map(value -> queue.sendLatestAsync("k", value, ofSeconds(5), CallOptions.DEFAULT))
                .toList();
        node.pass(100);
        late.end();
        assertEquals(3, calls.stream().map(CompletableFuture::join).distinct().count());
        assertEquals(List.of("third"), delayed());
    }

    @Test
    void aLatestSendBehindAStalledOneEndsByItsDeadlineAndOtherKeysGoOn() {
        Rule stalled = node.holdCalls(QueueRequest.DrawTicket.class).once();
        CompletableFuture<String> first =
                queue.sendLatestAsync("k", "first", ofSeconds(60), CallOptions.DEFAULT.within(ofSeconds(30)));
        queue.sendLatest("other", "other", ofSeconds(60));
        assertThrows(UnavailableException.class, () -> queue.sendLatest("k", "refused", ofSeconds(60)));
        stalled.end();
        first.join();
        node.pass(100);
        assertEquals(List.of("other", "first"), delayed());
    }

    @Test
    void aLatestSendThatIsRefusedOrCancelledHoldsUpNoLaterOne() {
        node.answer(QueueRequest.DrawTicket.class, UNAVAILABLE).once();
        assertThrows(UnavailableException.class, () -> queue.sendLatest("k", "refused", ofSeconds(5)));
        Rule stalled = node.holdCalls(QueueRequest.DrawTicket.class).once();
        queue.sendLatestAsync("k", "cancelled", ofSeconds(5), CallOptions.DEFAULT)
                .cancel(false);
        queue.sendLatest("k", "last", ofSeconds(5));
        stalled.end();
        node.pass(100);
        assertEquals(List.of("last"), delayed());
    }

    @Test
    void aLatestSendFollowsAnEarlierOneThatEndsWhileItsThreadStandsStill() {
        Rule late = node.holdCalls(QueueRequest.DrawTicket.class).once();
        CompletableFuture<String> first = queue.sendLatestAsync("k", "first", ofSeconds(5), CallOptions.DEFAULT);
        node.after(QueueRequest.DrawTicket.class, () -> {
            late.end();
            first.join();
        });
        queue.sendLatest("k", "second", ofSeconds(5));
        assertEquals(List.of("second"), delayed());
    }

    private List<String> delayed() {
        return queue.peek(MessageState.DELAYED, "", 5).messages().stream()
                .map(QueuedMessage::value)
                .toList();
    }

    @Test
    void aConfigurationNamesTheSettingsThatItRemoves() {
        queue.configure(QueueSettings.defaults().maxLength(9).maxDeliveries(2).deadLetterQueue("dead"));
        assertEquals(0, node.warnings(""));
        queue.configure(QueueSettings.defaults().maxLength(8));
        node.pass(100);
        assertEquals(1, node.warnings("has removed deadLetterQueue=dead, maxDeliveries=2;"));
    }
}
