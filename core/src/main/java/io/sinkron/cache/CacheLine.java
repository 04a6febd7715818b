package io.sinkron.cache;

import io.sinkron.Bytes;
import io.sinkron.Sinkron;

/**
 * This node's copy of a cache entry, for diagnosis. Immutable.
 *
 * <p>Internal: the server's dashboard shows it. Applications read {@link CoherentCache#lineStates}.
 *
 * @param id its place in the order of all lines, for {@link Sinkron#cacheLines}
 * @param cache the cache's name; empty for {@link Sinkron#cache()}
 * @param key the entry's key, as the cache's codec has encoded it; empty for the line that describes a named cache
 * @param state its state at this node
 * @param version the version of its value
 * @param isDirty whether main memory doesn't have that version yet
 * @hidden
 */
public record CacheLine(Bytes id, String cache, Bytes key, LineState state, long version, boolean isDirty) {}
