package io.sinkron.machine.image;

import io.sinkron.machine.image.ImageList.ImageElement;
import java.util.HashMap;
import java.util.function.Consumer;
import java.util.function.ToLongBiFunction;

/**
 * The first answers of requests that may be repeated, by their keys. The oldest are forgotten first: a queue bounds
 * their age, and a session their number. Times never decrease, so each operation costs O(1) an entry. An expired entry
 * is never returned, even before it is removed. Part of the replicated state; not thread-safe.
 *
 * @param <K> the keys
 * @param <V> the answers
 */
public final class IdempotencyMemory<K, V> {

    /** The lifetime of entries that never expire. */
    public static final long FOREVER = Long.MAX_VALUE;

    /** An answer and the time at which it was stored. */
    public static final class Entry<K, V> extends ImageElement<Entry<K, V>> {
        public final K name;
        public final V value;
        public final long sinceMillis;

        private Entry(K name, V value, long sinceMillis) {
            this.name = name;
            this.value = value;
            this.sinceMillis = sinceMillis;
        }
    }

    private final HashMap<K, Entry<K, V>> entries = new HashMap<>();
    private final ImageList<Entry<K, V>> inOrder;
    private final long lifetimeMillis;
    private final ToLongBiFunction<K, V> heapBytes;
    private long bytes;

    /**
     * Creates an empty memory.
     *
     * @param heapBytes returns the heap that a whole entry occupies
     * @param writer writes an entry to the open image of the walk
     */
    public IdempotencyMemory(
            long lifetimeMillis, ToLongBiFunction<K, V> heapBytes, ImageWalk walk, Consumer<Entry<K, V>> writer) {
        this.lifetimeMillis = lifetimeMillis;
        this.heapBytes = heapBytes;
        this.inOrder = new ImageList<>(walk, writer);
    }

    /** Returns the heap that all entries occupy. */
    public long bytes() {
        return bytes;
    }

    /** Returns the answer; null if there is none or it has expired. */
    public V get(K name, long now) {
        Entry<K, V> entry = entries.get(name);
        return entry == null || isOver(entry, now) ? null : entry.value;
    }

    /** Adds an answer as the newest one. */
    public void put(K name, V value, long now) {
        load(name, value, now, inOrder.nextNumber());
    }

    /** Restores an entry of an image. Call {@link #sort} after the last one. */
    public void load(K name, V value, long sinceMillis, long number) {
        Entry<K, V> entry = new Entry<>(name, value, sinceMillis);
        unlink(entries.put(name, entry));
        inOrder.add(entry, number);
        bytes += heapBytes.applyAsLong(name, value);
    }

    /** Restores the order of the entries of an image. */
    public void sort() {
        inOrder.sort();
    }

    /** Removes an entry, if it is there. */
    public void forget(K name) {
        unlink(entries.remove(name));
    }

    private void unlink(Entry<K, V> gone) {
        if (gone != null) {
            inOrder.remove(gone);
            bytes -= heapBytes.applyAsLong(gone.name, gone.value);
        }
    }

    /** Removes the oldest entries beyond this number. */
    public void trim(int most) {
        while (entries.size() > most) {
            forget(inOrder.first().name);
        }
    }

    /** Removes expired entries, up to the limit. */
    public void prune(long now, int limit) {
        for (int i = 0; i < limit && hasOver(now); i++) {
            forget(inOrder.first().name);
        }
    }

    /** Whether {@link #prune} would remove an entry. */
    public boolean hasOver(long now) {
        return !inOrder.isEmpty() && isOver(inOrder.first(), now);
    }

    /** Removes all entries. */
    public void clear() {
        entries.clear();
        inOrder.clear();
        bytes = 0;
    }

    /** Returns the entries, oldest first. */
    public ImageList<Entry<K, V>> all() {
        return inOrder;
    }

    private boolean isOver(Entry<K, V> entry, long now) {
        return now - entry.sinceMillis >= lifetimeMillis;
    }
}
