package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.machine.cache.Context.Outbox.MemoryUse;
import io.sinkron.spi.MemoryOp;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * The dirty lines that a new view leaves on fewer than two of its owners. Their writer reports the view as installed
 * only when each is in main memory, or on two owners again. Otherwise the loss of one more member would lose the value, and
 * no view would notice, because each has lost only one.
 *
 * <p>There is no home until the view is active, so the values go directly to main memory, in the previous epoch. Machine
 * only.
 */
@NullMarked
final class ExposedLines {
    private final Context context;
    private final Map<Bytes, MemoryOp.PutIfNewer> saves = new HashMap<>();

    /** The lines whose save has not begun. */
    private final Set<Bytes> unsent = new HashSet<>();

    ExposedLines(Context context) {
        this.context = context;
    }

    boolean isEmpty() {
        return saves.isEmpty();
    }

    boolean contains(Line line) {
        return !saves.isEmpty() && saves.containsKey(line.key);
    }

    /** Makes the view wait for a line. */
    void add(Line line) {
        MemoryOp.PutIfNewer save = new MemoryOp.PutIfNewer(line.key, context.epoch() - 1, line.value);
        if (saves.putIfAbsent(line.key, save) == null) {
            unsent.add(line.key);
        }
    }

    /** Starts to save a line if it is exposed, unless that has begun. */
    void save(Line line) {
        MemoryOp.PutIfNewer save = saves.get(line.key);
        if (save != null && unsent.remove(line.key)) {
            context.outbox.memory(save, useOf(save));
        }
    }

    private static MemoryUse.Secure useOf(MemoryOp.PutIfNewer save) {
        return new MemoryUse.Secure(save.epoch(), save.key(), save.value().version());
    }

    /** Stops waiting for a line. The answer to its save is ignored, because the view may be active by then. */
    void remove(Line line) {
        if (!saves.isEmpty()) {
            saves.remove(line.key);
            unsent.remove(line.key);
        }
    }

    /** Ends a save that main memory has answered. Returns whether the view was still waiting for it. */
    boolean answered(MemoryUse.Secure use) {
        return isAwaited(use) && saves.remove(use.key()) != null;
    }

    private boolean isAwaited(MemoryUse.Secure use) {
        MemoryOp.PutIfNewer save = saves.get(use.key());
        return save != null && useOf(save).equals(use);
    }

    /** Repeats a save later, because main memory couldn't be reached. */
    void saveFailed(MemoryUse.Secure use) {
        context.timers.schedule(context.retryAt(), () -> {
            if (isAwaited(use)) {
                context.outbox.memory(saves.get(use.key()), use);
            }
        });
    }
}
