package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockSession;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Healthy links with a low rate, which long values and floods of short ones keep full. */
class SlowLinkPromisesTest {
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofMinutes(2));
    private static final Duration SHORT_LIFE = Duration.ofSeconds(3);
    private static final Duration PROMPT = Duration.ofSeconds(1);

    private final SimulatedNodes cluster = new SimulatedNodes(
            Memory.REPLICATED, options -> options.withLimits(options.limits().withStateBudgetBytes(256 << 20)));
    private final int client = cluster.addClient();

    @AfterEach
    void stop() {
        cluster.close();
    }

    private void link(int node, int megabits, int roundTripMillis) {
        cluster.network().access().rate(cluster.host(node).id(), megabits);
        cluster.network().access().distance(cluster.host(node).id(), Duration.ofMillis(roundTripMillis / 2));
    }

    private MessageQueue<byte[]> queue(int node, String name) {
        return cluster.node(node).queue(name, Codec.bytes());
    }

    private CoherentCache<String, byte[]> files(int node) {
        return cluster.node(node).cache("files", Codec.utf8(), Codec.bytes());
    }

    /** Takes a lock in a session that ends soon without keepalives. */
    private LockHandle hold(int node) {
        return cluster.call(node, () -> {
            LockSession session = cluster.node(node).locks().openSession(SHORT_LIFE, "");
            return session.lock("held", PROMPT);
        });
    }

    private Duration time(int node, SimulatedNodes.Code code) {
        Duration began = cluster.now();
        cluster.run(node, code);
        return cluster.now().minus(began);
    }

    private long lostConnections() {
        return cluster.node(client).internals().recentEvents().stream()
                .filter(past -> past.event() instanceof NodeEvent.Disconnected)
                .count();
    }

    /** Makes short calls of locks and caches until the transfer is over, and returns how long that took. */
    private Duration assertOthersGoOnDuring(CompletableFuture<?> transfer) {
        Duration began = cluster.now();
        CompletableFuture<Duration> ended = transfer.thenApply(done -> cluster.now());
        cluster.pass(Duration.ofMillis(100));
        while (!transfer.isDone()) {
            assertBetween(
                    Duration.ZERO,
                    PROMPT,
                    time(
                            client,
                            () -> cluster.node(client)
                                    .locks()
                                    .lock("other", PROMPT)
                                    .close()));
            assertBetween(
                    Duration.ZERO, PROMPT, time(client, () -> files(client).put("short", new byte[10])));
            assertBetween(
                    Duration.ZERO,
                    PROMPT,
                    time(client, () -> queue(client, "idle").receive(1, Duration.ZERO)));
            cluster.pass(Duration.ofMillis(500));
        }
        return ended.join().minus(began);
    }

    private static Duration sending(long bytes, int megabits) {
        return Duration.ofNanos(bytes * 8_000 / megabits);
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"1, 20, 1000, 400", "2, 2, 30000, 30", "1, 80, 500000, 1", "1000, 100, 1000000, 2"})
    void anUploadUsesTheLinkAndDelaysNoLockAndNoCache(int megabits, int roundTripMillis, int bytes, int count) {
        LockHandle held = hold(client);
        cluster.run(client, () -> files(client).put("short", new byte[10]));
        link(client, megabits, roundTripMillis);
        Duration took = assertOthersGoOnDuring(CompletableFuture.allOf(IntStream.range(0, count)
                .mapToObj(i -> queue(client, "records").sendAsync(Message.of(new byte[bytes]), PATIENT))
                .toArray(CompletableFuture[]::new)));
        assertTrue(held.isValid());
        assertEquals(0, lostConnections());
        Duration least = sending((long) bytes * count, megabits);
        assertBetween(least, least.multipliedBy(5).dividedBy(4).plusSeconds(1), took);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(ints = {500_000, 3_500_000})
    void aLongMessageReachesAConsumerAndDelaysNoLockAndNoCache(int bytes) {
        LockHandle held = hold(client);
        cluster.run(client, () -> files(client).put("short", new byte[10]));
        cluster.run(0, () -> {
            queue(0, "jobs").send(new byte[bytes]);
            queue(0, "jobs").send(new byte[10]);
        });
        link(client, 1, 20);
        List<Integer> handled = new ArrayList<>();
        CompletableFuture<Void> both = new CompletableFuture<Void>();
        cluster.run(
                client,
                () -> queue(client, "jobs").subscribe(job -> {
                    handled.add(job.value().length);
                    if (handled.size() == 2) {
                        both.complete(null);
                    }
                }));
        Duration least = sending(bytes, 1);
        CompletableFuture<?> late = cluster.begin(client, () -> {
            cluster.sleep(client, least.plusSeconds(4));
            return true;
        });
        assertOthersGoOnDuring(CompletableFuture.anyOf(both, late));
        assertEquals(List.of(bytes, 10), handled);
        assertTrue(held.isValid());
        assertEquals(0, lostConnections());
    }

    @Test
    void aLongValueCrossesTheLinkOnceInEachDirection() {
        LockHandle held = hold(client);
        cluster.run(client, () -> files(client).put("short", new byte[10]));
        cluster.run(0, () -> files(0).put("down", new byte[500_000]));
        link(client, 1, 20);
        cluster.run(client, () -> files(client).put("up", new byte[500_000]));
        assertEquals(
                500_000, cluster.call(client, () -> files(client).get("down").orElseThrow().length));
        assertEquals(500_000, cluster.call(0, () -> files(0).get("up").orElseThrow().length));
        assertTrue(held.isValid());
    }

    /** The events of these locks would keep the link busy for seconds. */
    @Test
    void eventsStayOffTheLinkOnceTheirLastSubscriptionIsClosed() {
        int member = cluster.memberOf(client);
        cluster.run(client, () -> {
            files(client).listen(event -> {});
            cluster.node(client).cluster().subscribe(event -> {}).close();
        });
        cluster.run(member, () -> queue(member, "jobs").send(new byte[1]));
        link(client, 1, 2);
        IntStream.range(0, 300)
                .mapToObj(i -> cluster.node(member).locks().lockAsync(LockRequest.exclusive("x".repeat(500) + i)))
                .toList()
                .forEach(cluster::await);
        assertBetween(
                Duration.ZERO,
                Duration.ofMillis(100),
                time(client, () -> queue(client, "jobs").receive(1, Duration.ZERO)));
    }

    @Test
    void aRecallOvertakesValuesAndTheirCopiesAreNotKept() {
        int member = cluster.memberOf(client);
        cluster.run(member, () -> files(member).put("long", new byte[200_000]));
        cluster.run(client, () -> files(client).get("none"));
        link(client, 2, 2);
        CompletableFuture<Optional<byte[]>> old =
                cluster.begin(client, () -> files(client).get("long"));
        cluster.pass(Duration.ofMillis(200));
        assertBetween(
                Duration.ZERO,
                Duration.ofMillis(200),
                time(member, () -> files(member).put("long", new byte[1])));
        assertFalse(old.isDone());
        assertEquals(200_000, cluster.await(old).orElseThrow().length);
        assertEquals(1, cluster.call(client, () -> files(client).get("long").orElseThrow().length));
    }

    @Test
    @Tag("slow")
    void aFloodOfLockCallsIsSentOnceAndCostsNoSession() {
        LockHandle held = hold(client);
        cluster.run(client, () -> cluster.node(client).locks().lock("first", PROMPT));
        link(client, 1, 20);
        String name = "x".repeat(400);
        Duration began = cluster.now();
        IntStream.range(0, 1_000)
                .mapToObj(i -> cluster.node(client)
                        .locks()
                        .lockAsync(LockRequest.exclusive(name + i).maxWait(Duration.ofMinutes(1))))
                .toList()
                .forEach(cluster::await);
        assertBetween(Duration.ZERO, sending(1_000 * 600, 1), cluster.now().minus(began));
        assertTrue(held.isValid());
        assertEquals(0, lostConnections());
    }

    /** A message goes to its queue's owner, to the leader and to the followers: three hops at most. */
    @ParameterizedTest
    @CsvSource({"300000, 1", "10000, 30"})
    @Tag("slow")
    void betweenMembersLongValuesArriveAndCostNoLeaderLeaseOrLock(int bytes, int count) {
        NodeStatus before = cluster.node(0).cluster().status();
        IntStream.range(0, 3).forEach(member -> link(member, 1, 10));
        Duration hop = sending((long) bytes * count, 1);
        for (int member = 0; member < 3; member++) {
            int sender = member;
            LockHandle held = hold(sender);
            Duration began = cluster.now();
            IntStream.range(0, count)
                    .mapToObj(i -> queue(sender, "records").sendAsync(Message.of(new byte[bytes]), PATIENT))
                    .toList()
                    .forEach(cluster::await);
            assertBetween(hop, hop.multipliedBy(3).plus(PROMPT), cluster.now().minus(began));
            assertTrue(held.isValid());
            assertBetween(Duration.ZERO, PROMPT, time(sender, held::close));
            assertBetween(
                    Duration.ZERO, PROMPT, time(sender, () -> files(sender).put("short", new byte[10])));
        }
        int reader = (cluster.leader() + 1) % 3;
        cluster.await(files(cluster.leader()).putAsync("long", new byte[bytes / 2], PutOptions.DEFAULT, PATIENT));
        assertTrue(cluster.await(files(reader).getAsync("long", PATIENT)).isPresent());
        cluster.pass(hop.multipliedBy(3));
        assertBetween(Duration.ZERO, PROMPT, time(reader, () -> files(reader).put("short", new byte[10])));
        assertEquals(before.term(), cluster.node(0).cluster().status().term());
        assertEquals(before.active(), cluster.node(0).cluster().status().active());
    }
}
