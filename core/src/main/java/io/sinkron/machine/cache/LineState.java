package io.sinkron.machine.cache;

import org.jspecify.annotations.NullMarked;

/** The stable states of a line as the outside sees them (Papamarcos and Patel 1984). */
@NullMarked
public enum LineState {
    /** Not here, or not valid. */
    I,
    /** Clean, and others may have it too. */
    S,
    /** Clean, and no other node has it. */
    E,
    /** Written here; main memory has an older value. */
    M
}
