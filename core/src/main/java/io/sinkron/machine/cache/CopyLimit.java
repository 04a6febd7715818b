package io.sinkron.machine.cache;

import org.jspecify.annotations.NullMarked;

/** The limits for which a node gives up a line, and with it the copies of its clients. */
@NullMarked
enum CopyLimit {
    ENTRIES,
    /** The bytes of the table, or the quarter of them that the loans may take. */
    BYTES,
    /** The entries or bytes of a cache that the node has opened itself. */
    REGION
}
