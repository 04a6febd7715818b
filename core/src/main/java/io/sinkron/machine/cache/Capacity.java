package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.Line.ControllerState;
import io.sinkron.machine.cache.Line.Work;
import io.sinkron.machine.cache.PendingCalls.PendingCall;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The capacity of the table and of its regions, and the choice of the next victim: the least recently used line, exact
 * for the machine's own uses and all drained touches. Counts every line in the table, including those being loaded or
 * evicted.
 *
 * <p>The victim of a full region is its own coldest line. If the whole table is full but the region isn't, the victim
 * is the coldest line of all regions, as in a single LRU list. So an unused cache gives up its places to a used one,
 * while a used cache keeps its own as long as it is used often enough compared with the others' misses. Limits protect
 * a cache further. Each line has the number of its last use, so the coldest line of all is the least of the regions'
 * coldest: O(regions) for a victim of a full table, O(1) for everything else. Machine only.
 */
final class Capacity {
    private final Context context;
    private final LineTable lines;
    private final Region<Line> unnamed;
    private final Map<String, Region<Line>> named = new LinkedHashMap<>();
    /** The regions with waiting calls, the next one first. */
    private final ArrayDeque<Region<Line>> awaited = new ArrayDeque<>();
    /** The regions that may exceed their limits. */
    private final Set<Region<Line>> over = new LinkedHashSet<>();

    /** The shared copies that were granted before main memory had their values. */
    final Set<Line> unstored = new LinkedHashSet<>();

    private long uses;
    private long bytes;
    private int evicting;
    private long evictingBytes;

    Capacity(Context context, LineTable lines) {
        this.context = context;
        this.lines = lines;
        this.unnamed = new Region<>("", lines.unnamed(), context.options.maxEntries(), context.options.maxBytes());
    }

    /** Returns the region of a key's line. */
    Region<Line> regionOf(Bytes key) {
        Region<Line> region = named.isEmpty() ? null : named.get(CacheKeys.region(key));
        return region == null ? unnamed : region;
    }

    /** Returns the regions of named caches, by name. */
    Map<String, Region<Line>> named() {
        return named;
    }

    Region<Line> unnamed() {
        return unnamed;
    }

    boolean isFull() {
        return lines.size() >= context.options.maxEntries();
    }

    /** Whether the table exceeds its byte limit, not counting lines being evicted. */
    boolean isOverweight() {
        return bytes - evictingBytes > context.options.maxBytes();
    }

    /**
     * Returns the next victim of a full region that needs {@code wanted} places. Returns null if enough of its lines
     * are being evicted, or if no line can leave at present: all are pinned, or too many dirty lines are being evicted.
     */
    Line victim(Region<Line> region, int wanted) {
        int atOnce = region.maxEvicting(context.options.maxEvictingPercent());
        return region.evicting() >= wanted ? null : allowed(region.recency.coldest(), region.evicting() < atOnce);
    }

    /** As {@link #victim(Region, int)}, for all regions. */
    Line victim(int wanted) {
        if (evicting >= wanted) {
            return null;
        }
        Line coldest = unnamed.recency.coldest();
        for (Region<Line> region : named.values()) {
            Line line = region.recency.coldest();
            if (line != null && (coldest == null || line.lastUse < coldest.lastUse)) {
                coldest = line;
            }
        }
        return allowed(coldest, true);
    }

    private Line allowed(Line victim, boolean mayBeDirty) {
        boolean isDirty = victim != null && victim.state.isDirty();
        return isDirty && !(mayBeDirty && evicting < context.options.maxEvicting()) ? null : victim;
    }

    void touch(Line line) {
        if (line.isLinked && !lines.isVoid(line)) {
            line.lastUse = ++uses;
            line.region.recency.touch(line);
        }
    }

    /** Returns a number that grows with each use of a line. */
    long uses() {
        return uses;
    }

    void drainTouches() {
        lines.drainTouches(this::touch);
    }

    /** Counts a read of a line. */
    void read(Line line) {
        touch(line);
        if (line.visible != null && !line.visible.deleted()) {
            line.markUsed();
        }
    }

    /** Queues a call that waits for room in a region. */
    void park(Region<Line> region, PendingCall call) {
        region.parked.add(call);
        if (!region.isAwaited) {
            region.isAwaited = true;
            awaited.add(region);
        }
    }

    boolean isParked(PendingCall call) {
        return call.queue == regionOf(call.request.key()).parked;
    }

    /** Returns the number of calls that wait for room. */
    int parked() {
        int parked = 0;
        for (Region<Line> region : awaited) {
            parked += region.parked.size();
        }
        return parked;
    }

    /** Returns the number of regions with waiting calls. */
    int awaited() {
        return awaited.size();
    }

    /** Moves a line to another region, in its present state. */
    void move(Line line, Region<Line> to) {
        Region<Line> from = line.region;
        boolean wasLinked = line.isLinked;
        int evictingLines = line.hasWork() && line.work().isEvicting ? 1 : 0;
        if (wasLinked) {
            from.recency.remove(line);
            to.recency.add(line);
        }
        from.countEvicting(-evictingLines, -evictingLines * line.countedBytes);
        to.countEvicting(evictingLines, evictingLines * line.countedBytes);
        from.count(-1, -line.countedBytes);
        to.count(1, line.countedBytes);
        line.region = to;
        line.counters = to.counters;
    }

    /**
     * Returns the next region with waiting calls, and puts it behind the others. Returns null if no call waits for it
     * any more.
     */
    Region<Line> nextAwaited() {
        Region<Line> region = awaited.poll();
        if (region.parked.isEmpty()) {
            region.isAwaited = false;
            return null;
        }
        awaited.add(region);
        return region;
    }

    /** Takes the regions that may exceed their limits; {@link #check} adds those again that still do. */
    List<Region<Line>> takeOver() {
        if (over.isEmpty()) {
            return List.of();
        }
        List<Region<Line>> taken = List.copyOf(over);
        over.clear();
        return taken;
    }

    /** Marks a region that exceeds its limits, to be trimmed when the turn ends. */
    void check(Region<Line> region) {
        if (region.isOver()) {
            over.add(region);
        }
    }

    void startedEviction(Line line) {
        line.work().isEvicting = true;
        countEvicting(line, 1);
    }

    private void countEvicting(Line line, int sign) {
        evicting += sign;
        evictingBytes += sign * line.countedBytes;
        line.region.countEvicting(sign, sign * line.countedBytes);
    }

    /** Adds a new line to a region. */
    void add(Line line, Region<Line> region) {
        Line old = lines.voidLines() == 0 ? null : lines.occupant(line.key);
        if (old != null) {
            discard(old);
        }
        line.region = region;
        line.counters = region.counters;
        region.count(1, 0);
        lines.add(line);
    }

    /** Removes a void line. That is no event of the protocol, because the line has no work and no loans. */
    void discard(Line line) {
        lines.shelve(line);
        line.clear();
        update(line);
        line.publish();
    }

    /** Removes at most so many void lines of a region, and returns their number. They are its coldest. */
    int discardVoid(Region<Line> region, int most) {
        int count = 0;
        for (; count < most && region.recency.coldest() != null && lines.isVoid(region.recency.coldest()); count++) {
            discard(region.recency.coldest());
        }
        return count;
    }

    /** Updates the counts and the recency list after a change of the line. An idle line in I leaves the table. */
    void update(Line line) {
        Work work = line.workOrNull();
        if (work != null && work.isEvicting && line.state != ControllerState.MI_A) {
            work.isEvicting = false;
            countEvicting(line, -1);
        }
        if (!line.isStored && (line.state == ControllerState.S || line.state == ControllerState.SM_A)) {
            unstored.add(line);
        } else if (!line.isStored) {
            unstored.remove(line);
        }
        boolean shouldLink = line.isEvictable();
        if (shouldLink && !line.isLinked) {
            line.lastUse = ++uses;
            line.region.recency.add(line);
        } else if (!shouldLink && line.isLinked) {
            line.region.recency.remove(line);
        }
        boolean leaves = line.state == ControllerState.I && (work == null || work.isIdle());
        long now = leaves ? 0 : line.bytes();
        bytes += now - line.countedBytes;
        line.region.count(leaves ? -1 : 0, now - line.countedBytes);
        line.countedBytes = now;
        check(line.region);
        if (leaves) {
            lines.remove(line);
        }
    }
}
