package io.sinkron.service.cache;

import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheMismatchException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Counters;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PartitionPolicy;
import io.sinkron.cluster.NodeStatus.MemberState;
import io.sinkron.common.Arguments;
import io.sinkron.logging.Log;
import io.sinkron.machine.cache.CacheOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/** The caches that are open at this node. Thread-safe. */
public final class NamedCaches {
    private static final Log LOG = Log.of(NamedCaches.class);

    private final LineCalls lines;
    private final ChangeFeed feed;
    private final CacheOptions options;
    private final CacheCollector collector;
    private final LoadClaims claims;
    private final Map<String, TypedCache<?, ?>> open = new HashMap<>();
    private boolean isClosing;

    public NamedCaches(LineCalls lines, ChangeFeed feed, CacheOptions options) {
        this.lines = lines;
        this.feed = feed;
        this.options = options;
        this.collector = CacheCollector.start(lines);
        this.claims = new LoadClaims(lines);
    }

    /** The cache of this configuration's name; opens it if it isn't. */
    @SuppressWarnings("unchecked") // a class literal has no type arguments
    public <K, V> CoherentCache<K, V> open(CacheConfig<K, V> config) {
        return lines.platform().forApplication(CoherentCache.class, find(config));
    }

    private synchronized <K, V> CoherentCache<K, V> find(CacheConfig<K, V> config) {
        TypedCache<?, ?> known = open.get(config.name());
        if (known == null) {
            if (config.partitionPolicy() == PartitionPolicy.SERVE_STALE
                    && options.partitionPolicy() != PartitionPolicy.SERVE_STALE) {
                throw Arguments.bad(
                        "partitionPolicy",
                        "the cache '" + config.name()
                                + "' can use SERVE_STALE only if the node's own partitionPolicy is SERVE_STALE too");
            }
            TypedCache<K, V> cache = new TypedCache<>(config, options, lines, feed, collector, claims, this::closed);
            if (isClosing) {
                cache.openedLate();
            }
            open.put(config.name(), cache);
            return cache;
        }
        SortedMap<String, Object> there = known.config().differencesFrom(config);
        if (!there.isEmpty()) {
            String here = config.only(there.keySet()).toString();
            throw new CacheMismatchException(new CacheRefusal.Mismatch(config.name(), here, there.toString()));
        }
        // Equal codec ids imply equal types; the types can't be compared in another way.
        @SuppressWarnings("unchecked")
        CoherentCache<K, V> same = (CoherentCache<K, V>) known;
        return same;
    }

    /** Returns the counters of one of this node's caches. */
    @SuppressWarnings("unchecked") // a class literal has no type arguments
    public <K> Counters<K> counters(CoherentCache<K, Long> cache) {
        return lines.platform().forApplication(Counters.class, TypedCache.counters(own(cache)));
    }

    /** Returns the implementation of a cache that an application has passed, which must be one of this node. */
    public <K, V> TypedCache<K, V> own(CoherentCache<K, V> cache) {
        TypedCache<K, V> own = cache instanceof TypedCache<K, V> typed ? typed : behind(cache);
        if (own == null || !own.lines().equals(lines)) {
            throw Arguments.bad(
                    "cache",
                    "the cache '" + cache.name() + "' is not open at this node; pass a cache that this node's cache()"
                            + " has returned");
        }
        return own;
    }

    /** Returns the open cache that a proxy stands for, such as the simulator's or Spring's; null if there is none. */
    private synchronized <K, V> TypedCache<K, V> behind(CoherentCache<K, V> proxy) {
        return open.containsKey(proxy.name()) ? (TypedCache<K, V>) find(proxy.config()) : null;
    }

    private synchronized void closed(TypedCache<?, ?> cache) {
        open.remove(cache.name(), cache);
    }

    /** The node stops. Blocks for so long at most, to give back the claims of its loads and to finish its writes. */
    public void close(Duration patience) {
        // A member loses the WRITE_BACK values that it can't save, so it keeps nearly all its time for that.
        boolean mustSave = lines.status().memberState() != MemberState.CLIENT
                && all().stream().anyMatch(cache -> cache.config().durability() == Durability.WRITE_BACK);
        Duration forWrites = mustSave ? patience.dividedBy(10) : patience;
        long endNanos = lines.platform().nanos() + forWrites.toNanos();
        claims.close(patience);
        refuseWrites();
        int unfinished = lines.openWrites.await(
                lines.platform(), endNanos - lines.platform().nanos());
        if (unfinished > 0) {
            LOG.warn(
                    "Node {} stops although {} cache writes or removals are still open after {} ms, so other nodes may"
                            + " keep serving the old values. Wait for such calls first, or give shutdown() more time",
                    lines.status().self(),
                    unfinished,
                    forWrites.toMillis());
        }
        all().forEach(TypedCache::close);
    }

    /** Caches that are opened later refuse writes too, because the node may still wait for its sends. */
    private synchronized void refuseWrites() {
        isClosing = true;
        open.values().forEach(TypedCache::refuseWrites);
    }

    private synchronized List<TypedCache<?, ?>> all() {
        return new ArrayList<>(open.values());
    }
}
