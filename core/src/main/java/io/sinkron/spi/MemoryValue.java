package io.sinkron.spi;

import io.sinkron.Bytes;
import io.sinkron.common.HeapSize;
import java.util.List;
import java.util.Objects;

/**
 * The value of one cache key as it travels and as main memory keeps it. A deleted key has a tombstone for a while, so that a late write-back cannot bring
 * it back.
 *
 * @param version grows with every write of the key, below 2^53; it leaps with every view, so that no two owners ever give
 *     one number to two values
 * @param deleted whether this is a tombstone
 * @param value the bytes; for a tombstone none, or a short note of a load that brought no value
 * @param expiresAtMillis when the value ends, in cluster time; 0 for never. For a tombstone: until when the key is claimed by a caller that loads
 *     it; to main memory that is a tombstone like any other
 * @param recent the last writes that came with an idempotency key, oldest first; a bounded list
 */
public record MemoryValue(long version, boolean deleted, Bytes value, long expiresAtMillis, List<RecentWrite> recent) {
    /** The most writes remembered for a key, of applications and of clients each. */
    public static final int MAX_RECENT = 16;

    /** The value of a key that was never written: version 0, absent. */
    public static final MemoryValue ABSENT = new MemoryValue(0, true, Bytes.EMPTY, 0, List.of());

    /** The note in the tombstone of an evicted entry. */
    public static final Bytes EVICTED = Bytes.utf8("e");

    /** Begins the keys that clients choose for their own repetitions. Alone it stands for those that are forgotten. */
    public static final String OF_CLIENT = "@";

    /**
     * The value of a key that main memory knows nothing of.
     *
     * @param version at least as high as any version that the key ever had
     * @return a tombstone of that version
     */
    public static MemoryValue absent(long version) {
        return version == 0 ? ABSENT : new MemoryValue(version, true, Bytes.EMPTY, 0, List.of());
    }

    /**
     * Returns the value of an absent key in a store that has, within the last minute, forgotten a
     * {@linkplain #isMarked marked} key before its time. It tells a client that its write may be among the forgotten.
     *
     * @param version at least as high as any version that the key ever had
     * @param forgottenVersion the highest version of such a key
     * @param atMillis when the last such key was forgotten
     * @return a tombstone of that version
     */
    public static MemoryValue absent(long version, long forgottenVersion, long atMillis) {
        return new MemoryValue(
                version,
                true,
                Bytes.EMPTY,
                0,
                List.of(new RecentWrite(OF_CLIENT, 0, forgottenVersion, false, atMillis)));
    }

    /** {@return whether this tombstone only keeps older values away: it is no claim, and has no application's idempotency key} */
    public boolean isDead() {
        return deleted && expiresAtMillis == 0 && recent.stream().allMatch(write -> write.key.startsWith(OF_CLIENT));
    }

    /** {@return whether a client may still look for its own write here} */
    public boolean isMarked() {
        return recent.stream().anyMatch(write -> write.key.startsWith(OF_CLIENT) && !write.key.equals(OF_CLIENT));
    }

    /** {@return whether this is the tombstone that an eviction has written} */
    public boolean isEvicted() {
        return deleted && expiresAtMillis == 0 && value.equals(EVICTED);
    }

    /** {@return an estimate of the heap that the value occupies, in bytes} */
    public long heapBytes() {
        long size = HeapSize.OBJECT + HeapSize.of(value);
        for (RecentWrite write : recent) {
            size += HeapSize.OBJECT + HeapSize.of(write.key);
        }
        return size;
    }

    /**
     * Makes an immutable copy of the list.
     *
     * @param version grows with every write of the key, below 2^53
     * @param deleted whether this is a tombstone
     * @param value the bytes
     * @param expiresAtMillis when the value ends, in cluster time
     * @param recent the last writes that came with an idempotency key, oldest first
     */
    public MemoryValue {
        Objects.requireNonNull(value, "value");
        recent = List.copyOf(recent);
    }

    /**
     * A write that may be repeated by its client.
     *
     * @param key the idempotency key
     * @param fingerprint a hash of the request
     * @param version the version in the answer to the write
     * @param deleted for a delete: whether there was something to delete
     * @param atMillis when it was done, in cluster time; forgotten after 5 minutes
     */
    public record RecentWrite(String key, long fingerprint, long version, boolean deleted, long atMillis) {}
}
