package io.sinkron.machine.cache;

import io.sinkron.common.Timers;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * What {@link UnsavedBytes} records for one line (this member's copy of a key), from the line's first write until main
 * memory has its latest value. Not thread-safe.
 */
@NullMarked
final class Charge {
    String cache = "";

    /** The size of the value that main memory has. */
    long stored;

    /**
     * Whether the line was written again while its previous value was being saved. Such a line might never be without
     * an unsaved value, so it doesn't count towards the soft limit of {@link UnsavedBytes}.
     */
    boolean isHot;

    /**
     * The size of a write that was admitted but isn't performed yet, for example because a client has yet to send the
     * value.
     */
    long reserved;

    /** The size of the largest write of this line that is waiting to be admitted. */
    long wanted;

    long urgentAtNanos;
    Timers.@Nullable Timer<Runnable> timer;

    /** The bytes counted against the limits: the size of the unsaved value, or {@link #reserved} if larger. */
    long bytes;
}
