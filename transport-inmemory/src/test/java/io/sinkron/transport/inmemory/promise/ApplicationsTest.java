package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.transport.inmemory.sim.SeedSweep;
import io.sinkron.transport.inmemory.sim.Simulation;
import io.sinkron.transport.inmemory.sim.SimulationFailure;
import io.sinkron.transport.inmemory.sim.SimulationReport;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the seeded applications. {@link Effort} chooses the number of seeds and the first one. {@code -Dsinkron.seed=S}
 * replays one seed, and {@code -Dsinkron.trace=true} prints a line for each of its events.
 * {@code -Dsinkron.clients=always} or {@code never} overrides whether a seed has clients.
 */
class ApplicationsTest {
    private static final int SEEDS = Effort.scale(20);

    @Test
    void aFewSeedsKeepAllPromises() {
        Long replayed = Long.getLong("sinkron.seed");
        (replayed == null ? LongStream.of(1, 2, 3) : LongStream.of(replayed)).forEach(ApplicationsTest::run);
    }

    /**
     * Invalid text in a later request of {@code lockAll}; a client's send that arrives after its repetition was refused;
     * a read whose founding of the cache loses its answer; a read that gets room in a cache of one line only near its deadline;
     * a write in doubt at a member with room for two lines; a permit of a rate that waits for a client's full link;
     * two runs that cancel calls of {@code sendLatest}; a snapshot for a member with a smaller window than its leader's.
     */
    @Test
    @Tag("slow")
    void seedsWithRareSituationsKeepAllPromises() {
        LongStream.of(
                        4_100_508,
                        4_101_399,
                        4_101_927,
                        4_701_145,
                        27_000_449,
                        2_812_052,
                        2_812_411,
                        2_812_549,
                        27_011_004_190_107L)
                .forEach(ApplicationsTest::run);
    }

    /** A member closes when the time of the faults ends, while a client's send is on a slow link to it. */
    @Test
    @Tag("slow")
    void aRunWithoutCrashesLetsItsLastCloseEnd() {
        Set<Habit> habits = EnumSet.of(
                Habit.SCHEDULES,
                Habit.POSTPONING,
                Habit.RATES,
                Habit.LATEST_CHANGES,
                Habit.GIVING_UP,
                Habit.THROWING,
                Habit.HANGING,
                Habit.ADMINISTRATORS,
                Habit.CLOSING_PARTS,
                Habit.CLOSING_NODES,
                Habit.CLIENTS,
                Habit.SLOW_LINKS);
        SimulationReport report =
                Applications.simulation(8_300_227, habits).build().run();
        assertTrue(report.marks().containsKey(Promise.STOP_DISTURBS_NO_CALL.id()));
    }

    @Test
    @Tag("slow")
    void everySeedKeepsAllPromises() {
        Set<String> checked = ConcurrentHashMap.newKeySet();
        SeedSweep.run(
                LongStream.range(Effort.firstSeed(), Effort.firstSeed() + SEEDS),
                seed -> checked.addAll(run(seed).marks().keySet()));
        if (SEEDS >= 100) {
            assertEquals(
                    List.of(),
                    Stream.of(Promise.values())
                            .filter(promise -> !checked.contains(promise.id()))
                            .toList(),
                    "no seed has checked these promises");
        }
    }

    @Test
    @Tag("slow")
    void aSeedIsTheSameRunAgain() {
        // The checks of DYING_MEMBERS assume that there are no other faults.
        Set<Habit> all = EnumSet.complementOf(EnumSet.of(Habit.ALL_FAULTS, Habit.UPGRADING, Habit.DYING_MEMBERS));
        Simulation simulation = Applications.simulation(1, all).build();
        assertEquals(simulation.run().eventHash(), simulation.run().eventHash());
    }

    private static SimulationReport run(long seed) {
        Set<Habit> habits = Habit.draw(seed);
        Simulation.Builder builder = Applications.simulation(seed, habits)
                .replayCommand("mvn -B -pl transport-inmemory -am test \"-Dtest=ApplicationsTest#aFewSeeds*\""
                        + " \"-Dsinkron.seed="
                        + seed + "\" \"-Dsinkron.clients=" + (habits.contains(Habit.CLIENTS) ? "always" : "never")
                        + "\"");
        if (Boolean.getBoolean("sinkron.trace")) {
            builder.trace(System.out::println);
        }
        try {
            return builder.build().run();
        } catch (SimulationFailure failure) {
            throw new AssertionError(
                    String.join(
                            System.lineSeparator(),
                            failure.getMessage(),
                            "promise: "
                                    + Guarantees.read().getOrDefault(failure.invariant(), "a rule of the simulator"),
                            "habits: " + habits),
                    failure);
        }
    }
}
