package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Remembers keys that had been read before their copies were evicted from this member's local cache. Eviction from main
 * memory spares entries that were read recently. Without this record, a member with a small local cache would report an
 * entry as unused although it has just served it.
 *
 * <p>Only hash codes are kept, in {@value #SLOTS} slots, so a key may overwrite another or be mistaken for it. Either
 * error only changes the order of evictions. Not thread-safe.
 */
@NullMarked
final class EvictedReads {
    private static final int SLOT_BITS = 13;
    private static final int SLOTS = 1 << SLOT_BITS;
    /** 2³² divided by the golden ratio, which spreads similar keys over the slots. */
    private static final int SPREAD = 0x9E3779B9;

    private int @Nullable [] hashes;

    void add(Bytes key) {
        if (hashes == null) {
            hashes = new int[SLOTS];
        }
        hashes[slot(key)] = mark(key);
    }

    /** Removes a key, and returns whether it was present. */
    boolean take(Bytes key) {
        if (hashes == null || hashes[slot(key)] != mark(key)) {
            return false;
        }
        hashes[slot(key)] = 0;
        return true;
    }

    /** Returns the hash code to store for a key. It is never 0, because 0 denotes a free slot. */
    private static int mark(Bytes key) {
        return key.hashCode() == 0 ? 1 : key.hashCode();
    }

    private static int slot(Bytes key) {
        return (key.hashCode() * SPREAD) >>> (Integer.SIZE - SLOT_BITS);
    }
}
