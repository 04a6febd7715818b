package io.sinkron.node;

import static io.sinkron.node.ClientGroup.MEMBERS;
import static io.sinkron.node.ClientGroup.MILLI;
import static io.sinkron.node.ClientGroup.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.formats.ClientSamples;
import io.sinkron.formats.Fuzzer;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.node.ClientGroup.Client;
import io.sinkron.node.ClientGroup.Pipe;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.Message;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.wire.ClientWire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A member checks a client's input like a stranger's. */
class StrangerTest {
    private static final NodeId N1 = MEMBERS.get(0);
    private static final NodeId ID = ClientIds.of(NodeId.of("x"), 1);
    private static final QueueRequest WAIT = new QueueRequest.Dequeue(1, 30_000, 0, "");

    private final ClientGroup group = new ClientGroup();

    private Pipe greeted(NodeId id) {
        Pipe pipe = group.stranger(N1);
        pipe.send(new ClientMessage.Hello(id));
        group.members.settle();
        pipe.received.clear();
        return pipe;
    }

    private ClientMessage.Propose propose(long sequence, CommandBody command) {
        return new ClientMessage.Propose(
                sequence, sequence, group.status(N1).clusterTimeMillis() + 60_000, false, command);
    }

    @Test
    void commandsThatTheApiCannotMakeNeverEnterTheLog() {
        LockOwner owner = new LockOwner("s", "o");
        List<CommandBody> forbidden = List.of(
                new LockCommand.ExpireSession("s", group.status(N1).term()),
                new LockCommand.CancelWait(new CommandId(N1, 99, 1), false, true),
                new LockCommand.CancelWait(new CommandId(ID, 2, 1), false, true),
                new LockCommand.CancelWait(ClientIds.command(ID, 1_000), false, true),
                new LockCommand.CloseGrant(new CommandId(N1, 1, 1)),
                new LockCommand.OpenSession("s", 1_000, "", N1),
                new LockCommand.OpenSession("s", Long.MAX_VALUE, "", ID),
                new LockCommand.ForceRelease("x".repeat(513)),
                new LockCommand.ReadGraph(),
                new LockCommand.Acquire(
                        owner,
                        "a",
                        LockMode.EXCLUSIVE,
                        0,
                        "",
                        DeadlockPolicy.WAIT,
                        Optional.empty(),
                        new LockCommand.Terms(0, Long.MAX_VALUE, 0)),
                new ClusterCommand.PrepareView(group.status(N1).view().epoch(), List.of()),
                new ClusterCommand.ReportBudget(1, 1),
                new ClusterCommand.PassEpoch(1L << 50),
                new ClusterCommand.RaiseLevel(FeatureLevel.HIGHEST + 1),
                new QueueCommand.Execute("q", Long.MAX_VALUE, List.of(new QueueOp.Claim())),
                new MemoryCommand(List.of(new MemoryOp.Fence(Long.MAX_VALUE))));
        Pipe pipe = greeted(ID);
        long index = group.status(N1).commitIndex();
        for (int i = 0; i < forbidden.size(); i++) {
            pipe.send(propose(i + 10, forbidden.get(i)));
            group.members.settle();
            assertInstanceOf(
                    Refusal.BadRequest.class,
                    ((ClientMessage.Applied) pipe.received.get(i)).answer(),
                    forbidden.get(i)::toString);
        }
        assertEquals(index, group.status(N1).commitIndex());
    }

    @Test
    void aClientThatBreaksTheProtocolIsDropped() {
        LockCommand pass = new LockCommand.PassTime();
        Message waits = new ClientMessage.Request(1, 30_000, 1, new ClientRequest.ToQueue("q", WAIT));
        for (List<Message> wrong : List.<List<Message>>of(
                List.of(new ClientMessage.Hello(ID)),
                List.of(new ClientMessage.Pong(1, 1)),
                List.of(waits, waits),
                List.of(new ClientMessage.AskGrants(), new ClientMessage.AskGrants()),
                List.of(new ClientMessage.Propose(1 << 20, 1, 1, false, pass)),
                List.of(new ClientMessage.Propose(1, 1, 1L << 60, false, pass)))) {
            Pipe pipe = greeted(ID);
            wrong.forEach(pipe::send);
            group.members.settle();
            assertFalse(pipe.isOpen(), wrong::toString);
        }
        assertFalse(greeted(N1).isOpen(), "a member's name");
        Pipe rude = group.stranger(N1);
        rude.send(propose(1, pass));
        group.members.settle();
        assertFalse(rude.isOpen(), "no greeting");
    }

    @Test
    void aMemberAtItsLimitRefusesTheNextClientAndKeepsTheOthers() {
        List<Pipe> pipes = IntStream.rangeClosed(0, 4_096)
                .mapToObj(i -> group.unsettled(N1))
                .toList();
        group.members.settle();
        assertEquals(
                List.of(pipes.get(4_096)),
                pipes.stream().filter(pipe -> !pipe.isOpen()).toList());
        assertEquals(
                List.of("the member has 4096 clients, which is its limit"),
                group.members.events(N1).stream()
                        .filter(NodeEvent.ClientDropped.class::isInstance)
                        .map(event -> ((NodeEvent.ClientDropped) event).reason())
                        .toList());
    }

    @Test
    void floodingClientsAreRefusedWhileOthersAndTheMemberGoOn() {
        Client modest = group.clientOf(N1);
        List<Pipe> flooders = IntStream.range(0, 5)
                .mapToObj(i -> greeted(ClientIds.of(NodeId.of("flood"), i)))
                .toList();
        for (Pipe pipe : flooders) {
            for (int i = 1; i <= 17_000; i++) {
                pipe.send(new ClientMessage.Request(i, 30_000, 1, new ClientRequest.ToQueue("q" + i % 16, WAIT)));
            }
            group.members.settle();
            assertInstanceOf(Refusal.Overloaded.class, ((ClientMessage.Answered) pipe.received.get(0)).answer());
        }
        modest.answer(modest.queue("other", new QueueRequest.Describe()), QueueAnswer.NoSuchQueue.class);
        modest.answer(modest.command(new LockCommand.PassTime()), LockAnswer.Done.class);
        long own = group.members.queue(N1, "other", new QueueRequest.Describe(), SECOND);
        assertInstanceOf(
                QueueAnswer.NoSuchQueue.class, group.members.answer(own).orElseThrow());
    }

    @Test
    void aTurnMakesFewListingsForOneClientAndAProperClientGetsAll() {
        Pipe pipe = greeted(ID);
        for (int i = 1; i <= 1_000; i++) {
            pipe.send(new ClientMessage.Request(
                    i, 1_000, 1, new ClientRequest.ReadLocks(new LockCommand.ReadGraph(), true)));
        }
        group.members.settle();
        assertEquals(
                32,
                pipe.received.stream()
                        .filter(told -> kind(told).endsWith("GraphView"))
                        .count());

        Client client = group.clientOf(N1);
        client.pipe().holdsCalls = true;
        List<Long> calls = IntStream.range(0, 100)
                .mapToObj(i -> client.command(new LockCommand.ReadGraph()))
                .toList();
        client.pipe().holdsCalls = false;
        group.members.settle();
        calls.forEach(call -> client.answer(call, LockAnswer.GraphView.class));
    }

    /** Changes valid messages at random, and sends those that the codec still accepts. */
    @Test
    void noMessageStopsAMember() throws Exception {
        Client client = group.clientOf(N1);
        ClientWire wire = new ClientWire();
        Pipe[] pipe = {greeted(ID)};
        long[] sequence = {0};
        List<byte[]> samples = new ArrayList<>();
        for (Message sample : ClientSamples.ofClient(ID)) {
            samples.add(wire.encode(sample, ClientWire.VERSIONS.max()));
        }
        new Fuzzer("a member", samples)
                .refusing(MalformedMessageException.class)
                .allocating(Long.MAX_VALUE / 2, 0)
                .run(input -> {
                    Message message =
                            renumbered(wire.decode(ByteBuffer.wrap(input), ClientWire.VERSIONS.max()), ++sequence[0]);
                    if (!pipe[0].isOpen()) {
                        pipe[0] = greeted(ID);
                    }
                    pipe[0].received.clear();
                    if (!isAdministration(message)) {
                        pipe[0].send(message);
                    }
                    group.advance(5 * MILLI);
                    return pipe[0].received.stream().map(StrangerTest::kind).toList();
                });
        group.advance(SECOND);
        assertEquals(Map.of(), group.members.stopped());
        assertEquals(
                1,
                MEMBERS.stream()
                        .map(member -> group.members.node(member).stateHash())
                        .distinct()
                        .count());
        client.answer(
                client.command(new LockCommand.OpenSession("after", 1_000, "", client.id)),
                LockAnswer.SessionOpened.class);
    }

    /** Gives a message new numbers, so that it is neither late nor a repetition. */
    private Message renumbered(Message message, long sequence) {
        if (message instanceof ClientMessage.Propose old && old.sequence() == ClientSamples.SEQUENCE) {
            return propose(ClientSamples.SEQUENCE + sequence, old.command());
        } else if (message instanceof ClientMessage.Request old) {
            return new ClientMessage.Request(sequence, old.remainingMillis(), old.attempt(), old.request());
        }
        return message;
    }

    /** An administrator may take the cluster apart. */
    private static boolean isAdministration(Message message) {
        return message instanceof ClientMessage.Propose propose
                ? propose.command() instanceof ClusterCommand.ChangeSetting
                : message instanceof ClientMessage.Request request
                        && request.request() instanceof ClientRequest.Reconfigure change
                        && !Collections.disjoint(MEMBERS, change.change().removed());
    }

    private static String kind(Message message) {
        Object told = message instanceof ClientMessage.Applied applied
                ? applied.answer()
                : message instanceof ClientMessage.Answered answered ? answered.answer() : message;
        return told instanceof Refusal.BadRequest bad
                ? bad.field()
                : told.getClass().getName();
    }
}
