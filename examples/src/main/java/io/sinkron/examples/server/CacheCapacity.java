package io.sinkron.examples.server;

import org.jspecify.annotations.NullMarked;

/**
 * The limits of a server's local cache copies. The copies that its clients hold count too, because the server keeps a
 * copy of each of those entries.
 *
 * @param entries the maximum number of keys
 * @param bytes the maximum total size of the keys and values
 */
@NullMarked
public record CacheCapacity(int entries, long bytes) {
    /** The library's default capacity for a node in this JVM. */
    public static final CacheCapacity DEFAULT =
            new CacheCapacity(65_536, Math.min(256 << 20, Runtime.getRuntime().maxMemory() / 8));

    /**
     * The upper limit for {@link #fittingEntries}. A stopping member has to visit every key that its clients have
     * copied, so the number must not grow without bound with the heap.
     */
    private static final int MAX_FITTING_ENTRIES = 524_288;

    private static final long BASE_BYTES = 30 << 20;
    private static final int ENTRY_BYTES = 450;

    /**
     * Returns how many entries fit into the heap next to a full replicated state, by the manual's formula for sizing a
     * member's heap. The result is kept between the default number and {@link #MAX_FITTING_ENTRIES}.
     */
    public static int fittingEntries(long heapBytes, long stateBudgetBytes, long cacheBytes) {
        long room = heapBytes / 3 * 2 - BASE_BYTES - stateBudgetBytes - cacheBytes / 2 * 3;
        return (int) Math.max(DEFAULT.entries, Math.min(MAX_FITTING_ENTRIES, room / ENTRY_BYTES));
    }
}
