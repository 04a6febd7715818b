package io.sinkron.machine.raft.search;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A leader that was elected early waits until no earlier leader has a quorum: see {@link OverlapSearch}. */
@Tag("searches")
class OverlapSearchTest {
    private static final int LIMIT = 3_000_000;

    // Halves of the election timeout, closings, campaigns, restarts, transfers.
    private static final int[] ONE_ELECTION = {2, 2, 1, 0, 0};
    private static final int[] A_RESTART = {2, 1, 1, 1, 0};
    private static final int[] A_TRANSFER = {0, 2, 1, 0, 1};
    private static final int[] TWO_ELECTIONS = {0, 4, 2, 0, 0};
    private static final int[] TWO_ELECTIONS_AND_A_RESTART = {1, 3, 2, 1, 0};

    @Test
    void twoEarlyElectionsAtOneTimeAreSearchedToTheEnd() {
        search(TWO_ELECTIONS);
    }

    static Stream<int[]> largerBounds() {
        return Stream.of(ONE_ELECTION, A_RESTART, A_TRANSFER, TWO_ELECTIONS_AND_A_RESTART);
    }

    @ParameterizedTest
    @MethodSource("largerBounds")
    @Tag("long")
    void timeRestartsAndTransfersAreSearchedToTheEnd(int[] bounds) {
        search(bounds);
    }

    private static void search(int[] bounds) {
        long start = System.nanoTime();
        List<String> summary = OverlapSearch.summary(bounds, LIMIT);
        System.out.printf(
                "%s: %s, %d ms%n", Arrays.toString(bounds), summary.get(0), (System.nanoTime() - start) / 1_000_000);
        assertEquals("", summary.get(1), () -> String.join("\n", summary));
        assertTrue(summary.get(0).endsWith("exhausted"), summary.get(0));
        assertFalse(summary.get(0).contains(" 0 with"), summary.get(0));
    }

    static Stream<Arguments> bugs() {
        return Stream.of(
                Arguments.of(
                        "a vote hides the voter's promise",
                        "Election",
                        "request.campaign() != Campaign.TRANSFER ? promiseLeftNanos() : 0",
                        "false ? 1 : 0",
                        ONE_ELECTION),
                Arguments.of(
                        "a candidate forgets its own promise",
                        "Election",
                        "campaign == Campaign.TRANSFER ? 0 : promiseLeftNanos()",
                        "0",
                        ONE_ELECTION),
                Arguments.of(
                        "a restart ends a promise",
                        "Election",
                        "hasPromised = mayHavePromised;",
                        "hasPromised = false;",
                        A_RESTART),
                Arguments.of(
                        "any node's closing ends the promise",
                        "Election",
                        "!isWithdrawn && promisedTo.equals(Optional.of(leader))",
                        "!isWithdrawn",
                        ONE_ELECTION),
                Arguments.of(
                        "a waiting leader names a successor",
                        "Leadership",
                        "if (overlaps()) {",
                        "if (false) {",
                        A_TRANSFER));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("bugs")
    @Tag("long")
    void theSearchFinds(String name, String file, String place, String instead, int[] bounds) {
        List<String> summary = MutatedRaft.search(file, place, instead, OverlapSearch.class, bounds, LIMIT);
        System.out.printf("%s: %s after %d steps%n", name, summary.get(0), summary.size() - 2);
        assertTrue(summary.get(1).endsWith("has a quorum"), summary.get(0));
    }
}
