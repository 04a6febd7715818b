package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.machine.cache.PendingCalls.PendingCall;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A queue of the calls that wait for room in a {@link Region} of the local cache. Its writes are also indexed by key,
 * so that the writes of one key can keep their order. Not thread-safe.
 */
@NullMarked
final class ParkedCalls extends PendingCall.Queue {
    private final Map<Bytes, Set<PendingCall>> writes = new HashMap<>();

    @Override
    void add(PendingCall call) {
        super.add(call);
        if (!call.isRead()) {
            writes.computeIfAbsent(call.request.key(), first -> new LinkedHashSet<>(2))
                    .add(call);
        }
    }

    @Override
    void remove(PendingCall call) {
        super.remove(call);
        writes.computeIfPresent(call.request.key(), (key, all) -> all.remove(call) && all.isEmpty() ? null : all);
    }

    boolean hasWrite(Bytes key) {
        return writes.containsKey(key);
    }

    /** Removes and returns the oldest write of a key; null if there is none. */
    @Nullable
    PendingCall pollWrite(Bytes key) {
        Set<PendingCall> all = writes.get(key);
        if (all == null) {
            return null;
        }
        PendingCall oldest = all.iterator().next();
        remove(oldest);
        return oldest;
    }
}
