package io.sinkron.wire;

import io.sinkron.NodeId;
import io.sinkron.machine.cache.CacheMessage;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.machine.queue.QueueMessage;
import io.sinkron.spi.Message;
import org.jspecify.annotations.NullMarked;

/**
 * A message that a third member forwards, because the direct link between its sender and its receiver is broken.
 *
 * @param incarnation the number that distinguishes the sending process from earlier and later starts of the node
 *     {@code from}
 */
@NullMarked
public record Detour(NodeId from, long incarnation, NodeId to, Message message) implements Message {
    /** Throws {@link IllegalArgumentException} if the message must not be forwarded: see {@link #carries}. */
    public Detour {
        if (!carries(message)) {
            throw new IllegalArgumentException(
                    "a detour can't carry " + message.getClass().getSimpleName());
        }
    }

    /**
     * Whether a message may take a detour. Messages of queues and caches may, and so may those with which a stopping
     * member hands over its queues and keys. Votes, log entries, leases and keepalives may not, so a detour never
     * extends a lease or a leadership.
     */
    public static boolean carries(Message message) {
        return message instanceof CacheMessage
                || message instanceof QueueMessage
                || message instanceof ClusterMessage.StopRequest
                || message instanceof ClusterMessage.StopGranted;
    }

    @Override
    public Lane lane() {
        return message.lane();
    }
}
