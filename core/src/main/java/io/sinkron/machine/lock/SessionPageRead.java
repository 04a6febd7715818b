package io.sinkron.machine.lock;

import io.sinkron.common.Command.CommandBody;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the first sessions after an id. It has no wire form: a member answers it from its own table, and a client asks
 * its member for all sessions instead.
 */
@NullMarked
public record SessionPageRead(String after, int limit) implements CommandBody {
    @Override
    public boolean isRead() {
        return true;
    }
}
