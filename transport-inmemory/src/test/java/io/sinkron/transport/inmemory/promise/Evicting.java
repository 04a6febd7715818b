package io.sinkron.transport.inmemory.promise;

import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cluster.CacheUse;
import io.sinkron.simulation.check.History;
import io.sinkron.simulation.check.Linearizability;
import io.sinkron.simulation.check.Linearizability.Verdict;
import io.sinkron.simulation.check.MapModel;
import io.sinkron.simulation.check.Model;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Uses a cache that has room for half of its keys, and another one that loads and refreshes ever new keys. An entry may
 * leave at any time. But once a read has missed it, or has found a later value, it never comes back.
 */
final class Evicting implements Activity {
    private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f");
    private static final String BOUNDED = "bounded";
    private static final long BOUND_BYTES = 1_400;
    private static final String PADDING = " ".repeat(1_500);

    private final Run run;
    private final Caches caches;
    private final History<MapModel.Input<String, String>, Optional<String>> history = new History<>();
    private final Map<String, Long> highestVersion = new HashMap<>();
    private int pages;

    Evicting(Run run, Caches caches) {
        this.run = run;
        this.caches = caches;
    }

    /** A map from which a key may vanish before any read. */
    private static final class LossyMap
            implements Model<Optional<String>, MapModel.Input<String, String>, Optional<String>> {
        private final MapModel<String, String> map = new MapModel<>();

        @Override
        public Optional<String> initial() {
            return map.initial();
        }

        @Override
        public Optional<Optional<String>> step(
                Optional<String> state, MapModel.Input<String, String> input, Optional<String> output) {
            return map.step(output.isEmpty() ? Optional.empty() : state, input, output);
        }

        @Override
        public Optional<Optional<String>> stepUnknown(Optional<String> state, MapModel.Input<String, String> input) {
            return map.stepUnknown(state, input);
        }

        @Override
        public Object object(MapModel.Input<String, String> input) {
            return input.key();
        }
    }

    @Override
    public void begin(Caller caller) {
        caller.repeat("bounded-user", 200, () -> use(caller.tolerant()));
        caller.repeat("page-reader", 300, () -> load(caller.tolerant()));
    }

    private CoherentCache<String, String> bounded(Caller caller) {
        return caller.node()
                .cache(caches.config(CacheConfig.builder(BOUNDED), BOUNDED)
                        .maxStoredBytes(BOUND_BYTES)
                        .build());
    }

    private void use(Caller caller) {
        String key = caller.pick(KEYS);
        if (caller.chance(0.5)) {
            read(caller, key);
            return;
        }
        String value = run.newName("v");
        int call = history.invoke(new MapModel.Put<>(key, value), run.now());
        long before = highestVersion.getOrDefault(key, 0L);
        Ending<Long> put = caller.block(Duration.ZERO, () -> bounded(caller).put(key, value));
        if (put.isDone()) {
            history.ok(call, Optional.empty(), run.now());
            run.check(
                    Promise.EVICTION_IS_REMOVAL,
                    put.value() > before,
                    () -> "'" + key + "' gets version " + put.value() + " after " + before);
            highestVersion.merge(key, put.value(), Math::max);
        } else if (put.isRefused()) {
            history.fail(call);
        }
    }

    private void read(Caller caller, String key) {
        int call = history.invoke(new MapModel.Get<>(key), run.now());
        Ending<Optional<CacheEntry<String>>> read =
                caller.block(Duration.ZERO, () -> bounded(caller).getEntry(key));
        if (read.isDone()) {
            history.ok(call, read.value().map(CacheEntry::value), run.now());
            read.value().ifPresent(entry -> highestVersion.merge(key, entry.version(), Math::max));
        } else {
            history.fail(call);
        }
    }

    private void load(Caller caller) {
        String key = "page-" + (caller.chance(0.6) ? ++pages : caller.random().nextInt(pages + 1));
        Ending<Optional<String>> read = caller.block(
                Duration.ZERO,
                () -> caller.node()
                        .cache(caches.config(CacheConfig.builder("loaded"), "loaded")
                                .loader(Evicting::page)
                                .refreshAfter(Duration.ofSeconds(1))
                                .build())
                        .get(key));
        run.check(
                Promise.EVICTION_IS_REMOVAL,
                !read.isDone() || read.value().equals(Optional.of(page(key))),
                () -> "'" + key + "' is " + read.value());
    }

    private static String page(String key) {
        return key + PADDING;
    }

    @Override
    public void verify(Caller caller) {
        if (highestVersion.isEmpty()) {
            return;
        }
        KEYS.forEach(key -> read(caller.tolerant(), key));
        var verdict = Linearizability.check(new LossyMap(), history);
        run.check(Promise.EVICTION_IS_REMOVAL, !(verdict instanceof Verdict.Violation), verdict::toString);
        long began = run.now();
        while (storedBytes(caller) > BOUND_BYTES && !run.hasPassed(began, Duration.ofSeconds(10))) {
            caller.sleep(Duration.ofMillis(500));
        }
        run.check(
                Promise.BOUNDED_CACHE,
                storedBytes(caller) <= BOUND_BYTES,
                () -> "the cache has " + storedBytes(caller) + " bytes");
    }

    private static long storedBytes(Caller caller) {
        return caller.node().cluster().status().state().caches().stream()
                .filter(use -> use.name().equals(BOUNDED))
                .mapToLong(CacheUse::bytes)
                .sum();
    }
}
