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
 * The maps in which the caches of a node find a line by the application's own key, so that a hit needn't encode the key.
 *
 * <p>A line that leaves the table stays in its map at first, because the node's thread must not call a key's
 * {@code hashCode}. Readers remove such lines from all maps, whenever they have added one key for every four lines of
 * the table. So the maps grow and shrink with the table, and each added key pays for a few checks. Thread-safe.
 */
@NullMarked
final class FoundLines {
    /** The least number of added keys between two searches. */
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
    @SuppressWarnings("ReferenceEquality") // the maps of two caches may be equal
    void close(Map<?, Found> map) {
        maps.removeIf(other -> other == map);
        map.clear();
    }

    /** Adds a key to a cache's map. Only for threads of the application. */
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
