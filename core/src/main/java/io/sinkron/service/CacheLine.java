package io.sinkron.service;

import io.sinkron.Bytes;
import io.sinkron.machine.cache.LineState;
import org.jspecify.annotations.NullMarked;

/**
 * This node's copy of a cache entry, for diagnosis. Immutable.
 *
 * @param id its place in the order of all lines, for {@link Internals#cacheLines}
 * @param cache the cache's name; empty for the unnamed one
 * @param key the entry's key, as the cache's codec has encoded it; empty for the line that describes a named cache
 * @param state its state at this node
 * @param version the version of its value
 * @param isDirty whether main memory doesn't have that version yet
 * @param isAbsent whether the copy only records that the key has no value: it was removed, has expired, or never had one
 */
@NullMarked
public record CacheLine(
        Bytes id, String cache, Bytes key, LineState state, long version, boolean isDirty, boolean isAbsent) {}
