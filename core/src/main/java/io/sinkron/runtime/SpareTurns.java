package io.sinkron.runtime;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps several caches from flooding a common database with the queries that they run on spare threads. A
 * <em>query</em> is a task such as a cache loader. {@link Callbacks} moves it to a <em>spare</em> thread when the
 * application's executor is too busy to start it. Each cache has its own {@link Share} of spare threads.
 *
 * <p>While several shares compete, a share gets a <em>turn</em> (permission to start a query) only if all of them
 * together have fewer than {@link #places} queries. A share without competitors is limited only by its own size.
 * Thread-safe.
 */
@NullMarked
final class SpareTurns {
    /**
     * How long a share still counts as a competitor after the queries of other shares have denied it a turn. Otherwise
     * a waiting share that runs no query would go unnoticed, and a busy share could crowd it out.
     */
    private static final long ASKING_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final int places;
    private final long hungNanos;
    private final Map<String, Queries> byShare = new HashMap<>();
    private long contestedUntilNanos;

    private record Queries(int count, long progressNanos) {}

    /**
     * @param places the number of queries that competing shares may have in total
     * @param hungNanos if a share has finished no query for this long, its queries count as hung, and don't hold up
     *     other shares
     */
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
     * Returns whether a share may start another query. It may if the total is below {@link #places}, or if it has no
     * competitor.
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
