package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MEMBERS;
import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.Setting;
import io.sinkron.common.Rights;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientMessage.Applied;
import io.sinkron.machine.client.ClientMessage.Goodbye;
import io.sinkron.machine.client.ClientMessage.Hello;
import io.sinkron.machine.client.ClientMessage.Leave;
import io.sinkron.machine.client.ClientMessage.Ping;
import io.sinkron.machine.client.ClientMessage.Pong;
import io.sinkron.machine.client.ClientMessage.Propose;
import io.sinkron.machine.client.ClientMessage.Returned;
import io.sinkron.machine.client.ClientMessage.Status;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.client.ClientRights;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.node.ClientGroup.Pipe;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How long a member keeps a client and its commands, and what it tells unasked. */
class ServedClientsTest {
    private static final NodeId ID = ClientIds.of(NodeId.of("x"), 1);

    private final ClientGroup group = new ClientGroup();
    private final NodeId leader = group.members.leader();
    private final NodeId follower = MEMBERS.get(leader.equals(MEMBERS.get(0)) ? 1 : 0);
    private final Pipe pipe = group.stranger(follower);

    @BeforeEach
    void greet() {
        send(new Hello(ID));
        pipe.received.clear();
    }

    private void send(ClientMessage message) {
        pipe.send(message);
        group.members.settle();
    }

    private <T> List<T> received(Class<T> type) {
        return pipe.received.stream().filter(type::isInstance).map(type::cast).toList();
    }

    private Propose propose(long sequence) {
        return new Propose(
                sequence, 1, group.status(follower).clusterTimeMillis() + 60_000, false, new LockCommand.PassTime());
    }

    private void request(long id, QueueRequest request) {
        send(new ClientMessage.Request(id, 30_000, 1, new ClientRequest.ToQueue("q", request)));
    }

    @Test
    void aRepeatedCommandIsPassedOnAgainWhenTheFirstCountsAsLost() {
        AtomicInteger passed = new AtomicInteger();
        group.members.lose(message -> message instanceof RaftMessage.Proposals lost
                && passed.addAndGet(lost.commands().size()) > 0);
        List<Integer> counts = new ArrayList<>();
        for (long pause : List.of(0L, 495L, 5L)) {
            group.advance(pause * MILLI);
            send(propose(1));
            counts.add(passed.get());
        }
        assertEquals(List.of(1, 1, 2), counts);
    }

    @Test
    void anAppliedCommandIsAnsweredAgainWithoutTheLog() {
        send(propose(1));
        long index = group.status(leader).commitIndex();
        send(propose(1));
        assertEquals(2, received(Applied.class).size());
        assertEquals(index, group.status(leader).commitIndex());
    }

    @Test
    void aRequestBeyondTheClientsRightsIsAnsweredWithARefusalAndTheConnectionStays() {
        Pipe limited = group.stranger(follower);
        ClientRights rights = new ClientRights(Rights.parse(List.of("service/billing")));
        group.members.step(follower, new Input.Arrived(limited.number, rights, 0));
        limited.send(new Hello(ClientIds.ofService(NodeId.of("y"), "billing", 1)));
        group.members.settle();
        limited.received.clear();

        QueueRequest purge = new QueueRequest.Operate(new QueueOp.Purge());
        limited.send(new ClientMessage.Request(7, 30_000, 1, new ClientRequest.ToQueue("shop:orders", purge)));
        group.members.settle();

        assertEquals(1, limited.received.size());
        ClientMessage.Answered answered = assertInstanceOf(ClientMessage.Answered.class, limited.received.get(0));
        assertEquals(7, answered.id());
        assertEquals(
                Rights.FIELD,
                assertInstanceOf(Refusal.BadRequest.class, answered.answer()).field());
        assertTrue(limited.isOpen());
    }

    @Test
    void aPingBringsTheStatusOnlyIfThatHasChanged() {
        group.advance(2 * SECOND);
        send(new Ping(5));
        pipe.received.clear();
        send(new Ping(6));
        assertEquals(6, ((Pong) pipe.received.get(0)).sentNanos());
        group.members.call(leader, new LockCommand.PassTime());
        group.advance(200 * MILLI);
        assertEquals(List.of(), received(Status.class));
        send(new Ping(7));
        assertEquals(
                group.status(follower).appliedIndex(),
                received(Status.class).get(0).appliedIndex());
    }

    @Test
    void aHungDiskIsToldWithTheServicesThatItStops() {
        group.members.step(follower, new Input.StoreTroubles(List.of(FindingCode.DISK_HANGS.finding("n1", "hangs"))));
        group.members.settle();
        assertEquals(
                Set.of(ServiceKind.QUEUES, ServiceKind.CACHES),
                received(Status.class).get(0).storeFindings().get(0).services());
    }

    @Test
    void aChangeThatCannotWaitIsToldAtOnce() {
        group.members.call(leader, new ClusterCommand.ChangeSetting(Setting.MAX_LOCKS, 5));
        group.advance(200 * MILLI);
        assertEquals(5, received(Status.class).get(0).settings().get(Setting.MAX_LOCKS));
    }

    @Test
    void onlyASubscriberGetsEvents() {
        group.members.call(leader, new LockCommand.ForceRelease("before"));
        group.advance(200 * MILLI);
        send(new ClientMessage.Subscribe());
        group.members.call(leader, new LockCommand.ForceRelease("after"));
        group.advance(200 * MILLI);
        assertEquals(
                List.of(new ClientMessage.Event(new NodeEvent.LockForced("after", List.of()))),
                received(ClientMessage.Event.class));
    }

    @Test
    void aClientIsDroppedAfterTenSecondsOfSilence() {
        group.advance(9_900 * MILLI);
        assertTrue(pipe.isOpen());
        group.advance(400 * MILLI);
        assertTrue(received(Goodbye.class).get(0).reason().endsWith("it was silent for 10 s"));
        assertEquals(0, group.members.node(follower).clients());
    }

    @Test
    void aMemberThatStopsReturnsCallsTakesNoCommandsAndClosesAfterASecondAndAHalf() {
        request(1, new QueueRequest.Dequeue(1, 20_000, 0, ""));
        group.members.stop(follower, 5 * SECOND);
        request(2, new QueueRequest.Describe());
        send(propose(1));
        group.advance(1_490 * MILLI);
        assertEquals(1, received(Leave.class).size());
        assertEquals(Set.of(new Returned(1, false), new Returned(2, false)), Set.copyOf(received(Returned.class)));
        assertEquals(List.of(), received(Applied.class));
        assertTrue(pipe.isOpen());
        group.advance(20 * MILLI);
        assertFalse(pipe.isOpen());
    }
}
