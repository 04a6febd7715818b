package io.sinkron.examples.migrate;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The contents of one old data directory.
 *
 * @param incarnation the number of the node's last start with this directory
 * @param identity distinguishes this directory from others that the same node has had; 0 for the first directory of one
 *     of the cluster's initial members
 * @param snapshot the latest snapshot
 * @param entries the entries after the snapshot, in order
 */
@NullMarked
record OldLog(long incarnation, long identity, Optional<OldValue> snapshot, List<OldValue> entries) {
    /** Raft's order of logs: by the last entry's term, then by its index (Ongaro 2014, section 3.6.1). */
    static final Comparator<OldLog> NEWEST_LAST =
            Comparator.comparingLong(OldLog::lastTerm).thenComparingLong(OldLog::lastIndex);

    long lastIndex() {
        return last("index");
    }

    long lastTerm() {
        return last("term");
    }

    private long last(String component) {
        Optional<OldValue> last = entries.isEmpty() ? snapshot : Optional.of(entries.get(entries.size() - 1));
        return last.map(place -> place.number(component)).orElse(0L);
    }

    /**
     * Whether the two logs have entries with the same index and term but different timestamps, which proves that they
     * come from different clusters.
     */
    boolean contradicts(OldLog other) {
        for (OldValue entry : entries) {
            long fromEnd = other.lastIndex() - entry.number("index");
            if (fromEnd >= 0 && fromEnd < other.entries.size()) {
                OldValue theirs = other.entries.get(other.entries.size() - 1 - (int) fromEnd);
                if (theirs.number("term") == entry.number("term")
                        && theirs.number("stampMillis") != entry.number("stampMillis")) {
                    return true;
                }
            }
        }
        return false;
    }
}
