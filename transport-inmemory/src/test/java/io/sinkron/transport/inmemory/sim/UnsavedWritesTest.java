package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.NodeId;
import io.sinkron.SinkronException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.machine.cache.CacheMessage;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members with a heap of 32 MiB are written faster than their store can follow. */
class UnsavedWritesTest implements WorldObserver {
    private static final int SIZE = CacheImport.VALUE_BYTES;
    private static final long BUDGET = 16 << 20;

    private SimulatedNodes three;
    private CacheImport writes;
    private final Map<Class<?>, Integer> sent = new HashMap<>();
    private final Map<Bytes, Duration> writtenBackAt = new HashMap<>();

    /** How long each peer's last answer to a write-back took, counted from its last repetition. */
    private final Map<NodeId, Duration> lastAnswers = new HashMap<>();

    private void start(Memory memory) {
        three = new SimulatedNodes(memory, options -> CacheImport.withHeap(options, 32), this);
        writes = new CacheImport(three, Durability.BACKED_UP);
        three.run(0, () -> writes.cache(0).put("first", new byte[1]));
        three.machines().forEach(member -> member.disk().slowSyncs(ofMillis(50).toNanos()));
    }

    @AfterEach
    void stop() {
        three.close();
    }

    @Override
    public void sent(NodeId from, NodeId to, Message message) {
        sent.merge(message.getClass(), 1, Integer::sum);
        if (message instanceof CacheMessage.WriteBack writeBack) {
            writtenBackAt.put(writeBack.key(), three.now());
        }
    }

    @Override
    public void received(NodeId node, NodeId from, Message message) {
        if (message instanceof CacheMessage.WriteBackAck ack && writtenBackAt.containsKey(ack.key())) {
            lastAnswers.put(from, three.now().minus(writtenBackAt.remove(ack.key())));
        }
    }

    private long stateBytes() {
        return three.host(0).status().state().bytes();
    }

    private CompletableFuture<Long> put(String key, int bytes, CallOptions options) {
        return writes.cache(0).putAsync(key, new byte[bytes], PutOptions.DEFAULT, options);
    }

    private List<CompletableFuture<Long>> burst(int keys, CallOptions options) {
        return three.call(
                0,
                () -> IntStream.range(0, keys)
                        .mapToObj(i -> put("b" + i, SIZE, options))
                        .toList());
    }

    private void putSmallValues(int keys, String suffix) {
        three.call(
                        0,
                        () -> IntStream.range(0, keys)
                                .mapToObj(i -> put(i + suffix, 100, CacheImport.PATIENT))
                                .toList())
                .forEach(three::await);
        three.pass(ofSeconds(5));
    }

    private void stallDisks() {
        three.machines().forEach(member -> member.disk().stall(ofSeconds(4).toNanos()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anImportSlowsDownAndSendsEachValueOnce(boolean isAtClient) {
        start(Memory.REPLICATED);
        writes.start(isAtClient ? three.addClient() : 0, 200, SIZE);
        three.until(() -> {
            long kept =
                    writes.acknowledged.values().stream().filter(stays -> stays).count();
            assertTrue(kept * SIZE - stateBytes() < 5 << 20);
            return writes.isDone();
        });
        three.pass(ofSeconds(5));
        assertEquals(List.of(), writes.failures);
        assertTrue(sent.get(CacheMessage.WriteBack.class) <= 200, sent.toString());
    }

    @Test
    void smallWritesAreRarelyRepeatedOnceALinkIsKnownToBeBusy() {
        start(Memory.REPLICATED);
        three.machines().forEach(member -> member.rate(1));
        int keys = 400;
        // Unless a peer's last answer was late, waiting messages look like lost ones and are repeated.
        int bursts = 0;
        do {
            assertTrue(++bursts < 10, lastAnswers::toString);
            putSmallValues(keys, "j".repeat(99) + bursts);
        } while (lastAnswers.values().stream().anyMatch(time -> time.toMillis() < 200));
        sent.clear();
        putSmallValues(keys, "k".repeat(100));

        assertTrue(sent.get(CacheMessage.BusRdX.class) < keys, sent.toString());
        assertTrue(sent.get(CacheMessage.Grant.class) < 1.5 * keys, sent.toString());
        assertTrue(sent.get(CacheMessage.Backup.class) < 1.5 * keys, sent.toString());
        assertTrue(sent.get(CacheMessage.WriteBack.class) < 2 * keys, sent.toString());
    }

    @Test
    void writesBeyondTheBudgetAreRefusedBeforeTheyAreAcknowledged() {
        start(Memory.REPLICATED);
        writes.run(0, 240, SIZE);
        three.pass(ofSeconds(10));
        IntStream.range(0, 3).forEach(member -> writes.start(member, 120, SIZE));
        three.until(writes::isDone);
        three.pass(ofSeconds(10));
        assertEquals(List.of(), writes.lost(1));
        assertTrue(three.host(0).status().state().isFull());
        assertTrue(stateBytes() < BUDGET + (3 << 20), stateBytes() + " bytes");
    }

    @Test
    void otherCachesSmallWritesAndRewritesPassWhileEachKeyKeepsItsOrder() {
        start(Memory.REPLICATED);
        stallDisks();
        List<CompletableFuture<Long>> burst = burst(120, CacheImport.PATIENT);
        List<Integer> finished = new ArrayList<>();
        IntStream.range(0, 120).forEach(i -> {
            var _ = burst.get(i).thenRun(() -> finished.add(i));
        });
        three.pass(ofMillis(100));
        // The burst exceeds the cache, so its first lines are being evicted, and their rewrite waits for the disks.
        int written = finished.getLast();
        int waiting = IntStream.range(0, 120)
                .filter(i -> !burst.get(i).isDone())
                .max()
                .orElseThrow();
        var small = three.call(0, () -> put("small", 10, CacheImport.PATIENT));
        var again = three.call(0, () -> put("b" + written, SIZE, CacheImport.PATIENT));
        var other = three.call(
                0,
                () -> three.node(0)
                        .cache()
                        .putAsync(
                                Bytes.utf8("k"),
                                Bytes.utf8("v".repeat(SIZE)),
                                PutOptions.DEFAULT,
                                CacheImport.PATIENT));
        var later = three.call(0, () -> put("b" + waiting, 10, CacheImport.PATIENT));
        three.pass(ofMillis(100));
        assertEquals(
                List.of(true, true, true, false),
                List.of(other.isDone(), small.isDone(), again.isDone(), later.isDone()));
        assertTrue(three.await(later) > three.await(burst.get(waiting)));
    }

    @Test
    void aBurstThatFitsTheHeapSucceedsWhileTheDisksStall() {
        start(Memory.REPLICATED);
        stallDisks();
        burst(100, CallOptions.DEFAULT.within(ofMillis(3_500))).forEach(three::await);
        assertTrue(stateBytes() < SIZE);
    }

    @Test
    void localCopiesCanBeRewrittenDuringAnOutageOfTheExternalStore() {
        start(Memory.EXTERNAL);
        burst(80, CallOptions.DEFAULT).forEach(three::await);
        three.pass(ofSeconds(2));
        three.store().away(true);
        Duration outage = three.now();
        burst(80, CallOptions.DEFAULT).forEach(three::await);
        SimulatedNodes.assertBetween(Duration.ZERO, ofMillis(100), three.now().minus(outage));
        three.pass(ofSeconds(10));
        three.store().away(false);
        assertTrue(three.call(0, () -> three.node(0).shutdown(ofSeconds(5))).isClean());
    }

    @Test
    void computedValuesAreRefusedBeyondTheLimitButRemovalsAreNot() {
        start(Memory.EXTERNAL);
        writes = new CacheImport(three, Durability.WRITE_BACK);
        three.run(1, () -> {
            CoherentCache<String, byte[]> cache = writes.cache(1);
            IntStream.range(0, 40).forEach(i -> cache.put("c" + i, new byte[1]));
            three.store().away(true);
            SinkronException refusal = assertThrows(SinkronException.class, () -> {
                for (int i = 0; i < 39; i++) {
                    IntStream.range(i, 40).forEach(rest -> cache.put("c" + rest, new byte[1])); // keeps them cached
                    cache.merge("c" + i, new byte[500_000], (old, large) -> large);
                }
            });
            assertTrue(refusal.getMessage().contains("unsaved"), refusal.getMessage());
            assertTrue(cache.remove("c39"));
        });
    }
}
