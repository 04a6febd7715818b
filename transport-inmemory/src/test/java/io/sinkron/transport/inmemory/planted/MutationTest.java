package io.sinkron.transport.inmemory.planted;

import static io.sinkron.transport.inmemory.planted.MutantRunner.MODULE;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.transport.inmemory.planted.MutantRunner.Run;
import io.sinkron.transport.inmemory.planted.MutantRunner.Verdict;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.pitest.mutationtest.engine.MutationDetails;

/**
 * Measures the tests of the code between the API and the machines: which share of a seeded sample of mutants do they
 * kill? {@code docs/internals/tests.md} describes the method. PIT's own runner draws no sample, and bounds no mutant's time.
 */
@Tag("long")
@Tag("mutants")
class MutationTest {
    private static final List<String> MUTATED = List.of(
            "io.sinkron.service.*",
            "io.sinkron.runtime.*",
            "io.sinkron.node.client.*",
            "io.sinkron.node.entrance.*",
            "io.sinkron.node.relay.*",
            "io.sinkron.node.health.*",
            "io.sinkron.node.group.*",
            "io.sinkron.bucket4j.*");

    /** The tests, without those that run none of that code, and the simulations of many seeds. */
    private static final String TESTS =
            "io\\.sinkron\\.(?!machine|wal|wire|spi|Architecture|.*\\.(planted|check|inmemory\\.Log|"
                    + "SimulationTest|Transfers|Determinism|CacheMix|StalledNodes|LeaseReads|RollingRestart|Applications)).*(Test|Properties)";

    private static final Pattern ONLY = Pattern.compile(System.getProperty("sinkron.mutants.only", ""));
    private static final int SAMPLE = Integer.getInteger("sinkron.mutants", 200);

    /** Draws the sample that must reach the floor, so that the same code is always judged by the same mutants. */
    private static final long JUDGED_SEED = 0;

    private static final int FLOOR_PERCENT = 80;
    private static final int JVMS = 2;

    /** What the tests of one mutant may take together, by their times without it. */
    private static final long MAX_CPU_MILLIS = 6_000;

    private static final long MAX_WALL_MILLIS = 30_000;

    private final Path directory = Path.of("target", "mutants").toAbsolutePath();

    /** A test method, and its run on the unmutated code. */
    private record Covering(String id, String name, Run run) {
        /** Returns a number that is small for a quick test that reaches little, or that is named for the mutant's topic. */
        double rank(MutationDetails mutant) {
            String type = mutant.getFilename().replace(".java", "");
            String topic =
                    mutant.getClassName().getPackage().getNameWithoutPackage().asJavaName();
            boolean isOnTopic = name.toLowerCase(Locale.ROOT).contains(topic.equals("relay") ? "client" : topic);
            return (10 + run.cpuMillis() + run.wallMillis() / 5.0)
                    * Math.sqrt(run.reached().size())
                    / (name.contains("." + type) ? 100 : isOnTopic ? 10 : 1);
        }
    }

    private interface Job<T> {
        T run(MutantRunner runner, int number) throws IOException;
    }

    @Test
    void theTestsKillMostMutants() throws Exception {
        Mutants mutants = new Mutants(HuntProcess.project().resolve(MODULE + "/target/classes"), MUTATED);
        List<MutationDetails> judged = mutants.sample(ONLY, SAMPLE, JUDGED_SEED);
        List<MutationDetails> sample = Stream.concat(
                        judged.stream(), mutants.sample(ONLY, SAMPLE / 4, Effort.firstSeed()).stream())
                .distinct()
                .toList();
        Path probes = Files.createTempDirectory(Files.createDirectories(directory), "probes");
        mutants.writeProbes(sample, probes);
        MutantRunner.prepare(directory, probes);
        List<Path> files = new ArrayList<>();
        for (MutationDetails mutant : sample) {
            files.add(mutants.write(mutant, directory.resolve(Effort.firstSeed() + "-" + files.size())));
        }
        List<Covering> tests = coveringTests();
        List<String> lines = inParallel(sample.size(), (runner, number) -> {
            MutationDetails mutant = sample.get(number);
            List<Covering> covering = withinBounds(tests.stream()
                    .filter(test -> test.run().reached().contains(number))
                    .sorted(Comparator.comparingDouble(test -> test.rank(mutant)))
                    .toList());
            List<String> swap = List.of(
                    mutant.getClassName().asJavaName(), files.get(number).toString());
            String line = fate(runner, swap, covering) + " | " + number + " | " + Mutants.name(mutant);
            System.out.println(line);
            return line;
        });
        Path report = Files.write(
                directory.resolve("mutants.txt"), lines.stream().sorted().toList());
        long killed = killed(lines.subList(0, judged.size()));
        String share = "%d of %d mutants killed, drawn from %d; see %s"
                .formatted(killed, judged.size(), mutants.count(), report);
        System.out.printf(
                "%s%n%d of %d further mutants killed, drawn with \"-Dsinkron.first.seed=%d\"%n",
                share, killed(lines) - killed, lines.size() - judged.size(), Effort.firstSeed());
        assertTrue(killed * 100 >= (long) FLOOR_PERCENT * judged.size(), share);
    }

    private static long killed(List<String> lines) {
        return lines.stream().filter(line -> line.startsWith("killed")).count();
    }

    /** Runs each test method on the unmutated code, and returns those that pass within the bounds. */
    private List<Covering> coveringTests() throws Exception {
        TestPlan plan = discover();
        List<Covering> all = plan.getRoots().stream()
                .flatMap(root -> plan.getDescendants(root).stream())
                .map(test -> test.getSource().orElse(null) instanceof MethodSource method
                        ? new Covering(test.getUniqueId(), method.getClassName() + "#" + method.getMethodName(), null)
                        : null)
                .filter(Objects::nonNull)
                .toList();
        return inParallel(all.size(), (runner, number) -> {
                    Covering test = all.get(number);
                    Run run = runner.run(test.id(), MAX_CPU_MILLIS, MAX_WALL_MILLIS, List.of());
                    System.out.printf(
                            "%s in %d ms, %d ms of processor: %s%n",
                            run.verdict(), run.wallMillis(), run.cpuMillis(), test.name());
                    if (run.verdict() != Verdict.PASSED) {
                        runner.close();
                    }
                    return new Covering(test.id(), test.name(), run);
                })
                .stream()
                .filter(test -> test.run().verdict() == Verdict.PASSED)
                .toList();
    }

    private static TestPlan discover() throws IOException {
        Set<Path> roots = (MODULE.equals("core") ? Stream.of(MODULE, "transport-inmemory") : Stream.of(MODULE))
                .map(module -> HuntProcess.project().resolve(module + "/target/test-classes"))
                .collect(Collectors.toSet());
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (BugLoader loader = new BugLoader(HuntProcess.places(""))) {
            Thread.currentThread().setContextClassLoader(loader);
            return LauncherFactory.create()
                    .discover(LauncherDiscoveryRequestBuilder.request()
                            .selectors(DiscoverySelectors.selectClasspathRoots(roots))
                            .filters(
                                    ClassNameFilter.includeClassNamePatterns(
                                            System.getProperty("sinkron.mutants.tests", TESTS)),
                                    TagFilter.excludeTags("long"))
                            .build());
        } finally {
            Thread.currentThread().setContextClassLoader(before);
        }
    }

    private static List<Covering> withinBounds(List<Covering> tests) {
        List<Covering> chosen = new ArrayList<>();
        long cpuMillis = 0;
        long wallMillis = 0;
        for (Covering test : tests) {
            if (cpuMillis + test.run().cpuMillis() <= MAX_CPU_MILLIS
                    && wallMillis + test.run().wallMillis() <= MAX_WALL_MILLIS) {
                cpuMillis += test.run().cpuMillis();
                wallMillis += test.run().wallMillis();
                chosen.add(test);
            }
        }
        return chosen;
    }

    private static String fate(MutantRunner runner, List<String> mutant, List<Covering> covering) throws IOException {
        for (Covering test : covering) {
            Verdict verdict = confirmedVerdict(runner, mutant, test);
            if (verdict != Verdict.PASSED) {
                return "killed | " + test.name().replaceAll(".*\\.", "") + " " + verdict;
            }
        }
        return "survived | " + covering.size() + " tests";
    }

    /** A failure counts if the test then passes without the mutant, and fails with it again. So a busy machine kills nothing. */
    private static Verdict confirmedVerdict(MutantRunner runner, List<String> mutant, Covering test)
            throws IOException {
        Verdict first = runWith(runner, mutant, test.id(), test.run());
        if (first == Verdict.PASSED) {
            return first;
        }
        Run control = control(runner, test);
        if (control.verdict() != Verdict.PASSED) {
            runner.close(); // the mutant may have left damage in static fields
            control = control(runner, test);
        }
        Verdict second =
                control.verdict() == Verdict.PASSED ? runWith(runner, mutant, test.id(), control) : Verdict.PASSED;
        if (first == Verdict.TIMED_OUT || second == Verdict.TIMED_OUT) {
            runner.close(); // a thread may still spin
        }
        return second;
    }

    private static Run control(MutantRunner runner, Covering test) throws IOException {
        return runner.run(
                test.id(),
                test.run().cpuMillis() + MAX_CPU_MILLIS,
                test.run().wallMillis() + MAX_WALL_MILLIS,
                List.of());
    }

    private static Verdict runWith(MutantRunner runner, List<String> mutant, String test, Run usual)
            throws IOException {
        return runner.run(test, 2 * usual.cpuMillis() + 3_000, 3 * usual.wallMillis() + 4_000, mutant)
                .verdict();
    }

    private <T> List<T> inParallel(int count, Job<T> job) throws Exception {
        AtomicReferenceArray<T> results = new AtomicReferenceArray<>(count);
        AtomicInteger next = new AtomicInteger();
        Callable<Void> worker = () -> {
            try (MutantRunner runner = new MutantRunner(directory)) {
                for (int number = next.getAndIncrement(); number < count; number = next.getAndIncrement()) {
                    results.set(number, job.run(runner, number));
                }
            }
            return null;
        };
        ExecutorService threads = Executors.newFixedThreadPool(JVMS);
        try {
            for (Future<Void> end : threads.invokeAll(Collections.nCopies(JVMS, worker))) {
                end.get();
            }
        } finally {
            threads.shutdownNow();
        }
        return IntStream.range(0, count).mapToObj(results::get).toList();
    }
}
