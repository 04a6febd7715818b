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
import io.sinkron.spi.VersionRange;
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
 * Passes events and messages between the transport's client connections and the node's {@link Machine}, which
 * identifies each connection by a number.
 *
 * <p>Each connection has its own queue of events, and at most one task in the loop's {@link Mailbox}. The connections
 * are therefore served in rotation, and a busy one can't crowd out the messages from other members. Reading from a
 * connection is suspended while its queue is long.
 *
 * <p>The transport's threads call the listener methods. Unless noted otherwise, the other methods are for the thread
 * that runs a <em>turn</em>, which is one pass of the event loop.
 */
@NullMarked
final class Connections implements Connection.Listener {
    private static final long STOP_BYTES = 256 << 10;
    private static final long RESUME_BYTES = 64 << 10;

    /** The estimated heap overhead of a queued message, which is added to its encoded size. */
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

    Connection.Context context(String cluster, VersionRange versions) {
        return new Connection.Context(cluster, new ClientWire(versions), this);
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

    /**
     * On a client, records the number that the machine has chosen for a connection that is being opened. The
     * connection's first event may already be queued, but no turn has processed it yet.
     */
    void began(long number, Connection connection) {
        link(connection).numbered(number);
    }

    void perform(NodeEffect.OfConnection effect) {
        Link link = byNumber.get(effect.connection());
        if (link == null) {
            return;
        }
        switch (effect) {
            case NodeEffect.Tell tell -> {
                NodeId greeter = link.greeter;
                if (tell.message() instanceof ClientMessage.Welcome && greeter != null) {
                    ConnectedClient client = new ConnectedClient(greeter, link.connection.address());
                    link.served = client;
                    link.audit = new ClientAudit(client, link.connection.certificateName());
                } else if (link.audit != null) {
                    link.audit.sent(tell.message());
                }
                link.connection.send(tell.message());
                if (!link.isUnflushed) {
                    link.isUnflushed = true;
                    unflushed.add(link);
                }
            }
            case NodeEffect.Disconnect end -> {
                byNumber.remove(link.number);
                link.served = null;
                link.endAudit();
                link.connection.close(end.reason());
            }
            case NodeEffect.Connect _ -> throw new InvariantViolation("no rule for " + effect);
        }
    }

    /** Returns the connected clients that this member has accepted, ordered by id. Thread-safe. */
    List<ConnectedClient> clients() {
        return links.values().stream()
                .flatMap(link -> Stream.ofNullable(link.served))
                .sorted(Comparator.comparing(ConnectedClient::id))
                .toList();
    }

    /** Flushes the connections on which messages were sent in this turn. */
    void flush() {
        for (Link link : unflushed) {
            link.isUnflushed = false;
            link.connection.flush();
        }
        unflushed.clear();
    }

    /**
     * A queued event. Its {@link Input} for the machine is created when it is dequeued, because the connection may not
     * have a number yet.
     */
    private record Arrival(LongFunction<Input> input, int bytes) {}

    /** The state of one connection. Each run of this task passes the connection's oldest event to the machine. */
    private final class Link implements Mailbox.Task {
        final Connection connection;
        long number;
        boolean isUnflushed;

        /** The id that the client has sent in its {@code Hello} message. */
        volatile @Nullable NodeId greeter;

        /** The client, once this member has accepted it with a {@code Welcome} message; otherwise null. */
        volatile @Nullable ConnectedClient served;

        /** Null unless this member serves the client. */
        @Nullable
        ClientAudit audit;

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

        void endAudit() {
            if (audit != null) {
                audit.closed();
                audit = null;
            }
        }

        synchronized void add(LongFunction<Input> input, int size) {
            waiting.add(new Arrival(input, size));
            bytes += size + MESSAGE_BYTES;
            if (waiting.size() == 1) {
                mailbox.add(this);
            } else if (bytes >= STOP_BYTES) {
                // Repeat the request to suspend reading with every message. The transport may carry out requests out of
                // order, so an earlier request to resume may have undone the last one.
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
                endAudit();
            } else if (audit != null && input instanceof Input.Arrived arrived) {
                audit.received(arrived.message());
            }
            node.step(input, now);
        }
    }
}
