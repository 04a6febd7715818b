package io.sinkron.machine.cache;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Maps each line (cached key) that one client has borrowed to the low 32 bits of the loan's number. It is a hash table
 * with linear probing, because the entries and boxed numbers of a {@code HashMap} would take several times as much
 * heap. Not thread-safe.
 *
 * @param <L> the type of the lines
 */
@NullMarked
final class LoanTable<L extends LoanTable.Hashed> {
    /** The typical heap usage per entry: a slot takes 8 bytes, and a growing table is 62 % to 80 % full. */
    static final int ENTRY_BYTES = 12;

    private static final int SPARE_SLOTS = 4;

    private @Nullable Hashed[] lines = new Hashed[SPARE_SLOTS];
    private int[] loans = new int[SPARE_SLOTS];
    private int size;

    /** A line with a constant, evenly spread hash. */
    interface Hashed {
        int hash();
    }

    int size() {
        return size;
    }

    boolean contains(L line, int loan) {
        int slot = slot(line);
        return lines[slot] != null && loans[slot] == loan;
    }

    void put(L line, int loan) {
        size += lines[slot(line)] == null ? 1 : 0;
        place(line, loan);
        if (5L * size > 4L * lines.length) {
            resize();
        }
    }

    /**
     * Removes a line that the table contains. Later lines are shifted into the gap, because a lookup stops at the first
     * empty slot.
     */
    void remove(L line) {
        int gap = slot(line);
        int slot = next(gap);
        for (Hashed later = lines[slot]; later != null; slot = next(slot), later = lines[slot]) {
            // Move the line into the gap, unless a lookup for it starts after the gap. Comparing unsigned handles the
            // wrap-around.
            if (Integer.compareUnsigned(slot - firstSlot(later), slot - gap) >= 0) {
                lines[gap] = later;
                loans[gap] = loans[slot];
                gap = slot;
            }
        }
        lines[gap] = null;
        loans[gap] = 0;
        if (2 * (--size + SPARE_SLOTS) < lines.length) {
            resize();
        }
    }

    /** Returns the lines whose loan numbers satisfy the predicate. */
    @SuppressWarnings("unchecked") // only put adds lines
    List<L> lines(IntPredicate isWanted) {
        List<L> found = new ArrayList<>();
        for (int slot = 0; slot < lines.length; slot++) {
            Hashed line = lines[slot];
            if (line != null && isWanted.test(loans[slot])) {
                found.add((L) line);
            }
        }
        return found;
    }

    private void resize() {
        @Nullable Hashed[] oldLines = lines;
        int[] oldLoans = loans;
        lines = new Hashed[size + size / 5 * 3 + SPARE_SLOTS];
        loans = new int[lines.length];
        for (int slot = 0; slot < oldLines.length; slot++) {
            Hashed line = oldLines[slot];
            if (line != null) {
                place(line, oldLoans[slot]);
            }
        }
    }

    private void place(Hashed line, int loan) {
        int slot = slot(line);
        lines[slot] = line;
        loans[slot] = loan;
    }

    /** Returns the slot of a line, or the free one that it would take. */
    private int slot(Hashed line) {
        int slot = firstSlot(line);
        while (lines[slot] != null && !line.equals(lines[slot])) {
            slot = next(slot);
        }
        return slot;
    }

    private int firstSlot(Hashed line) {
        return (line.hash() >>> 1) % lines.length;
    }

    private int next(int slot) {
        return slot + 1 == lines.length ? 0 : slot + 1;
    }
}
