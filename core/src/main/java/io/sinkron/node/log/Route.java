package io.sinkron.node.log;

import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.common.Command.CommandId;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The path by which a node's commands reach the replicated log: a member uses Raft, and a client uses its connection to
 * a member.
 */
@NullMarked
public interface Route {
    /**
     * Proposes a command if this node can do so itself, as the leader or as a connected client. Returns whether the
     * command was accepted, or empty if this node can't propose it at present.
     */
    Optional<Boolean> proposeHere(Bytes command, long now);

    /**
     * Returns the position of the command that {@link #proposeHere} has just accepted, such as its log index. The
     * caller passes it to {@link #isUnderWay} later.
     */
    default long place(CommandId command) {
        return 0;
    }

    /**
     * Whether the command at this {@link #place} is still making progress, so that resending it would only waste
     * bandwidth.
     */
    default boolean isUnderWay(long place, long now) {
        return false;
    }

    /** Returns the refusal for a proposal that the log has just rejected. It names the limit that was reached. */
    Refusal.Overloaded fullness();

    /**
     * Returns how many bytes of commands this node's queues may have in flight to the log. The same limit applies
     * separately to its cache.
     */
    default long windowBytes() {
        return Long.MAX_VALUE;
    }

    /** Whether this node knows of another node that is the leader, and can forward commands to it. */
    boolean hasRemoteLeader();
}
