package io.sinkron.service.cache;

import io.sinkron.machine.cache.LineTable;
import io.sinkron.machine.cache.LineTable.Found;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * The maps in which a node's caches look up a line (the local copy of an entry) by the application's own key object, so
 * that a hit needn't encode the key. Thread-safe.
 *
 * <p>A line that leaves the {@link LineTable} stays in its map at first, because the node's thread must not run
 * application code such as a key's {@code hashCode}. Instead, readers sweep such lines from all maps whenever the
 * number of added keys reaches a quarter of the table's size. The maps therefore grow and shrink with the table, at an
 * amortized cost of a few checks per added key.
 */
@NullMarked
final class FoundLines {
    /** The minimum number of added keys between two sweeps. */
    private static final int MIN_ADDED = 16;

    private final LineTable table;
    private final List<Map<?, Found>> maps = new CopyOnWriteArrayList<>();
    private final AtomicInteger added = new AtomicInteger();

    FoundLines(LineTable table) {
        this.table = table;
    }

    /** Returns the map of a cache that is being opened. Add to it only with {@link #put}. */
    <K> Map<K, Found> open() {
        Map<K, Found> map = new ConcurrentHashMap<>();
        maps.add(map);
        return map;
    }

    /** Frees the map of a cache that is closed. */
    @SuppressWarnings("ReferenceEquality") // compared by identity, because the maps of two caches may be equal
    void close(Map<?, Found> map) {
        maps.removeIf(other -> other == map);
        map.clear();
    }

    /** Adds a key to a cache's map. This calls the key's {@code hashCode}, so it must not run on the node's thread. */
    <K> void put(Map<K, Found> map, K key, Found lines) {
        if (map.put(key, lines) != null) {
            return;
        }
        int count = added.incrementAndGet();
        if (count >= Math.max(MIN_ADDED, table.size() / 4) && added.compareAndSet(count, 0)) {
            maps.forEach(each -> each.values().removeIf(Found::hasLeft));
        }
    }
}
