package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheRequest.CacheRegion;
import io.sinkron.machine.cache.CacheStats.Counters;
import io.sinkron.machine.cache.Line.ControllerState;
import io.sinkron.machine.cache.PendingCalls.PendingCall;
import java.util.ArrayList;
import java.util.List;

/**
 * Admits lines to the table and evicts them, coldest first. An eviction is an event of the line's state machine: a
 * clean line becomes I and leaves, a dirty one stays in MI_A until main memory has it (rule P4).
 *
 * <p>It also declares and removes the regions of named caches. Existing lines of a cache move to its new region. When a
 * region is removed, its lines leave. Lines that can't leave at once, because they are dirty or requested, move to the
 * unnamed region until then. Machine only.
 */
final class Evictor {
    final LineSweeper sweeper;

    private final Context context;
    private final LineTable lines;
    private final DirtyLines dirty;
    private final Capacity capacity;
    private final LineRequests requests;
    private final EvictedReads reads = new EvictedReads();

    Evictor(Context context, LineTable lines, DirtyLines dirty, Capacity capacity, LineRequests requests) {
        this.context = context;
        this.lines = lines;
        this.dirty = dirty;
        this.capacity = capacity;
        this.requests = requests;
        this.sweeper = new LineSweeper(context, lines, capacity, requests, this::release);
    }

    /** Returns the line of a call, a new one if necessary; null if there is no room, so that the call waits for it. */
    Line admit(PendingCall call) {
        Bytes key = call.request.key();
        Line line = lines.get(key);
        if (line != null) {
            return line;
        }
        Region<Line> region = capacity.regionOf(key);
        // A line that only comes to be evicted from main memory doesn't take the place of its cache's copies.
        // But it must not open ahead of the key's parked writes, because new writes would find it and overtake them.
        if (call.request instanceof CacheRequest.Evict
                && !region.parked.hasWrite(key)
                && makeRoom(capacity.unnamed(), 1)) {
            return add(key, capacity.unnamed());
        }
        if (!region.parked.isEmpty() || !makeRoom(region, 1)) {
            capacity.park(region, call);
            return null;
        }
        return open(key);
    }

    /** Returns the line for a client's copy, a new one if necessary. All lines of a client can leave at once. */
    Line admit(Bytes key) {
        if (lines.get(key) == null) {
            makeRoom(capacity.regionOf(key), 1);
        }
        return open(key);
    }

    /** Returns the line of a call that {@link #nextAdmitted} has admitted. */
    Line open(Bytes key) {
        Line line = lines.get(key);
        return line == null ? add(key, capacity.regionOf(key)) : line;
    }

    private Line add(Bytes key, Region<Line> region) {
        Line line = new Line(key);
        capacity.add(line, region);
        return line;
    }

    /** Admits one of the calls that wait for room, taking the regions in turn; null if there is no room for any. */
    PendingCall nextAdmitted() {
        for (int regions = capacity.awaited(); regions > 0; regions--) {
            Region<Line> region = capacity.nextAwaited();
            if (region != null && (lines.get(region.parked.first().request.key()) != null || makeRoom(region, 0))) {
                return region.parked.poll();
            }
        }
        return null;
    }

    /** As {@link #nextAdmitted}, but first the writes of this call's key, because new ones would overtake them. */
    PendingCall admittedAfter(PendingCall call) {
        Bytes key = call.request.key();
        PendingCall write = capacity.regionOf(key).parked.pollWrite(key);
        return write == null ? nextAdmitted() : write;
    }

    /**
     * Makes room for one more line. Returns false if no line can leave at once, so that the call must wait.
     *
     * @param calls the number of new calls that need a place besides the waiting ones
     */
    private boolean makeRoom(Region<Line> region, int calls) {
        while (region.isFull() || capacity.isFull()) {
            Line victim = region.isFull()
                    ? capacity.victim(region, calls + region.parked.size())
                    : capacity.victim(calls + capacity.parked());
            if (victim == null) {
                return false;
            }
            evict(victim, region.isFull() && !region.name.isEmpty() ? CopyLimit.REGION : CopyLimit.ENTRIES);
        }
        return true;
    }

    private void evict(Line victim, CopyLimit limit) {
        victim.region.evictingFor = limit;
        evict(victim);
        victim.region.evictingFor = null;
    }

    /** Evicts a line: a clean one leaves at once, a dirty one stays until main memory has it (rule P4). */
    void evict(Line line) {
        if (lines.isVoid(line)) {
            capacity.discard(line);
            return;
        }
        line.counters.evictions.increment();
        if (line.takeUsed()) {
            reads.add(line.key);
        }
        release(line);
    }

    /** Whether a read has found a value of this key since the last such question, also if its line has left. */
    boolean takeUsed(Bytes key) {
        Line line = lines.get(key);
        boolean wasRead = reads.take(key);
        return (line != null && line.takeUsed()) || wasRead;
    }

    /** As {@link #evict}, for a line that doesn't leave for want of room. */
    void release(Line line) {
        if (line.state.isDirty()) {
            line.state = ControllerState.MI_A;
            line.visible = null;
            capacity.startedEviction(line);
            dirty.writeBack(line);
        } else {
            line.clear();
        }
        requests.settle(line);
    }

    /** Enforces the byte limits, and those of regions that were made smaller. */
    void trim() {
        while (capacity.isOverweight()) {
            Line victim = capacity.victim(Integer.MAX_VALUE);
            if (victim == null) {
                break;
            }
            evict(victim, CopyLimit.BYTES);
        }
        for (Region<Line> region : capacity.takeOver()) {
            while (region.isOver()) {
                Line victim = capacity.victim(region, Integer.MAX_VALUE);
                if (victim == null) {
                    break;
                }
                evict(victim, region.name.isEmpty() ? CopyLimit.BYTES : CopyLimit.REGION);
            }
            capacity.check(region);
        }
    }

    /** Declares a region, or changes its limits. The first time takes time linear in the unnamed region. */
    void declare(long call, CacheRegion wanted) {
        Region<Line> known = capacity.named().get(wanted.name());
        if (known != null) {
            known.limit(wanted.maxEntries(), wanted.maxBytes());
            capacity.check(known);
        } else if (capacity.named().size() >= CacheRegion.MAX_REGIONS) {
            context.outbox.complete(call, new Refusal.Overloaded("regions", CacheRegion.MAX_REGIONS));
            return;
        } else {
            Counters counters = lines.declare(wanted.name());
            Region<Line> region = new Region<>(wanted.name(), counters, wanted.maxEntries(), wanted.maxBytes());
            List<Line> early = linesOf(capacity.unnamed(), wanted.name());
            capacity.named().put(wanted.name(), region);
            early.forEach(line -> capacity.move(line, region));
            moveParked(capacity.unnamed(), wanted.name());
            capacity.check(region);
        }
        context.outbox.complete(call, new CacheRegion.Changed(wanted.name(), known != null));
    }

    /** Removes a region with its lines and counters. A large one shrinks first, and stays if it is declared meanwhile. */
    void remove(long call, String name) {
        Region<Line> region = capacity.named().get(name);
        if (region != null && region.size() > LineSweeper.SLICE && region.recency.coldest() != null) {
            for (int i = 0; i < LineSweeper.SLICE && region.recency.coldest() != null; i++) {
                evict(region.recency.coldest());
            }
            int declarations = region.declarations;
            sweeper.later(() -> {
                if (region.declarations == declarations) {
                    remove(call, name);
                } else {
                    context.outbox.complete(call, new CacheRegion.Changed(name, true));
                }
            });
            return;
        }
        if (region != null) {
            List<Line> left = linesOf(region, name);
            capacity.named().remove(name);
            lines.forget(name);
            for (Line line : left) {
                capacity.move(line, capacity.unnamed());
                if (line.isEvictable()) {
                    evict(line);
                }
            }
            moveParked(region, name);
        }
        context.outbox.complete(call, new CacheRegion.Changed(name, region != null));
    }

    /**
     * Returns the lines of one cache in a region: the evictable ones from the coldest on, then those with outstanding
     * work.
     */
    private List<Line> linesOf(Region<Line> region, String name) {
        List<Line> found = new ArrayList<>();
        for (Line line = region.recency.coldest(); line != null; line = line.warmer) {
            if (CacheKeys.region(line.key).equals(name)) {
                found.add(line);
            }
        }
        for (Line line : requests.busy()) {
            if (!line.isLinked
                    && line.region == region
                    && CacheKeys.region(line.key).equals(name)) {
                found.add(line);
            }
        }
        return found;
    }

    /** Moves the waiting calls of one cache to the region that they belong to now. */
    private void moveParked(Region<Line> from, String name) {
        PendingCall next;
        for (PendingCall call = from.parked.first(); call != null; call = next) {
            next = call.next;
            if (CacheKeys.region(call.request.key()).equals(name)) {
                from.parked.remove(call);
                capacity.park(capacity.regionOf(call.request.key()), call);
            }
        }
    }
}
