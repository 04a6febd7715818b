package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.ConnectedClient;
import io.sinkron.cluster.NodeStatus.StateUse;
import io.sinkron.common.FeatureLevel;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.machine.cluster.LeaseOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedConnections;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost.Stopped;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of clients that need one exact story. The seeded applications check the others. */
class ClientPromisesTest {
    private static final Duration LONG = Duration.ofMinutes(2);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofSeconds(30));
    private static final Duration LEASE = Duration.ofNanos(LeaseOptions.DEFAULT.durationNanos());

    private final SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED);
    private final int client = cluster.addClient();

    /** The ways in which a process is lost. Only the first two close its connections. */
    enum Loss {
        STOPS,
        IS_KILLED,
        LOSES_POWER,
        IS_CUT_OFF,
        IS_SUSPENDED
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** A new client may move to another member, and drops its copies when it does. */
    private void awaitPreferredMember() {
        cluster.pass(Duration.ofSeconds(2));
    }

    /** Opening a new cache writes its descriptor in the background, and that write recalls all copies of the cache. */
    private void createStock(int node) {
        cluster.call(node, () -> stock(node));
        cluster.pass(Duration.ofMillis(200));
    }

    private void lose(int node, Loss loss) {
        switch (loss) {
            case STOPS -> cluster.host(node).stop(Duration.ofSeconds(5).toNanos(), report -> {});
            case IS_KILLED -> cluster.host(node).crash(false);
            case LOSES_POWER -> cluster.host(node).crash(true);
            case IS_CUT_OFF -> cluster.isolate(node);
            case IS_SUSPENDED -> cluster.host(node).pause(Duration.ofHours(1).toNanos(), Stopped.MACHINE);
        }
    }

    @Test
    void onlyItsMemberListsAClient() {
        for (int node = 0; node <= client; node++) {
            assertEquals(
                    node == cluster.memberOf(client) ? List.of("c1") : List.of(),
                    cluster.node(node).cluster().clients().stream()
                            .map(ConnectedClient::name)
                            .toList());
        }
        int member = cluster.memberOf(client);
        lose(client, Loss.IS_KILLED);
        cluster.pass(Duration.ofSeconds(1));
        assertEquals(List.of(), cluster.node(member).cluster().clients());
    }

    @Test
    void aClientRaisesTheFeatureLevelThatAllMembersKnow() {
        try (SimulatedNodes old =
                new SimulatedNodes(Memory.REPLICATED, options -> options.withLevel(FeatureLevel.LOWEST_SERVED))) {
            for (SimulatedNode member : old.machines()) {
                member.crash(false);
                member.start(member.options().withLevel(FeatureLevel.HIGHEST));
                old.awaitReady();
            }
            int operator = old.addClient();
            assertEquals(
                    FeatureLevel.LOWEST_SERVED, old.node(0).cluster().status().level());
            assertEquals(
                    FeatureLevel.HIGHEST,
                    old.call(operator, () -> old.node(operator).cluster().upgrade()));
        }
    }

    /** Asks for a lock, and returns when the request has its place in the line. */
    private CompletableFuture<LockHandle> ask(int node, String lock) {
        CompletableFuture<LockHandle> handle =
                cluster.begin(node, () -> cluster.node(node).locks().lock(lock, LONG));
        cluster.pass(Duration.ofMillis(50));
        return handle;
    }

    private CoherentCache<String, Long> stock(int node) {
        return cluster.node(node).cache("stock", Codec.utf8(), Codec.longs());
    }

    private MessageQueue<String> orders(int node) {
        return cluster.node(node).queue("orders", Codec.utf8());
    }

    private int anotherMember() {
        return (cluster.memberOf(client) + 1) % 3;
    }

    @ParameterizedTest
    @EnumSource
    void locksAndThePlaceInALineOutliveTheMember(Loss loss) {
        int member = cluster.memberOf(client);
        int other = anotherMember();
        LockHandle held = cluster.await(ask(client, "held"));
        LockHandle first = cluster.await(ask(other, "wanted"));
        CompletableFuture<LockHandle> second = ask(client, "wanted");
        CompletableFuture<LockHandle> third = ask(other, "wanted");

        lose(member, loss);
        // Longer than a session's time to live.
        cluster.pass(Duration.ofSeconds(40));
        assertNotEquals(member, cluster.memberOf(client));
        assertTrue(held.isValid());
        assertEquals(
                Optional.empty(),
                cluster.call(other, () -> cluster.node(other).locks().tryLock("held")));

        cluster.run(other, first::close);
        assertTrue(cluster.await(second).isValid());
        assertFalse(third.isDone());
    }

    @Test
    void aClientLearnsOfGrantsAndLossesThatHappenedWhileItHadNoMember() {
        LockHandle held = cluster.await(ask(client, "held"));
        LockHandle first = cluster.await(ask(0, "wanted"));
        CompletableFuture<LockHandle> second = ask(client, "wanted");
        cluster.isolate(client);
        cluster.run(0, () -> {
            first.close();
            cluster.node(0).locks().administration().forceRelease("held");
        });
        cluster.until(() -> cluster.node(client).cluster().status().heard().isEmpty());
        cluster.heal();
        cluster.memberOf(client);
        cluster.pass(Duration.ofMillis(100));
        assertTrue(second.isDone() && second.join().isValid());
        assertFalse(held.isValid());
    }

    /** Calls begin 100 µs apart, so the member is lost at every stage of one or another. */
    @ParameterizedTest
    @EnumSource
    void callsUnderWayHaveOneEffectAndAKnownOutcome(Loss loss) {
        int member = cluster.memberOf(client);
        cluster.run(client, () -> {
            stock(client).put("warm", 0L);
            orders(client).send("warm");
            cluster.node(client).locks().lock("warm", LONG).close();
        });
        List<CompletableFuture<LockHandle>> locks = new ArrayList<>();
        List<CompletableFuture<?>> writes = new ArrayList<>();
        List<String> names = IntStream.range(0, 30).mapToObj(i -> "k" + i).toList();
        for (String name : names) {
            locks.add(cluster.node(client)
                    .locks()
                    .lockAsync(LockRequest.exclusive(name).maxWait(LONG)));
            writes.add(orders(client).sendAsync(Message.of(name), PATIENT));
            writes.add(stock(client).mergeAsync(name, 1L, Long::sum, PutOptions.DEFAULT, PATIENT));
            cluster.pass(Duration.ofNanos(100_000));
        }
        lose(member, loss);

        writes.forEach(cluster::await);
        locks.forEach(cluster::await);
        cluster.run(client, () -> {
            for (int i = 0; i < names.size(); i++) {
                assertEquals(Optional.of(1L), stock(client).get(names.get(i)));
                locks.get(i).join().close();
            }
            assertEquals(
                    List.of(),
                    cluster.node(client)
                            .locks()
                            .administration()
                            .locks("", "", 100)
                            .locks());
            List<String> sent = orders(client).receive(100, Duration.ZERO).stream()
                    .map(Delivery::value)
                    .filter(name -> !name.equals("warm"))
                    .sorted()
                    .toList();
            assertEquals(names.stream().sorted().toList(), sent);
        });
    }

    /** As a proxy that restarts, the network resets the connections, and only an end that sends learns of it. */
    @Test
    void aClientNoticesThatItsGreetingsWereLost() {
        NodeId id = cluster.host(client).id();
        SimulatedConnections connections = cluster.network().connections();
        cluster.memberOf(client);
        IntStream.range(0, 3).forEach(member -> cluster.host(member).pause(2_000_000_000L, Stopped.LOOP));
        connections.reset(id, true);
        cluster.until(() -> connections.peersOf(id).size() == 3);
        cluster.pass(Duration.ofMillis(10));
        assertFalse(cluster.node(client).cluster().isReady());
        connections.reset(id, false);
        Duration began = cluster.now();
        cluster.memberOf(client);
        assertBetween(Duration.ZERO, Duration.ofSeconds(2), cluster.now().minus(began));
    }

    @Test
    void aClientThatReachesNoMemberIsToldOfItsLossBeforeTheNextHolder() {
        LockHandle held = cluster.await(ask(client, "a"));
        List<String> order = new ArrayList<>();
        held.onLost(() -> order.add("told"));
        CompletableFuture<LockHandle> next = ask(0, "a");
        cluster.isolate(client);
        Duration began = cluster.now();
        cluster.await(next);
        assertEquals(List.of("told"), order);
        assertFalse(held.isValid());
        assertBetween(
                Duration.ofSeconds(20), Duration.ofSeconds(32), cluster.now().minus(began));
    }

    @Test
    void aHitNeedsNoNetwork() {
        awaitPreferredMember();
        createStock(0);
        cluster.call(0, () -> stock(0).put("apples", 7L));
        cluster.call(client, () -> stock(client).get("apples"));
        cluster.isolate(client);
        Duration took = cluster.call(client, () -> {
            Duration began = cluster.now();
            assertEquals(Optional.of(7L), stock(client).get("apples"));
            return cluster.now().minus(began);
        });
        assertEquals(Duration.ZERO, took);
    }

    @ParameterizedTest
    @EnumSource
    void aSilentClientDelaysAWriterForOneLeaseAtMost(Loss loss) {
        int writer = anotherMember();
        createStock(writer);
        cluster.call(writer, () -> stock(writer).put("apples", 7L));
        cluster.call(client, () -> stock(client).get("apples"));
        CoherentCache<String, Long> copy = stock(client);
        assertTrue(copy.getIfLocal("apples").isPresent());
        lose(client, loss);
        Duration began = cluster.now();
        cluster.call(writer, () -> stock(writer).put("apples", 8L));
        assertBetween(Duration.ZERO, LEASE.plusMillis(20), cluster.now().minus(began));
        if (loss == Loss.IS_CUT_OFF || loss == Loss.IS_SUSPENDED) {
            cluster.host(client).resume();
            assertEquals(Optional.empty(), copy.getIfLocal("apples"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theMemberOfAClientThatIsCutOffWritesOnlyAfterItsLease(boolean seesTheConnectionEnd) {
        awaitPreferredMember();
        int member = cluster.memberOf(client);
        createStock(member);
        cluster.call(member, () -> stock(member).put("apples", 7L));
        cluster.call(client, () -> stock(client).get("apples"));
        cluster.isolate(client);
        if (seesTheConnectionEnd) {
            cluster.network().connections().reset(cluster.host(client).id(), false);
        }
        assertTrue(stock(client).getIfLocal("apples").isPresent());
        cluster.call(member, () -> stock(member).put("apples", 8L));
        assertEquals(Optional.empty(), stock(client).getIfLocal("apples"));
    }

    @Test
    void aFullMemberKeepsTheLineWhoseWriteWaitsForASilentClient() {
        try (SimulatedNodes small =
                new SimulatedNodes(Memory.REPLICATED, options -> SimulatedNodes.withCacheLines(options, 1))) {
            int silent = small.addClient();
            int member = small.memberOf(silent);
            Bytes key = Bytes.utf8("a");
            CoherentCache<Bytes, Bytes> cache = small.node(member).cache();
            small.call(silent, () -> small.node(silent).cache().get(key));
            small.isolate(silent);
            CompletableFuture<Long> write = small.begin(member, () -> cache.put(key, key));
            small.pass(Duration.ofMillis(10));
            CompletableFuture<?> read = small.begin(member, () -> cache.get(Bytes.utf8("b")));
            small.pass(Duration.ofMillis(100));
            assertFalse(write.isDone());
            assertEquals(0, cache.statistics().evictions());
            small.await(write);
            small.await(read);
        }
    }

    @Test
    @Tag("slow")
    void aClientThatFloodsAndDoesNotReadHarmsNoOther() {
        int member = cluster.memberOf(client);
        int neighbour = cluster.addClient();
        while (cluster.memberOf(neighbour) != member) {
            neighbour = cluster.addClient();
        }
        int other = neighbour;
        cluster.run(client, () -> cluster.node(client).cluster().subscribe(event -> {}));
        cluster.network().clog(cluster.host(member).id(), cluster.host(client).id(), true);
        for (int i = 0; i < 10_000; i++) {
            var _ = cluster.node(client).queues().statusAsync("none", PATIENT);
        }
        for (int round = 0; round < 20; round++) {
            Duration began = cluster.now();
            cluster.run(other, () -> {
                cluster.node(other).locks().lock("a", Duration.ZERO).close();
                orders(other).send("order");
                stock(other).put("apples", 7L);
            });
            assertBetween(Duration.ZERO, Duration.ofMillis(100), cluster.now().minus(began));
            cluster.pass(Duration.ofMillis(500));
        }
        assertEquals(member, cluster.memberOf(other));
    }

    @ParameterizedTest
    @EnumSource(names = {"STOPS", "LOSES_POWER"})
    void nothingIsLeftOfAClientThatIsGone(Loss loss) {
        StateUse before = cluster.node(0).cluster().status().state();
        cluster.call(client, () -> cluster.node(client).locks().lock("a", Duration.ZERO));
        lose(client, loss);
        cluster.pass(Duration.ofSeconds(5));
        cluster.host(client).crash(true);
        cluster.pass(Duration.ofMinutes(1));
        for (int member = 0; member < 3; member++) {
            assertEquals(before, cluster.node(member).cluster().status().state());
            assertEquals(
                    List.of(),
                    cluster.network().connections().peersOf(cluster.host(member).id()));
        }
    }
}
