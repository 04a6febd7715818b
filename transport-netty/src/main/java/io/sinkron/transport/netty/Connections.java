package io.sinkron.transport.netty;

import io.netty.channel.EventLoop;
import io.sinkron.spi.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** The state that all of a transport's client connections share, in a client or in a member. Thread-safe. */
@NullMarked
final class Connections {
    /** The most client connections of one transport. Connections between members don't count. */
    static final int MAX = 10_000;

    /**
     * The lowest limit on a connection's buffered bytes, in frames of the maximum size. It allows one frame in each
     * direction, plus spare room because the receive buffer can grow larger than the frame that it holds.
     */
    private static final int MIN_FRAMES = 4;

    private final Sockets sockets;
    private final Connection.Context context;
    private final Backlog backlog;
    private final Set<EventLoop> haveReceived = ConcurrentHashMap.newKeySet();
    private final SilentAddresses silent = new SilentAddresses();
    private volatile boolean isStopped;

    Connections(Sockets sockets, Connection.Context context) {
        this.sockets = sockets;
        this.context = context;
        NettyTransportOptions options = sockets.options();
        backlog = new Backlog(
                Math.max(options.outboundBytes().data(), (long) MIN_FRAMES * options.maxFrameBytes()),
                System::nanoTime);
    }

    Sockets sockets() {
        return sockets;
    }

    Connection.Context context() {
        return context;
    }

    SilentAddresses silent() {
        return silent;
    }

    Backlog backlog() {
        return backlog;
    }

    /** Calls the listener, unless the transport is closed. Returns false if the listener has thrown. */
    boolean tell(Consumer<Connection.Listener> event) {
        try {
            if (!isStopped) {
                event.accept(context.listener());
            }
            return true;
        } catch (RuntimeException e) {
            sockets.log()
                    .error(
                            "internal error in Sinkron while handling a client connection; please report it with this stack trace",
                            e);
            return false;
        }
    }

    /** Schedules one call of the listener's {@code receivedAll} for when this event loop has read all ready sockets. */
    void received(EventLoop loop) {
        if (haveReceived.add(loop)) {
            loop.execute(() -> {
                haveReceived.remove(loop);
                tell(Connection.Listener::receivedAll);
            });
        }
    }

    /** Stops all further calls of the listener. */
    void stop() {
        isStopped = true;
    }
}
