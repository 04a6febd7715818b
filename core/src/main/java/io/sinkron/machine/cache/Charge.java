package io.sinkron.machine.cache;

import io.sinkron.common.Timers;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A line's part of the unsaved bytes, from its first write until main memory has its last. Machine only. */
@NullMarked
final class Charge {
    String cache = "";

    /** The size of the value that main memory has. */
    long stored;

    /** Whether the line is rewritten so often that it stays dirty. Waiting for it would be in vain. */
    boolean isHot;

    /** The size of a write that may proceed, but still needs the line or its client's value. */
    long reserved;

    /** The size of the largest write that waits. */
    long wanted;

    long urgentAtNanos;
    Timers.@Nullable Timer<Runnable> timer;

    /** The bytes that are counted for the line. */
    long bytes;
}
