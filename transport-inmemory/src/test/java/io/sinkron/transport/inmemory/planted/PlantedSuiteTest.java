package io.sinkron.transport.inmemory.planted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * All planted bugs, against everything that may find them: first the unit tests, properties, scripts and random schedules, then the exhaustive search of Raft,
 * and last the simulator; with {@code -Dsinkron.planted.simulate=true} the simulator hunts each bug, whatever found it first, which takes hours. Prints a table; fails if nothing finds a bug. Begins with no bug at all, in which nothing must be found.
 *
 * <p>{@code -Dsinkron.planted.only=expression} takes the bugs in whose names the expression is found (the run without a bug is named {@code none}); {@code -Dsinkron.planted.seeds=N} and {@code -Dsinkron.planted.minutes=M} bound the
 * simulator for each bug (0 seeds leave it out); {@code -Dsinkron.planted.parallel=P} bugs are tried at a time.
 */
@Tag("long")
@Tag("planted")
class PlantedSuiteTest {
    private static final Pattern ONLY = Pattern.compile(System.getProperty("sinkron.planted.only", ""));
    private static final boolean ALWAYS_SIMULATE = Boolean.getBoolean("sinkron.planted.simulate");
    private static final int SEEDS = Integer.getInteger("sinkron.planted.seeds", 300);
    private static final Duration SIMULATOR_BUDGET = Duration.ofSeconds(
            Math.round(Double.parseDouble(System.getProperty("sinkron.planted.minutes", "10")) * 60));
    private static final Duration TESTS_BUDGET = Duration.ofMinutes(10);
    private static final Duration SEARCH_BUDGET = Duration.ofMinutes(10);

    /** The tests must all pass without a bug. Otherwise, one that always fails would seem to find every bug. */
    private static final Duration CONTROL_BUDGET = Duration.ofMinutes(30);

    private static final int PARALLEL = Integer.getInteger("sinkron.planted.parallel", 2);

    private static final List<String> FLAGS =
            List.of("-Xmx1500m", "-XX:+UseSerialGC", "--enable-native-access=ALL-UNNAMED");
    private static final PlantedBug NONE =
            new PlantedBug("none", "no bug", "", "io.sinkron.machine.raft.ElectionTest", List.of());

    private final Path directory = Path.of("target", "planted").toAbsolutePath();
    private final HuntProcess processes = new HuntProcess(directory, "core");
    private final HuntProcess nettyProcesses = new HuntProcess(directory, "transport-netty");
    private final List<Path> nettyTests = new ArrayList<>();

    private record Row(PlantedBug bug, Optional<String> foundBy, String simulator) {
        boolean isFound() {
            return foundBy.isPresent() || simulator.startsWith("seed");
        }

        String line() {
            String test =
                    foundBy.map(what -> what.split(" \\| ")[0]).orElse(isFound() ? "the simulator" : "**not found**");
            return "| " + bug.id() + " | " + bug.title() + " | " + bug.source() + " | " + test.replace("|", "/") + " | "
                    + simulator + " |";
        }
    }

    @Test
    void everyPlantedBugIsFound() throws Exception {
        List<Path> classes = new ArrayList<>();
        List<PlantedBug> bugs = new ArrayList<>();
        if (ONLY.matcher(NONE.id()).find()) {
            bugs.add(NONE);
        }
        PlantedBug.all().stream().filter(bug -> ONLY.matcher(bug.id()).find()).forEach(bugs::add);
        try (BrokenClasses broken = new BrokenClasses(HuntProcess.project(), directory)) {
            for (PlantedBug bug : bugs) {
                classes.add(broken.plant(bug));
            }
            if (bugs.stream().anyMatch(bug -> bug == NONE || bug.isInNetty())) {
                Path sources = HuntProcess.project().resolve("transport-netty/src/test/java");
                nettyTests.add(broken.compileTree("netty-tests", sources));
            }
        }
        List<Row> rows = inParallel(bugs, classes);
        List<String> table = new ArrayList<>(
                List.of("| id | bug | known from | found first by | simulator alone |", "|---|---|---|---|---|"));
        rows.stream().filter(row -> row.bug() != NONE).map(Row::line).forEach(table::add);
        Files.write(directory.resolve("planted.md"), table);
        table.forEach(System.out::println);
        assertEquals(
                List.of(),
                rows.stream()
                        .filter(row -> row.isFound() == (row.bug() == NONE))
                        .map(row -> row.bug().id())
                        .toList(),
                "nothing finds these, or something finds a bug where there is none");
    }

    private List<Row> inParallel(List<PlantedBug> bugs, List<Path> classes) throws Exception {
        ExecutorService workers = Executors.newFixedThreadPool(PARALLEL);
        try {
            List<Future<Row>> futures = new ArrayList<>();
            for (int i = 0; i < bugs.size(); i++) {
                PlantedBug bug = bugs.get(i);
                Path place = classes.get(i);
                futures.add(workers.submit(() -> row(bug, place)));
            }
            List<Row> rows = new ArrayList<>();
            for (Future<Row> future : futures) {
                rows.add(future.get());
            }
            return rows;
        } finally {
            workers.shutdownNow();
        }
    }

    private Row row(PlantedBug bug, Path classes) throws IOException, InterruptedException {
        long begin = System.nanoTime();
        boolean isNetty = bug != NONE && bug.isInNetty();
        List<Path> places = new ArrayList<>(List.of(classes));
        places.addAll(isNetty ? nettyTests : List.of());
        Optional<String> found = tests(bug, places, isNetty ? NETTY_TESTS : TESTS, TESTS_BUDGET);
        if (found.isEmpty() && bug == NONE) {
            found = tests(bug, nettyTests, NETTY_TESTS, TESTS_BUDGET);
        }
        if (found.isEmpty() && !isNetty) {
            found = tests(bug, places, List.of("package:io.sinkron.machine.raft.search"), SEARCH_BUDGET);
        }
        String simulator =
                isNetty || SEEDS == 0 || (found.isPresent() && !ALWAYS_SIMULATE) ? "-" : simulator(bug, places);
        Row row = new Row(bug, found, simulator);
        System.out.println(
                row.line() + " in " + (System.nanoTime() - begin) / 1_000_000_000 + " s, " + found.orElse("no test"));
        return row;
    }

    /** The tests of core, the fastest for the bug first; those of the log on a disk in memory are here. */
    private static final List<String> TESTS = List.of(
            "package:io.sinkron.machine.raft",
            "package:io.sinkron.wal",
            "package:io.sinkron.node",
            "package:io.sinkron.runtime",
            "package:io.sinkron.transport.inmemory",
            "class:io.sinkron.SingleNodeTest",
            "class:io.sinkron.StorageFailureTest");

    private static final List<String> NETTY_TESTS = List.of("package:io.sinkron.transport.netty");

    private Optional<String> tests(PlantedBug bug, List<Path> places, List<String> steps, Duration budget)
            throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(List.of("class:" + bug.test()));
        all.addAll(steps);
        String name = bug.id() + "-" + steps.get(0).replaceFirst(".*\\.", "");
        List<String> hunts = List.of(HuntProcess.hunt(bug.id(), places, all));
        HuntProcess.Outcome outcome = (steps.equals(NETTY_TESTS) ? nettyProcesses : processes)
                .run(name, hunts, FLAGS, bug == NONE ? CONTROL_BUDGET : budget, true);
        String first = outcome.after("first ");
        if (bug == NONE && first.isEmpty() && outcome.count("missed ") == 0) {
            return Optional.of("the tests did not finish: see " + name + ".log");
        }
        return first.isEmpty() ? Optional.empty() : Optional.of(first);
    }

    private String simulator(PlantedBug bug, List<Path> places) throws IOException, InterruptedException {
        String hunt = HuntProcess.hunt(bug.id(), places, List.of("seeds:0:" + SEEDS));
        HuntProcess.Outcome outcome = processes.run(bug.id() + "-sim", List.of(hunt), FLAGS, SIMULATOR_BUDGET, false);
        String found = outcome.after("found " + bug.id() + " ");
        return found.isEmpty()
                ? "not within " + outcome.count("survived " + bug.id() + " ")
                : "seed " + found.substring(0, Math.min(found.length(), 150));
    }
}
