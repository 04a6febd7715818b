package io.sinkron.examples.demo;

import io.sinkron.NodeId;
import io.sinkron.spi.ForwardingTransport;
import io.sinkron.spi.Message;
import io.sinkron.spi.Transport;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;

/** A transport whose messages can be dropped or held up, in both directions. Thread-safe. */
final class BreakableTransport extends ForwardingTransport {
    /** The most messages that are held up; more are dropped, as by a full socket. */
    private static final int MAX_HELD = 20_000;

    /** The treatment of messages. */
    enum State {
        RUNNING,
        ISOLATED,
        PAUSED
    }

    private final Queue<Runnable> held = new ArrayDeque<>();
    private State state = State.RUNNING;

    BreakableTransport(Transport transport) {
        super(transport);
    }

    synchronized State state() {
        return state;
    }

    /** Changes the treatment of later messages. Delayed messages are delivered when the node runs again. */
    synchronized void state(State next) {
        state = next;
        if (next == State.RUNNING) {
            held.forEach(Runnable::run);
            super.flush();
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
        super.start(new Context(context.cluster(), context.self(), context.incarnation(), context.codec(), breakable));
    }

    @Override
    public void send(NodeId to, Message message) {
        pass(() -> super.send(to, message));
    }

    @Override
    public synchronized void flush() {
        super.flush();
    }
}
