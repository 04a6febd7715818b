package io.sinkron.benchmarks.report;

import io.sinkron.benchmarks.LoopbackCluster;
import io.sinkron.benchmarks.report.Entry.Jvm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/**
 * Measures server processes, runs the contests, and writes a page to {@code benchmarks/target/report}. {@code --short}
 * has all marks but those of {@code overload} and {@code scale}, and takes about 55 minutes; {@code docs/benchmarks.md} quotes from such
 * a run.
 *
 * <pre>
 * report [--short] [--only=EXPRESSION] [--seconds=N] [--window=MILLIS] [--rounds=N] [--release=JAR]...
 *        [--redis=URI] [--out=FILE]
 * </pre>
 *
 * <p>{@code --seconds} shortens the warm-ups, but not the measurements, so that the run ends in about that time.
 * {@code --window} sets the length of each measurement, and {@code --rounds} their number. On a machine whose speed
 * varies, many short windows give the most exact ratios. The first {@code --release} names an earlier release's server,
 * the second its Spring Boot starter, and the third its outbox.
 */
public final class Report {
    private static final String USAGE =
            "report [--short] [--only=EXPRESSION] [--seconds=N] [--window=MILLIS] [--rounds=N]"
                    + " [--release=JAR]... [--redis=URI] [--out=FILE]";
    private static final Path SCRATCH = Path.of("benchmarks", "target", "report");
    private static final Path LOG = SCRATCH.resolve("systems.log");

    /** A measurement with processes of its own may take this multiple of a contender's patience. */
    private static final int PART_PATIENCE = 4;

    private final boolean isShort;
    private final Effort effort;
    private final Pattern only;
    private final Page page;
    private final long beginNanos = System.nanoTime();

    private Report(boolean isShort, Effort effort, Pattern only, Path file) {
        this.isShort = isShort;
        this.effort = effort;
        this.only = only;
        this.page = new Page(file);
    }

    /** Runs the report; the arguments are those above. */
    public static void main(String[] arguments) throws Exception {
        boolean isShort = false;
        Pattern only = Pattern.compile("");
        List<Path> release = new ArrayList<>();
        Optional<Long> seconds = Optional.empty();
        Optional<Long> window = Optional.empty();
        Optional<Long> rounds = Optional.empty();
        String redis = "";
        Path file = SCRATCH.resolve("benchmarks.md");
        for (String argument : arguments) {
            String[] parts = argument.split("=", 2);
            switch (parts.length == 1 ? argument : parts[0] + "=") {
                case "--short" -> isShort = true;
                case "--only=" -> only = Pattern.compile(parts[1], Pattern.CASE_INSENSITIVE);
                case "--release=" -> release.add(Path.of(parts[1]));
                case "--seconds=" -> seconds = Optional.of(number(parts, 0));
                case "--window=" -> window = Optional.of(number(parts, 1));
                case "--rounds=" -> rounds = Optional.of(number(parts, 1));
                case "--redis=" -> redis = parts[1];
                case "--out=" -> file = Path.of(parts[1]);
                default -> refuse(USAGE);
            }
        }
        release.stream().filter(jar -> !Files.isRegularFile(jar)).forEach(jar -> refuse("--release: no file " + jar));
        Files.createDirectories(SCRATCH);
        Files.writeString(LOG, "");
        Path directory = Files.createTempDirectory("sinkron-report");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(directory)));
        // The threads of a measurement that hangs would keep this process alive, so both ways out are exits.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        Effort effort = isShort ? Effort.SHORT : Effort.LONG;
        effort = window.map(effort::withWindow).orElse(effort);
        effort = rounds.map(effort::withRounds).orElse(effort);
        new Report(isShort, seconds.map(effort::within).orElse(effort), only, file).run(release, redis, directory);
        System.out.println("The report is in " + file + ", and what the systems logged in " + LOG);
        System.exit(0);
    }

    private static long number(String[] option, int least) {
        if (!option[1].matches("[0-9]{1,6}") || Long.parseLong(option[1]) < least) {
            refuse(option[0] + " is '" + option[1] + "', but must be a number from " + least + " to 999999");
        }
        return Long.parseLong(option[1]);
    }

    private static void refuse(String message) {
        System.err.println(message);
        System.exit(2);
    }

    private static void cleanUp(Path directory) {
        Worker.killDescendants(ProcessHandle.current());
        try {
            LoopbackCluster.deleteTree(directory);
        } catch (IOException e) {
            System.err.println("Could not delete " + directory + ": " + e);
        }
    }

    /** The measurements of fixed length come first, so that the contests know how much time is left for them. */
    private void run(List<Path> release, String givenRedis, Path directory) throws IOException, InterruptedException {
        describe();
        part(Launches.NAME, Launches.TITLE, Launches::measure);
        part("cold", "Fresh servers under full load", Launches::cold);
        part("restart", "A rolling restart under load", Stability::rollingRestarts);
        part(FailOver.NAME, FailOver.TITLE, () -> FailOver.measure(isShort ? 3 : 9));
        part(Stability.NAME, Stability.TITLE, () -> Stability.measure(isShort ? 30_000 : 300_000, release));
        part(IdleServers.NAME, IdleServers.TITLE, () -> IdleServers.measure(isShort ? 4_000 : 30_000));
        part(IdleClients.NAME, IdleClients.TITLE, () -> IdleClients.measure(isShort ? 10_000 : 30_000, LOG));
        part(CacheBesideQueue.NAME, CacheBesideQueue.TITLE, CacheBesideQueue::measure);
        part(Copies.NAME, Copies.TITLE, () -> Copies.measure(directory, LOG));
        overload();
        scale(directory);
        RedisServers redis = RedisServers.start(givenRedis, directory);
        if (!redis.uri().isEmpty()) {
            page.addCondition("Redis " + redis.version() + ".");
        }
        runContests(redis, release, directory);
        if (!redis.uri().isEmpty() && isChosen("memory", true)) {
            page.addMemory(RedisMemory.measure(redis.uri()));
        }
        page.addCondition("The run took " + elapsedSeconds() + " s.");
        page.write();
        System.out.println(page.marks());
    }

    private void overload() throws IOException, InterruptedException {
        OverloadChart chart = new OverloadChart();
        for (Overload.Subject subject : Overload.SUBJECTS) {
            String name = "overload-" + subject.name();
            if (isChosen(name, false)) {
                part(name, "Overload of " + subject.title(), () -> Overload.measure(subject, chart));
            }
        }
        if (!chart.isEmpty()) {
            page.addChart("overload", "Successful calls under overload", chart.svg());
        }
    }

    private void scale(Path directory) throws IOException, InterruptedException {
        for (int divisor : List.of(10, 1)) {
            for (ScaleLoad load : ScaleLoad.all(divisor)) {
                String name = "scale-" + load.name + (divisor == 1 ? "-full" : "-tenth");
                if (isChosen(name, false)) {
                    part(name, load.title, () -> Scale.measure(load, Files.createDirectory(directory.resolve(name))));
                }
            }
        }
    }

    /** With {@code --only}, the short report also has the parts of the long one. */
    private boolean isChosen(String name, boolean isInShort) {
        return only.pattern().isEmpty()
                ? isInShort || !isShort
                : only.matcher(name).find();
    }

    private long elapsedSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beginNanos);
    }

    private void announce(String name, String title) {
        System.out.printf(Locale.ROOT, "%n[%d s] %s: %s%n", elapsedSeconds(), name, title);
    }

    /** Runs a measurement that starts processes of its own. If it fails or hangs, only its rows are lost. */
    private void part(String name, String title, Callable<List<Mark>> measurement)
            throws IOException, InterruptedException {
        if (!isChosen(name, true)) {
            return;
        }
        announce(name, title);
        FutureTask<List<Mark>> task = new FutureTask<>(measurement);
        new Thread(task, name).start();
        long patienceMillis = PART_PATIENCE * effort.patienceMillis();
        List<Mark> marks;
        try {
            marks = task.get(patienceMillis, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            e.getCause().printStackTrace();
            marks = List.of(Mark.missing(title, e.getCause().toString()));
        } catch (TimeoutException e) {
            task.cancel(true);
            marks = List.of(Mark.missing(title, "no result within " + patienceMillis + " ms"));
        }
        Worker.killDescendants(ProcessHandle.current());
        add(marks);
    }

    private void add(List<Mark> marks) throws IOException {
        marks.forEach(mark -> System.out.println(mark.row()));
        page.addMarks(marks);
        page.write();
    }

    /** A JVM lives from its first contest to its last. */
    private void runContests(RedisServers redis, List<Path> release, Path directory) throws IOException {
        List<Contest> left = new ArrayList<>(Contests.all(isShort));
        if (!release.isEmpty()) {
            left.addAll(InterfaceContests.besideRelease());
        }
        left.removeIf(contest -> !isChosen(contest.name(), contest.seconds() > 0));
        Map<Jvm, Worker> workers = new HashMap<>();
        while (!left.isEmpty()) {
            Contest contest = left.remove(0);
            announce(contest.name(), contest.title());
            Map<Entry, String> obstacles = new HashMap<>();
            for (Entry entry : contest.entries()) {
                entry.obstacle(redis, release).ifPresent(why -> obstacles.put(entry, why));
                if (!obstacles.containsKey(entry) && !workers.containsKey(entry.jvm())) {
                    workers.put(entry.jvm(), new Worker(entry.jvm(), effort, redis, release, directory, LOG));
                }
            }
            Outcome outcome = new Match(contest, effort, workers, obstacles).run(endNanos(contest, left));
            System.out.println(page.add(contest, outcome));
            add(contest.goals().stream().map(goal -> goal.judge(outcome)).toList());
            for (Jvm jvm : List.copyOf(workers.keySet())) {
                // A contender that has failed may have left threads that would disturb later contests.
                boolean isSound = outcome.failures().keySet().stream()
                        .noneMatch(entry -> entry.jvm().equals(jvm) && !obstacles.containsKey(entry));
                if (!(isSound && isNeeded(jvm, left) && workers.get(jvm).clear())) {
                    workers.remove(jvm).close();
                }
            }
        }
    }

    /** Returns when a contest must end so that the later ones get their time. If time is short, all lose equally. */
    private long endNanos(Contest contest, List<Contest> later) {
        long now = System.nanoTime();
        long left = beginNanos + TimeUnit.MILLISECONDS.toNanos(effort.totalMillis()) - now;
        long reserved = later.stream().mapToLong(Contest::seconds).sum();
        long share = left / Math.max(1, contest.seconds() + reserved) * contest.seconds();
        return now + Math.max(share, left - TimeUnit.SECONDS.toNanos(reserved));
    }

    private static boolean isNeeded(Jvm jvm, List<Contest> contests) {
        return contests.stream()
                .flatMap(contest -> contest.entries().stream())
                .anyMatch(entry -> entry.jvm().equals(jvm));
    }

    private void describe() throws IOException {
        page.addCondition(String.format(
                Locale.ROOT,
                "Measured on %s with Java %s on %s (%s), %d processors.",
                LocalDate.now(),
                System.getProperty("java.version"),
                System.getProperty("os.name"),
                System.getProperty("os.arch"),
                Runtime.getRuntime().availableProcessors()));
        page.addCondition(String.format(
                Locale.ROOT,
                "A contest's figure is the median of %d windows of %,d ms, and a ratio the median of its rounds.",
                effort.rounds(),
                effort.windowMillis()));
        try (InputStream versions = Report.class.getResourceAsStream("versions.txt")) {
            new String(versions.readAllBytes(), StandardCharsets.UTF_8).lines().forEach(page::addCondition);
        }
    }
}
