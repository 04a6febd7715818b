package io.sinkron.node.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.machine.client.ClientLimits;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientMessage.Returned;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Call;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.Outputs;
import io.sinkron.spi.QueueAnswer;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a member keeps for the calls of its clients, and the limits of that. */
class CallRelayTest {
    private static final int MEBIBYTE = 1 << 20;
    private static final ClientRequest DESCRIBE = new ClientRequest.ToQueue("q", new QueueRequest.Describe());
    private static final ClientRequest KEEP_ALIVE = new ClientRequest.KeepAlive("s");
    private static final Answer ENQUEUED = new QueueAnswer.Enqueued(List.of());

    private final Outputs outputs = new Outputs(NodeId.of("n1"));
    private final List<Call> made = new ArrayList<>();

    /** The other calls of the host, each with the number of the request that it concerns, from 0. */
    private final List<String> told = new ArrayList<>();

    private final ClientLoad load = new ClientLoad();
    private final CallRelay relay = new CallRelay(
            (Host) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {Host.class},
                    (proxy, method, arguments) -> arguments[0] instanceof Call call
                            ? made.add(call)
                            : told.add(method.getName() + " "
                                    + ((Long) arguments[0] - made.get(0).id())
                                    + (arguments.length > 1 ? " " + arguments[1] : ""))),
            load);
    private final ServedClient client = client();

    private ServedClient client() {
        ServedClient served = new ServedClient(1, "address", outputs);
        served.stage = ServedClient.Stage.SERVED;
        return served;
    }

    /** Returns whether the member makes the call. */
    private boolean request(ServedClient from, ClientRequest request, int bytes) {
        int number = made.size();
        relay.request(from, new ClientMessage.Request(number, 2_000, 1, request), bytes, 5);
        return made.size() > number;
    }

    private int untilRefused(ServedClient from, ClientRequest request, int bytes) {
        return (int) IntStream.range(0, 100_000)
                .takeWhile(i -> request(from, request, bytes))
                .count();
    }

    private void answer(Answer answer) {
        request(client, DESCRIBE, 1);
        relay.completed(made.get(made.size() - 1).id(), answer);
    }

    private List<Returned> returned() {
        return outputs.take().stream()
                .map(effect -> ((NodeEffect.Tell) effect).message())
                .filter(Returned.class::isInstance)
                .map(Returned.class::cast)
                .toList();
    }

    @Test
    void clientsShareTheCallsOfABusyMemberAndKeepAlivesGoOn() {
        load.clients(4);
        assertEquals(
                List.of(16_384, 16_384, 4_096),
                Stream.of(client, client(), client())
                        .map(each -> untilRefused(each, DESCRIBE, 0))
                        .toList());
        assertEquals(16_384, untilRefused(client, KEEP_ALIVE, 0));
        assertEquals(0, untilRefused(client(), DESCRIBE, 0));
        assertEquals(12_288, untilRefused(client(), KEEP_ALIVE, 0));
        relay.completed(made.get(0).id(), ENQUEUED);
        assertEquals(1, untilRefused(client, KEEP_ALIVE, 0));
    }

    @Test
    void theWaitingReceivesOfAllClientsLeaveTheRoomOfOtherCalls() {
        ClientRequest receive = new ClientRequest.ToQueue("q", new QueueRequest.Dequeue(1, 20_000, 0, "s"));
        load.clients(4);
        assertEquals(
                List.of(16_384, 16_384, 4_096),
                Stream.of(client, client(), client())
                        .map(each -> untilRefused(each, receive, 0))
                        .toList());
        assertEquals(16_384, untilRefused(client, DESCRIBE, 0));
        made.subList(0, 16_384).forEach(call -> relay.completed(call.id(), new QueueAnswer.NoSuchQueue("q")));
        assertTrue(request(client, receive, 0));
    }

    @Test
    void clientsShareTheBytesOfABusyMember() {
        load.clients(2);
        assertEquals(
                List.of(32, 32, 16, 16, 0),
                Stream.of(client, client(), client(), client(), client())
                        .map(each -> untilRefused(each, DESCRIBE, MEBIBYTE))
                        .toList());
        assertTrue(request(client, KEEP_ALIVE, 0));
        made.subList(0, 64).forEach(call -> relay.completed(call.id(), ENQUEUED));
        assertEquals(32, untilRefused(client, DESCRIBE, MEBIBYTE));
        assertEquals(2_000_000_005L, made.get(0).deadlineNanos());
    }

    @Test
    void aSendIsConfirmedWithItsAnswerAndNotIfItsClientGoes() {
        List.of(new LockAnswer.Done(), ENQUEUED, ENQUEUED).forEach(this::answer);
        client.unconfirmed.keySet().stream().findFirst().ifPresent(id -> relay.forget(client, id, true));
        request(client, DESCRIBE, 1);
        relay.gone(client);
        relay.gone(client);
        relay.completed(made.get(3).id(), ENQUEUED);
        assertEquals(List.of("confirm 1 true", "cancel 3", "confirm 2 false", "confirm 3 false"), told);
    }

    @Test
    void unconfirmedAnswersAreBoundedInNumberAndBytes() {
        Answer large = new QueueAnswer.Received(
                List.of(new QueueAnswer.Delivery(
                        "id",
                        "r",
                        Bytes.wrap(new byte[8 * MEBIBYTE]),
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
        Collections.nCopies(3, large).forEach(this::answer);
        assertEquals(List.of(new Returned(2, true)), returned());
        Collections.nCopies(2 * ClientLimits.OPEN_CALLS - 1, ENQUEUED).forEach(this::answer);
        assertEquals(List.of("confirm 0 false"), told);
        answer(large);
        assertEquals(List.of(), returned());
    }

    @Test
    void aClientThatMustGoGetsBackWhatAnotherMemberMayDoBetter() {
        List<Answer> ends = List.of(
                new Refusal.Unavailable("", 1),
                new Refusal.OutcomeUnknown(""),
                new Refusal.Cancelled(),
                new Refusal.BadRequest("", ""));
        ends.forEach(end -> request(client, DESCRIBE, 1));
        request(client, new ClientRequest.Transfer(Optional.empty()), 1);
        client.stage = ServedClient.Stage.LEAVING;
        relay.leaving(client);
        IntStream.range(0, ends.size()).forEach(i -> relay.completed(made.get(i).id(), ends.get(i)));
        assertEquals(
                List.of(new Returned(4, true), new Returned(0, false), new Returned(1, true), new Returned(2, false)),
                returned());
        assertEquals(List.of("cancel 0", "cancel 1", "cancel 2", "cancel 3"), told);
    }

    @Test
    void aMemberIsBusyFromExactlyItsLimitOn() {
        load.clients(4);
        untilRefused(client(), DESCRIBE, 0);
        IntStream.range(0, 8_192).forEach(i -> request(client, DESCRIBE, 0));
        assertEquals(8_192, untilRefused(client(), DESCRIBE, 0));
    }

    @Test
    void aChangeOfTheMembersIsARepetitionFromItsSecondAttemptOn() {
        ClientRequest change = new ClientRequest.Reconfigure(MembershipChange.remove(NodeId.of("n2")));
        IntStream.of(1, 2)
                .forEach(
                        attempt -> relay.request(client, new ClientMessage.Request(attempt, 1, attempt, change), 1, 0));
        assertEquals(
                List.of(false, true),
                made.stream()
                        .map(call -> ((Call.Reconfigure) call).isRepeated())
                        .toList());
    }
}
