package io.sinkron.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** The puts, evictions and loads of a cache with {@code keep-loaded}, and the values that they may leave behind. */
final class KeptHistory {
    static final int NEVER = Integer.MAX_VALUE;

    private final List<Change> changes = new ArrayList<>();
    private final List<Change> loads = new ArrayList<>();

    /**
     * A change that takes effect between two times.
     *
     * @param value null for an eviction
     * @param isCertain false if it may also have no effect
     */
    record Change(String key, Long value, int began, int ended, boolean isCertain) {
        /** A failed eviction is repeated at some later time, while a failed put may or may not be stored. */
        Change endedAt(int time, boolean hasFailed) {
            boolean isRepeated = hasFailed && value == null;
            return new Change(key, value, began, isRepeated ? NEVER : time, isCertain && (!hasFailed || isRepeated));
        }
    }

    synchronized void add(Change change) {
        changes.add(change);
    }

    /** Notes a loaded value, with the time at which its source could first have been read. */
    synchronized void loaded(String key, long value, int time) {
        loads.add(new Change(key, value, time, time, false));
    }

    /** Returns whether a key may have this value, or none for null, when all calls have ended. */
    synchronized boolean admits(String key, Long value) {
        if (loads.stream().anyMatch(load -> leaves(load, key, value))) {
            return admits(key, null);
        }
        return leaves(new Change(key, null, 0, 0, true), key, value)
                || changes.stream().anyMatch(change -> leaves(change, key, value));
    }

    private boolean leaves(Change change, String key, Long value) {
        return change.key.equals(key)
                && Objects.equals(change.value, value)
                && changes.stream()
                        .noneMatch(later -> later.key.equals(key) && later.isCertain && later.began > change.ended);
    }
}
