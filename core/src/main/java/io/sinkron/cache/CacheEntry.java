package io.sinkron.cache;

import java.util.Objects;

/**
 * A value as it was read or written. Immutable if its value is.
 *
 * @param <V> the type of the value
 * @param value never null
 * @param version grows with every write of the key, over removals too, and is the same at all nodes; greater than 0, below 2^53, and with gaps. {@link CoherentCache#replaceIfVersion} and
 *     {@link CoherentCache#removeIfVersion} compare it
 * @param expiresAtMillis when the entry ends by the cluster's time, in milliseconds since 1970; 0 for never. With a maximum idle time, reads put this off
 * @param isStale whether this may be outdated: only where stale reads were asked for
 */
public record CacheEntry<V>(V value, long version, long expiresAtMillis, boolean isStale) {
    /**
     * Rejects a missing value.
     *
     * @param value the value, not null
     * @param version from {@link CacheEntry#version}, at least 1
     * @param expiresAtMillis when the entry ends by the cluster's time, in milliseconds since 1970
     * @param isStale whether this may be outdated: only where stale reads were asked for
     */
    public CacheEntry {
        Objects.requireNonNull(value, "value");
    }
}
