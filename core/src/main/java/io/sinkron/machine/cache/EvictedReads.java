package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which lines had been read when they left the table for want of room. Without it, a member with a small table
 * would call an entry unused that it served a moment ago, and main memory would evict it.
 *
 * <p>It keeps hash codes in {@value #SLOTS} slots, so a later key may take the place of an earlier one. A mistake in
 * either direction only changes the order of evictions. Machine only.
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

    /** Returns whether the key was added since the last such question. */
    boolean take(Bytes key) {
        if (hashes == null || hashes[slot(key)] != mark(key)) {
            return false;
        }
        hashes[slot(key)] = 0;
        return true;
    }

    /** Never 0, which stands for a free slot. */
    private static int mark(Bytes key) {
        return key.hashCode() == 0 ? 1 : key.hashCode();
    }

    private static int slot(Bytes key) {
        return (key.hashCode() * SPREAD) >>> (Integer.SIZE - SLOT_BITS);
    }
}
