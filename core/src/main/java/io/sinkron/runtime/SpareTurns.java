package io.sinkron.runtime;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the queries that the caches of one executor have given to spare threads. Such caches often share a
 * database, which a burst in several of them must not flood. Thread-safe.
 */
@NullMarked
final class SpareTurns {
    /** A share that waits for a turn asks more often than this. */
    private static final long ASKING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final int places;
    private final long hungNanos;
    private final Map<String, Queries> byShare = new HashMap<>();
    private long contestedUntilNanos;

    private record Queries(int count, long progressNanos) {}

    /** @param hungNanos the queries of a share that has ended none for so long don't count against other shares */
    SpareTurns(int places, long hungNanos, long now) {
        this.hungNanos = hungNanos;
        this.places = places;
        this.contestedUntilNanos = now;
    }

    synchronized void add(String share, long now) {
        byShare.merge(share, new Queries(1, now), (old, one) -> new Queries(old.count() + 1, old.progressNanos()));
    }

    synchronized void remove(String share, long now) {
        byShare.computeIfPresent(share, (same, old) -> old.count() == 1 ? null : new Queries(old.count() - 1, now));
    }

    /**
     * Returns whether a share may add a query. A share without rivals always may, because it has its own bound.
     */
    synchronized boolean hasTurn(String share, long now) {
        int own = 0;
        int others = 0;
        for (Map.Entry<String, Queries> each : byShare.entrySet()) {
            if (each.getKey().equals(share)) {
                own = each.getValue().count();
            } else if (now - each.getValue().progressNanos() < hungNanos) {
                others += each.getValue().count();
            }
        }
        if (own + others < places) {
            return true;
        } else if (others > 0) {
            contestedUntilNanos = now + ASKING_NANOS;
        }
        return now - contestedUntilNanos >= 0;
    }
}
