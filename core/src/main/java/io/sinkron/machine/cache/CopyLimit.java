package io.sinkron.machine.cache;

import org.jspecify.annotations.NullMarked;

/** The size limits that can force a member to evict its copy of a key, or to recall the copies of its clients. */
@NullMarked
enum CopyLimit {
    ENTRIES,
    /** The member's limit on the bytes of its copies, or the quarter of that limit that {@link Loans} may use. */
    BYTES,
    /** The limit on the entries or bytes of one named cache that the member itself has opened. */
    REGION
}
