package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.Bytes;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Simulates the Redis key {@code memory:waiting}, which holds the versions of removed and expiring cache keys. These
 * versions reject late writes of older values after the simulated store's {@link MemoryTable} has forgotten the keys. A
 * version is kept until the <em>horizon</em> reaches it: the version up to which all members have saved their writes.
 * Not thread-safe.
 */
@NullMarked
final class WaitingVersions {
    private static final long VERSION_BYTES = 100;

    private final Map<Bytes, Long> versions = new TreeMap<>();

    /** Applies an operation to the table, unless it writes a value that is older than the version kept for its key. */
    MemoryAnswer apply(MemoryOp operation, MemoryTable table) {
        if (!(operation instanceof MemoryOp.PutIfNewer put)) {
            return table.apply(operation);
        }
        MemoryValue value = put.value();
        long waiting = versions.getOrDefault(put.key(), 0L);
        if (value.version() < waiting) {
            return table.read(List.of(new MemoryOp.GetFenced(put.key(), put.epoch())))
                    .map(answers -> answers.get(0))
                    .filter(MemoryAnswer.Fenced.class::isInstance)
                    .orElse(new MemoryAnswer.Stored(waiting));
        }
        long changes = table.changes();
        MemoryAnswer answer = table.apply(put);
        if (table.changes() != changes && (value.deleted() || value.expiresAtMillis() != 0)) {
            versions.put(put.key(), value.version());
        }
        return answer;
    }

    void forgetUpTo(long horizon) {
        versions.values().removeIf(version -> version <= horizon);
    }

    long bytes() {
        return versions.size() * VERSION_BYTES;
    }

    WaitingVersions copy() {
        WaitingVersions copy = new WaitingVersions();
        copy.versions.putAll(versions);
        return copy;
    }
}
