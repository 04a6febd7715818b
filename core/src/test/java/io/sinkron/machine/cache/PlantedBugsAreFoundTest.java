package io.sinkron.machine.cache;

import static io.sinkron.cache.Durability.BACKED_UP;
import static io.sinkron.cache.Durability.WRITE_BACK;
import static io.sinkron.cache.Durability.WRITE_THROUGH;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.Setup.Stage;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Without any one of the protocol's rules, the search finds a violation within a number of steps. */
@Tag("slow")
@Tag("long")
@Tag("planted")
class PlantedBugsAreFoundTest {
    private static final int LIMIT = 200_000;
    private static final List<Stage> TWO = List.of(new Stage(0b11, 0));
    private static final List<Stage> THREE = List.of(new Stage(0b111, 0));
    private static final List<Stage> MOVED = List.of(new Stage(0b11, 0), new Stage(0b11, 1));
    private static final List<Stage> LEFT = List.of(new Stage(0b11, 0), new Stage(0b10, 1));
    private static final List<Stage> LEFT_OF_THREE = List.of(new Stage(0b111, 0), new Stage(0b110, 1));
    private static final Map<Integer, Integer> NOTHING = Map.of();
    private static final Map<Integer, Integer> CRASH = Map.of(World.CRASHES, 1);
    private static final Map<Integer, Integer> EVICTION = Map.of(World.EVICTIONS, 1);

    static Stream<Arguments> bugs() {
        return Stream.of(
                bug("P1", 8, TWO, 2, 2, WRITE_BACK, NOTHING, PlantedBugs.IDLE_AFTER_GRANT),
                bug("P2", 11, THREE, 1, 1, WRITE_BACK, NOTHING, PlantedBugs.GRANT_AFTER_FIRST_ANSWER),
                bug("P3", 11, TWO, 3, 2, WRITE_BACK, Map.of(World.DUPLICATES, 1), PlantedBugs.ANY_GRANT),
                // covers cache BUG-3: The eviction of a dirty line drops its value
                bug("P4", 5, TWO, 2, 1, WRITE_BACK, EVICTION, PlantedBugs.DROP_AT_EVICTION),
                bug("P5", 7, MOVED, 2, 1, WRITE_BACK, NOTHING, PlantedBugs.DROP_AT_SNOOP),
                // covers cache BUG-4: A sharer is granted exclusive access without data though its copy was invalidated
                bug("P6", 18, TWO, 2, 2, WRITE_BACK, NOTHING, PlantedBugs.GRANT_WITHOUT_DATA),
                bug(
                        "P7",
                        14,
                        TWO,
                        2,
                        2,
                        WRITE_BACK,
                        Map.of(World.DUPLICATES, 1, World.EVICTIONS, 1),
                        PlantedBugs.UNCONDITIONAL_STORE),
                bug("P8", 9, TWO, 2, 2, WRITE_BACK, Map.of(World.FLUSHES, 1), PlantedBugs.ANY_ACKNOWLEDGEMENT),
                bug(
                        "P9",
                        15,
                        LEFT,
                        2,
                        1,
                        WRITE_BACK,
                        Map.of(World.CRASHES, 1, World.EVICTIONS, 1),
                        PlantedBugs.NO_FENCE),
                bug("P10", 7, LEFT, 2, 2, WRITE_BACK, NOTHING, PlantedBugs.NO_LEASE_WAIT),
                bug("P11", 12, MOVED, 2, 2, WRITE_BACK, NOTHING, PlantedBugs.NO_BARRIER),
                bug("P12", 7, TWO, 2, 2, WRITE_BACK, NOTHING, PlantedBugs.UNKNOWN_IS_NOBODY),
                // covers cache BUG-2: The home answers from main memory although another node owns the line
                bug("P13", 7, TWO, 2, 2, WRITE_BACK, NOTHING, PlantedBugs.OWNER_LEFT_OUT),
                // covers cache BUG-6: A writer keeps its own backup
                bug("B1", 4, LEFT, 2, 1, BACKED_UP, CRASH, PlantedBugs.OWN_BACKUP),
                bug("B2", 15, LEFT, 2, 1, BACKED_UP, CRASH, PlantedBugs.NO_RECOVERY_BARRIER),
                // covers cache BUG-10: A backup is released too early, or replaced by an older one
                bug("B3", 12, LEFT_OF_THREE, 1, 1, BACKED_UP, CRASH, PlantedBugs.EARLY_RELEASE));
    }

    static Stream<Arguments> filterBugs() {
        Map<Integer, Integer> duplicate = Map.of(World.DUPLICATES, 1);
        Map<Integer, Integer> lease = Map.of(World.LEASE_LOSSES, 1);
        Map<Integer, Integer> forgets = Map.of(World.FORGETS, 1);
        Map<Integer, Integer> forgetsAndCrashes = Map.of(World.FORGETS, 1, World.CRASHES, 1);
        List<Stage> andBack = List.of(new Stage(0b11, 0), new Stage(0b11, 1), new Stage(0b11, 0));
        return Stream.of(
                // covers cache S43
                bug("F1", 6, TWO, 2, 1, WRITE_BACK, NOTHING, PlantedFilterBugs.FORGOTTEN_IS_UNCACHED),
                bug("F2", 4, TWO, 2, 1, WRITE_BACK, NOTHING, PlantedFilterBugs.OWNER_OMITTED),
                bug("F3", 14, THREE, 2, 1, WRITE_BACK, NOTHING, PlantedFilterBugs.READER_NOT_ADDED),
                bug("F4", 9, TWO, 2, 1, WRITE_BACK, duplicate, PlantedFilterBugs.DECLINED_CHANGES_NOTHING),
                bug("F5", 17, andBack, 1, 1, WRITE_BACK, NOTHING, PlantedFilterBugs.KEPT_THOUGH_THE_HOME_MOVED),
                // covers cache BUG-5: The snoop filter forgets a sharer that evicted its copy and read again
                bug("F6", 12, TWO, 3, 1, WRITE_BACK, EVICTION, PlantedFilterBugs.LATE_WORD_OF_AN_EVICTION),
                bug("G1", 8, TWO, 2, 1, WRITE_BACK, duplicate, PlantedFilterBugs.OWNER_READS_AGAIN),
                // covers cache GAP-7
                bug("G2", 21, THREE, 1, 2, WRITE_BACK, NOTHING, PlantedFilterBugs.RETAINED_IS_NEWEST),
                // covers cache BUG-8: The lease isn't checked, or not after a pause
                bug("L1", 11, LEFT, 2, 2, WRITE_BACK, lease, PlantedFilterBugs.OWN_LEASE_UNCHECKED),
                // covers cache BUG-11: A tombstone is forgotten
                bug("T1", 6, TWO, 2, 2, WRITE_THROUGH, duplicate, PlantedFilterBugs.NO_TOMBSTONE),
                bug("T2", 14, TWO, 2, 2, BACKED_UP, forgets, PlantedFilterBugs.NO_FLOOR),
                bug("T3", 17, LEFT, 2, 2, BACKED_UP, forgetsAndCrashes, PlantedFilterBugs.FORGOTTEN_FENCE),
                bug("T4", 16, LEFT, 2, 2, BACKED_UP, forgetsAndCrashes, PlantedFilterBugs.FORGOTTEN_EARLY));
    }

    static Stream<Arguments> lateBugs() {
        List<Stage> andBack = List.of(new Stage(0b11, 0), new Stage(0b10, 1), new Stage(0b11, 0));
        Map<Integer, Integer> duplicate = Map.of(World.DUPLICATES, 1);
        Map<Integer, Integer> nap = Map.of(World.NAPS, 1);
        Map<Integer, Integer> napInARead = Map.of(World.NAPS, 1, World.READS, 1);
        return Stream.of(
                // covers cache BUG-1: An invalidation that arrives before the data is forgotten
                bug("C1", 10, TWO, 2, 1, WRITE_BACK, NOTHING, PlantedLateBugs.ACKNOWLEDGED_BEFORE_THE_FILL),
                // covers cache BUG-12: A reader is served before a writer that came first
                bug("G3", 6, TWO, 2, 1, WRITE_BACK, NOTHING, PlantedLateBugs.READERS_BESIDE_A_WRITER),
                // covers cache BUG-10
                bug("B4", 10, TWO, 2, 2, BACKED_UP, duplicate, PlantedLateBugs.OLDER_BACKUP),
                // covers cache PAUSE
                bug("L2", 20, andBack, 1, 1, BACKED_UP, napInARead, PlantedLateBugs.LEASE_END_READ_LATE),
                // covers cache BUG-8
                bug("L3", 11, LEFT, 2, 2, WRITE_BACK, nap, PlantedFilterBugs.OWN_LEASE_UNCHECKED),
                bug("W1", 9, TWO, 1, 1, BACKED_UP, EVICTION, PlantedLateBugs.GATHERED_WITHOUT_A_BACKUP),
                bug("W2", 11, TWO, 2, 2, BACKED_UP, NOTHING, PlantedLateBugs.SILENT_WRITER),
                Arguments.of(
                        "H1",
                        19,
                        ExhaustiveSearchTest.horizon(TWO, 1)
                                .with(World.DUPLICATES, 1)
                                .withBug(PlantedLateBugs.HORIZON_IGNORED)),
                Arguments.of(
                        "H2", 22, ExhaustiveSearchTest.horizon(MOVED, 1).withBug(PlantedLateBugs.HORIZON_UNCONFIRMED)),
                // covers cache BUG-13: An expired value is served
                bug("E1", 8, TWO, 2, 1, BACKED_UP, NOTHING, PlantedLateBugs.EXPIRY_UNCHECKED));
    }

    private static Arguments bug(
            String rule,
            int steps,
            List<Stage> stages,
            int calls,
            int writes,
            Durability durability,
            Map<Integer, Integer> budgets,
            PlantedBug bug) {
        Setup setup = Setup.of(stages, calls, writes, durability).with(budgets).withBug(bug);
        if (bug == PlantedBugs.NO_FENCE || bug == PlantedBugs.NO_RECOVERY_BARRIER) {
            setup = setup.withLateMemory();
        } else if (bug == PlantedFilterBugs.FORGOTTEN_IS_UNCACHED || bug == PlantedFilterBugs.RETAINED_IS_NEWEST) {
            setup = setup.withFilter(0);
        } else if (bug == PlantedFilterBugs.NO_TOMBSTONE || budgets.containsKey(World.FORGETS)) {
            setup = setup.withDelete();
        } else if (bug == PlantedLateBugs.EXPIRY_UNCHECKED) {
            setup = setup.withExpiry();
        }
        return Arguments.of(rule, steps, setup);
    }

    @ParameterizedTest(name = "without {0}: within {1} steps")
    @MethodSource({"bugs", "filterBugs", "lateBugs"})
    void theSearchFindsAViolationWithoutTheRule(String rule, int steps, Setup setup) {
        Search.Result result = Search.run(setup, LIMIT);
        System.out.printf("without %s: %s%n", rule, result);
        assertNotNull(result.violation(), result::toString);
        assertTrue(result.trace().size() <= steps, () -> String.join("\n", result.trace()));
    }

    /**
     * The barrier alone is enough: a cache that obeys snoops of any view is as safe. So the drop of old messages is a
     * second defence only.
     */
    // covers cache P11
    @Test
    void obeyingHomesOfAnyViewIsSafeBehindTheBarrier() {
        Setup setup = Setup.of(MOVED, 2, 1, WRITE_BACK).withBug(PlantedBugs.ANY_EPOCH);
        Search.Result result = Search.run(setup, LIMIT);
        assertNull(result.violation(), () -> result.violation() + "\n" + String.join("\n", result.trace()));
        assertTrue(result.isExhausted(), result::toString);
    }
}
