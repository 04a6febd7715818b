package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.FeatureLevel;
import io.sinkron.common.Timers;
import io.sinkron.machine.cache.Context.Outbox.MemoryUse;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A home's writes to main memory that no call waits for: backed-up values that readers have got already. They gather
 * for a moment, so that many share one log entry. To the protocol this looks like a slow main memory: the writer and
 * its backup keep the value, and the transaction stays open and serves further readers.
 *
 * <p>No call waits for the timer (rule W2). The home {@linkplain #hurry hurries} a line when a request waits for it, or
 * when its writer sends a {@link CacheMessage.WriteBack}. That call waits for a write that could have begun earlier, so
 * the line's next values don't gather for a while. Machine only.
 */
@NullMarked
final class GatheredStores {
    /** How long a value waits at most; far less than {@link CacheOptions#RETRY_NANOS}. */
    static final long GATHER_NANOS = 50_000_000;

    /** The most values that wait. */
    static final int MAX_VALUES = 256;

    /** A larger value fills a log entry by itself, and its writer should not have to send it twice. */
    static final int MAX_VALUE_BYTES = 8 << 10;

    private static final int MAX_HURRIED = 4_096;

    private final Context context;
    /** A line has one value here at most, because its transaction lasts until the value is stored. */
    private final Map<Bytes, Store> waiting = new LinkedHashMap<>();
    /** The lines that were hurried within {@link CacheOptions#flushAgeNanos}. */
    private final Set<Bytes> hurried = new HashSet<>();

    private Timers.@Nullable Timer<Runnable> timer;

    private record Store(MemoryOp op, MemoryUse use) {}

    GatheredStores(Context context) {
        this.context = context;
    }

    /** Whether a home may let this value wait. A writer of release 0.1.0 would not ask it to hurry. */
    static boolean mayGather(Context context, MemoryValue value) {
        return context.level >= FeatureLevel.V2 && value.value().size() <= MAX_VALUE_BYTES;
    }

    /**
     * Writes a value to main memory. If it goes at once, the gathered values go with it.
     *
     * @param mayWait whether no call waits for it
     */
    void store(MemoryOp.PutIfNewer op, MemoryUse use, boolean mayWait) {
        boolean gathers = mayWait
                && mayGather(context, op.value())
                && waiting.size() < MAX_VALUES
                && !hurried.contains(op.key())
                && waiting.putIfAbsent(op.key(), new Store(op, use)) == null;
        if (!gathers) {
            flush();
            context.outbox.memory(op, use);
        } else if (timer == null) {
            timer = context.timers.schedule(context.now + GATHER_NANOS, this::flush);
        }
    }

    /** Writes the gathered values at once if this line's is among them. */
    void hurry(Bytes key) {
        if (!waiting.containsKey(key)) {
            return;
        }
        flush();
        if (hurried.isEmpty()) {
            context.timers.schedule(context.now + context.options.flushAgeNanos(), hurried::clear);
        }
        if (hurried.size() < MAX_HURRIED) {
            hurried.add(key);
        }
    }

    private void flush() {
        waiting.values().forEach(store -> context.outbox.memory(store.op(), store.use()));
        clear();
    }

    /** Drops the gathered values. In a new view, their writers or backups send them again. */
    void clear() {
        waiting.clear();
        context.timers.cancel(timer);
        timer = null;
    }
}
