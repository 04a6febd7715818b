package io.sinkron.transport.inmemory.promise;

import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.simulation.check.History;
import io.sinkron.simulation.check.Linearizability;
import io.sinkron.simulation.check.Linearizability.Verdict;
import io.sinkron.simulation.check.MapModel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Uses one cache as a map, whose history must be linearizable, and another one for counters. */
final class Caching implements Activity {
    private static final List<String> KEYS = List.of("a", "b", "c", "d");
    private static final String COUNTER = "visits";
    /** A key remembers the idempotency keys of this many writes. */
    private static final int REMEMBERED_WRITES = 16;

    private final Run run;
    private final Caches caches;
    private final History<MapModel.Input<String, String>, Optional<String>> history = new History<>();
    private final Map<String, Long> highestVersion = new HashMap<>();
    private final Hits hits;
    private long writes;
    private long emptyings;
    private int openEmptyings;
    private long leastCount;
    private long mostCount;
    private long counterWrites;

    Caching(Run run, Caches caches) {
        this.run = run;
        this.caches = caches;
        this.hits = new Hits(run);
    }

    @Override
    public void begin(Caller caller) {
        caller.repeat("map-user", 500, () -> use(caller));
        caller.repeat("counter", 1_000, () -> count(caller.tolerant()));
        if (caller.isClient()) {
            caller.repeat("map-reader", 100, () -> hits.read(caller, caller.pick(KEYS), () -> map(caller)));
        }
        if (run.has(Habit.ADMINISTRATORS)) {
            caller.repeat("cache-administrator", 6_000, () -> empty(caller));
        }
        caller.patiently(
                Duration.ZERO,
                () -> map(caller).listen(event -> {
                    try {
                        caller.work();
                    } catch (InterruptedException interrupted) {
                        Thread.currentThread().interrupt();
                    }
                }));
    }

    private CoherentCache<String, String> map(Caller caller) {
        return caller.node()
                .cache(caches.config(CacheConfig.builder("map"), "map").build());
    }

    private CoherentCache<String, Long> counters(Caller caller) {
        return caller.node()
                .cache(caches.config(CacheConfig.builder("counters", Codec.utf8(), Codec.longs()), "counters")
                        .build());
    }

    private void use(Caller caller) {
        String key = caller.pick(KEYS);
        // An emptied cache and a full cluster lack the keys by which a client finds out what became of its write.
        Caller writer = run.has(Habit.ADMINISTRATORS) || run.has(Habit.SMALL_BUDGET) ? caller.unrepeatable() : caller;
        switch (caller.random().nextInt(5)) {
            case 0, 1 -> read(caller, key);
            case 2 -> remove(writer, key);
            default -> put(writer, key);
        }
    }

    private void read(Caller caller, String key) {
        int call = history.invoke(new MapModel.Get<>(key), run.now());
        Ending<Optional<CacheEntry<String>>> read = caller.chance(0.5)
                ? caller.block(Duration.ZERO, () -> map(caller).getEntry(key))
                : caller.await(
                        Duration.ZERO, caller.options(), options -> map(caller).getAsync(key, options));
        if (read.isDone()) {
            history.ok(call, read.value().map(CacheEntry::value), run.now());
            read.value().ifPresent(entry -> seen(key, entry.version()));
        } else {
            history.fail(call);
        }
    }

    private void put(Caller caller, String key) {
        String value = run.newName("v");
        Write write = new Write(new MapModel.Put<>(key, value));
        long before = highestVersion.getOrDefault(key, 0L);
        Ending<Long> put = write.ended(
                caller.chance(0.5)
                        ? List.of(caller.block(Duration.ZERO, () -> map(caller).put(key, value)))
                        : caller.withKey(Duration.ZERO, options -> {
                            write.attempt();
                            return map(caller).putAsync(key, value, PutOptions.DEFAULT, options);
                        }));
        if (put.isDone()) {
            run.check(
                    Promise.VERSIONS_GROW,
                    put.value() > before,
                    () -> "'" + key + "' gets version " + put.value() + " after " + before);
            seen(key, put.value());
        }
    }

    private void seen(String key, long version) {
        highestVersion.merge(key, version, Math::max);
        hits.outdated(key, version);
    }

    private void remove(Caller caller, String key) {
        Write write = new Write(new MapModel.Remove<>(key));
        long before = highestVersion.getOrDefault(key, 0L);
        Ending<Boolean> removal = write.ended(caller.withKey(Duration.ZERO, options -> {
            write.attempt();
            return map(caller).removeAsync(key, options);
        }));
        if (removal.isDone()) {
            hits.outdated(key, before + 1);
        }
    }

    /** A write in the history. All of its attempts are one call, as long as the cache remembers its key. */
    private final class Write {
        private final MapModel.Input<String, String> input;
        private final int call;
        private final long writesBefore = writes++;
        private final long emptyingsBefore = emptyings - openEmptyings;
        /** The repetitions, as calls of their own, in case the cache has forgotten the key. */
        private final List<Integer> again = new ArrayList<>();

        private int attempts;

        Write(MapModel.Input<String, String> input) {
            this.input = input;
            this.call = history.invoke(input, run.now());
        }

        void attempt() {
            boolean mayBeForgotten = run.has(Habit.ADMINISTRATORS) || !run.isOrderly();
            if (attempts++ > 0 && mayBeForgotten) {
                again.add(history.invoke(input, run.now()));
            }
        }

        <T> Ending<T> ended(List<Ending<T>> endings) {
            Ending<T> outcome = Caller.outcome(endings);
            if (emptyings == emptyingsBefore && writes - writesBefore < REMEMBERED_WRITES) {
                again.forEach(history::fail);
            }
            end(call, outcome);
            return outcome;
        }
    }

    private void end(int call, Ending<?> ending) {
        if (ending.isDone()) {
            history.ok(call, Optional.empty(), run.now());
        } else if (ending.isRefused()) {
            history.fail(call);
        }
    }

    /** Empties or destroys the map. For the history, that removes each key. */
    private void empty(Caller caller) {
        List<Integer> calls = KEYS.stream()
                .map(key -> history.invoke(new MapModel.Remove<>(key), run.now()))
                .toList();
        Map<String, Long> before = new TreeMap<>(highestVersion);
        emptyings++;
        openEmptyings++;
        Ending<Void> ending = caller.chance(0.6)
                ? Caller.outcome(
                        caller.withKey(Duration.ZERO, options -> map(caller).invalidateAllAsync(options)))
                : caller.await(
                        Duration.ZERO, caller.options(), options -> map(caller).destroyAsync(options));
        openEmptyings -= ending.isUnknown() ? 0 : 1;
        calls.forEach(call -> end(call, ending));
        if (ending.isDone()) {
            before.forEach((key, version) -> hits.outdated(key, version + 1));
        }
    }

    private void count(Caller caller) {
        long writesBefore = counterWrites++;
        int[] attempts = new int[1];
        List<Ending<Optional<CacheEntry<Long>>>> endings = caller.withKey(Duration.ZERO, options -> {
            attempts[0]++;
            mostCount++;
            return counters(caller)
                    .mergeAsync(COUNTER, 1L, (old, one) -> add(caller, old, one), PutOptions.DEFAULT, options);
        });
        Ending<?> outcome = Caller.outcome(endings);
        leastCount += outcome.isDone() ? 1 : 0;
        if (outcome.isRefused()) {
            mostCount -= attempts[0];
        } else if (counterWrites - writesBefore < REMEMBERED_WRITES / 2) {
            mostCount -= attempts[0] - 1;
        }
    }

    private static long add(Caller caller, long old, long one) {
        try {
            caller.work();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return old + one;
    }

    @Override
    public void verify(Caller caller) {
        KEYS.forEach(key -> read(caller.tolerant(), key));
        var verdict = Linearizability.check(new MapModel<>(), history);
        run.check(Promise.LINEARIZABLE, !(verdict instanceof Verdict.Violation), verdict::toString);
        if (mostCount > 0) {
            Ending<Optional<Long>> read = caller.tolerant()
                    .patiently(Duration.ZERO, () -> counters(caller).get(COUNTER));
            if (read.isDone()) {
                long count = read.value().orElse(0L);
                run.check(
                        Promise.ATOMIC_UPDATES,
                        count >= leastCount && count <= mostCount,
                        () -> "the counter is " + count + " after " + leastCount + " to " + mostCount + " increments");
            }
        }
    }
}
