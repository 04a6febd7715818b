package io.sinkron.transport.inmemory.stall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.stall.Race.Story;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The races of reads, loads, writes and writers. Each call meets each of the rival's changes. */
final class CacheRaces {
    private static final String KEY = "key";
    private static final String OLD = "old";
    private static final String RIVALS = "rival";
    private static final int BOUND_BYTES = 1_024;
    private static final Duration PATIENT = Duration.ofSeconds(60);
    private static final Duration LONGER_THAN_STALL = Duration.ofSeconds(12);
    private static final Duration SOON = Duration.ofMillis(100);

    private CacheRaces() {}

    /** What the rival does to the key. */
    private enum Change {
        PUT,
        REMOVE,
        INVALIDATE_ALL,
        /** Puts a value, and lets other entries displace it. */
        EVICT,
        /** Puts a value that alone exceeds the bound, so that the write evicts it. */
        OVERSIZE;

        void make(Race race, CoherentCache<String, String> cache) {
            switch (this) {
                case PUT -> cache.put(KEY, RIVALS);
                case REMOVE -> cache.remove(KEY);
                case INVALIDATE_ALL -> cache.invalidateAll();
                case EVICT -> {
                    cache.put(KEY, RIVALS);
                    race.rivalHasActed();
                    // Each look at the entry makes it stay longer, so the looks grow rare.
                    int fillers = 0;
                    do {
                        assertTrue(fillers < 100, "the entry is not evicted");
                        for (int end = 2 * fillers + 6; fillers < end; fillers++) {
                            cache.put("filler-" + fillers, "x".repeat(BOUND_BYTES / 3));
                            race.sleep(SOON.multipliedBy(3));
                        }
                    } while (cache.getEntry(KEY).isPresent());
                }
                case OVERSIZE -> {
                    cache.put(KEY, "x".repeat(2 * BOUND_BYTES));
                    for (int i = 0; cache.getEntry(KEY).isPresent(); i++) {
                        assertTrue(i < 100, "the entry is not evicted");
                        race.sleep(SOON.multipliedBy(2));
                    }
                }
            }
        }

        /** Returns what the key has afterwards. */
        Optional<String> leaves() {
            return this == PUT ? Optional.of(RIVALS) : Optional.empty();
        }
    }

    static List<Story> all() {
        List<Story> stories = new ArrayList<>();
        for (Change change : Change.values()) {
            // An entry that is being read may stay for long.
            if (change != Change.EVICT) {
                stories.add(new Story("read against " + change, race -> reading(race, change)));
                stories.add(new Story("load against " + change, race -> loading(race, change, false)));
            }
            if (change != Change.INVALIDATE_ALL) {
                stories.add(new Story("repeated write against " + change, race -> writingAgain(race, change)));
            }
        }
        for (Change change : List.of(Change.PUT, Change.REMOVE)) {
            stories.add(new Story("refresh against " + change, race -> loading(race, change, true)));
            stories.add(new Story("renewal of an idle entry against " + change, race -> renewing(race, change)));
            stories.add(
                    new Story("put with a writer against " + change, race -> writingThrough(race, Change.PUT, change)));
        }
        stories.add(new Story(
                "put with a writer against INVALIDATE_ALL",
                race -> writingThrough(race, Change.PUT, Change.INVALIDATE_ALL)));
        for (Change change : List.of(Change.PUT, Change.INVALIDATE_ALL)) {
            stories.add(new Story(
                    "removal with a writer against " + change, race -> writingThrough(race, Change.REMOVE, change)));
        }
        stories.add(new Story("compute", CacheRaces::computing));
        stories.add(new Story("putIfAbsent and replaceIfVersion", CacheRaces::comparing));
        stories.add(new Story("invalidateAll", CacheRaces::emptying));
        return stories;
    }

    /** The cache of one race, which each node opens once. Its calls outlast every stall. */
    private static final class Caches {
        private final Map<Sinkron, CoherentCache<String, String>> open = new HashMap<>();
        private final CacheConfig<String, String> config;

        Caches(Race race, UnaryOperator<CacheConfig.Builder<String, String>> options) {
            config = options.apply(CacheConfig.builder(race.name).timeout(PATIENT))
                    .build();
        }

        Caches(Race race, Change change, UnaryOperator<CacheConfig.Builder<String, String>> options) {
            this(
                    race,
                    builder -> options.apply(
                            change == Change.EVICT || change == Change.OVERSIZE
                                    ? builder.maxStoredBytes(BOUND_BYTES)
                                    : builder));
        }

        CoherentCache<String, String> at(Sinkron node) {
            return open.computeIfAbsent(node, each -> each.cache(config));
        }
    }

    private static void reading(Race race, Change change) {
        Caches caches = new Caches(race, change, options -> options);
        race.prepare = node -> caches.at(node).put(KEY, OLD);
        race.call = node -> {
            for (int i = 0; i < 3; i++) {
                boolean isChanged = race.rivalEnd.isDone();
                Optional<String> read = caches.at(node).get(KEY);
                assertTrue(!isChanged || read.equals(change.leaves()), "a read after the change finds " + read);
                race.step("between two reads");
            }
        };
        race.rival = node -> change.make(race, caches.at(node));
        race.check = node -> assertEquals(change.leaves(), caches.at(node).get(KEY));
    }

    /** The rival changes the database and then the cache. What the loader has read before must not stay. */
    private static void loading(Race race, Change change, boolean isRefresh) {
        AtomicReference<String> database = new AtomicReference<>(OLD);
        Caches caches = new Caches(
                race,
                change,
                options -> options.loadTimeout(LONGER_THAN_STALL)
                        .refreshAfter(isRefresh ? SOON : Duration.ZERO)
                        .timeToLive(Duration.ofHours(1))
                        .loader(key -> {
                            String found = database.get();
                            race.step("in the loader");
                            return found;
                        }));
        race.prepare = node -> caches.at(node).get(isRefresh ? KEY : "other");
        race.age = isRefresh ? SOON.plusMillis(20) : Duration.ZERO;
        race.call = node -> caches.at(node).get(KEY);
        race.rival = node -> {
            database.set(change == Change.PUT ? "older than the put" : null);
            change.make(race, caches.at(node));
        };
        race.check = node -> assertEquals(change.leaves(), caches.at(node).get(KEY));
    }

    /** The rival's idle time is shorter, so each of its entries is due for a renewal at the node of the call. */
    private static void renewing(Race race, Change change) {
        Caches rivals = new Caches(race, options -> options.maxIdle(Duration.ofMinutes(5)));
        Caches callers = new Caches(race, options -> options.maxIdle(Duration.ofMinutes(20)));
        race.prepare = node -> rivals.at(node).put(KEY, OLD);
        race.call = node -> callers.at(node).get(KEY);
        race.rival = node -> change.make(race, rivals.at(node));
        race.check = node -> assertEquals(change.leaves(), callers.at(node).get(KEY));
    }

    /** The call repeats its write, as if the first answer had been lost. */
    private static void writingAgain(Race race, Change change) {
        Caches caches = new Caches(race, change, options -> options);
        CallOptions once = CallOptions.DEFAULT.within(PATIENT).idempotent("once");
        AtomicLong first = new AtomicLong();
        Race.Part write = node -> {
            long version = caches.at(node)
                    .putAsync(KEY, "stalled", PutOptions.DEFAULT, once)
                    .get();
            first.compareAndSet(0, version);
            assertEquals(first.get(), version, "the write was made twice; its version");
        };
        race.prepare = node -> caches.at(node).put(KEY, OLD);
        race.call = node -> {
            write.run(node);
            write.run(node);
        };
        race.rival = node -> change.make(race, caches.at(node));
        race.check = write;
    }

    /** A store that ignores older versions, as a cache's writer must. */
    private static final class Database implements CacheWriter<String, String> {
        private final Race race;
        private String value = OLD;
        private long version;

        Database(Race race) {
            this.race = race;
        }

        @Override
        public void write(String key, String next, long itsVersion) {
            race.step("in the writer");
            if (itsVersion > version) {
                value = next;
                version = itsVersion;
            }
        }

        @Override
        public void delete(String key, long itsVersion) {
            write(key, null, itsVersion);
        }

        String load(String key) {
            return value;
        }
    }

    /** The rival reads after its change, so it loads what the database has while the call is under way. */
    private static void writingThrough(Race race, Change own, Change change) {
        Database database = new Database(race);
        Caches caches = new Caches(
                race,
                options -> options.writer(database)
                        .writeTimeout(LONGER_THAN_STALL)
                        .loadTimeout(LONGER_THAN_STALL)
                        .loader(database::load));
        race.prepare = node -> caches.at(node).get(KEY);
        race.call = node -> {
            if (own == Change.PUT) {
                caches.at(node).put(KEY, "stalled");
            } else {
                caches.at(node).remove(KEY);
            }
        };
        race.rival = node -> {
            change.make(race, caches.at(node));
            caches.at(node).get(KEY);
        };
        race.check = node -> {
            if (race.isCallDone()) {
                assertFalse(OLD.equals(database.value), "the database lacks the write");
                assertEquals(
                        Optional.ofNullable(database.value), caches.at(node).get(KEY), "the cache's value");
            }
        };
    }

    private static void computing(Race race) {
        Caches caches = new Caches(race, options -> options);
        race.prepare = node -> caches.at(node).put(KEY, "");
        race.call = node -> caches.at(node).compute(KEY, (key, value) -> {
            race.step("in the function");
            return value + "c";
        });
        race.rival = node -> caches.at(node).merge(KEY, "r", String::concat);
        race.check = node -> {
            String value = caches.at(node).get(KEY).orElseThrow();
            List<String> allowed = race.isCallDone()
                    ? List.of("cr", "rc")
                    : race.isCallRefused() ? List.of("r") : List.of("r", "cr", "rc");
            assertTrue(allowed.contains(value), "the updates have made '" + value + "'");
        };
    }

    /** Of two conditional writes that expect the same state, one wins. */
    private static void comparing(Race race) {
        Caches caches = new Caches(race, options -> options);
        AtomicLong version = new AtomicLong();
        List<String> wins = new ArrayList<>();
        race.prepare = node -> version.set(caches.at(node).put(KEY, OLD));
        race.call = node -> compete(caches.at(node), version.get(), "stalled", wins::add);
        race.rival = node -> compete(caches.at(node), version.get(), RIVALS, wins::add);
        race.check = node -> Stream.of(KEY, "absent").forEach(key -> {
            String winner = caches.at(node).getEntry(key).map(CacheEntry::value).orElseThrow();
            List<String> told = wins.stream().filter(win -> win.startsWith(key)).toList();
            assertTrue(
                    told.equals(List.of(key + winner)) || (told.isEmpty() && !race.isCallDone()),
                    key + " has " + winner + ", and the winners are " + told);
        });
    }

    private static void compete(CoherentCache<String, String> cache, long version, String value, Consumer<String> won) {
        if (cache.putIfAbsent("absent", value).isEmpty()) {
            won.accept("absent" + value);
        }
        if (cache.replaceIfVersion(KEY, version, value)) {
            won.accept(KEY + value);
        }
    }

    /** The rival keeps a copy of the entry, and its cache's generation. */
    private static void emptying(Race race) {
        Caches caches = new Caches(race, options -> options);
        race.prepare = node -> caches.at(node).put(KEY, OLD);
        race.call = node -> caches.at(node).invalidateAll();
        race.rival = node -> {
            caches.at(node).get(KEY);
            race.rivalAwaitsCall();
            assertTrue(!race.isCallDone() || caches.at(node).get(KEY).isEmpty(), "the entry has stayed");
            caches.at(node).put("later", RIVALS);
        };
        race.check = node ->
                assertTrue(!race.isCallDone() || caches.at(node).get("later").isPresent(), "a later entry is gone");
    }
}
