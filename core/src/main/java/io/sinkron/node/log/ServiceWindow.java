package io.sinkron.node.log;

import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the bytes that one service of a node has on their way through the log. Further commands wait here, in their
 * order. Otherwise a flood of one service would fill the link to the leader and the leader's uncommitted entries, where
 * the commands of the other services are dropped or wait behind it. The services bound their own open commands. Pure.
 *
 * @param <T> an open command
 */
@NullMarked
final class ServiceWindow<T> {
    private final ArrayDeque<T> waiting = new ArrayDeque<>();
    private final ToIntFunction<T> size;
    private final long maxBytes;
    private long bytes;

    /** @param maxBytes the window's size. A longer command passes alone */
    ServiceWindow(long maxBytes, ToIntFunction<T> size) {
        this.maxBytes = maxBytes;
        this.size = size;
    }

    /** Takes a command, which waits for {@link #admit}. */
    void add(T command) {
        waiting.add(command);
    }

    /** Whether the first waiting command fits. */
    boolean hasRoom() {
        return !waiting.isEmpty() && (bytes == 0 || bytes + size.applyAsInt(waiting.getFirst()) <= maxBytes);
    }

    /** Lets the waiting commands in that fit. */
    void admit(Consumer<T> send) {
        while (hasRoom()) {
            T next = waiting.removeFirst();
            bytes += size.applyAsInt(next);
            send.accept(next);
        }
    }

    /** Frees the room of a command that was let in and has ended. */
    void ended(T command) {
        bytes -= size.applyAsInt(command);
    }
}
