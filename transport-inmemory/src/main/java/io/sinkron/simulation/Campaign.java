package io.sinkron.simulation;

import io.sinkron.simulation.Run.Failure;
import io.sinkron.simulation.Run.Result;
import io.sinkron.simulation.Story.Headline;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs a simulation for many seeds, and turns the first failure into a story. */
final class Campaign {
    /** How much virtual time may be spent on making a failure short: about ten seconds. */
    private static final long SHORTENING_NANOS = Duration.ofHours(3).toNanos();

    private final Plan plan;
    private final Progress progress;

    Campaign(Plan plan, Progress progress) {
        this.plan = plan;
        this.progress = progress;
    }

    SimulationReport run(Seeds seeds) {
        List<Long> all = seeds.list();
        Map<Integer, Result> results = new ConcurrentSkipListMap<>();
        AtomicInteger next = new AtomicInteger();
        IntStream.range(0, Runtime.getRuntime().availableProcessors())
                .parallel()
                .forEach(worker -> {
                    for (int i = next.getAndIncrement(); i < all.size(); i = next.getAndIncrement()) {
                        Result result = new Run(plan, all.get(i), Optional.empty(), Optional.empty()).go();
                        results.put(i, result);
                        if (result.failure().isPresent()) {
                            next.set(all.size());
                        }
                        progress.tell(() -> results.size() + " of " + all.size() + " seeds have run");
                    }
                });
        results.forEach((i, result) -> result.failure().ifPresent(failure -> {
            seeds.failed(failure.invariant(), all.get(i));
            throw shortest(all.get(i), failure);
        }));
        return results.values().stream().map(Result::report).reduce(SimulationReport.NONE, SimulationReport::plus);
    }

    /** Saves the story's page among the build's other results, and says where. */
    private static String draw(Story story) {
        Path directory = Stream.of("target", "build")
                .map(Path::of)
                .filter(Files::isDirectory)
                .findFirst()
                .orElseGet(() -> Path.of(System.getProperty("java.io.tmpdir")));
        String name = story.headline().invariant().toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-") + "-"
                + story.headline().seed() + ".html";
        try {
            return "The same as a drawing: "
                    + story.save(directory.resolve("simulation").resolve(name)) + "\n";
        } catch (UncheckedIOException unwritable) {
            return "There is no drawing: " + unwritable.getMessage() + "\n";
        }
    }

    private static String size(Choices choices) {
        int steps = choices.steps().size();
        int faults = choices.faults().size();
        return (steps == 1 ? "1 step" : steps + " steps") + ", " + (faults == 1 ? "1 fault" : faults + " faults");
    }

    private SimulationFailure shortest(long seed, Failure failure) {
        Shortening shortening = new Shortening(
                failure,
                choices -> new Run(plan, seed, Optional.of(choices), Optional.empty())
                        .go()
                        .failure(),
                SHORTENING_NANOS);
        Failure shortest = shortening.shorten(best -> progress.tell(() -> "seed " + seed + " broke '"
                + failure.invariant() + "'; shortening the run: " + size(best.choices()) + " after "
                + shortening.runs() + " more runs"));
        Set<Integer> clients =
                shortest.choices().steps().stream().map(Choices.Step::client).collect(Collectors.toSet());
        Journal journal = new Journal(plan, clients);
        Failure told = new Run(plan, seed, Optional.of(shortest.choices()), Optional.of(journal))
                .go()
                .failure()
                .orElse(shortest);
        Choices all = failure.cut().choices();
        String size = String.format(
                Locale.ROOT,
                "Seed %d broke it after %.1f s with %d steps of clients and %d faults. This is the shortest run found in %d more: %s.",
                seed,
                failure.atNanos() / 1e9,
                all.steps().size(),
                all.faults().size(),
                shortening.runs(),
                size(shortest.choices()));
        String replay =
                "Run it again: replay(" + seed + "), or \"-Dsimulation.seed=" + seed + "\" for a @SimulationTest.";
        Story story = journal.story(new Headline(told.invariant(), told.detail(), told.atNanos(), seed, size, replay));
        return new SimulationFailure(story, draw(story), told.cause());
    }
}
