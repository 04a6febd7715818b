package io.sinkron.node.log;

import io.sinkron.common.Command.CommandId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers the commands that this leader has appended in its term and not yet committed, so that it can ignore
 * duplicates. Nodes resend their commands while commits are slow. Appending each duplicate would be safe, but could
 * make the backlog grow faster than it drains. Uses no threads, clocks or I/O.
 */
@NullMarked
final class UncommittedCommands {
    /** The most commands that are remembered. Duplicates of any further commands are appended to the log again. */
    private static final int MAX_COMMANDS = 16_384;

    /** The log index of each command, in ascending order. */
    private final Map<CommandId, Long> indexes = new LinkedHashMap<>();

    void add(CommandId command, long index) {
        if (indexes.size() < MAX_COMMANDS) {
            indexes.put(command, index);
        }
    }

    boolean contains(CommandId command) {
        return indexes.containsKey(command);
    }

    void committed(long commitIndex) {
        Iterator<Long> oldest = indexes.values().iterator();
        while (oldest.hasNext() && oldest.next() <= commitIndex) {
            oldest.remove();
        }
    }

    void clear() {
        indexes.clear();
    }
}
