package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Effort;
import io.sinkron.NodeId;
import io.sinkron.ShutdownReport;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.ClusterMember;
import io.sinkron.cluster.ClusterService;
import io.sinkron.lock.LockHandle;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The promises of nodes that leave for good, and the number of failures that the others can take. */
class LeavePromisesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final PutOptions WRITE_BACK = PutOptions.DEFAULT.durable(Durability.WRITE_BACK);
    private static final int NAMES = 8;

    static LongStream seeds() {
        return LongStream.range(Effort.firstSeed(), Effort.firstSeed() + Effort.scale(2));
    }

    private static CoherentCache<String, Long> cache(Sinkron node) {
        return node.cache("c", Codec.utf8(), Codec.longs());
    }

    private static CompletableFuture<ShutdownReport> leave(SimulatedNodes nodes, int index) {
        Sinkron node = nodes.node(index);
        return nodes.begin(index, () -> node.leave(PATIENCE));
    }

    /** Uses all services until told to stop, and returns the number of rounds. Any failed call fails the result. */
    private static CompletableFuture<Integer> work(SimulatedNodes nodes, int index, AtomicBoolean isOver) {
        Sinkron node = nodes.node(index);
        return nodes.begin(index, () -> {
            int rounds = 0;
            for (; !isOver.get(); rounds++) {
                String name = "name-" + rounds % NAMES;
                node.locks().lock(name, Duration.ofSeconds(5)).close();
                node.queue(name, Codec.utf8()).send("m");
                cache(node).merge(name, 1L, Long::sum);
                nodes.sleep(index, Duration.ofMillis(80));
            }
            return rounds;
        });
    }

    private static List<NodeId> members(ClusterService cluster) {
        return cluster.members().stream().map(ClusterMember::id).toList();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("slow")
    void sevenBecomeThreeWithinFiveSecondsAndNoCallFails(long seed) {
        try (SimulatedNodes seven = new SimulatedNodes(7, seed)) {
            List<Integer> clients = List.of(seven.addClient(), seven.addClient(), seven.addClient());
            // The leader leaves with every second seed.
            int first = seven.leader() + (int) (seed % 2);
            List<Integer> order =
                    IntStream.range(first, first + 7).mapToObj(i -> i % 7).toList();
            List<Integer> leaving = order.subList(0, 4);
            List<Integer> staying = order.subList(4, 7).stream().sorted().toList();
            AtomicBoolean isOver = new AtomicBoolean();
            List<CompletableFuture<Integer>> load = Stream.concat(staying.stream(), clients.stream())
                    .map(i -> work(seven, i, isOver))
                    .toList();
            seven.pass(Duration.ofMillis(300));
            for (int i : leaving) {
                Sinkron node = seven.node(i);
                seven.run(i, () -> {
                    node.locks().lock("own-" + i, PATIENCE);
                    cache(node)
                            .putAsync("own-" + i, 1L, WRITE_BACK, CallOptions.DEFAULT)
                            .get();
                });
            }
            int at = staying.get(0);
            Sinkron stays = seven.node(at);
            assertEquals(3, stays.cluster().tolerableFailures());

            Duration began = seven.now();
            leaving.stream()
                    .map(i -> leave(seven, i))
                    .toList()
                    .forEach(left -> assertEquals(0, seven.await(left).unsaved()));
            assertBetween(Duration.ZERO, Duration.ofSeconds(5), seven.now().minus(began));
            seven.pass(Duration.ofMillis(300));
            assertEquals(staying.stream().map(i -> seven.machine(i).id()).toList(), members(stays.cluster()));
            assertEquals(1, stays.cluster().tolerableFailures());

            isOver.set(true);
            long rounds = load.stream().mapToLong(seven::await).sum();
            assertTrue(rounds > 3 * NAMES, rounds + " rounds");
            seven.run(at, () -> {
                long counted = 0;
                long sent = 0;
                for (int i = 0; i < NAMES; i++) {
                    counted += cache(stays).get("name-" + i).orElseThrow();
                    sent += stays.queues().status("name-" + i).stats().ready();
                }
                assertEquals(List.of(rounds, rounds), List.of(counted, sent));
                for (int i : leaving) {
                    assertEquals(Optional.of(1L), cache(stays).get("own-" + i));
                    assertTrue(stays.locks().tryLock("own-" + i).isPresent());
                }
            });
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void ifAllLeaveTheLastVoterIsRefusedAndKeepsItsLocks(long seed) {
        try (SimulatedNodes three = new SimulatedNodes(3, seed)) {
            List<Integer> all = List.of(0, 1, 2);
            List<LockHandle> locks = all.stream()
                    .map(i -> three.call(i, () -> three.node(i).locks().lock("own-" + i, PATIENCE)))
                    .toList();
            List<CompletableFuture<ShutdownReport>> leaves =
                    all.stream().map(i -> leave(three, i)).toList();
            three.until(() -> leaves.stream().allMatch(CompletableFuture::isDone));
            List<Integer> refused = all.stream()
                    .filter(i -> leaves.get(i).isCompletedExceptionally())
                    .toList();
            assertEquals(1, refused.size(), leaves::toString);
            int last = refused.get(0);
            Throwable why =
                    leaves.get(last).handle((report, failure) -> failure).join();
            assertInstanceOf(IllegalArgumentException.class, why);
            assertTrue(why.getMessage().contains("is the last voter"), why::getMessage);
            assertTrue(locks.get(last).isValid());
            assertEquals(
                    List.of(three.machine(last).id()), members(three.node(last).cluster()));
            three.run(last, () -> cache(three.node(last)).put("k", 1L));
        }
    }

    @Test
    void aNodeStaysIfTheOthersWouldHaveNoMajority() {
        try (SimulatedNodes three = new SimulatedNodes(3, SimulatedNodes.SEED)) {
            Sinkron node = three.node(0);
            three.machine(2).crash(true);
            three.pass(Duration.ofSeconds(5));
            assertThrows(UnavailableException.class, () -> three.call(0, () -> node.leave(Duration.ofSeconds(4))));
            assertEquals(3, node.cluster().status().group().voters().size());
            assertTrue(three.call(0, () -> node.locks().tryLock("still")).isPresent());
        }
    }

    @Test
    void aLearnerLeavesAndARemovedNodeOnlyStops() {
        try (SimulatedNodes five = new SimulatedNodes(5, SimulatedNodes.SEED)) {
            ClusterService cluster = five.node(0).cluster();
            five.run(0, () -> cluster.addLearner("n4", ""));
            five.run(0, () -> cluster.remove("n5"));
            five.pass(Duration.ofSeconds(1));
            five.await(leave(five, 3));
            five.await(leave(five, 4));
            five.pass(Duration.ofMillis(300));
            assertEquals(3, cluster.members().size());
        }
    }

    @Test
    void aClientKnowsEachMembersClientsAndPromisesNothingWithoutAMember() {
        try (SimulatedNodes three = new SimulatedNodes(3, SimulatedNodes.SEED)) {
            int staying = three.addClient();
            int dying = three.addClient();
            ClusterService cluster = three.node(staying).cluster();
            three.pass(Duration.ofSeconds(15));
            assertEquals(
                    2,
                    cluster.status().clients().values().stream()
                            .mapToInt(count -> count)
                            .sum());
            three.host(dying).crash(false);
            three.pass(Duration.ofSeconds(15));
            Map<NodeId, Integer> one =
                    Map.of(three.machine(three.memberOf(staying)).id(), 1);
            IntStream.rangeClosed(0, staying)
                    .forEach(i ->
                            assertEquals(one, three.node(i).cluster().status().clients()));
            assertEquals(1, cluster.tolerableFailures());

            three.machines().forEach(member -> member.crash(true));
            three.pass(Duration.ofSeconds(10));
            assertEquals(0, cluster.tolerableFailures());
        }
    }

    @Test
    void tolerableFailuresCountsLiveVotersOnly() {
        try (SimulatedNodes six = new SimulatedNodes(6, SimulatedNodes.SEED)) {
            ClusterService cluster = six.node(0).cluster();
            six.run(0, () -> cluster.addLearner("n6", ""));
            assertEquals(2, cluster.tolerableFailures());
            for (int dead = 1; dead <= 3; dead++) {
                six.machine(dead).crash(true);
                six.pass(Duration.ofSeconds(5));
                assertEquals(Math.max(0, 2 - dead), cluster.tolerableFailures());
                assertEquals(dead <= 2, cluster.isReady());
            }
        }
    }
}
