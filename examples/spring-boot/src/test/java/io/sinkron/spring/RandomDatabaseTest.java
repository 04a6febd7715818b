package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.Postgres;
import io.sinkron.SinkronException;
import io.sinkron.spring.SharedDatabase.Instance;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares Spring's caches with a real database. Two or three instances run {@linkplain RandomRequest random requests}
 * in a seeded {@linkplain Interleaving order}. Whenever all requests have ended, each instance must read the database's
 * row from the cache of rows, and a value that the {@link KeptHistory} admits from the cache with {@code keep-loaded}.
 * A tally that is incremented under {@link WithLock} must count each committed increment.
 *
 * <p>{@code -Dsinkron.seed=N} runs one seed. The threads are real, so it may take a few runs to fail again.
 */
@Tag("slow")
@Tag("seeds")
class RandomDatabaseTest {
    private static final int SEEDS = 200;
    private static final int ROUNDS = 4;
    private static final int MAX_FAILURES = 20;

    /** An outage takes seconds, so few seeds have one. */
    private static final int SEEDS_PER_OUTAGE = 75;

    private static final int SEEDS_PER_FULL_CLUSTER = 25;
    private static final int SEEDS_PER_LOCKS = 4;

    private final List<String> wrong = new ArrayList<>();
    private int reads;
    private int hits;

    /** What the requests of a seed do. Each seed has only some habits, because they would hide each other's faults. */
    enum Habit {
        LOADS,
        PUTS,
        EVICTIONS,
        ONLY_COPIES,
        TRANSACTIONS,
        SAVEPOINTS,
        OPEN_IN_VIEW,
        OUTAGE,
        FULL_CLUSTER,
        LOCKS
    }

    /**
     * What the requests of one seed share.
     *
     * @param writers the request or transaction that has claimed each row
     * @param increments how many locked increments of each tally have committed
     * @param failures the exceptions that no request should get
     */
    record Run(
            SharedDatabase database,
            Interleaving steps,
            Set<Habit> habits,
            List<String> keys,
            Map<String, Object> writers,
            KeptHistory kept,
            AtomicLong values,
            Map<String, Long> increments,
            List<RuntimeException> failures) {
        boolean has(Habit habit) {
            return habits.contains(habit);
        }

        boolean hasFault() {
            return has(Habit.OUTAGE) || has(Habit.FULL_CLUSTER);
        }

        long newValue() {
            return values.incrementAndGet();
        }

        Long row(String key) {
            return database.sql.queryForObject("SELECT cents FROM article WHERE id = ?", Long.class, key);
        }
    }

    @Test
    void cachesAgreeWithH2() throws Exception {
        check("jdbc:h2:mem:random;LOCK_TIMEOUT=60000;DB_CLOSE_DELAY=-1");
    }

    @Test
    @Tag("long")
    void cachesAgreeWithPostgres() throws Exception {
        check(Postgres.database().url());
    }

    private void check(String url) throws Exception {
        Long only = Long.getLong("sinkron.seed");
        long first = only != null ? only : Effort.firstSeed();
        long end = first + (only != null ? 1 : Effort.scale(SEEDS));
        try (SharedDatabase database = new SharedDatabase(url)) {
            for (long seed = first; seed < end && wrong.size() < MAX_FAILURES; seed++) {
                run(database, seed);
            }
        }
        assertEquals("", String.join("\n", wrong), "the output has the steps of each seed");
        assertTrue(only != null || hits > reads / 2, hits + " of " + reads + " reads were hits");
    }

    private static Set<Habit> habits(long seed, Random random) {
        Set<Habit> habits = EnumSet.of(Habit.LOADS);
        boolean hasOutage = Math.floorMod(seed, SEEDS_PER_OUTAGE) == SEEDS_PER_OUTAGE - 2;
        boolean isFull = Math.floorMod(seed, SEEDS_PER_FULL_CLUSTER) == SEEDS_PER_FULL_CLUSTER - 1;
        EnumSet.range(Habit.PUTS, Habit.OPEN_IN_VIEW).stream()
                .filter(_ -> random.nextInt(10) < (hasOutage || isFull ? 9 : 5))
                .forEach(habits::add);
        if (!habits.contains(Habit.PUTS) && !habits.contains(Habit.ONLY_COPIES)) {
            habits.add(Habit.EVICTIONS);
        }
        if (hasOutage || isFull) {
            habits.add(hasOutage ? Habit.OUTAGE : Habit.FULL_CLUSTER);
        }
        if (Math.floorMod(seed, SEEDS_PER_LOCKS) == 0) {
            habits.add(Habit.LOCKS);
        }
        return habits;
    }

    private void run(SharedDatabase database, long seed) throws InterruptedException {
        Random random = new Random(new SplittableRandom(seed).nextLong());
        Run run = new Run(
                database,
                new Interleaving(new Random(random.nextLong())),
                habits(seed, random),
                IntStream.range(0, random.nextInt(1, 4))
                        .mapToObj(key -> "abc".charAt(key) + "-" + seed)
                        .toList(),
                new ConcurrentHashMap<>(),
                new KeptHistory(),
                new AtomicLong(),
                new ConcurrentHashMap<>(),
                new CopyOnWriteArrayList<>());
        database.steps = run.steps;
        run.keys.forEach(key -> database.sql.update("INSERT INTO article (id, cents) VALUES (?, 0)", key));
        run.keys.forEach(key -> database.sql.update("INSERT INTO tally (id, total) VALUES (?, 0)", key));
        List<CacheRoute> routes = List.of(CacheRoute.values());
        List<Instance> instances = random.ints(0, routes.size())
                .distinct()
                .mapToObj(route -> database.instance(routes.get(route)))
                .dropWhile(first -> run.has(Habit.OUTAGE) && first.node().equals(SharedDatabase.MEMBER))
                .limit(random.nextInt(2, 4))
                .toList();
        int faultyRound = random.nextInt(1, ROUNDS);
        for (int round = 0; round < ROUNDS; round++) {
            boolean hasFault = run.hasFault() && round == faultyRound;
            for (int request = random.nextInt(2, 5) + (hasFault ? 8 : 0); request > 0; request--) {
                Instance at = instances.get(request % instances.size());
                run.steps.add("r" + request, new RandomRequest(run, at, new Random(random.nextLong())));
            }
            if (hasFault) {
                addFault(run, instances.getFirst().node(), random.nextInt(40), random.nextInt(30, 150));
            }
            run.steps.run();
            Optional<String> fault = awaitAgreement(run, instances);
            if (fault.isPresent()) {
                wrong.add("seed " + seed + " with " + run.habits + ": " + fault.get());
                System.out.println(wrong.getLast() + "\n" + run.steps.trace());
                run.failures.forEach(failure -> failure.printStackTrace(System.out));
                return;
            }
        }
    }

    private static void addFault(Run run, String client, int stepsBefore, int stepsWithin) {
        boolean isOutage = run.has(Habit.OUTAGE);
        run.steps.interrupt(
                stepsBefore, "the fault begins", isOutage ? () -> run.database.cutOff(client) : run.database::fill);
        run.steps.interrupt(stepsWithin, "the fault ends", isOutage ? run.database::heal : run.database::drain);
    }

    /** Returns what is wrong. After a fault, it first waits for the evictions that are outstanding. */
    private Optional<String> awaitAgreement(Run run, List<Instance> instances) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(run.hasFault() ? Effort.mark(1_500) : 0);
        while (run.failures.isEmpty()) {
            Optional<String> fault = instances.stream()
                    .flatMap(at -> run.keys.stream().flatMap(key -> faults(run, at, key)))
                    .findFirst();
            if (fault.isEmpty() || System.nanoTime() - end >= 0) {
                return fault;
            }
            Thread.sleep(50);
        }
        return Optional.of("a request has failed with " + run.failures.getFirst());
    }

    private Stream<String> faults(Run run, Instance at, String key) {
        long total = run.database.sql.queryForObject("SELECT total FROM tally WHERE id = ?", Long.class, key);
        long increments = run.increments.getOrDefault(key, 0L);
        if (total != increments) {
            return Stream.of("the tally " + key + " is " + total + " after " + increments + " locked increments");
        }
        Long row = run.row(key);
        try {
            reads++;
            hits++;
            Long cached = at.shop().price(key, () -> {
                hits--;
                return row;
            });
            Long kept = at.cache("kept").get(key, Long.class);
            return Stream.of(
                            Objects.equals(row, cached) ? null : "the row " + key + " is " + row + ", not " + cached,
                            run.kept.admits(key, kept) ? null : "the only copy of " + key + " can't be " + kept)
                    .filter(Objects::nonNull);
        } catch (SinkronException failed) {
            return Stream.of("a read has failed with " + failed);
        }
    }
}
