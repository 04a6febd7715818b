package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.common.ClientVersion;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.Command.CommandId;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.client.ClientNode;
import io.sinkron.node.client.ClientOptions;
import io.sinkron.runtime.Findings;
import io.sinkron.runtime.StatusFindings;
import io.sinkron.service.Request;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.Message;
import io.sinkron.wire.ClientWire;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Three members and their clients, with connections that a test can hold up and break. All messages pass the codec. */
final class ClientGroup {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;
    static final List<NodeId> MEMBERS = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));

    private static final ClientWire WIRE = new ClientWire();

    final NodeGroup members;

    private final List<Client> clients = new ArrayList<>();
    private final Map<Long, Pipe> pipes = new LinkedHashMap<>();
    private long lastPipe;

    ClientGroup() {
        this(options -> options);
    }

    ClientGroup(UnaryOperator<NodeOptions> options) {
        members = new NodeGroup(MEMBERS.size(), options);
        members.serve(this::ofMember, this::turn);
        members.leader();
        advance(SECOND);
    }

    void advance(long nanos) {
        members.advance(nanos);
    }

    /** Starts a client that knows these addresses, and gives it time to find its member. */
    Client client(String... servers) {
        Client client = new Client(ClientIds.of(NodeId.of("c"), clients.size()), List.of(servers));
        clients.add(client);
        advance(10 * MILLI);
        return client;
    }

    /** Starts clients until one is a client of this member. */
    Client clientOf(NodeId member) {
        while (true) {
            Client client = client("n1", "n2", "n3");
            if (client.member().equals(member)) {
                return client;
            }
            client.kill();
        }
    }

    /** Opens a connection over which the test sends what it likes. */
    Pipe stranger(NodeId member) {
        Pipe pipe = unsettled(member);
        members.settle();
        return pipe;
    }

    /** Opens a stranger's connection, which the member sees in its next turn. */
    Pipe unsettled(NodeId member) {
        return new Pipe(member, Optional.empty(), 0);
    }

    /** Ends a member's process. What it has sent and no client has taken yet is lost. */
    void kill(NodeId member) {
        members.end(member);
        List.copyOf(pipes.values()).stream()
                .filter(pipe -> pipe.member.equals(member))
                .forEach(Pipe::reset);
    }

    NodeStatus status(NodeId member) {
        return members.node(member).status();
    }

    private void ofMember(NodeId at, NodeEffect.OfConnection effect) {
        Pipe pipe = pipes.get(effect.connection());
        if (pipe != null && effect instanceof NodeEffect.Tell tell) {
            pipe.toClient.add(arrived(pipe.atClient, tell.message()));
        } else if (pipe != null) {
            pipe.toClient.add(new Input.Disconnected(pipe.atClient, "closed by " + at));
        }
    }

    private static Input.Arrived arrived(long connection, Message message) {
        byte[] bytes = WIRE.encode(message, ClientWire.VERSIONS.max());
        try {
            return new Input.Arrived(
                    connection, WIRE.decode(ByteBuffer.wrap(bytes), ClientWire.VERSIONS.max()), bytes.length);
        } catch (MalformedMessageException e) {
            throw new AssertionError("unreadable: " + message, e);
        }
    }

    private boolean turn() {
        boolean isMoving = false;
        for (Pipe pipe : List.copyOf(pipes.values())) {
            isMoving |= pipe.deliver();
        }
        for (Client client : clients) {
            isMoving |= client.turn();
        }
        return isMoving;
    }

    /** A connection. */
    final class Pipe {
        /** What has arrived at a stranger. */
        final List<Message> received = new ArrayList<>();

        final long number = ++lastPipe;
        private final NodeId member;
        private final Optional<Client> client;
        final long atClient;
        private final Deque<Input> toMember = new ArrayDeque<>();
        private final Deque<Input> toClient = new ArrayDeque<>();

        /** Whether messages wait on their way to the member, and on their way to the client. */
        boolean holdsCalls;

        boolean holdsAnswers;

        private Pipe(NodeId member, Optional<Client> client, long atClient) {
            this.member = member;
            this.client = client;
            this.atClient = atClient;
            pipes.put(number, this);
            toMember.add(new Input.Connected(number, "address-" + number, ClientVersion.HIGHEST));
            toClient.add(new Input.Connected(atClient, member.value(), ClientVersion.HIGHEST));
        }

        void send(Message message) {
            toMember.add(arrived(number, message));
        }

        /** Returns the bytes that wait on their way to the client. */
        long heldBytes() {
            return toClient.stream()
                    .mapToLong(input -> input instanceof Input.Arrived arrived ? arrived.bytes() : 0)
                    .sum();
        }

        boolean isOpen() {
            return pipes.containsKey(number);
        }

        /** Breaks the connection, and loses the messages that wait. */
        void reset() {
            pipes.remove(number);
            members.step(member, new Input.Disconnected(number, "reset"));
            client.ifPresent(end -> end.step(new Input.Disconnected(atClient, "reset")));
        }

        private boolean deliver() {
            if (client.isPresent() && client.get().unreachable.contains(member)) {
                return false;
            }
            boolean isMoving = false;
            boolean isClosed = false;
            while (!holdsCalls && !toMember.isEmpty()) {
                isClosed |= toMember.getFirst() instanceof Input.Disconnected;
                members.step(member, toMember.remove());
                isMoving = true;
            }
            while (!holdsAnswers && !toClient.isEmpty()) {
                Input input = toClient.remove();
                isClosed |= input instanceof Input.Disconnected;
                if (client.isPresent()) {
                    client.get().step(input);
                } else if (input instanceof Input.Arrived arrived) {
                    received.add(arrived.message());
                }
                isMoving = true;
            }
            if (isClosed) {
                reset();
            }
            return isMoving;
        }
    }

    /** A client's process. */
    final class Client implements ClientDriver {
        final NodeId id;
        final ClientNode node;
        final List<NodeEffect.Loss> losses = new ArrayList<>();
        final List<NodeEvent> events = new ArrayList<>();

        /** The members from which it is cut off, without a sign. */
        final Set<NodeId> unreachable = new HashSet<>();

        private final Map<Long, Pipe> own = new HashMap<>();
        private final Map<Long, NodeEffect.Complete> ends = new HashMap<>();
        private final Deque<Input> refusals = new ArrayDeque<>();
        private long lastCall;
        private boolean isKilled;

        private Client(NodeId id, List<String> servers) {
            this.id = id;
            this.node = new ClientNode(ClientOptions.of(id, servers), new Random(id.hashCode()), members.now());
        }

        NodeId member() {
            return node.status().heard().iterator().next();
        }

        /** Returns the connection to its member. */
        Pipe pipe() {
            return own.values().stream()
                    .filter(pipe -> pipe.isOpen() && pipe.member.equals(member()))
                    .findFirst()
                    .orElseThrow();
        }

        List<String> reasons() {
            return Findings.reasonsNotReady(StatusFindings.ofClient(node, members.now()));
        }

        /** Makes a call with this timeout, and returns its id. */
        long call(Request request, long nanos) {
            step(request.toCall(++lastCall, members.now() + nanos));
            members.settle();
            return lastCall;
        }

        long command(CommandBody command) {
            return call(Request.replicate(command), 5 * SECOND);
        }

        long queue(String queue, QueueRequest request) {
            return call((call, deadline) -> new Call.Queue(call, deadline, queue, request), 35 * SECOND);
        }

        long stop() {
            step(new Input.Shutdown(++lastCall, 5 * SECOND));
            members.settle();
            return lastCall;
        }

        Optional<Answer> answer(long call) {
            return Optional.ofNullable(ends.get(call)).map(NodeEffect.Complete::answer);
        }

        <T> T answer(long call, Class<T> type) {
            return assertInstanceOf(type, answer(call).orElse(null));
        }

        CommandId grant(long call) {
            return ends.get(call).grant().orElseThrow();
        }

        void kill() {
            isKilled = true;
            own.values().forEach(Pipe::reset);
        }

        void step(Input input) {
            if (!isKilled) {
                node.step(input, members.now());
            }
        }

        private boolean turn() {
            if (isKilled) {
                return false;
            }
            while (!refusals.isEmpty()) {
                step(refusals.remove());
            }
            if (node.deadline() - members.now() <= 0) {
                step(new Input.Tick(members.now()));
            }
            List<NodeEffect> effects = node.effects(members.now());
            effects.forEach(this::perform);
            return !effects.isEmpty() || node.deadline() - members.now() <= 0;
        }

        @Override
        public void connection(NodeEffect.OfConnection effect) {
            Pipe pipe = own.get(effect.connection());
            if (effect instanceof NodeEffect.Connect connect) {
                NodeId member = NodeId.of(connect.address());
                if (members.node(member) == null) {
                    refusals.add(new Input.Disconnected(connect.connection(), "refused"));
                } else {
                    own.put(connect.connection(), new Pipe(member, Optional.of(this), connect.connection()));
                }
            } else if (pipe != null && effect instanceof NodeEffect.Tell tell) {
                pipe.send(tell.message());
            } else if (pipe != null) {
                own.remove(effect.connection());
                pipe.toMember.add(new Input.Disconnected(pipe.number, "closed by the client"));
            }
        }

        @Override
        public void complete(NodeEffect.Complete done) {
            assertEquals(null, ends.put(done.call(), done), "a call has ended twice");
        }

        @Override
        public void publish(NodeEvent event) {
            events.add(event);
        }

        @Override
        public void lost(NodeEffect.Loss loss) {
            losses.add(loss);
        }

        @Override
        public void compute(NodeEffect.Compute compute) {
            throw new AssertionError("no function runs here");
        }
    }
}
