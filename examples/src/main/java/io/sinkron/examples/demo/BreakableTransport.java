package io.sinkron.examples.demo;

import io.sinkron.NodeId;
import io.sinkron.spi.Message;
import io.sinkron.spi.Transport;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;

/** A transport whose messages can be dropped or held up, in both directions. Thread-safe. */
final class BreakableTransport implements Transport {
    /** The most messages that are held up; more are dropped, as by a full socket. */
    private static final int MAX_HELD = 20_000;

    /** The treatment of messages. */
    enum State {
        RUNNING,
        ISOLATED,
        PAUSED
    }

    private final Transport transport;
    private final Queue<Runnable> held = new ArrayDeque<>();
    private State state = State.RUNNING;

    BreakableTransport(Transport transport) {
        this.transport = transport;
    }

    synchronized State state() {
        return state;
    }

    /** Changes the treatment of later messages. Delayed messages are delivered when the node runs again. */
    synchronized void state(State next) {
        state = next;
        if (next == State.RUNNING) {
            held.forEach(Runnable::run);
            transport.flush();
        }
        held.clear();
    }

    private synchronized void pass(Runnable delivery) {
        if (state == State.RUNNING) {
            delivery.run();
        } else if (state == State.PAUSED && held.size() < MAX_HELD) {
            held.add(delivery);
        }
    }

    @Override
    public void start(Context context) throws IOException {
        Receiver receiver = context.receiver();
        Receiver breakable = new Receiver() {
            @Override
            public void received(NodeId from, long incarnation, Message message) {
                pass(() -> receiver.received(from, incarnation, message));
            }

            @Override
            public void outnumbered(long latest) {
                receiver.outnumbered(latest);
            }

            @Override
            public void reached(NodeId node, String address) {
                receiver.reached(node, address);
            }

            @Override
            public void closed(NodeId node, long incarnation) {
                pass(() -> receiver.closed(node, incarnation));
            }
        };
        transport.start(
                new Context(context.cluster(), context.self(), context.incarnation(), context.codec(), breakable));
    }

    @Override
    public void send(NodeId to, Message message) {
        pass(() -> transport.send(to, message));
    }

    @Override
    public void peers(Map<NodeId, String> addresses) {
        transport.peers(addresses);
    }

    @Override
    public void belongsTo(long clusterId) {
        transport.belongsTo(clusterId);
    }

    @Override
    public void featureLevelIs(int level) {
        transport.featureLevelIs(level);
    }

    @Override
    public long maxMessageBytes() {
        return transport.maxMessageBytes();
    }

    @Override
    public synchronized void flush() {
        transport.flush();
    }

    @Override
    public void close() {
        transport.close();
    }
}
