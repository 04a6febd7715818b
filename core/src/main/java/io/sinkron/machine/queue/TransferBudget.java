package io.sinkron.machine.queue;

import io.sinkron.machine.queue.OwnerState.OwnedQueue;
import io.sinkron.machine.queue.OwnerState.OwnedQueue.Step;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the bytes of the copies, dead letters and redriven messages that an owner holds in its heap while they move
 * to other queues. A queue reserves a page before it asks the store for one. If there is no room, it waits for its
 * turn. Not thread-safe.
 */
@NullMarked
final class TransferBudget {
    private static final int PAGES = 16;

    private final long pageBytes;
    private final Supplier<QueueTables> replica;
    private final LinkedHashSet<OwnedQueue> waiting = new LinkedHashSet<>();
    private long usedBytes;

    TransferBudget(long pageBytes, Supplier<QueueTables> replica) {
        this.replica = replica;
        this.pageBytes = pageBytes;
    }

    /**
     * Reserves a page for the queue's next call to the store. If that fails, the queue gets a turn later.
     *
     * @param steps the earlier steps of that call, whose messages the page may contain
     */
    boolean reserve(OwnedQueue queue, List<Step> steps) {
        if (!queue.hasTurn && (!waiting.isEmpty() || usedBytes >= PAGES * pageBytes)) {
            waiting.add(queue);
            return false;
        }
        queue.hasTurn = false;
        // An external store has no replica that could tell the size of the queue.
        QueueTable table = replica.get().existing(queue.name);
        long bytes = table == null ? pageBytes : table.backlogBytes();
        for (Step step : steps) {
            bytes += step.work() == null ? 0 : step.work().sizeBytes;
        }
        hold(queue, queue.transferBytes + Math.min(pageBytes, bytes));
        return true;
    }

    /** Replaces a queue's reservations with the size of its transfers. It must have no call to the store under way. */
    void recount(OwnedQueue queue) {
        long bytes = queue.transfer == null ? 0 : queue.transfer.pageBytes;
        for (CopyLane lane : queue.lanes.values()) {
            bytes += lane.transfer == null ? 0 : lane.transfer.pageBytes;
        }
        hold(queue, bytes);
    }

    /** Gives turns to the queues that have waited longest, as far as there is room, and adds them to a set. */
    void giveTurns(Set<OwnedQueue> due) {
        while (!waiting.isEmpty() && usedBytes < PAGES * pageBytes) {
            OwnedQueue next = waiting.removeFirst();
            next.hasTurn = true;
            hold(next, next.transferBytes + pageBytes);
            due.add(next);
        }
    }

    void forget(OwnedQueue queue) {
        waiting.remove(queue);
        hold(queue, 0);
    }

    private void hold(OwnedQueue queue, long bytes) {
        usedBytes += bytes - queue.transferBytes;
        queue.transferBytes = bytes;
    }
}
