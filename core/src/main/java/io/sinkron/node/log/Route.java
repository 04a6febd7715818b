package io.sinkron.node.log;

import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.common.Command.CommandId;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The destination of commands at present. */
@NullMarked
public interface Route {
    /**
     * Proposes a command here if this node leads. Returns whether the log accepted it; empty if another node leads.
     */
    Optional<Boolean> proposeHere(Bytes command, long now);

    /** Returns the place of the command that {@link #proposeHere} has just accepted, for {@link #isUnderWay}. */
    default long place(CommandId command) {
        return 0;
    }

    /** Whether the command at this place is only slow, so that a repetition would fill the links for nothing. */
    default boolean isUnderWay(long place, long now) {
        return false;
    }

    /** Returns the limit because of which the log has just refused a proposal. */
    Refusal.Overloaded fullness();

    /** Returns how many bytes the queues, and the cache, of this node may have on their way through the log. */
    default long windowBytes() {
        return Long.MAX_VALUE;
    }

    /** Whether another node is known to lead. */
    boolean hasRemoteLeader();
}
