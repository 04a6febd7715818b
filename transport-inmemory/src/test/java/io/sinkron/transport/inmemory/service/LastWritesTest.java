package io.sinkron.transport.inmemory.service;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.FindingCode;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.Durability;
import io.sinkron.lock.Schedule;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A program makes its last writes without waiting for them, and then stops its node in order. */
class LastWritesTest {
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(ofSeconds(60));
    private static final Duration CLOSE_PATIENCE = ofSeconds(5);

    private final SimulatedNodes three = new SimulatedNodes(Memory.EXTERNAL, SimulatedNodes::withExternalQueues);

    @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
    private enum Exit {
        MEMBER_CLOSES(false, Sinkron::close),
        MEMBER_SHUTS_DOWN(false, node -> node.shutdown(ofSeconds(10))),
        MEMBER_LEAVES(false, node -> node.leave(ofSeconds(10))),
        CLIENT_CLOSES(true, Sinkron::close),
        CLIENT_LEAVES(true, node -> node.leave(ofSeconds(10)));

        final boolean isClient;
        final Consumer<Sinkron> action;

        Exit(boolean isClient, Consumer<Sinkron> action) {
            this.isClient = isClient;
            this.action = action;
        }
    }

    @AfterEach
    void stop() {
        three.close();
    }

    private int nodeFor(Exit exit) {
        return exit.isClient ? three.addClient() : 0;
    }

    private MessageQueue<String> queue(int node, String name) {
        return three.node(node).queue(name, Codec.utf8());
    }

    private Map<String, CompletableFuture<?>> sendEveryKind(int node) {
        MessageQueue<String> queue = queue(node, "q");
        return new TreeMap<>(Map.of(
                "send", queue.sendAsync(Message.of("m"), PATIENT),
                "sendAll", queue.sendAllAsync(List.of(Message.of("m")), PATIENT),
                "sendLatest", queue.sendLatestAsync("key", "m", ZERO, PATIENT)));
    }

    private List<String> failed(Map<String, CompletableFuture<?>> writes) {
        three.until(() -> writes.values().stream().allMatch(CompletableFuture::isDone));
        return writes.keySet().stream()
                .filter(name -> writes.get(name).isCompletedExceptionally())
                .toList();
    }

    private long stored() {
        return three.call(1, () -> queue(1, "q").stats().ready());
    }

    @ParameterizedTest
    @EnumSource
    void everyKindOfWriteFinishes(Exit exit) {
        int index = nodeFor(exit);
        three.run(1, () -> three.node(1).locks().schedule("job", Schedule.every(ofHours(1)), (due, lock) -> {}));
        three.pass(ofSeconds(1));
        Map<String, CompletableFuture<?>> writes = new TreeMap<>();
        three.run(index, () -> {
            Sinkron node = three.node(index);
            MessageQueue<String> other = queue(index, "other");
            other.send("received");
            Delivery<String> delivery = other.receive(1, ofSeconds(1)).get(0);
            String cancelled = other.send("cancelled");
            node.locks().runOnce("once", 1, lock -> {});

            writes.putAll(sendEveryKind(index));
            writes.put("ack", delivery.ackAsync());
            writes.put("cancel", other.cancelAsync(cancelled, PATIENT));
            writes.put("configure", other.configureAsync(QueueSettings.defaults(), PATIENT));
            writes.put("forgetTick", node.locks().administration().forgetTickAsync("once", PATIENT));
            writes.put("pauseJob", node.locks().jobs().pauseAsync("job", PATIENT));
            exit.action.accept(node);
        });
        assertEquals(List.of(), failed(writes), writes::toString);
        assertEquals(3, stored());
    }

    @ParameterizedTest
    @EnumSource
    void everyKindOfSendOutlastsAShortOutage(Exit exit) {
        int node = nodeFor(exit);
        three.store().away(true);
        Map<String, CompletableFuture<?>> sends = three.call(node, () -> sendEveryKind(node));
        CompletableFuture<?> stopped = three.begin(node, () -> {
            exit.action.accept(three.node(node));
            return null;
        });
        three.pass(ofMillis(2_500));
        three.store().away(false);
        three.await(stopped);
        assertEquals(List.of(), failed(sends));
        assertEquals(3, stored());
    }

    @Test
    void aPlainSendOutlastsAShortOutageAtAMemberThatLeaves() {
        three.store().away(true);
        CompletableFuture<?> send = three.call(0, () -> queue(0, "q").sendAsync(Message.of("m"), PATIENT));
        CompletableFuture<?> left = three.begin(0, () -> three.node(0).leave(ofSeconds(10)));
        three.pass(ofMillis(2_500));
        three.store().away(false);
        three.await(left);
        assertEquals(List.of(), failed(Map.of("send", send)));
    }

    @Test
    void theLastSendOfALeaderTaskFinishes() {
        List<CompletableFuture<?>> sends = new ArrayList<>();
        three.run(0, () -> {
            three.node(0).locks().elect("e", term -> {
                term.awaitLoss();
                sends.add(queue(0, "q").sendLatestAsync("key", "m", ZERO, PATIENT));
            });
            three.sleep(0, ofSeconds(1));
            three.node(0).close();
        });
        assertEquals(List.of(), failed(Map.of("sendLatest", sends.get(0))));
        assertEquals(1, stored());
    }

    @ParameterizedTest
    @EnumSource(names = {"MEMBER_CLOSES", "CLIENT_CLOSES"})
    void closingEndsInTimeWithoutACluster(Exit exit) {
        int node = nodeFor(exit);
        three.isolate(0);
        three.isolate(1);
        three.pass(ofSeconds(5));
        Map<String, CompletableFuture<?>> sends = three.call(node, () -> sendEveryKind(node));
        Duration began = three.now();
        three.run(node, () -> exit.action.accept(three.node(node)));
        SimulatedNodes.assertBetween(
                ofSeconds(2), CLOSE_PATIENCE.plusMillis(100), three.now().minus(began));
        assertEquals(List.copyOf(sends.keySet()), failed(sends));
    }

    @Test
    void aStuckSendKeepsNoLock() {
        three.call(0, () -> three.node(0).locks().lock("l", ofSeconds(1)));
        three.store().away(true);
        Map<String, CompletableFuture<?>> sends = three.call(0, () -> sendEveryKind(0));
        CompletableFuture<?> stopped = three.begin(0, () -> three.node(0).shutdown(CLOSE_PATIENCE));
        three.run(2, () -> three.node(2).locks().lock("l", ofMillis(500)).close());
        assertFalse(stopped.isDone());
        three.await(stopped);
        assertEquals(List.copyOf(sends.keySet()), failed(sends));
    }

    @Test
    void aStuckSendCostsNoWriteBackValue() {
        try (SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED, SimulatedNodes::withExternalQueues)) {
            cluster.store().away(true);
            cluster.run(0, () -> {
                Sinkron node = cluster.node(0);
                var cache = node.cache(CacheConfig.builder("c")
                        .durability(Durability.WRITE_BACK)
                        .build());
                for (int i = 0; i < 100; i++) {
                    cache.put("k" + i, "v");
                }
                var send = node.queue("q", Codec.utf8()).sendLatestAsync("key", "m", ZERO, PATIENT);
                assertEquals(0, node.shutdown(CLOSE_PATIENCE).unsaved());
                assertThrows(CompletionException.class, send::join);
            });
        }
    }

    /** The other members may have stopped by now, so the member could not save such a write. */
    @ParameterizedTest
    @ValueSource(strings = {"used", "new"})
    void aMemberThatWaitsForASendRefusesCacheWrites(String name) {
        try (SimulatedNodes cluster = new SimulatedNodes(Memory.REPLICATED, SimulatedNodes::withExternalQueues)) {
            Sinkron node = cluster.node(0);
            cluster.store().away(true);
            cluster.run(0, () -> {
                node.cache("used", Codec.utf8(), Codec.utf8()).put("k", "v");
                var _ = node.queue("q", Codec.utf8()).sendLatestAsync("key", "m", ZERO, PATIENT);
            });
            CompletableFuture<?> stopped = cluster.begin(0, () -> node.shutdown(CLOSE_PATIENCE));
            cluster.pass(ofMillis(500));

            assertFalse(stopped.isDone());
            cluster.run(0, () -> {
                var cache = node.cache(name, Codec.utf8(), Codec.utf8());
                assertThrows(UnavailableException.class, () -> cache.put("k", "late"));
            });
            cluster.await(stopped);
        }
    }

    /** If all members stop together, one that kept serving clients would be left with writes that it can't save. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aStuckSendDoesNotKeepAMemberServingInAClusterWithClients(int member) {
        three.addClient();
        three.pass(ofSeconds(2));
        three.store().away(true);
        Sinkron node = three.node(member);
        var _ = three.call(member, () -> sendEveryKind(member));
        CompletableFuture<?> stopped = three.begin(member, () -> node.shutdown(CLOSE_PATIENCE));
        three.pass(ofMillis(300));

        assertTrue(node.cluster().findings().stream().anyMatch(FindingCode.NODE_STOPPING::matches));
        three.await(stopped);
    }

    @Test
    void aKnownOutageDoesNotDelayAMemberInAClusterWithClients() {
        three.addClient();
        three.pass(ofSeconds(2));
        three.store().away(true);
        int owner = three.index(three.node(0).internals().ring().owner("q"));
        Sinkron node = three.node(owner);
        var _ = three.call(owner, () -> sendEveryKind(owner));
        three.until(() -> !node.cluster().isReady(ServiceKind.QUEUES));
        CompletableFuture<?> stopped = three.begin(owner, () -> node.shutdown(CLOSE_PATIENCE));
        three.pass(ofMillis(50));

        assertTrue(node.cluster().findings().stream().anyMatch(FindingCode.NODE_STOPPING::matches));
        three.await(stopped);
    }

    @Test
    void aStuckSendLeavesTimeForTheRemoval() {
        three.store().away(true);
        var _ = three.call(0, () -> sendEveryKind(0));
        three.run(0, () -> three.node(0).leave(ofSeconds(2)));
        three.until(() -> three.node(1).cluster().members().size() == 2);
    }

    @Test
    void aClientWithoutAClusterDoesNotUseUpItsPatience() {
        int client = three.addClient();
        IntStream.range(0, 3).forEach(three::isolate);
        three.pass(ofSeconds(5));
        var _ = three.call(client, () -> sendEveryKind(client));
        Duration began = three.now();
        three.run(client, () -> three.node(client).shutdown(ofSeconds(30)));
        SimulatedNodes.assertBetween(ZERO, CLOSE_PATIENCE, three.now().minus(began));
    }

    @Test
    void aThreadThatKeepsSendingDoesNotHoldUpTheStop() {
        CompletableFuture<?> stopped = three.begin(0, () -> {
            three.sleep(0, ofMillis(100));
            return three.node(0).shutdown(ofSeconds(60));
        });
        Duration began = three.now();
        three.run(0, () -> {
            while (!stopped.isDone()) {
                var _ = queue(0, "q").sendLatestAsync("key", "m", ZERO, PATIENT);
                three.sleep(0, ofMillis(1));
            }
        });
        SimulatedNodes.assertBetween(ZERO, ofSeconds(2), three.now().minus(began));
    }
}
