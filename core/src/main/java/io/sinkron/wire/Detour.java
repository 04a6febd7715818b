package io.sinkron.wire;

import io.sinkron.NodeId;
import io.sinkron.machine.cache.CacheMessage;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.machine.queue.QueueMessage;
import io.sinkron.spi.Message;
import org.jspecify.annotations.NullMarked;

/**
 * A message that travels through a third member, because the link between its two ends is broken. Feature level 6.
 *
 * @param incarnation the start of {@code from} that sent the message
 */
@NullMarked
public record Detour(NodeId from, long incarnation, NodeId to, Message message) implements Message {
    /** Rejects a message that must travel directly. */
    public Detour {
        if (!carries(message)) {
            throw new IllegalArgumentException(
                    "a detour can't carry " + message.getClass().getSimpleName());
        }
    }

    /**
     * Whether a message may take a detour: those of queues and caches do, and those that hand them over at a stop.
     * Votes, entries, leases and keepalives don't, so a detour never extends a lease or a leadership.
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
