package io.sinkron.machine.cache;

import io.sinkron.NodeId;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a write-back that waits for its commit from one that was lost, so that a backlog isn't sent again and again.
 *
 * <p>A home answers write-backs in the order in which they were sent. So one counts as lost when a later one has been
 * answered, or when the home has stopped answering. A wrong guess costs only time or traffic. Machine only.
 */
@NullMarked
final class WriteBackOrder {
    /** A home may be silent for twice as long as its last answer took, within these bounds. */
    private static final long MIN_SILENCE_NANOS = 800_000_000L;

    private static final long MAX_SILENCE_NANOS = 3_000_000_000L;

    /** Write-backs that leave within this time may be answered in any order. */
    private static final long REORDER_NANOS = 50_000_000L;

    private final Map<NodeId, Home> homes = new HashMap<>();

    private static final class Home {
        /** When the latest of the answered write-backs was sent. */
        long reachedNanos;

        long answeredNanos;
        long silenceNanos = MIN_SILENCE_NANOS;

        Home(long now) {
            reachedNanos = now;
            answeredNanos = now;
        }
    }

    /** The place of a write-back among those to its home. An answer may be that to its first or its last copy. */
    static final class Place {
        private final Home home;
        private final long firstSentNanos;
        private long lastSentNanos;

        private Place(Home home, long now) {
            this.home = home;
            firstSentNanos = now;
            lastSentNanos = now;
        }

        void repeated(long now) {
            lastSentNanos = now;
        }

        void answered(long now) {
            home.reachedNanos += Math.max(0, firstSentNanos - home.reachedNanos);
            home.answeredNanos = now;
            home.silenceNanos = Math.min(Math.max(MIN_SILENCE_NANOS, 2 * (now - lastSentNanos)), MAX_SILENCE_NANOS);
        }

        boolean isUnderWay(long now) {
            return home.reachedNanos - lastSentNanos < REORDER_NANOS
                    && Math.min(now - lastSentNanos, now - home.answeredNanos) < home.silenceNanos;
        }
    }

    Place sent(NodeId to, long now) {
        return new Place(homes.computeIfAbsent(to, first -> new Home(now)), now);
    }

    /** Forgets the homes of the last view. */
    void clear() {
        homes.clear();
    }
}
