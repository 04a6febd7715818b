package io.sinkron.spi;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * One write to the log, in this order: the hard state, the truncation, the entries. A crash keeps all of it or none of
 * it.
 *
 * @param hardState the new hard state, if it changed
 * @param truncateFrom the first index to remove, or 0 for none; a durable record of its own, so that removed entries never rise again
 * @param entries the entries to append; the first one's index is the last remaining index plus one
 */
public record LogBatch(Optional<HardState> hardState, long truncateFrom, List<LogEntry> entries) {
    /**
     * Makes an immutable copy of the entries.
     *
     * @param hardState the new hard state, if it changed
     * @param truncateFrom the first index to remove, or 0 for none
     * @param entries the entries to append
     */
    public LogBatch {
        Objects.requireNonNull(hardState, "hardState");
        entries = List.copyOf(entries);
    }

    /** {@return whether there is nothing to write} */
    public boolean isEmpty() {
        return hardState.isEmpty() && truncateFrom == 0 && entries.isEmpty();
    }
}
