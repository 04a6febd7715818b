package io.sinkron.runtime;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Counts the database queries that several caches run on spare threads, so that further queries can be delayed. A
 * <em>query</em> is a task such as a cache loader, which {@link Callbacks} moves to a <em>spare</em> thread when the
 * application's executor is too busy to start it. Each cache has its own {@link Share} of spare threads. But caches
 * with the same executor often use the same database, and a burst in several of them must not flood it. Thread-safe.
 */
@NullMarked
final class SpareTurns {
    /**
     * How long the total limit, {@link #places}, stays in force after a share was refused because of other shares'
     * queries. Meanwhile it also applies to a share that runs all current queries, so that this share can't crowd out
     * the refused one. A refused share calls {@link #hasTurn} again within this time, which renews the period.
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
     * Returns whether a share may start another query. A share that has had no competition for {@link #ASKING_NANOS}
     * always may, because its own size already limits it.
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
