package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Frees the lines (local copies of keys) that no read can reach any more. These are <em>void</em> lines, which
 * {@link LineTable#voidAllBut} has invalidated in bulk, and the entries of a cache that was cleared. The work is done
 * in slices, so that a large table doesn't block the event loop. Not thread-safe.
 */
@NullMarked
final class LineSweeper {
    /** The maximum number of lines that one slice visits. */
    static final int SLICE = 4_096;

    private static final long PAUSE_NANOS = 1_000_000;

    private final Context context;
    private final LineTable lines;
    private final Capacity capacity;
    private final LineRequests requests;
    private final Consumer<Line> release;

    /** The cleared caches that have yet to be searched for entries, by name. */
    private final Map<String, Walk> waiting = new LinkedHashMap<>();

    private @Nullable Walk walk;
    private boolean isScheduled;

    /** A search for a cache's entries, among the lines that have not been used since {@link #empty} was called. */
    private record Walk(String cache, Region<Line> region, long lastUse) {}

    /** @param release removes an evictable line from the table */
    LineSweeper(Context context, LineTable lines, Capacity capacity, LineRequests requests, Consumer<Line> release) {
        this.context = context;
        this.lines = lines;
        this.capacity = capacity;
        this.requests = requests;
        this.release = release;
    }

    /**
     * Invalidates all lines that have no work in progress, and starts to free them. The caller must already have dealt
     * with the copies lent to clients, and hidden the values of the remaining lines from readers.
     */
    void voidIdleLines() {
        lines.voidAllBut(requests.busy());
        sweep();
    }

    /**
     * Starts to free the lines of a cache's entries, given the key of its {@link CacheDescriptor}. Called when the
     * descriptor is about to change, as it does when the cache is cleared or destroyed. The freed lines don't count as
     * evictions.
     */
    void empty(Bytes descriptor) {
        String cache = CacheKeys.region(descriptor);
        waiting.put(cache, new Walk(cache, capacity.regionOf(descriptor), capacity.uses()));
        if (!isScheduled) {
            sweep();
        }
        if (isScheduled) {
            // The sweep needs further slices. Visit the lines with outstanding work now, so that the write-back of the
            // cache's unsaved values starts without that delay.
            List.copyOf(requests.busy()).forEach(line -> releaseIfOf(cache, line));
        }
    }

    private void sweep() {
        int left = SLICE - capacity.discardVoid(capacity.unnamed(), SLICE);
        for (Region<Line> region : capacity.named().values()) {
            left -= capacity.discardVoid(region, left);
        }
        for (; left > 0 && (walk != null || !waiting.isEmpty()); left--) {
            step();
        }
        if (left == 0 && !isScheduled) {
            isScheduled = true;
            later(() -> {
                isScheduled = false;
                sweep();
            });
        }
    }

    private void step() {
        Walk present = walk;
        if (present == null) {
            present = waiting.values().iterator().next();
            waiting.remove(present.cache);
            present.region.recency.cursor = present.region.recency.coldest();
        }
        Line line = present.region.recency.cursor;
        if (line == null || line.lastUse > present.lastUse) {
            walk = null;
        } else {
            walk = present;
            present.region.recency.cursor = line.warmer;
            releaseIfOf(present.cache, line);
        }
    }

    private void releaseIfOf(String cache, Line line) {
        if (line.isEvictable()
                && !CacheKeys.isGenerationKey(line.key)
                && CacheKeys.region(line.key).equals(cache)) {
            release.accept(line);
        }
    }

    /** Runs a step after a short pause, so that the event loop can handle other events first. */
    void later(Runnable step) {
        context.timers.schedule(context.now + PAUSE_NANOS, step);
    }
}
