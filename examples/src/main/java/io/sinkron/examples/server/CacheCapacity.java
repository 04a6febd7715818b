package io.sinkron.examples.server;

import org.jspecify.annotations.NullMarked;

/**
 * The limits of a server's local cache copies, which include those that it lends to its clients.
 *
 * @param entries the most keys
 * @param bytes the most bytes of keys and values
 */
@NullMarked
public record CacheCapacity(int entries, long bytes) {
    /** The capacity that the library gives a node in this JVM. */
    public static final CacheCapacity DEFAULT =
            new CacheCapacity(65_536, Math.min(256 << 20, Runtime.getRuntime().maxMemory() / 8));

    /** A member visits all lent keys when it stops, so the default doesn't grow with the heap forever. */
    private static final int MAX_FITTING_ENTRIES = 524_288;

    private static final long BASE_BYTES = 30 << 20;
    private static final int ENTRY_BYTES = 450;

    /** Returns the entries that fit beside a full state budget, by the manual's rule for a member's heap. */
    public static int fittingEntries(long heapBytes, long stateBudgetBytes, long cacheBytes) {
        long room = heapBytes / 3 * 2 - BASE_BYTES - stateBudgetBytes - cacheBytes / 2 * 3;
        return (int) Math.max(DEFAULT.entries, Math.min(MAX_FITTING_ENTRIES, room / ENTRY_BYTES));
    }
}
