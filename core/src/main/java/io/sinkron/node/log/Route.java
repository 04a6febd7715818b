package io.sinkron.node.log;

import io.sinkron.Bytes;
import io.sinkron.Refusal;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The destination of commands at present. */
@NullMarked
public interface Route {
    /**
     * Proposes a command here if this node leads. Returns whether the log accepted it; empty if another node leads.
     */
    Optional<Boolean> proposeHere(Bytes command, long now);

    /** Returns the limit because of which the log has just refused a proposal. */
    Refusal.Overloaded fullness();

    /** Returns how many bytes the queues, and the cache, of this node may have on their way through the log. */
    default long windowBytes() {
        return Long.MAX_VALUE;
    }

    /** Whether another node is known to lead. */
    boolean hasRemoteLeader();
}
