package io.sinkron.machine.cache;

import static io.sinkron.cache.Durability.BACKED_UP;
import static io.sinkron.cache.Durability.WRITE_BACK;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.machine.cache.CacheMessage.GrantAck;
import io.sinkron.machine.cache.CacheMessage.WriteBack;
import io.sinkron.machine.cache.CacheMessage.WriteBackAck;
import io.sinkron.machine.cache.Setup.Stage;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The exhaustive search for a home's two shortcuts to main memory: the local read of a replica that lags, and the early
 * read of an external store. A home without a snoop filter snoops for every request, so it reads early most often.
 */
@Tag("searches")
class HomeReadsSearchTest {
    private static final int LIMIT = 12_000_000;
    private static final List<Stage> TWO = List.of(new Stage(0b11, 0));
    private static final List<Stage> THREE = List.of(new Stage(0b111, 0));
    private static final List<Stage> HOME_MOVES = List.of(new Stage(0b11, 0), new Stage(0b11, 1));
    private static final List<Stage> HOME_LEAVES = List.of(new Stage(0b11, 0), new Stage(0b10, 1));
    private static final List<Stage> OTHER_LEAVES = List.of(new Stage(0b11, 0), new Stage(0b01, 0));
    private static final List<Stage> HOME_RETURNS = List.of(new Stage(0b11, 0), new Stage(0b10, 1), new Stage(0b11, 0));
    private static final List<Stage> HOME_OF_THREE_LEAVES = List.of(new Stage(0b111, 0), new Stage(0b110, 1));

    private static final Setup WRITE_BACK_RACES_SNOOP =
            early(Setup.of(TWO, 1, 1, WRITE_BACK)).with(World.EVICTIONS, 1);
    private static final Setup RESTORE =
            local(Setup.of(TWO, 2, 1, WRITE_BACK)).with(World.EVICTIONS, 1).with(World.RESTORES, 1);
    private static final Setup NEW_HOME_LAGS =
            local(Setup.of(HOME_MOVES, 2, 1, WRITE_BACK)).withClients(0b01).with(World.EVICTIONS, 1);

    /** D1: a home reads its replica whatever its fence is. */
    private static final PlantedBug FENCE_IGNORED = new PlantedBug() {
        @Override
        public Optional<MemoryAnswer> readReplica(MemoryTable replica, MemoryOp op) {
            return Optional.of(new MemoryAnswer.Fetched(replica.value(op.key())));
        }
    };

    /** D2: a home acknowledges a write when it is committed, before its own replica has it. */
    private static final PlantedBug ACKNOWLEDGED_BEFORE_APPLIED = new PlantedBug() {
        @Override
        public boolean answersBeforeApplying() {
            return true;
        }
    };

    /** D3: a write-back is stored and acknowledged without the open transaction's knowledge. */
    private static final PlantedBug WRITE_BACK_VOIDS_NOTHING = new PlantedBug() {
        @Override
        public CacheMessage delivered(World.Turn turn, int from, int to, CacheMessage message) {
            if (!(message instanceof WriteBack write)) {
                return message;
            }
            long version = write.value().version();
            turn.ask(new World.Question(
                    to, true, 0, new MemoryOp.PutIfNewer(write.key(), write.epoch(), write.value())));
            turn.put(new World.Letter(to, from, new WriteBackAck(write.epoch(), write.key(), version)));
            return new GrantAck(write.epoch(), write.key(), -1, true);
        }
    };

    private static Setup early(Setup setup) {
        return setup.withEarlyReads().withFilter(0);
    }

    private static Setup local(Setup setup) {
        return setup.withLocalReads();
    }

    static Stream<Arguments> smallClusters() {
        return Stream.of(
                Arguments.of("early reads, an eviction", WRITE_BACK_RACES_SNOOP),
                Arguments.of("local reads, a restore", RESTORE),
                Arguments.of("local reads, the new home lags", NEW_HOME_LAGS));
    }

    static Stream<Arguments> clusters() {
        return Stream.of(
                Arguments.of("early reads, two writes", early(Setup.of(TWO, 2, 2, BACKED_UP))),
                Arguments.of(
                        "early reads, with the filter, an eviction",
                        Setup.of(TWO, 2, 2, WRITE_BACK).withEarlyReads().with(World.EVICTIONS, 1)),
                Arguments.of(
                        "early reads, a write-back in the background",
                        early(Setup.of(TWO, 1, 2, BACKED_UP)).with(World.FLUSHES, 1)),
                Arguments.of("early reads, an eviction and a failure", WRITE_BACK_RACES_SNOOP.with(World.FAILURES, 1)),
                Arguments.of(
                        "early reads, an eviction and a duplicate", WRITE_BACK_RACES_SNOOP.with(World.DUPLICATES, 1)),
                Arguments.of("early reads, an eviction and a loss", WRITE_BACK_RACES_SNOOP.with(World.DROPS, 1)),
                Arguments.of(
                        "early reads, a lease lost and regained",
                        early(Setup.of(TWO, 1, 1, BACKED_UP)).with(World.LEASE_LOSSES, 1)),
                Arguments.of(
                        "early reads, a delete that is forgotten",
                        early(Setup.of(TWO, 1, 2, WRITE_BACK))
                                .withDelete()
                                .with(World.FORGETS, 1)
                                .with(World.EVICTIONS, 1)),
                Arguments.of("early reads, the home moves", early(Setup.of(HOME_MOVES, 1, 1, BACKED_UP))),
                Arguments.of(
                        "early reads, the home is taken for dead",
                        early(Setup.of(HOME_LEAVES, 1, 1, BACKED_UP)).with(World.LEASE_LOSSES, 1)),
                Arguments.of(
                        "early reads, three nodes, an eviction",
                        early(Setup.of(THREE, 1, 1, WRITE_BACK)).with(World.EVICTIONS, 1)),
                Arguments.of(
                        "local reads, an eviction and a restore",
                        local(Setup.of(TWO, 2, 2, WRITE_BACK))
                                .with(World.EVICTIONS, 1)
                                .with(World.RESTORES, 1)),
                Arguments.of(
                        "local reads, a failure and a duplicate",
                        local(Setup.of(TWO, 1, 2, BACKED_UP))
                                .with(World.FAILURES, 1)
                                .with(World.DUPLICATES, 1)),
                Arguments.of(
                        "local reads, a horizon",
                        local(ExhaustiveSearchTest.horizon(TWO, 1)).with(World.DUPLICATES, 1)),
                Arguments.of("local reads, the home moves", local(Setup.of(HOME_MOVES, 1, 2, BACKED_UP))),
                Arguments.of(
                        "local reads, the home crashes",
                        local(Setup.of(HOME_LEAVES, 2, 1, BACKED_UP)).with(World.CRASHES, 1)),
                Arguments.of(
                        "local reads, the other is taken for dead",
                        local(Setup.of(OTHER_LEAVES, 2, 1, BACKED_UP)).with(World.LEASE_LOSSES, 1)),
                Arguments.of(
                        "local reads, the home is taken for dead and comes back",
                        local(Setup.of(HOME_RETURNS, 1, 1, BACKED_UP)).with(World.LEASE_LOSSES, 1)));
    }

    static Stream<Arguments> largestClusters() {
        return Stream.of(
                Arguments.of(
                        "early reads, two writes, an eviction",
                        early(Setup.of(TWO, 2, 2, BACKED_UP)).with(World.EVICTIONS, 1)),
                Arguments.of(
                        "early reads, a crash among three",
                        Setup.of(HOME_OF_THREE_LEAVES, 1, 1, BACKED_UP)
                                .withEarlyReads()
                                .with(World.CRASHES, 1)),
                Arguments.of(
                        "local reads, the home of three is taken for dead",
                        local(Setup.of(HOME_OF_THREE_LEAVES, 1, 1, BACKED_UP)).with(World.LEASE_LOSSES, 1)),
                Arguments.of(
                        "local reads, the home sleeps past its lease",
                        local(Setup.of(HOME_RETURNS, 1, 1, BACKED_UP)).with(World.NAPS, 1)));
    }

    static Stream<Arguments> bugs() {
        return Stream.of(
                Arguments.of("D1, in a new view", NEW_HOME_LAGS.withBug(FENCE_IGNORED)),
                Arguments.of("D1, during a restore", RESTORE.withBug(FENCE_IGNORED)),
                Arguments.of("D2", RESTORE.withBug(ACKNOWLEDGED_BEFORE_APPLIED)),
                Arguments.of("D3", WRITE_BACK_RACES_SNOOP.withBug(WRITE_BACK_VOIDS_NOTHING)));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("smallClusters")
    void smallClustersAreSearchedToTheEnd(String name, Setup setup) {
        everyReachableStateHoldsTheInvariants(name, setup);
    }

    @Tag("slow")
    @ParameterizedTest(name = "{0}")
    @MethodSource("clusters")
    void theNearestStatesHoldTheInvariants(String name, Setup setup) {
        ExhaustiveSearchTest.search(name, setup, Effort.scale(5_000));
    }

    @Tag("long")
    @ParameterizedTest(name = "{0}")
    @MethodSource({"clusters", "largestClusters"})
    void everyReachableStateHoldsTheInvariants(String name, Setup setup) {
        Search.Result result = ExhaustiveSearchTest.search(name, setup, LIMIT);
        assertTrue(result.isExhausted(), result::toString);
    }

    @Tag("slow")
    @ParameterizedTest(name = "without {0}")
    @MethodSource("bugs")
    void theSearchFindsAViolationWithoutTheRule(String rule, Setup setup) {
        Search.Result result = Search.run(setup, LIMIT);
        System.out.printf("without %s: %s%n", rule, result);
        assertNotNull(result.violation(), result::toString);
    }

    /** The planted write-back is harmless by itself, so the violation without D3 is the early read's. */
    @Tag("slow")
    @Test
    void aWriteBackNeedsToVoidNothingIfTheHomeReadsAfterTheSnoop() {
        Setup setup =
                Setup.of(TWO, 1, 1, WRITE_BACK).withLateMemory().withFilter(0).with(World.EVICTIONS, 1);
        assertNull(Search.run(setup.withBug(WRITE_BACK_VOIDS_NOTHING), LIMIT).violation());
    }
}
