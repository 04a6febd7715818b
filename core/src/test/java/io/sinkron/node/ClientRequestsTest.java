package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ScriptedMember.ALONE;
import static io.sinkron.node.ScriptedMember.CLUSTER_MILLIS;
import static io.sinkron.node.ScriptedMember.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.client.ClientLimits;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientMessage.Answered;
import io.sinkron.machine.client.ClientMessage.Leave;
import io.sinkron.machine.client.ClientMessage.Propose;
import io.sinkron.machine.client.ClientMessage.Returned;
import io.sinkron.machine.client.ClientMessage.WaitEnded;
import io.sinkron.machine.client.ClientMessage.Waiting;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.service.Request;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.lang.reflect.Field;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** What a client sends for its calls, and how each ends when its answer doesn't come. */
class ClientRequestsTest {
    private static final Request STATS = operation(new QueueOp.Stats());
    private static final Request RECEIVE =
            (id, deadline) -> new Call.Queue(id, deadline, "q", new QueueRequest.Dequeue(1, 3_000, 0, ""));
    private static final Request KEEP_ALIVE = (id, deadline) -> new Call.KeepAlive(id, deadline, "s");
    private static final Request LIST = (id, deadline) -> new Call.ListQueues(id, deadline, "", 1);
    private static final Request RECONFIGURE =
            (id, deadline) -> new Call.Reconfigure(id, deadline, MembershipChange.remove(NodeId.of("n3")));
    private static final Answer ENQUEUED =
            new QueueAnswer.Enqueued(List.of(new QueueAnswer.Enqueued.Item("id", false)));

    private final ScriptedMember member = new ScriptedMember().welcome(ALONE);

    private static Request operation(QueueOp operation) {
        return (id, deadline) -> new Call.Queue(id, deadline, "q", new QueueRequest.Operate(operation));
    }

    private static Answer received(int bytes) {
        return new QueueAnswer.Received(
                List.of(new QueueAnswer.Delivery(
                        "id",
                        "receipt",
                        Bytes.wrap(new byte[bytes]),
                        Map.of(),
                        4,
                        Optional.empty(),
                        1,
                        0,
                        0,
                        0,
                        false,
                        0)),
                0,
                false);
    }

    private ClientMessage.Request last() {
        return member.last(ClientMessage.Request.class);
    }

    private int sent() {
        return member.all(ClientMessage.Request.class).size();
    }

    private List<Long> confirmations() {
        return member.times(ClientMessage.ConfirmEach.class);
    }

    private long acquire(long waitMillis) {
        LockCommand command = new LockCommand.Acquire(
                new LockOwner("s", "o"),
                "a",
                LockMode.EXCLUSIVE,
                waitMillis,
                "",
                DeadlockPolicy.REJECT,
                Optional.empty());
        return member.call(
                waitMillis + 5_000, (id, deadline) -> new Call.Replicate(id, deadline, command, waitMillis * MILLI));
    }

    private List<LockCommand.CancelWait> cancellations() {
        return member.all(Propose.class).stream()
                .map(Propose::command)
                .filter(LockCommand.CancelWait.class::isInstance)
                .map(LockCommand.CancelWait.class::cast)
                .distinct()
                .toList();
    }

    // Requests

    @ParameterizedTest
    @CsvSource({"1, 1", "80, 70", "5000, 4950"})
    void theMemberGetsLessTimeThanTheCallHas(long timeoutMillis, long remainingMillis) {
        member.call(timeoutMillis, STATS);
        assertEquals(remainingMillis, last().remainingMillis());
        assertInstanceOf(Refusal.Unavailable.class, member.answer(member.call(0, STATS)));
        assertEquals(1, sent());
    }

    /** A request, whether it is repeated after a broken connection, and whether it may have had an effect. */
    static Stream<Arguments> requests() {
        List<String> receipts = List.of("r");
        return Stream.of(
                arguments(STATS, true, false),
                arguments(KEEP_ALIVE, true, false),
                arguments(LIST, true, false),
                arguments(operation(new QueueOp.Ack(receipts)), true, true),
                arguments(operation(new QueueOp.Nack(receipts, 0, false, "")), true, true),
                arguments(operation(new QueueOp.Purge()), false, true),
                arguments(
                        (Request) (id, deadline) -> new Call.TransferLeadership(id, deadline, Optional.empty()),
                        true,
                        true),
                arguments(RECONFIGURE, false, true));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void aLostRequestIsRepeatedOrEnds(Request request, boolean isRepeated, boolean mayHaveEffect) {
        long call = member.call(9_000, request);
        member.reconnect();
        assertEquals(
                isRepeated ? List.of(2) : List.of(),
                member.all(ClientMessage.Request.class).stream()
                        .map(ClientMessage.Request::attempt)
                        .toList());
        member.reset();
        member.pass(9_000);
        assertEquals(
                mayHaveEffect ? Refusal.OutcomeUnknown.class : Refusal.Unavailable.class,
                member.answer(call).getClass());
    }

    @Test
    void aPurgeOfRedrivenMessagesIsNeverRepeated() {
        Request purge = (id, deadline) -> new Call.Queue(id, deadline, "q", new QueueRequest.PurgeWithRedriven());
        long call = member.call(9_000, purge);
        member.reset();
        assertInstanceOf(Refusal.OutcomeUnknown.class, member.answer(call));
    }

    @Test
    void atItsDeadlineARequestIsUnknownOnlyIfItWasSent() {
        long sent = member.call(100, operation(new QueueOp.Purge()));
        member.pass(100);
        member.reset();
        long unsent = member.call(100, operation(new QueueOp.Purge()));
        member.pass(100);
        assertInstanceOf(Refusal.OutcomeUnknown.class, member.answer(sent));
        assertInstanceOf(Refusal.Unavailable.class, member.answer(unsent));
    }

    @Test
    void aRequestThatBreaksNineConnectionsEndsAndOneThatIsReturnedGoesOn() {
        long call = member.call(60_000, RECONFIGURE);
        for (int i = 0; i < 20; i++) {
            member.send(new Returned(last().id(), i % 2 == 0));
        }
        assertEquals(11, last().attempt());
        assertNull(member.answer(call));
        long stats = member.call(60_000, STATS);
        IntStream.range(0, 8).forEach(i -> member.reconnect());
        assertNull(member.answer(stats));
        member.reset();
        assertInstanceOf(Refusal.Unavailable.class, member.answer(stats));
    }

    @Test
    void aBurstToManyQueuesWaitsAndLeavesRoomForOtherCalls() {
        IntStream.range(0, 4_000).forEach(i -> member.call(60_000, STATS));
        QueueRequest purge = new QueueRequest.Operate(new QueueOp.Purge());
        for (int i = 0; i < 5_000; i++) {
            assertNull(member.answer(
                    member.call(60_000, (id, deadline) -> new Call.Queue(id, deadline, "q" + id % 1_000, purge))));
        }
        assertNull(member.answer(member.call(60_000, STATS)));
    }

    @Test
    void waitingReceivesLeaveAllTheRoomOfOtherCalls() {
        IntStream.range(0, 9_216).forEach(i -> member.call(60_000, RECEIVE));
        assertEquals(
                new Refusal.Overloaded("open receives of a client", 9_216), member.answer(member.call(9, RECEIVE)));
        IntStream.range(0, 8_192).forEach(i -> member.call(60_000, STATS));
        assertEquals(9_216 + 8_192, sent());
        assertEquals(new Refusal.Overloaded("openCalls", 8_192), member.answer(member.call(9, STATS)));
    }

    @Test
    void fewListingsAreAtTheMemberAndKeepAlivesOvertakeTheOthers() {
        IntStream.range(0, ClientLimits.OPEN_CALLS).forEach(i -> member.call(60_000, LIST));
        assertEquals(ClientLimits.OPEN_LISTINGS, sent());
        assertInstanceOf(Refusal.Overloaded.class, member.answer(member.call(60_000, STATS)));
        member.send(new Answered(last().id(), new Refusal.Cancelled()));
        assertEquals(ClientLimits.OPEN_LISTINGS + 1, sent());
        member.call(60_000, KEEP_ALIVE);
        assertInstanceOf(ClientRequest.KeepAlive.class, last().request());
    }

    @Test
    void answersAreConfirmedAfterFiftyMillisecondsOrWhenTheyAreManyOrLong() {
        member.send(new Answered(1, received(0)));
        member.pass(100);
        member.send(new Answered(2, ENQUEUED));
        member.pass(30);
        member.send(new Answered(3, received(2_000)));
        member.pass(170);
        LongStream.range(10, 10 + 128).forEach(id -> member.send(new Answered(id, ENQUEUED)));
        member.pass(100);
        member.send(new Answered(4, received(1 << 20)));
        member.pass(10);
        member.send(new Answered(5, ENQUEUED));
        member.pass(10);
        member.send(new Leave("by the test"));
        assertEquals(List.of(150L, 300L, 400L, 420L), confirmations());
    }

    @Test
    void aClientThatStopsConfirmsItsAnswersFirst() {
        member.send(new Answered(1, ENQUEUED));
        member.stop(1_000);
        assertEquals(List.of(0L), confirmations());
    }

    @Test
    void aRepeatedReceiveWaitsForTheRestOfItsTime() {
        member.call(9_000, RECEIVE);
        member.pass(1_000);
        member.reconnect();
        assertEquals(2_000, ((QueueRequest.Dequeue) ((ClientRequest.ToQueue) last().request()).request()).waitMillis());
    }

    @Test
    void aClientThatIsSentAwayRecallsItsReceiveAndRepeatsItAtTheNextMember() {
        long receive = member.call(9_000, RECEIVE);
        long id = last().id();
        member.send(new Leave("by the test"));
        assertEquals(List.of(new ClientMessage.Cancel(id)), member.all(ClientMessage.Cancel.class));

        member.send(new Answered(id, new Refusal.Cancelled()));
        member.reconnect();
        member.send(new Answered(last().id(), received(1)));
        assertEquals(received(1), member.answer(receive));
    }

    @Test
    void aStaleReceiptLeavesTheOutcomeUnknownOnlyIfTheAckWasRepeated() {
        Request ack = operation(new QueueOp.Ack(List.of("r")));
        Answer stale = new QueueAnswer.Acked(0, List.of("r"));
        long single = member.call(9_000, ack);
        member.send(new Answered(last().id(), stale));
        assertEquals(stale, member.answer(single));

        long repeated = member.call(9_000, ack);
        member.reconnect();
        member.send(new Answered(last().id(), stale));
        assertInstanceOf(Refusal.OutcomeUnknown.class, member.answer(repeated));
    }

    @Test
    void onlyAReceiveIsCancelledOnceAndEndsWithItsAnswer() {
        long stats = member.call(9_000, STATS);
        long receive = member.call(9_000, RECEIVE);
        LongStream.of(stats, receive, receive).forEach(call -> member.step(new Input.Cancel(call)));
        assertEquals(List.of(new ClientMessage.Cancel(last().id())), member.all(ClientMessage.Cancel.class));
        assertNull(member.answer(receive));
        member.send(new Answered(last().id(), new Refusal.Cancelled()));
        assertInstanceOf(Refusal.Cancelled.class, member.answer(receive));
        assertEquals(2, sent());
    }

    @Test
    void aReceiveWithoutAMemberEndsAtOnceWhenItIsCancelledOrTheClientStops() {
        member.reset();
        long cancelled = member.call(9_000, RECEIVE);
        long stopped = member.call(9_000, RECEIVE);
        member.step(new Input.Cancel(cancelled));
        long stop = member.stop(9_000);
        assertInstanceOf(Refusal.Cancelled.class, member.answer(cancelled));
        assertEquals(Refusal.Unavailable.STOPPING, member.answer(stopped));
        assertNotNull(member.answer(stop));
    }

    @Test
    void messagesAfterTheDeadlineGoBackForTenSeconds() {
        member.call(1_000, RECEIVE);
        member.pass(1_000);
        member.send(new Answered(last().id(), received(0)));
        assertEquals(
                List.of("receipt"), ((QueueOp.Nack) last().request().operation().orElseThrow()).receipts());
        assertEquals(9_950, last().remainingMillis());
    }

    @Test
    void aLastAttemptUndoesAReceiveWhoseAnswerIsLostAfterItsEnd() {
        member.call(1_000, RECEIVE);
        long id = last().id();
        member.pass(1_000);
        member.reconnect();
        assertEquals(List.of(id, 3, 9_950L), List.of(last().id(), last().attempt(), last().remainingMillis()));
        assertInstanceOf(QueueOp.Stats.class, last().request().operation().orElseThrow());
    }

    // Commands

    @Test
    void aCommandIsValidBeyondItsDeadlineAndKeepsThatTime() {
        member.call(80_000, Request.replicate(new LockCommand.PassTime()));
        member.pass(30_000);
        member.call(1_000, Request.replicate(new LockCommand.PassTime()));
        member.call(400_000, Request.replicate(new LockCommand.PassTime()));
        member.pass(500);
        member.send(with(ALONE, "term", ALONE.term() + 1));
        // An eighth more for the drift, 15 s of margin, and up to the next multiple of 10 s.
        assertEquals(
                Set.of(List.of(1L, 110_000L), List.of(2L, 110_000L), List.of(3L, 500_000L)),
                member.all(Propose.class).stream()
                        .map(each -> List.of(each.sequence(), each.untilMillis() - CLUSTER_MILLIS))
                        .collect(Collectors.toSet()));
        assertEquals(3, Collections.frequency(member.times(Propose.class), 30_500L));
    }

    @Test
    void theValidTimesOfAnsweredCommandsAreForgotten() throws ReflectiveOperationException {
        for (int sequence = 1; sequence <= 10; sequence++) {
            member.call(1_000, Request.replicate(new LockCommand.PassTime()));
            member.send(new ClientMessage.Applied(sequence, new LockAnswer.Done()));
            member.pass(30_000);
        }
        assertEquals(1, ((Map<?, ?>) field(field(member.client, "commands"), "untilMillis")).size());
    }

    private static Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field.get(owner);
    }

    @Test
    void aLongWaitRenewsItsValidityAfterHalfOfIt() {
        acquire(3_600_000);
        long until = member.last(Propose.class).untilMillis();
        member.send(new Waiting(1));
        member.forget();
        member.pass(12 * 60_000);
        assertEquals(List.of(), member.all(Propose.class));
        member.pass(2 * 60_000);
        assertInstanceOf(LockCommand.PassTime.class, member.last(Propose.class).command());
        assertTrue(member.last(Propose.class).untilMillis() > until + 12 * 60_000);
    }

    @ParameterizedTest
    @CsvSource({"wait, true, false", "cancel, false, true", "stop, false, false", "missed, false, true"})
    void eachEndOfAWaitIsTakenToTheLog(String end, boolean timedOut, boolean giveBack) {
        long call = acquire(1_000);
        member.send(new Waiting(1));
        switch (end) {
            case "wait" -> member.pass(1_000);
            case "cancel" -> member.step(new Input.Cancel(call));
            case "stop" -> member.stop(1_000);
            default -> member.send(new WaitEnded(1));
        }
        assertEquals(
                List.of(List.of(timedOut, giveBack)),
                cancellations().stream()
                        .map(each -> List.of(each.timedOut(), each.giveBack()))
                        .toList());
    }

    @Test
    void aCommandWithoutALeaderIsNotSentAndSaysWhy() {
        member.send(with(with(ALONE, "isServing", false), "leader", Optional.empty()));
        long call = member.call(500, Request.replicate(new LockCommand.PassTime()));
        member.pass(500);
        assertEquals(List.of(), member.all(Propose.class));
        assertTrue(assertInstanceOf(Refusal.Unavailable.class, member.answer(call))
                .detail()
                .contains("knows no leader"));
    }
}
