package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.promise.DrawnOptions.BOUND_BYTES;
import static io.sinkron.transport.inmemory.promise.DrawnOptions.REFRESH_AFTER;
import static io.sinkron.transport.inmemory.promise.DrawnOptions.SHORT_LIFE;
import static io.sinkron.transport.inmemory.sim.SimulatedNodes.BUDGET_BYTES;
import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.CallOptions;
import io.sinkron.Subscription;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.cache.PartitionPolicy;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import io.sinkron.cache.VersionMismatchException;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.cluster.CacheUse;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * One seed of {@link CacheOptionsTest}. Three members and ten clients use one cache, and each step checks a feature
 * together with its cost: calls of the loader, or heap. Even seeds keep main memory in the external store.
 */
final class ManyUsers {
    private static final int MEMBERS = 3;
    private static final int USERS = MEMBERS + 10;

    /** The {@code cacheCapacity} of all processes: so small that a few hundred keys fill every table. */
    private static final int LINES = 64;

    private static final long LINE_BYTES = 64 << 10;

    /** What a node keeps however few lines it has, such as the last round of eviction. */
    private static final long FIXED_BYTES = 12 << 10;

    private static final Duration QUERY = Duration.ofMillis(100);
    private static final Duration POLL = Duration.ofMillis(50);
    private static final CallOptions CALL = CallOptions.DEFAULT;
    private static final PutOptions FOR_EVER = PutOptions.DEFAULT.timeToLive(Duration.ZERO);
    private static final String LONG_KEY = "k".repeat(400);
    private static final String PAGE = "p".repeat(2_000);

    private final DrawnOptions drawn;
    private final SimulatedNodes nodes;
    private final List<CoherentCache<String, String>> caches = new ArrayList<>();
    private final Map<String, String> database = new HashMap<>();

    /** When the loader was called for each key. */
    private final Map<String, List<Duration>> queries = new HashMap<>();

    private List<CacheHeap> idleHeaps = List.of();

    private ManyUsers(DrawnOptions drawn, SimulatedNodes nodes) {
        this.drawn = drawn;
        this.nodes = nodes;
    }

    static void run(long seed) {
        DrawnOptions drawn = new DrawnOptions(seed);
        CacheOptions cache =
                CacheOptions.DEFAULT.withCapacity(LINES, LINE_BYTES).withPartitionPolicy(drawn.policy);
        try (SimulatedNodes nodes = new SimulatedNodes(
                seed % 2 == 0 ? Memory.EXTERNAL : Memory.REPLICATED, o -> SimulatedNodes.withCache(o, cache), seed)) {
            new ManyUsers(drawn, nodes).takeAllSteps();
        } catch (RuntimeException | AssertionError failed) {
            throw new AssertionError(
                    failed + "; replay with -Dtest=CacheOptionsTest \"-Dsinkron.seed=" + seed + "\"", failed);
        }
    }

    private void takeAllSteps() {
        open();
        oneProcessLoadsAndRefreshesAKey();
        readsFindTheLastWrite();
        updatesOfAllProcessesAreAtomicAndReachAListener();
        slowCodeEndsByItsTimeout();
        // Each stream of new keys costs as much as all other steps, so a seed has one of the two.
        if (drawn.chance(2)) {
            entriesInUseOutlastAStreamOfNewOnes();
            aValueAboveTheBoundDrivesOutNothing();
        } else {
            absentKeysAreReadAsAbsent();
        }
        theHeapIsWithinItsBounds();
        anEmptiedCacheLeavesOnlyTheSnoopFilter();
        allProcessesSeeTheSameSizes();
        aCutOffClientFollowsItsPolicy();
    }

    /** A writer that notes the last value of each key. */
    static final class Database implements CacheWriter<String, String> {
        private final Map<String, String> rows;
        private final SimulatedNodes.Code hang;

        Database(SimulatedNodes.Code hang) {
            this(new HashMap<>(), hang);
        }

        Database(Map<String, String> rows, SimulatedNodes.Code hang) {
            this.rows = rows;
            this.hang = hang;
        }

        @Override
        public void write(String key, String value, long version) throws Exception {
            if (key.equals("hanging")) {
                hang.run();
            }
            rows.put(key, value);
        }

        @Override
        public void delete(String key, long version) {
            rows.remove(key);
        }
    }

    private void open() {
        IntStream.range(MEMBERS, USERS).forEach(client -> nodes.startClient(List.of("n1", "n2", "n3")));
        nodes.until(() -> IntStream.range(0, USERS)
                .allMatch(user -> nodes.node(user).cluster().isReady()));
        IntStream.range(0, USERS)
                .forEach(user -> caches.add(nodes.node(user)
                        .cache(drawn.config(
                                key -> query(user, key),
                                new Database(database, () -> nodes.sleep(user, Duration.ofMinutes(1))),
                                nodes.host(user).process().orElseThrow().executor()))));
        atAll(user -> caches.get(user).whenOpen());
        idleHeaps = heaps();
    }

    private String query(int user, String key) throws InterruptedException {
        List<Duration> times = queries.computeIfAbsent(key, first -> new ArrayList<>());
        times.add(nodes.now());
        if (key.startsWith("hot") || key.equals("hanging")) {
            nodes.sleep(user, key.equals("hanging") ? Duration.ofMinutes(1) : QUERY);
            return key + " " + times.size();
        }
        return key.startsWith("page") ? PAGE : key.equals("huge") ? huge() : null;
    }

    private static String huge() {
        return "h".repeat((int) BOUND_BYTES);
    }

    private <T> List<T> atAll(IntFunction<CompletableFuture<T>> call) {
        List<CompletableFuture<T>> calls =
                IntStream.range(0, USERS).mapToObj(call).toList();
        return calls.stream().map(nodes::await).toList();
    }

    private CoherentCache<String, String> anyCache() {
        return caches.get(drawn.below(USERS));
    }

    /** Reads with the loader of the configuration, or else with one of the call. */
    private CompletableFuture<String> load(int user, String key) {
        CoherentCache<String, String> cache = caches.get(user);
        return drawn.hasLoader
                ? cache.getAsync(key, CALL)
                        .thenApply(entry -> entry.orElseThrow().value())
                : nodes.begin(user, () -> cache.get(key, absent -> query(user, absent)));
    }

    private void oneProcessLoadsAndRefreshesAKey() {
        assertEquals(
                List.of("hot 1"),
                atAll(user -> load(user, "hot")).stream().distinct().toList());
        assertEquals(1, queries.get("hot").size(), "calls of the loader for the first load");
        if (!drawn.refreshes) {
            return;
        }
        // This entry's time to live is that of no reader.
        queries.put("hot too", new ArrayList<>(List.of(nodes.now().minus(QUERY))));
        nodes.await(anyCache()
                .putAsync("hot too", "put", PutOptions.DEFAULT.asLoaded().timeToLive(Duration.ofHours(1)), CALL));
        for (int poll = 0; poll < 50; poll++) {
            atAll(user -> load(user, "hot"));
            atAll(user -> load(user, "hot too"));
            nodes.pass(POLL);
        }
        for (String key : List.of("hot", "hot too")) {
            List<Duration> times = queries.get(key);
            assertTrue(times.size() >= 3, () -> "'" + key + "' was loaded only at " + times);
            for (int i = 1; i < times.size(); i++) {
                Duration age = times.get(i).minus(times.get(i - 1)).minus(QUERY);
                assertTrue(
                        age.minus(REFRESH_AFTER).abs().compareTo(POLL.multipliedBy(5)) < 0,
                        () -> "'" + key + "' was loaded at " + times);
            }
        }
    }

    /** The last write of a key, which must be found until one time, and may be found until another. */
    private record Expected(String value, Duration sureUntil, Duration possibleUntil) {}

    private void readsFindTheLastWrite() {
        Map<String, Expected> model = new HashMap<>();
        for (int step = 0; step < 20; step++) {
            String key = "data-" + drawn.below(4);
            long version = read(key, model);
            if (drawn.chance(5)) {
                nodes.await(anyCache().removeAsync(key, CALL));
                model.remove(key);
                assertEquals(null, database.get(key));
            } else {
                put(key, "value " + step, version, model);
            }
        }
        nodes.pass(SHORT_LIFE.plus(POLL));
        List.copyOf(model.keySet()).forEach(key -> read(key, model));
    }

    /** Reads a key at any process, and returns its version; 0 if it is absent. */
    private long read(String key, Map<String, Expected> model) {
        Duration began = nodes.now();
        Optional<CacheEntry<String>> entry = nodes.await(anyCache().getAsync(key, CALL));
        if (entry.filter(CacheEntry::isStale).isPresent()) {
            entry = nodes.await(anyCache().getAsync(key, ReadMode.STRICT, CALL));
        }
        Expected last = model.get(key);
        boolean isRight = entry.isEmpty()
                ? last == null || nodes.now().compareTo(last.sureUntil()) > 0
                : last != null && entry.get().value().equals(last.value()) && began.compareTo(last.possibleUntil()) < 0;
        assertTrue(isRight, "a read at " + began + " finds " + entry + " after " + last);
        return entry.map(CacheEntry::version).orElse(0L);
    }

    private void put(String key, String value, long version, Map<String, Expected> model) {
        PutOptions how = drawn.put(version);
        if (refusesUpdates() && !how.isLoaded() && how.ifVersion().equals(OptionalLong.of(0))) {
            assertThrows(BadRequestException.class, () -> nodes.await(anyCache().putAsync(key, value, how, CALL)));
            return;
        }
        Duration began = nodes.now();
        String stored = database.get(key);
        try {
            assertTrue(nodes.await(anyCache().putAsync(key, value, how, CALL)) > version);
        } catch (VersionMismatchException refused) {
            boolean mayHaveEnded =
                    version > 0 && nodes.now().compareTo(model.get(key).sureUntil()) > 0;
            assertTrue(how.ifVersion().orElseThrow() != version || mayHaveEnded, refused::toString);
            return;
        }
        assertEquals(version, how.ifVersion().orElse(version), "the put has ignored its condition");
        assertEquals(drawn.hasWriter && !how.isLoaded() ? value : stored, database.get(key));
        Duration life = how.timeToLive().filter(SHORT_LIFE::equals).orElse(Duration.ofDays(1));
        // The loader knows none of these keys, so a refresh removes them.
        Duration sure = how.isLoaded() && drawn.refreshes && life.compareTo(REFRESH_AFTER) > 0 ? REFRESH_AFTER : life;
        model.put(
                key,
                new Expected(
                        value,
                        began.plus(sure).minus(POLL),
                        nodes.now().plus(life).plus(POLL)));
    }

    private boolean refusesUpdates() {
        return drawn.hasWriter && !drawn.hasLoader;
    }

    private void updatesOfAllProcessesAreAtomicAndReachAListener() {
        if (refusesUpdates()) {
            assertThrows(
                    BadRequestException.class,
                    () -> nodes.await(anyCache().mergeAsync("counter", "+", String::concat, FOR_EVER, CALL)));
            return;
        }
        List<Long> heard = new ArrayList<>();
        Subscription listening = anyCache().listen(event -> {
            if (event instanceof CacheEvent.Changed<String> change
                    && change.key().equals("counter")) {
                heard.add(change.version());
            }
        });
        nodes.pass(QUERY);
        atAll(user -> caches.get(user).mergeAsync("counter", "+", String::concat, FOR_EVER, CALL));
        CacheEntry<String> last = nodes.await(anyCache().getAsync("counter", ReadMode.STRICT, CALL))
                .orElseThrow();
        assertEquals("+".repeat(USERS), last.value());
        nodes.until(() -> heard.contains(last.version()));
        assertEquals(heard.stream().sorted().distinct().toList(), heard);
        listening.close();
    }

    private void slowCodeEndsByItsTimeout() {
        int user = drawn.below(USERS);
        CoherentCache<String, String> cache = caches.get(user);
        Duration loadTimeout = cache.config().loadTimeout();
        if (loadTimeout.compareTo(CALL.timeout()) < 0) {
            assertFailsAfter(loadTimeout, LoadFailedException.class, load(user, "hanging"));
        }
        Duration writeTimeout = cache.config().writeTimeout();
        if (drawn.hasWriter && writeTimeout.compareTo(CALL.timeout()) < 0) {
            assertFailsAfter(writeTimeout, WriterFailedException.class, cache.putAsync("hanging", "", FOR_EVER, CALL));
        }
    }

    private void assertFailsAfter(Duration time, Class<? extends RuntimeException> failure, CompletableFuture<?> call) {
        Duration began = nodes.now();
        assertThrows(failure, () -> nodes.await(call));
        assertBetween(time.minus(POLL), time.plus(QUERY), nodes.now().minus(began));
    }

    private static List<String> keys(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
    }

    private static Map<String, String> entries(List<String> keys, String value) {
        Map<String, String> entries = new HashMap<>();
        keys.forEach(key -> entries.put(key, value));
        return entries;
    }

    private long present(CoherentCache<String, String> cache, List<String> keys) {
        return nodes.await(cache.getAllAsync(keys, CALL)).orThrow().values().stream()
                .filter(Optional::isPresent)
                .count();
    }

    private CacheUse use(int user) {
        return nodes.node(user).cluster().status().state().caches().stream()
                .filter(use -> use.name().equals("drawn"))
                .findFirst()
                .orElseThrow();
    }

    /** The stream is three times the bound, and more than the share of loaded values. */
    private void entriesInUseOutlastAStreamOfNewOnes() {
        CoherentCache<String, String> reader = anyCache();
        List<String> active = keys("active-", 6);
        nodes.await(anyCache().putAllAsync(entries(active, "session"), FOR_EVER, CALL))
                .orThrow();
        boolean areLoaded = drawn.chance(2);
        PutOptions how = areLoaded ? PutOptions.DEFAULT.asLoaded() : PutOptions.DEFAULT;
        for (int round = 0; round < 24; round++) {
            assertEquals(active.size(), present(reader, active), "entries in use, in round " + round);
            List<String> pages = keys("page-" + round + "-", 8);
            if (areLoaded && drawn.hasLoader) {
                assertEquals(pages.size(), present(anyCache(), pages));
                pages.forEach(page -> assertEquals(1, queries.get(page).size(), "calls of the loader"));
            } else {
                nodes.await(anyCache().putAllAsync(entries(pages, PAGE), how, CALL))
                        .orThrow();
            }
            nodes.pass(Duration.ofMillis(120));
        }
        nodes.pass(Duration.ofMillis(1_500));
        assertEquals(active.size(), present(reader, active), "entries in use");
        CacheUse use = use(0);
        if (drawn.isBounded) {
            assertTrue(use.bytes() <= BOUND_BYTES && use.bytes() > BOUND_BYTES / 2, use::toString);
        } else if (areLoaded && !drawn.keepsLoaded) {
            assertTrue(use.evictions() > 0 && use.loadedBytes() <= BUDGET_BYTES / 8 * 3, use::toString);
        } else {
            assertEquals(0, use.evictions(), "evictions of data");
        }
    }

    private void aValueAboveTheBoundDrivesOutNothing() {
        if (!drawn.isBounded) {
            return;
        }
        long evictions = use(0).evictions();
        if (drawn.chance(2)) {
            assertEquals(huge(), nodes.await(load(drawn.below(USERS), "huge")));
        } else {
            nodes.await(anyCache().putAsync("huge", huge(), PutOptions.DEFAULT, CALL));
        }
        nodes.pass(Duration.ofMillis(1_500));
        assertEquals(evictions, use(0).evictions(), "evictions after a value above the bound");
        assertTrue(use(0).bytes() <= BOUND_BYTES, use(0)::toString);
    }

    private List<CacheHeap> heaps() {
        return IntStream.range(0, USERS)
                .mapToObj(user -> CacheHeap.of(nodes.host(user), caches.get(user)))
                .toList();
    }

    private void absentKeysAreReadAsAbsent() {
        CoherentCache<String, String> reader = anyCache();
        for (int round = 0; round < 10; round++) {
            List<String> absent = keys(LONG_KEY + round + "-", 25);
            assertEquals(0, present(reader, absent));
            // A second read finds the key's line, and so takes the way of a hit.
            assertEquals(0, drawn.hasLoader ? 0 : present(reader, absent));
        }
        nodes.pass(Duration.ofMillis(1_200));
    }

    private void theHeapIsWithinItsBounds() {
        List<CacheHeap> heaps = heaps();
        for (int user = 0; user < USERS; user++) {
            long machine = heaps.get(user).machineBytes() - idleHeaps.get(user).machineBytes();
            long service = heaps.get(user).serviceBytes() - idleHeaps.get(user).serviceBytes();
            // The lines, a quarter each for the snoop filter and the loans, the decoded values, and the lines' objects.
            assertTrue(machine <= LINE_BYTES * 5 / 2 + LINES * 300, machine + " bytes of tables at " + user);
            assertTrue(service <= LINES * (2L * LONG_KEY.length() + 400), service + " bytes of keys at " + user);
        }
    }

    private void anEmptiedCacheLeavesOnlyTheSnoopFilter() {
        nodes.await(anyCache().invalidateAllAsync(CALL));
        assertEquals(
                List.of(Optional.empty()),
                atAll(user -> caches.get(user).getAsync("counter", ReadMode.STRICT, CALL)).stream()
                        .distinct()
                        .toList());
        nodes.pass(Duration.ofMillis(2_200));
        List<CacheHeap> heaps = heaps();
        for (int user = 0; user < USERS; user++) {
            long machine = heaps.get(user).machineBytes() - idleHeaps.get(user).machineBytes();
            assertTrue(machine <= LINE_BYTES / 4 + FIXED_BYTES, machine + " bytes are left at " + user);
        }
    }

    /** Nothing enters the log while main memory is external, and a client's ping comes every two seconds. */
    private void allProcessesSeeTheSameSizes() {
        nodes.await(anyCache().putAllAsync(entries(keys("last-", 3), "value"), FOR_EVER, CALL))
                .orThrow();
        Duration began = nodes.now();
        nodes.until(() -> nodes.now().minus(began).toSeconds() >= 6
                || IntStream.range(0, USERS).allMatch(user -> use(user).entries() == 3));
        IntStream.range(0, USERS).forEach(user -> assertEquals(3, use(user).entries(), "entries seen at " + user));
    }

    private void aCutOffClientFollowsItsPolicy() {
        int client = MEMBERS + drawn.below(USERS - MEMBERS);
        CoherentCache<String, String> cache = caches.get(client);
        nodes.await(cache.getAsync("last-0", ReadMode.STRICT, CALL));
        nodes.pass(POLL);
        nodes.isolate(client);
        nodes.pass(Duration.ofMillis(1_100));
        CompletableFuture<CacheEntry<String>> read =
                nodes.begin(client, () -> cache.getEntry("last-0").orElseThrow());
        if (drawn.policy == PartitionPolicy.SERVE_STALE || cache.config().readMode() == ReadMode.STALE_OK) {
            assertTrue(nodes.await(read).isStale());
        } else {
            assertFailsAfter(cache.config().timeout(), UnavailableException.class, read);
        }
    }
}
