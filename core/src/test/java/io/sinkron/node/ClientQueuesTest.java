package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MEMBERS;
import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.ClientGroup.Client;
import io.sinkron.node.ClientGroup.Pipe;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The requests of a client to a queue, at each point at which its connection can break. */
class ClientQueuesTest {
    private static final QueueRequest RECEIVE = new QueueRequest.Dequeue(10, 30_000, 0, "");

    private final ClientGroup group = new ClientGroup();
    private final NodeId member = follower();
    private final NodeId other =
            MEMBERS.stream().filter(id -> !id.equals(member)).findFirst().orElseThrow();
    private final Client client = group.clientOf(member);
    private int nonces;

    private NodeId follower() {
        return MEMBERS.stream()
                .filter(id -> !id.equals(group.members.leader()))
                .findFirst()
                .orElseThrow();
    }

    /** Returns a queue that the client's member owns, or one that another member owns. */
    private String queue(boolean isOfMember) {
        Ring ring = Ring.of(group.status(member).active(), 0);
        return IntStream.range(0, 100)
                .mapToObj(i -> "q" + i)
                .filter(name -> ring.owner(name).equals(member) == isOfMember)
                .findFirst()
                .orElseThrow();
    }

    private QueueRequest send() {
        return send(1);
    }

    private QueueRequest send(int bytes) {
        Bytes nonce = Bytes.wrap(ByteBuffer.allocate(16).putInt(++nonces).array());
        return new QueueRequest.Operate(new QueueOp.Enqueue(
                List.of(NewMessage.of(Bytes.wrap(new byte[bytes]))), Optional.of(QueueOp.Remember.BY_NONCE), nonce));
    }

    /** Makes another send, with which the owner tells the store what it may forget. */
    private void sendAtMember(String queue) {
        group.advance(200 * MILLI);
        group.members.queue(other, queue, send(), SECOND);
    }

    private QueueAnswer.Counted counted(String queue) {
        long call = group.members.queue(other, queue, new QueueRequest.Describe(), SECOND);
        return ((QueueReply.Description) group.members.answer(call).orElseThrow()).counted();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSendWhoseAnswerIsLostIsStoredOnce(boolean isOfMember) {
        String queue = queue(isOfMember);
        client.pipe().holdsAnswers = true;
        long call = client.queue(queue, send());
        sendAtMember(queue);
        group.kill(member);
        group.advance(4 * SECOND);
        client.answer(call, QueueAnswer.Enqueued.class);
        assertEquals(2, counted(queue).ready());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theStoreForgetsSendsWhoseAnswersTheClientHas(boolean isOfMember) {
        String queue = queue(isOfMember);
        for (int i = 0; i < 300; i++) {
            client.answer(client.queue(queue, send()), QueueAnswer.Enqueued.class);
        }
        sendAtMember(queue);
        sendAtMember(queue);
        long remembered = group.status(other).state().contents().answers();
        assertTrue(remembered < 4_000, () -> remembered + " bytes");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void messagesWhoseDeliveryIsLostComeAgainAtOnceAndUncounted(boolean isOfMember) {
        String queue = queue(isOfMember);
        long call = client.queue(queue, RECEIVE);
        client.pipe().holdsAnswers = true;
        group.members.queue(other, queue, send(), SECOND);
        client.pipe().reset();
        group.advance(200 * MILLI);
        assertEquals(
                1,
                client.answer(call, QueueAnswer.Received.class)
                        .deliveries()
                        .get(0)
                        .deliveries());
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void messagesGoBackIfTheirReceiveHasEndedAndItsAnswerIsLost(boolean isOfMember, boolean isCancelled) {
        String queue = queue(isOfMember);
        group.members.queue(other, queue, send(), SECOND);
        client.pipe().holdsAnswers = true;
        long call = client.call(
                (id, deadline) -> new Call.Queue(id, deadline, queue, RECEIVE), isCancelled ? SECOND : 100 * MILLI);
        if (isCancelled) {
            client.step(new Input.Cancel(call));
        }
        group.advance(200 * MILLI);
        client.pipe().reset();
        group.advance(200 * MILLI);
        client.answer(call, Refusal.class);
        List<QueueAnswer.Delivery> again = client.answer(client.queue(queue, RECEIVE), QueueAnswer.Received.class)
                .deliveries();
        assertEquals(1, again.get(0).deliveries());
    }

    @Test
    void theWaitOfADeadMemberTakesNoMessageFromItsClient() {
        String queue = queue(false);
        long call = client.queue(queue, RECEIVE);
        group.kill(member);
        group.advance(200 * MILLI);
        group.members.queue(other, queue, send(), SECOND);
        assertEquals(
                1, client.answer(call, QueueAnswer.Received.class).deliveries().size());
    }

    @Test
    void aLateFirstAttemptTakesNothingFromTheRepetition() {
        String queue = queue(false);
        Pipe first = client.pipe();
        first.holdsCalls = true;
        long call = client.queue(queue, RECEIVE);
        group.advance(3 * SECOND);
        assertNotEquals(member, client.member());
        group.members.queue(other, queue, send(), SECOND);
        client.answer(call, QueueAnswer.Received.class);
        first.holdsCalls = false;
        group.advance(SECOND);
        assertEquals(1, counted(queue).inFlight());
    }

    @Test
    void aRefusedRepetitionIsUnknownBecauseTheFirstAttemptMayStillCome() {
        String queue = queue(false);
        QueueOp one = new QueueOp.Configure(QueueSettings.defaults().maxLength(1));
        group.members.queue(other, queue, new QueueRequest.Operate(one), SECOND);
        sendAtMember(queue);
        client.answer(client.queue(queue, send()), QueueAnswer.QueueFull.class);
        client.pipe().holdsCalls = true;
        long call = client.queue(queue, send());
        group.advance(3 * SECOND);
        client.answer(call, Refusal.OutcomeUnknown.class);
    }

    @Test
    void messagesThatArriveAfterTheDeadlineGoBack() {
        String queue = queue(false);
        group.members.queue(other, queue, send(), SECOND);
        client.pipe().holdsAnswers = true;
        long call = client.call((id, deadline) -> new Call.Queue(id, deadline, queue, RECEIVE), 100 * MILLI);
        group.advance(200 * MILLI);
        client.answer(call, Refusal.Unavailable.class);
        client.pipe().holdsAnswers = false;
        group.members.settle();
        assertEquals(1, counted(queue).ready());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void longAnswersComeNoFasterThanTheClientTakesThem(boolean areReceives) {
        String queue = queue(true);
        for (int i = 0; i < (areReceives ? 12 : 1); i++) {
            group.members.queue(member, queue, send(3 << 20), SECOND);
        }
        QueueRequest request = areReceives
                ? new QueueRequest.Dequeue(1, 30_000, 0, "")
                : new QueueRequest.Operate(new QueueOp.Peek(MessageState.READY, Optional.empty(), 1));
        Pipe pipe = client.pipe();
        pipe.holdsAnswers = true;
        List<Long> calls = IntStream.range(0, 12)
                .mapToObj(i -> client.queue(queue, request))
                .toList();
        assertTrue(pipe.heldBytes() < 20 << 20, () -> pipe.heldBytes() + " bytes");
        pipe.holdsAnswers = false;
        group.advance(100 * MILLI);
        for (long call : calls) {
            assertTrue(client.answer(call).orElseThrow().heapBytes() > 3 << 20);
        }
        assertTrue(pipe.isOpen());
    }

    @Test
    void aPurgeIsNotRepeatedBecauseItsFirstAttemptMayStillCome() {
        client.pipe().holdsCalls = true;
        long call = client.queue("q", new QueueRequest.Operate(new QueueOp.Purge()));
        group.advance(3 * SECOND);
        client.answer(call, Refusal.OutcomeUnknown.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMemberThatStopsOrIsRemovedFailsNoCall(boolean isRemoved) {
        String queue = queue(true);
        group.members.queue(other, "purged", send(), SECOND);
        long receive = client.queue(queue, RECEIVE);
        Pipe pipe = client.pipe();
        pipe.holdsCalls = true;
        long purge = client.queue("purged", new QueueRequest.Operate(new QueueOp.Purge()));
        long end = isRemoved
                ? group.members.reconfigure(other, MembershipChange.remove(member), 5 * SECOND)
                : group.members.stop(member, 5 * SECOND);
        group.advance(300 * MILLI);
        pipe.holdsCalls = false;
        group.advance(SECOND);
        assertTrue(group.members.answer(end).isPresent());
        group.kill(member);
        assertEquals(1, client.answer(purge, QueueAnswer.Purged.class).count());
        client.answer(client.queue(queue, send()), QueueAnswer.Enqueued.class);
        assertEquals(
                1,
                client.answer(receive, QueueAnswer.Received.class).deliveries().size());
    }

    @Test
    void aClientThatMovesWaitsForTheMessagesOnTheirWay() {
        String queue = queue(true);
        long receive = client.queue(queue, RECEIVE);
        Pipe pipe = client.pipe();
        pipe.holdsAnswers = true;
        pipe.holdsCalls = true;
        group.members.queue(other, queue, send(), SECOND);
        group.members.stop(member, 5 * SECOND);
        group.advance(300 * MILLI);
        client.step(new Input.Arrived(pipe.atClient, new ClientMessage.Leave("overtakes the answer"), 1));
        group.members.settle();
        pipe.holdsAnswers = false;
        pipe.holdsCalls = false;
        group.advance(SECOND);
        assertEquals(
                1,
                client.answer(receive, QueueAnswer.Received.class).deliveries().size());
    }
}
