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
 * Tracks the unsaved values that a change of the view (the set of members that serve keys) leaves on fewer than two
 * serving members. A line (this member's copy of a key) with such a value is <em>exposed</em>. This member confirms the
 * new view only when each exposed value is in main memory, or on two serving members again. Otherwise the failure of
 * one more member would lose the value unnoticed, because the cluster suspects a loss only when two members leave in
 * the same change of the view.
 *
 * <p>Values are normally saved through the member that is their key's home, but keys have no home until the new view is
 * active. These values therefore go directly to main memory, with the epoch of the previous view. Not thread-safe.
 */
@NullMarked
final class ExposedLines {
    private final Context context;
    private final Map<Bytes, MemoryOp.PutIfNewer> saves = new HashMap<>();

    /** The keys of the exposed lines that have not been sent to main memory yet. */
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

    /** Records a line as exposed, which delays this member's confirmation of the new view. */
    void add(Line line) {
        MemoryOp.PutIfNewer save = new MemoryOp.PutIfNewer(line.key, context.epoch() - 1, line.value);
        if (saves.putIfAbsent(line.key, save) == null) {
            unsent.add(line.key);
        }
    }

    /** Sends an exposed line's value to main memory, unless it has been sent already. Ignores other lines. */
    void save(Line line) {
        MemoryOp.PutIfNewer save = saves.get(line.key);
        if (save != null && unsent.remove(line.key)) {
            context.outbox.memory(save, useOf(save));
        }
    }

    private static MemoryUse.Secure useOf(MemoryOp.PutIfNewer save) {
        return new MemoryUse.Secure(save.epoch(), save.key(), save.value().version());
    }

    /**
     * Stops treating a line as exposed. A later answer to its save is ignored, because the new view may be active by
     * then.
     */
    void remove(Line line) {
        if (!saves.isEmpty()) {
            saves.remove(line.key);
            unsent.remove(line.key);
        }
    }

    /** Handles main memory's answer to a save. Returns whether that save was still delaying the new view. */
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
