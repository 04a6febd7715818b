package io.sinkron.transport.inmemory.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Effort;
import io.sinkron.common.FeatureLevel;
import io.sinkron.transport.inmemory.sim.SeedSweep;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the seeds of {@link CombinedRun}. {@link Effort} chooses their number and the first one, and
 * {@code -Dsinkron.seed=S} replays one.
 */
class CombinedQueuesTest {
    private static final int SEEDS = Effort.scale(40);

    @Test
    void aFewSeedsKeepAllRules() {
        Long replayed = Long.getLong("sinkron.seed");
        SeedSweep.run(
                replayed == null ? LongStream.of(1, 2) : LongStream.of(replayed),
                seed -> assertNoBreach(seed, new Coverage()));
    }

    @Test
    @Tag("slow")
    void everySeedKeepsAllRulesAndTogetherTheyUseEveryOptionAndCall() {
        Coverage coverage = new Coverage();
        SeedSweep.run(
                LongStream.range(Effort.firstSeed(), Effort.firstSeed() + SEEDS),
                seed -> assertNoBreach(seed, coverage));
        assertEquals(Set.of(), coverage.missing(), "no seed has used these; draw them in Draws or CombinedRun");
    }

    @Test
    @Tag("slow")
    void aVersionInFlightStaysIfItsSuccessorIsCancelledOrRedriven() {
        SeedSweep.run(
                LongStream.of(26_123_116_350_382L, 26_123_116_350_396L), seed -> assertNoBreach(seed, new Coverage()));
    }

    /** A store that keeps the rules of an earlier level shows that the checks can fail. */
    @Test
    @Tag("slow")
    void theChecksFindTheFaultsOfLevelThree() {
        assertBroken(
                FeatureLevel.V3,
                EnumSet.of(
                        Rule.EVERYTHING_DRAINS,
                        Rule.OLD_VERSIONS_ARE_REPLACED,
                        Rule.GROUPS_KEEP_THEIR_ORDER,
                        Rule.DEAD_LETTER_QUEUES_EXIST));
    }

    @Test
    @Tag("slow")
    void theChecksFindThatPostponedMessagesStarveOthersAtLevelThree() {
        long starving = LongStream.rangeClosed(1, 40)
                .filter(seed -> CombinedRun.breachesBehindThrottled(seed, FeatureLevel.V3)
                        .containsKey(Rule.READY_MESSAGES_BEGIN))
                .findFirst()
                .orElseThrow();
        System.out.println("seed " + starving + " starves at level 3");
        assertEquals(Map.of(), CombinedRun.breachesBehindThrottled(starving, FeatureLevel.HIGHEST));
    }

    @Test
    @Tag("slow")
    void theChecksFindThatABusyKeyStarvesAtLevelFour() {
        assertBroken(FeatureLevel.V4, EnumSet.of(Rule.BUSY_KEYS_ARE_DELIVERED));
    }

    private static void assertBroken(int level, Set<Rule> unbroken) {
        for (long seed = 1; seed < 200 && !unbroken.isEmpty(); seed += 2) {
            Map<Rule, String> breaches = CombinedRun.breaches(seed, level, new Coverage());
            if (unbroken.removeAll(breaches.keySet())) {
                System.out.println("seed " + seed + " at level " + level + ": " + breaches);
            }
        }
        assertEquals(Set.of(), unbroken);
    }

    private static void assertNoBreach(long seed, Coverage coverage) {
        assertEquals(Map.of(), CombinedRun.breaches(seed, FeatureLevel.HIGHEST, coverage), "seed " + seed);
    }
}
