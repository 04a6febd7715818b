package io.sinkron.machine.cache;

import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers, by the hash of each key, the last version that a node has reported to its cache listeners, so that the
 * node can drop changes that arrive out of order.
 *
 * <p>New versions go into the young table. When that is full, it replaces the old table, whose contents are forgotten.
 * The most recent {@value #KEYS} keys are therefore always known. Each table takes 1 MiB from its first use on. Not
 * thread-safe.
 */
@NullMarked
final class ToldVersions {
    /** The number of keys that one table holds. */
    static final int KEYS = 32_768;

    private final int maxKeys;

    /**
     * A hash table with open addressing, at most half full. Each slot consists of two elements, a key's hash and its
     * version; version 0 marks a free slot.
     */
    private long[] young = {};

    private long[] old = {};
    private int youngKeys;

    ToldVersions(int maxKeys) {
        this.maxKeys = maxKeys;
    }

    /** Returns the last version of a key; 0 if it is unknown. */
    long get(long hash) {
        long version = young.length == 0 ? 0 : young[slot(young, hash) + 1];
        return version != 0 || old.length == 0 ? version : old[slot(old, hash) + 1];
    }

    /**
     * Stores a version, which must be positive. Returns true if the young table had no room for it, and therefore
     * replaced the old table.
     */
    boolean put(long hash, long version) {
        boolean isFull = youngKeys == maxKeys && young[slot(young, hash) + 1] == 0;
        if (isFull) {
            long[] forgotten = old;
            Arrays.fill(forgotten, 0);
            old = young;
            young = forgotten;
            youngKeys = 0;
        }
        if (young.length == 0) {
            young = new long[4 * maxKeys];
        }
        int slot = slot(young, hash);
        youngKeys += young[slot + 1] == 0 ? 1 : 0;
        young[slot] = hash;
        young[slot + 1] = version;
        return isFull;
    }

    private static int slot(long[] table, long hash) {
        int slot = 2 * Math.floorMod(hash, table.length / 2);
        while (table[slot + 1] != 0 && table[slot] != hash) {
            slot = (slot + 2) % table.length;
        }
        return slot;
    }
}
