package io.sinkron.machine.lock;

import io.sinkron.common.Command.CommandBody;
import org.jspecify.annotations.NullMarked;

/**
 * A read of up to {@code limit} sessions whose ids sort after {@code after}. It is never sent over the network: a
 * member answers it from its own table, and a client asks its member for all sessions instead.
 */
@NullMarked
public record SessionPageRead(String after, int limit) implements CommandBody {
    @Override
    public boolean isRead() {
        return true;
    }
}
