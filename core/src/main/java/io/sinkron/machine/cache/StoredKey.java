package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.HeapSize;
import io.sinkron.machine.image.ImageList.ImageElement;
import io.sinkron.spi.MemoryValue;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** One key of a {@link MemoryTable}, with its value and its position in the {@link MemoryIndex}. Not thread-safe. */
@NullMarked
final class StoredKey extends ImageElement<StoredKey> {
    /** The heap bytes used by this object and by its entry in the table's map. */
    private static final int OVERHEAD_BYTES = HeapSize.ENTRY + HeapSize.OBJECT;

    /** The heap bytes used by a key's entry in the table's index of expiry times. */
    private static final int END_BYTES = HeapSize.ENTRY + HeapSize.OBJECT;

    final Bytes key;
    MemoryValue value = MemoryValue.ABSENT;

    /** The cluster time at which the value or its idempotency keys expire; 0 for never. */
    long endMillis;

    /**
     * The position in the eviction order. The more recently an entry was written or spared from eviction, the higher
     * its number.
     */
    long order;

    @Nullable
    StoredKey older;

    @Nullable
    StoredKey newer;

    StoredKey(Bytes key) {
        this.key = key;
    }

    long bytes() {
        return bytes(key, value) + (endMillis == 0 ? 0 : END_BYTES);
    }

    /** Returns the heap bytes used by a key with this value, not counting an entry in the index of expiry times. */
    static long bytes(Bytes key, MemoryValue value) {
        return OVERHEAD_BYTES + HeapSize.of(key) + value.heapBytes();
    }
}
