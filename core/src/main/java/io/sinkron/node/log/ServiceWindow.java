package io.sinkron.node.log;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the bytes of commands that one service of a node (its queues or its cache) has in flight to the log. Further
 * commands wait here in FIFO order. Without this limit, a flood from one service would fill the link to the leader and
 * the leader's buffer of uncommitted entries, and the commands of other services would be delayed or dropped. The
 * waiting commands need no limit here, because each service bounds its own open commands. Uses no threads, clocks or
 * I/O.
 *
 * @param <T> the type of an open command
 */
@NullMarked
final class ServiceWindow<T> {
    private final ArrayDeque<T> waiting = new ArrayDeque<>();
    private final ToIntFunction<T> size;
    private final long maxBytes;
    private long bytes;

    /** @param maxBytes the limit of bytes in flight. A larger command is admitted when no other is in flight */
    ServiceWindow(long maxBytes, ToIntFunction<T> size) {
        this.maxBytes = maxBytes;
        this.size = size;
    }

    /** Queues a command until {@link #admit} finds room for it. */
    void add(T command) {
        waiting.add(command);
    }

    /** Whether there is a waiting command that {@link #admit} would send now. */
    boolean hasRoom() {
        return !waiting.isEmpty() && (bytes == 0 || bytes + size.applyAsInt(waiting.getFirst()) <= maxBytes);
    }

    /** Passes waiting commands to {@code send}, in order, as long as they fit into the limit. */
    void admit(Consumer<T> send) {
        while (hasRoom()) {
            T next = waiting.removeFirst();
            bytes += size.applyAsInt(next);
            send.accept(next);
        }
    }

    /** Stops counting the bytes of an admitted command, because it has ended. */
    void ended(T command) {
        bytes -= size.applyAsInt(command);
    }
}
