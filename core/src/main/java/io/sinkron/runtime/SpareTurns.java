package io.sinkron.runtime;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the loads and writers that the caches of one executor have given to spare threads. Such caches often share a
 * database, which a burst in several of them must not flood. Thread-safe.
 */
@NullMarked
final class SpareTurns {
    /** A share that has ended no query for so long hangs, and no caller waits for its places. */
    private static final long HUNG_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A share that waits for a turn asks more often than this. */
    private static final long ASKING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final int places;
    private final Map<String, Queries> byShare = new HashMap<>();
    private long contestedUntilNanos;

    private record Queries(int count, long progressNanos) {}

    SpareTurns(int places, long now) {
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
     *
     * @param isAwaited whether a caller waits for the query
     */
    synchronized boolean hasTurn(String share, boolean isAwaited, long now) {
        int own = 0;
        int others = 0;
        for (Map.Entry<String, Queries> each : byShare.entrySet()) {
            if (each.getKey().equals(share)) {
                own = each.getValue().count();
            } else if (!isAwaited || now - each.getValue().progressNanos() < HUNG_NANOS) {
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
