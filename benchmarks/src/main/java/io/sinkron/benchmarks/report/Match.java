package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.report.Entry.Jvm;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/** Runs one contest. An entry that fails or hangs is left out, and the others go on. Not thread-safe. */
@NullMarked
final class Match {
    private static final long TURN_MILLIS = 2_000;

    /** A JVM that is still compiling gets these turns even if the contest's time is used up. */
    private static final int MIN_TURNS = 2;

    private static final long LOOK_MILLIS = 40;
    private static final int MAX_LOOKS = 20;

    private final Contest contest;
    private final Effort effort;
    private final Map<Jvm, Worker> workers;
    private final Map<Entry, String> failures = new ConcurrentHashMap<>();

    /** @param workers those of all entries that have no obstacle */
    Match(Contest contest, Effort effort, Map<Jvm, Worker> workers, Map<Entry, String> obstacles) {
        this.contest = contest;
        this.effort = effort;
        this.workers = workers;
        failures.putAll(obstacles);
    }

    /** @param endNanos when the contest should be over; the warm-up is cut short for it */
    Outcome run(long endNanos) throws IOException {
        long beginNanos = System.nanoTime();
        // Most of a start is waiting for elections, so the JVMs start side by side.
        entries().stream()
                .map(entry -> CompletableFuture.runAsync(() -> start(entry), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        System.out.println("  started in " + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos) + " ms");
        List<Result> results = new ArrayList<>();
        entries()
                .forEach(entry -> entry.paces()
                        .forEach(pace ->
                                results.add(new Result(entry, pace, effort.windowMillis(), new ArrayList<>()))));
        long windowsMillis = effort.windowMillis() * effort.rounds() * results.size();
        Map<String, Long> warmUpSeconds = warmUp(endNanos - TimeUnit.MILLISECONDS.toNanos(windowsMillis));
        Limits limits = Limits.measure();
        // The entries take turns, so that whatever else the machine does meets all of them. Every other round goes
        // backwards, so that no entry always follows the same one.
        results.sort(Comparator.comparingInt(result -> result.pace().inFlight()));
        List<Result> turns = new ArrayList<>(results);
        for (int round = 0; round < effort.rounds(); round++) {
            for (Result result : turns) {
                window(result.entry(), result.pace(), result.windowMillis()).ifPresent(result.windows()::add);
                awaitQuiet();
            }
            Collections.reverse(turns);
        }
        results.removeIf(result -> failures.containsKey(result.entry()));
        return new Outcome(limits, results, warmUpSeconds, failures);
    }

    /** What a system still has to do after its window, such as a snapshot, must not fall into the next one's. */
    private static void awaitQuiet() {
        List<ProcessHandle> all = ProcessHandle.current().descendants().toList();
        long before = processorMillis(all);
        for (int look = 0; look < MAX_LOOKS; look++) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(LOOK_MILLIS));
            long now = processorMillis(all);
            if (now - before <= LOOK_MILLIS / 2) {
                return;
            }
            before = now;
        }
    }

    private static long processorMillis(List<ProcessHandle> processes) {
        return processes.stream()
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .mapToLong(Duration::toMillis)
                .sum();
    }

    /** Returns the entries that haven't failed. */
    private List<Entry> entries() {
        return contest.entries().stream()
                .filter(entry -> !failures.containsKey(entry))
                .toList();
    }

    private Worker worker(Entry entry) {
        return Objects.requireNonNull(workers.get(entry.jvm()));
    }

    private void start(Entry entry) {
        try {
            worker(entry).use(entry);
        } catch (IOException e) {
            fail(entry, e);
        }
    }

    /**
     * Gives the JVMs equal turns, each until its compilers are nearly idle. A fixed time would favour systems with
     * little code: while the compilers work, they take up to half of the processors.
     */
    private Map<String, Long> warmUp(long endNanos) {
        Map<Jvm, List<Entry>> cold = new LinkedHashMap<>();
        entries()
                .forEach(entry -> cold.computeIfAbsent(entry.jvm(), jvm -> new ArrayList<>())
                        .add(entry));
        Map<String, Long> seconds = new LinkedHashMap<>();
        for (int turn = 1; !cold.isEmpty() && turn * TURN_MILLIS <= effort.warmUpMillis(); turn++) {
            long roundNanos = TimeUnit.MILLISECONDS.toNanos(TURN_MILLIS * cold.size());
            if (turn > MIN_TURNS && System.nanoTime() + roundNanos / 2 - endNanos > 0) {
                break;
            }
            List<String> compiled = new ArrayList<>();
            for (Jvm jvm : List.copyOf(cold.keySet())) {
                List<Entry> entries = Objects.requireNonNull(cold.get(jvm));
                long millis = turn(entries);
                compiled.add(jvm.name() + " " + millis);
                seconds.merge(jvm.name(), TURN_MILLIS / 1_000, Long::sum);
                // The compilers of servers can't be seen from here, so servers get all turns.
                if (!Window.isBusy((double) millis, TURN_MILLIS)
                        && entries.stream().noneMatch(Entry::needsServers)) {
                    cold.remove(jvm);
                }
            }
            System.out.println("  warming up, ms of compiling: " + String.join("; ", compiled));
        }
        return seconds;
    }

    /** Runs one turn of a JVM, and returns how long its compilers have worked, in milliseconds. */
    private long turn(List<Entry> entries) {
        long compilingMillis = 0;
        for (Entry entry : entries) {
            // Entries share their JVM's compiled code, but not that of their servers.
            long millis = entry.needsJavaServers() ? TURN_MILLIS : TURN_MILLIS / entries.size();
            compilingMillis += compilingMillis(entry, Pace.closed(entry.widest()), millis * 3 / 4);
            compilingMillis += compilingMillis(entry, entry.paces().get(0), millis / 4);
        }
        return compilingMillis;
    }

    private long compilingMillis(Entry entry, Pace pace, long millis) {
        return window(entry, pace, millis).map(Window::compilingMillis).orElse(0L);
    }

    private Optional<Window> window(Entry entry, Pace pace, long millis) {
        if (!failures.containsKey(entry)) {
            try {
                worker(entry).use(entry);
                return Optional.of(worker(entry).run(pace, millis));
            } catch (IOException e) {
                fail(entry, e);
            }
        }
        return Optional.empty();
    }

    private void fail(Entry entry, IOException failure) {
        failures.put(entry, String.valueOf(failure.getMessage()));
        System.out.println(entry.name() + " failed: " + failure.getMessage());
    }
}
