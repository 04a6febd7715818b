package io.sinkron.machine.lock;

import io.sinkron.lock.CycleStep;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.lock.LockModel.Hold;
import io.sinkron.machine.lock.LockModel.Lock;
import io.sinkron.machine.lock.LockModel.Owner;
import io.sinkron.machine.lock.LockModel.Request;
import io.sinkron.machine.lock.LockModel.Wait;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;

/**
 * The deadlock detector: looks for a cycle through one owner in the wait-for graph. The nodes are owners, and the edges
 * follow from the table itself, so there is no second structure to keep in step.
 *
 * <p>A place in a queue waits for
 *
 * <ul>
 * <li>every other holder of an incompatible mode (hard edges), and
 * <li>the nearest incompatible waiters ahead (soft edges; PostgreSQL's README of its lock manager, "the deadlock
 *   detection algorithm"): one exclusive waiter, or all members of a run of shared ones. All waiters further ahead are
 *   reached through these.
 * </ul>
 *
 * An upgrade stands before the queue, among upgrades only. Each of those holds the lock, so its hard edges are enough.
 *
 * <p>Only edges at the newly placed owner are new. An owner that inherits edges from this was already reachable through
 * them. So a cycle that a request closes leads through that request, and one search from it is enough. The search goes
 * breadth-first and stops at the requester. It finds a shortest cycle, and mistakes neither converging waits (a
 * diamond) nor an allowed cycle elsewhere for one of the requester's. It is iterative. Each waiter and each lock's
 * holders are visited once a search, so the cost is linear in the reachable part, even behind a hundred thousand
 * readers. Not thread-safe.
 */
final class WaitForGraph {
    /** How many holds of the requester are checked to find out cheaply that no owner waits for it. */
    private static final int HOLDS_SCANNED = 32;

    private static final int FIRST_CAPACITY = 16;

    /**
     * The owners in the order in which they were reached, with the wait that leads to each and the mode in which the
     * owner blocks that wait. The target is the last one, if it is found.
     */
    private Owner[] reached = new Owner[FIRST_CAPACITY];

    private Wait[] reachedBy = new Wait[FIRST_CAPACITY];
    private LockMode[] blocksIn = new LockMode[FIRST_CAPACITY];
    private int size;
    private long search;
    private Owner target;
    private long steps;

    /**
     * Returns a cycle that a new request closes, from its owner back to it.
     *
     * @param request a request that is already in the queues of its locks
     * @return empty if there is none
     */
    List<CycleStep> cycleThrough(Request request) {
        if (!canBeWaitedFor(request)) {
            return List.of();
        }
        for (Wait part : request.parts) {
            if (part.isUpgrade) {
                // Readers behind an upgrade wait for its owner from now on, so the cycle may continue at another of the
                // owner's places.
                return cycleThrough(request.owner);
            }
        }
        return search(request.owner, request.parts);
    }

    /** Returns a cycle through any of the owner's places; empty if there is none. */
    List<CycleStep> cycleThrough(Owner owner) {
        return search(owner, owner.places());
    }

    /**
     * Returns the number of waiters and holders that all searches together have visited. Tests limit this instead of
     * time.
     */
    long steps() {
        return steps;
    }

    /** Whether any owner may wait for the owner of a new request; true in doubt. */
    private static boolean canBeWaitedFor(Request request) {
        if (request.owner.placeCount() > 1 || request.parts.get(0).isUpgrade) {
            return true;
        }
        Hold hold = request.owner.firstHold;
        for (int i = 0; i < HOLDS_SCANNED && hold != null; i++) {
            if (hold.lock.hasPlaces()) {
                return true;
            }
            hold = hold.nextOfOwner;
        }
        return hold != null;
    }

    private List<CycleStep> search(Owner from, Collection<Wait> places) {
        search++;
        target = from;
        boolean found = reachFrom(places);
        for (int next = 0; !found && next < size; next++) {
            Owner owner = reached[next];
            found = owner.onlyPlace != null ? reachFrom(owner.onlyPlace) : reachFrom(owner.places());
        }
        List<CycleStep> cycle = found ? cycle() : List.of();
        forget();
        return cycle;
    }

    /** Clears the search, so that a remaining owner doesn't keep dropped ones in memory. */
    private void forget() {
        Arrays.fill(reached, 0, size, null);
        Arrays.fill(reachedBy, 0, size, null);
        target = null;
        size = 0;
    }

    private boolean reachFrom(Collection<Wait> places) {
        for (Wait place : places) {
            if (reachFrom(place)) {
                return true;
            }
        }
        return false;
    }

    private boolean reachFrom(Wait place) {
        return !place.isCovered && (reachHolders(place) || !place.isUpgrade && reachAhead(place));
    }

    private boolean reachHolders(Wait place) {
        Lock lock = place.lock;
        if (lock.holders == 0 || place.mode.isCompatibleWith(lock.firstHold.mode) || lock.queue.searched == search) {
            return false;
        }
        // The requester skips its own hold, but other owners must not. So a visit by the requester doesn't mark all
        // holders as visited.
        if (place.owner != target) {
            lock.queue.searched = search;
        }
        for (Hold hold = lock.firstHold; hold != null; hold = hold.nextInLock) {
            if (hold.owner != place.owner && reach(hold.owner, place, hold.mode)) {
                return true;
            }
        }
        return false;
    }

    private boolean reachAhead(Wait place) {
        Wait ahead = place.prev;
        if (place.mode == LockMode.SHARED) {
            while (ahead != null && ahead.mode == LockMode.SHARED) {
                steps++;
                if (ahead.searched == search) {
                    return false;
                }
                ahead.searched = search;
                ahead = ahead.prev;
            }
        } else if (ahead != null && ahead.mode == LockMode.SHARED) {
            while (ahead != null && ahead.mode == LockMode.SHARED) {
                if (reach(ahead.owner, place, LockMode.SHARED)) {
                    return true;
                }
                ahead = ahead.prev;
            }
            return false;
        }
        if (ahead == null) {
            ahead = place.lock.queue.upgrades.last;
        }
        return ahead != null && reach(ahead.owner, place, LockMode.EXCLUSIVE);
    }

    private boolean reach(Owner owner, Wait by, LockMode mode) {
        steps++;
        if (owner.reachedAt < size && reached[owner.reachedAt] == owner) {
            return false;
        }
        if (size == reached.length) {
            reached = Arrays.copyOf(reached, 2 * size);
            reachedBy = Arrays.copyOf(reachedBy, 2 * size);
            blocksIn = Arrays.copyOf(blocksIn, 2 * size);
        }
        owner.reachedAt = size++;
        reached[owner.reachedAt] = owner;
        reachedBy[owner.reachedAt] = by;
        blocksIn[owner.reachedAt] = mode;
        return owner == target;
    }

    /** Follows the waits back from the target, and returns them in their order. */
    private List<CycleStep> cycle() {
        CycleStep[] cycle = new CycleStep[size];
        int first = size;
        Owner to = target;
        LockOwner holder = to.id();
        do {
            CycleStep step = stepTo(to, holder);
            cycle[--first] = step;
            to = reachedBy[to.reachedAt].owner;
            holder = step.owner();
        } while (to != target);
        return List.of(Arrays.copyOfRange(cycle, first, size));
    }

    private CycleStep stepTo(Owner to, LockOwner holder) {
        Wait by = reachedBy[to.reachedAt];
        return new CycleStep(by.owner.id(), by.request.label, by.lock.name, by.mode, holder, blocksIn[to.reachedAt]);
    }
}
