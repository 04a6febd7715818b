package io.sinkron.runtime;

import io.sinkron.NodeId;
import io.sinkron.cluster.ConnectedClient;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.client.BytesFlow;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.node.Input;
import io.sinkron.node.Machine;
import io.sinkron.node.NodeEffect;
import io.sinkron.spi.Connection;
import io.sinkron.spi.Message;
import io.sinkron.wire.ClientWire;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The connections between clients and members, as numbers for the machine. Each has a queue of its own and at most one
 * task in the mailbox, so they take turns, and none delays the messages of other members. A connection whose queue is
 * long isn't read until that is short again. The transport's threads use the listener; the rest is for the thread that
 * runs a turn.
 */
@NullMarked
final class Connections implements Connection.Listener {
    private static final long STOP_BYTES = 256 << 10;
    private static final long RESUME_BYTES = 64 << 10;

    /** The estimated heap of a waiting message, beside its encoded size. */
    private static final int MESSAGE_BYTES = 256;

    private final Mailbox mailbox;
    private final Runnable turnHere;
    private final Map<Connection, Link> links = new ConcurrentHashMap<>();
    private final Map<Long, Link> byNumber = new HashMap<>();
    private final List<Link> unflushed = new ArrayList<>();
    private long lastNumber;

    /** @param turnHere runs a turn on the calling thread, or wakes the loop */
    Connections(Mailbox mailbox, Runnable turnHere) {
        this.mailbox = mailbox;
        this.turnHere = turnHere;
    }

    Connection.Context context(String cluster) {
        return new Connection.Context(cluster, new ClientWire(), this);
    }

    private Link link(Connection connection) {
        Link known = links.get(connection);
        return known != null ? known : links.computeIfAbsent(connection, Link::new);
    }

    @Override
    public void opened(Connection connection) {
        link(connection).add(number -> new Input.Connected(number, connection.address(), connection.version()), 0);
        mailbox.wake();
    }

    @Override
    public void received(Connection connection, Message message, int bytes) {
        Link link = link(connection);
        if (message instanceof ClientMessage.Hello hello) {
            link.greeter = hello.client();
        }
        link.add(number -> new Input.Arrived(number, message, bytes), bytes);
    }

    @Override
    public void progressed(Connection connection) {
        received(connection, new BytesFlow(), 0);
        mailbox.wake();
    }

    @Override
    public void receivedAll() {
        turnHere.run();
    }

    @Override
    public void closed(Connection connection, String reason) {
        link(connection).add(number -> new Input.Disconnected(number, reason, connection.isOfAnotherCluster()), 0);
        mailbox.wake();
    }

    /** Takes a connection that a client has begun. Its first event may be here already, but no turn has seen it. */
    void began(long number, Connection connection) {
        link(connection).numbered(number);
    }

    void perform(NodeEffect.OfConnection effect) {
        Link link = byNumber.get(effect.connection());
        if (link == null) {
            return;
        }
        if (effect instanceof NodeEffect.Tell tell) {
            NodeId greeter = link.greeter;
            if (tell.message() instanceof ClientMessage.Welcome && greeter != null) {
                link.served = new ConnectedClient(greeter, link.connection.address());
            }
            link.connection.send(tell.message());
            if (!link.isUnflushed) {
                link.isUnflushed = true;
                unflushed.add(link);
            }
        } else if (effect instanceof NodeEffect.Disconnect end) {
            byNumber.remove(link.number);
            link.served = null;
            link.connection.close(end.reason());
        } else {
            throw new InvariantViolation("no rule for " + effect);
        }
    }

    /** Returns the clients that this member has welcomed, in the order of their ids. Thread-safe. */
    List<ConnectedClient> clients() {
        return links.values().stream()
                .flatMap(link -> Stream.ofNullable(link.served))
                .sorted(Comparator.comparing(ConnectedClient::id))
                .toList();
    }

    /** Ends a turn. */
    void flush() {
        for (Link link : unflushed) {
            link.isUnflushed = false;
            link.connection.flush();
        }
        unflushed.clear();
    }

    /** An event of a connection, whose number may be unknown when it happens. */
    private record Arrival(LongFunction<Input> input, int bytes) {}

    /** One connection. As a task it passes its oldest event to the machine. */
    private final class Link implements Mailbox.Task {
        final Connection connection;
        long number;
        boolean isUnflushed;

        /** The id in the client's greeting. */
        volatile @Nullable NodeId greeter;

        /** The client, from its welcome on. */
        volatile @Nullable ConnectedClient served;

        // Guarded by this.
        private final ArrayDeque<Arrival> waiting = new ArrayDeque<>(2);
        private long bytes;
        private boolean isStopped;

        Link(Connection connection) {
            this.connection = connection;
        }

        void numbered(long value) {
            number = value;
            byNumber.put(value, this);
        }

        synchronized void add(LongFunction<Input> input, int size) {
            waiting.add(new Arrival(input, size));
            bytes += size + MESSAGE_BYTES;
            if (waiting.size() == 1) {
                mailbox.add(this);
            } else if (bytes >= STOP_BYTES) {
                // Again for each message: the transport may have performed the last resumption after the last stop.
                isStopped = true;
                connection.reading(false);
            }
        }

        private synchronized Arrival take() {
            Arrival oldest = waiting.remove();
            bytes -= oldest.bytes + MESSAGE_BYTES;
            if (!waiting.isEmpty()) {
                mailbox.add(this);
            }
            if (isStopped && bytes <= RESUME_BYTES) {
                isStopped = false;
                connection.reading(true);
            }
            return oldest;
        }

        @Override
        public void run(Machine node, long now) {
            if (number == 0) {
                numbered(++lastNumber);
            }
            Input input = take().input.apply(number);
            if (input instanceof Input.Disconnected) {
                links.remove(connection);
                byNumber.remove(number);
            }
            node.step(input, now);
        }
    }
}
