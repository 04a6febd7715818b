package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.queue.Message;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedConnections;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost.Stopped;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that look for a member: behind a balancer, among dead addresses, and while there is none. */
class SearchPromisesTest {
    private static final String BALANCER = "balancer";
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED);
    private final SimulatedConnections connections = cluster.network().connections();

    /** The balancer's next choices; after them it takes the members in turn. */
    private final Queue<Optional<NodeId>> choices = new ArrayDeque<>();

    private int avoided = -1;
    private int turn;

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** Starts a client that reaches the members only through the balancer: their own addresses are silent. */
    private int clientBehindTheBalancer() {
        cluster.machines().forEach(member -> connections.route(member.id().value(), Optional::empty));
        connections.route(BALANCER, () -> {
            turn = (turn + 1) % 3 == avoided ? (turn + 2) % 3 : (turn + 1) % 3;
            return choices.isEmpty() ? Optional.of(cluster.host(turn).id()) : choices.remove();
        });
        return cluster.addClient(List.of(BALANCER));
    }

    private long connects(int client) {
        return cluster.node(client).internals().recentEvents().stream()
                .filter(past -> past.event() instanceof NodeEvent.Connected)
                .count();
    }

    /** Returns the time from the loss of the client's connection to the next one. */
    private Duration search(int client) {
        long before = connects(client);
        cluster.until(() -> connects(client) > before
                || cluster.node(client).cluster().status().heard().isEmpty());
        Duration began = cluster.now();
        cluster.until(() -> connects(client) > before);
        return cluster.now().minus(began);
    }

    /** A connected client tries now and then to reach its preferred member directly. Here that attempt hangs. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aHangingAttemptAtAMembersOwnAddressDelaysNoSearch(int firstTurn) {
        turn = firstTurn;
        int client = clientBehindTheBalancer();
        for (int seconds : List.of(1, 10)) {
            cluster.pass(Duration.ofSeconds(seconds));
            connections.reset(cluster.host(client).id(), true);
            assertBetween(Duration.ZERO, Duration.ofMillis(200), search(client));
        }
    }

    @Test
    void aClientReturnsToItsBalancerAtOnce() {
        int client = clientBehindTheBalancer();
        for (int stop = 0; stop < 2; stop++) {
            avoided = cluster.memberOf(client);
            cluster.host(avoided).stop(Duration.ofSeconds(5).toNanos(), report -> {});
            assertBetween(Duration.ZERO, Duration.ofMillis(100), search(client));
            assertNotEquals(avoided, cluster.memberOf(client));
            cluster.until(() -> !cluster.host(avoided).isUp());
            cluster.host(avoided).start();
            cluster.awaitReady();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void eachDeadAddressBehindOneNameCostsHalfASecond(int dead) {
        int client = clientBehindTheBalancer();
        cluster.pass(Duration.ofSeconds(1));
        IntStream.range(0, dead).forEach(i -> choices.add(Optional.empty()));
        connections.reset(cluster.host(client).id(), true);
        assertBetween(Duration.ZERO, Duration.ofMillis(500L * dead + 200), search(client));
    }

    @Test
    void aMemberThatHangsAfterTheHandshakeIsGivenUpForTheBalancersNextOne() {
        int client = clientBehindTheBalancer();
        cluster.pass(Duration.ofSeconds(1));
        avoided = (cluster.leader() + 1) % 3;
        choices.add(Optional.of(cluster.host(avoided).id()));
        cluster.host(avoided).pause(MINUTE.toNanos(), Stopped.LOOP);
        connections.reset(cluster.host(client).id(), true);
        assertBetween(Duration.ZERO, Duration.ofMillis(1_200), search(client));
    }

    /** A member closes a client's older connection, so two attempts at one member must not displace each other. */
    @Test
    void aDistantClientKeepsItsFirstConnectionToTheOnlyMemberOfABalancer() {
        int client = clientBehindTheBalancer();
        cluster.pass(Duration.ofSeconds(1));
        connections.route(BALANCER, () -> Optional.of(cluster.host(0).id()));
        cluster.network().access().distance(cluster.host(client).id(), Duration.ofMillis(400));
        connections.reset(cluster.host(client).id(), true);
        assertBetween(Duration.ZERO, Duration.ofSeconds(4), search(client));
        long before = connects(client);
        cluster.pass(Duration.ofSeconds(10));
        assertEquals(before, connects(client));
        assertTrue(cluster.node(client).cluster().isReady());
    }

    @Test
    void anAddressThatWasSilentIsTriedLast() {
        int client = cluster.addClient();
        cluster.pass(Duration.ofSeconds(1));
        int first = cluster.memberOf(client);
        connections.reset(cluster.host(client).id(), true);
        search(client);
        connections.route(cluster.host(first).id().value(), Optional::empty);
        connections.reset(cluster.host(client).id(), true);
        assertBetween(Duration.ofMillis(400), Duration.ofMillis(600), search(client));
        cluster.pass(Duration.ofMillis(100));
        connections.reset(cluster.host(client).id(), true);
        assertBetween(Duration.ZERO, Duration.ofMillis(100), search(client));
    }

    @Test
    void callsWaitForTheFirstMemberAsLongAsTheirCallersSaid() {
        connections.route(BALANCER, Optional::empty);
        int client = cluster.startClient(List.of(BALANCER));
        Sinkron node = cluster.node(client);
        CallOptions patient = CallOptions.DEFAULT.within(MINUTE);
        CoherentCache<String, Long> stock =
                cluster.call(client, () -> node.cache("stock", Codec.utf8(), Codec.longs()));
        List<CompletableFuture<?>> calls = List.of(
                cluster.begin(client, () -> node.locks().lock("a", MINUTE)),
                stock.getAsync("apples", patient),
                stock.mergeAsync("pears", 1L, Long::sum, PutOptions.DEFAULT, patient),
                node.queue("orders", Codec.utf8()).sendAsync(Message.of("one"), patient),
                cluster.begin(client, () -> node.queue("orders", Codec.utf8()).receive(1, Duration.ofSeconds(30))));
        Duration began = cluster.now();
        UnavailableException late = assertThrows(
                UnavailableException.class,
                () -> cluster.call(client, () -> node.locks().lock("b", Duration.ofSeconds(7))));
        assertBetween(
                Duration.ofSeconds(7), Duration.ofSeconds(13), cluster.now().minus(began));
        assertTrue(late.getMessage().contains("is not connected to a member"), late::getMessage);
        calls.forEach(call -> assertFalse(call.isDone(), call::toString));
        connections.route(BALANCER, () -> Optional.of(cluster.host(0).id()));
        calls.forEach(cluster::await);
    }

    /** What a listener knows of a cache's keys. After {@code Missed} it reads those that exist. */
    private Set<String> listen(int node, Set<String> written) {
        Set<String> known = new HashSet<>();
        cluster.run(
                node,
                () -> prices(node).listen(event -> {
                    if (event instanceof CacheEvent.Changed<String> change) {
                        known.add(change.key());
                    } else {
                        known.addAll(written);
                    }
                }));
        cluster.pass(Duration.ofMillis(100));
        return known;
    }

    private CoherentCache<String, Long> prices(int node) {
        return cluster.node(node).cache("prices", Codec.utf8(), Codec.longs());
    }

    private List<CompletableFuture<?>> write(int node, int count, Set<String> written) {
        List<CompletableFuture<?>> writes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String key = cluster.now().toString();
            writes.add(prices(node)
                    .putAsync(key, 1L, PutOptions.DEFAULT, CallOptions.DEFAULT)
                    .thenRun(() -> written.add(key)));
            cluster.pass(Duration.ofNanos(500_000));
        }
        return writes;
    }

    @Test
    void aListenerWhoseClientMovesGetsEachEventOrMissed() {
        int client = cluster.addClient();
        int writer = (cluster.memberOf(client) + 1) % 3;
        cluster.run(writer, () -> prices(writer).put("first", 1L));
        Set<String> written = new HashSet<>();
        Set<String> known = listen(client, written);
        write(writer, 10, written);
        connections.reset(cluster.host(client).id(), true);
        write(writer, 30, written).forEach(cluster::await);
        cluster.pass(Duration.ofSeconds(1));
        assertEquals(40, written.size());
        assertEquals(written, known);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aListenerLearnsOfTheWritesOfAMemberThatDies(boolean restartsAtOnce) {
        int writer = (cluster.leader() + 1) % 3;
        int listener = (writer + 1) % 3;
        cluster.run(writer, () -> prices(writer).put("first", 1L));
        Set<String> written = new HashSet<>();
        Set<String> known = listen(listener, written);
        cluster.network().cut(cluster.host(writer).id(), cluster.host(listener).id(), true);
        write(writer, 30, written);
        cluster.pass(Duration.ofMillis(20));
        cluster.host(writer).crash(true);
        assertTrue(known.isEmpty() && !written.isEmpty());
        if (restartsAtOnce) {
            cluster.heal();
            cluster.host(writer).start();
        }
        cluster.pass(Duration.ofSeconds(5));
        assertEquals(written, known);
    }

    @Test
    void anotherListenerAtTheSameMemberCostsNoEvent() {
        cluster.run(1, () -> prices(1).put("first", 1L));
        Set<String> written = new HashSet<>();
        Set<String> known = listen(0, Set.of());
        for (int i = 0; i < 10; i++) {
            String name = "other" + i;
            write(1, 4, written);
            var _ = cluster.begin(
                    0,
                    () -> cluster.node(0)
                            .cache(name, Codec.utf8(), Codec.longs())
                            .listen(event -> {}));
        }
        write(1, 40, written).forEach(cluster::await);
        cluster.pass(Duration.ofSeconds(1));
        assertEquals(written, known);
    }
}
