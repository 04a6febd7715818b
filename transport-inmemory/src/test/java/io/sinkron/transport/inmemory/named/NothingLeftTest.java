package io.sinkron.transport.inmemory.named;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.StateFullException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.common.CacheKeys;
import io.sinkron.lock.LockRequest;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Emptied and destroyed caches leave nothing in main memory or at the nodes. */
@Tag("slow")
class NothingLeftTest {
    private static final String VALUE = "x".repeat(1_000);
    private static final Duration SOON = Duration.ofSeconds(5);

    /** A deleted key is kept for a minute. */
    private static final Duration FORGOTTEN = Duration.ofSeconds(70);

    /** Room for the last answers that the replicated state remembers for each node. */
    private static final long ANSWER_BYTES = 8_000;

    private static CoherentCache<String, String> pages(SimulatedNodes three, int node) {
        return three.node(node).cache("pages", Codec.utf8(), Codec.utf8());
    }

    /** Each node writes entries; the last ones are not written back yet. */
    private static void fill(SimulatedNodes three) {
        for (int i = 0; i < 3; i++) {
            int node = i;
            three.pass(Duration.ofSeconds(2));
            three.run(node, () -> {
                for (int key = 0; key < 30; key++) {
                    pages(three, node).put(node + "/" + key, VALUE);
                }
            });
        }
    }

    private static long bytes(SimulatedNodes three) {
        return three.node(0).cluster().status().state().bytes();
    }

    private static void assertNoEntries(SimulatedNodes three) {
        assertTrue(bytes(three) < ANSWER_BYTES, bytes(three) + " bytes");
        assertEquals(
                List.of(),
                three.storedKeys().stream()
                        .filter(key -> CacheKeys.generation(key) > 0)
                        .toList());
        for (int node = 0; node < 3; node++) {
            assertEquals(
                    List.of(),
                    three.node(node).internals().cacheLines(Bytes.EMPTY, 100).stream()
                            .filter(line -> !line.key().isEmpty())
                            .toList());
        }
    }

    @ParameterizedTest
    @EnumSource(Memory.class)
    void anEmptiedCacheLeavesNoEntries(Memory memory) {
        try (SimulatedNodes three = new SimulatedNodes(memory)) {
            fill(three);
            three.run(0, pages(three, 0)::invalidateAll);
            three.pass(SOON);
            assertNoEntries(three);
        }
    }

    @ParameterizedTest
    @EnumSource(Memory.class)
    void theLeaderFinishesForACallerThatCrashesAndKeepsWhatIsInUse(Memory memory) {
        try (SimulatedNodes three = new SimulatedNodes(memory)) {
            three.run(
                    1,
                    () -> three.node(1)
                            .cache("other", Codec.utf8(), Codec.utf8())
                            .put("k", "kept"));
            three.run(1, () -> three.node(1).cache().put(Bytes.utf8("k"), Bytes.utf8("kept")));
            fill(three);
            three.run(0, pages(three, 0)::invalidateAll);
            three.machine(0).crash(false);
            three.machine(0).start();
            three.awaitReady();
            three.run(2, () -> pages(three, 2).put("k", "kept"));
            three.pass(SOON);
            assertTrue(bytes(three) < ANSWER_BYTES, bytes(three) + " bytes");
            assertEquals(
                    memory == Memory.EXTERNAL ? 5 : 0, three.storedKeys().size(), "three entries, two descriptors");
            three.run(0, () -> {
                assertEquals(Optional.of("kept"), pages(three, 0).get("k"));
                assertEquals(
                        Optional.of("kept"),
                        three.node(0).cache("other", Codec.utf8(), Codec.utf8()).get("k"));
                assertEquals(
                        Optional.of(Bytes.utf8("kept")), three.node(0).cache().get(Bytes.utf8("k")));
            });
        }
    }

    private static void useNamesOnce(SimulatedNodes three) {
        three.run(0, () -> {
            for (int i = 0; i < 100; i++) {
                CoherentCache<String, String> cache = three.node(0).cache("job-" + i, Codec.utf8(), Codec.utf8());
                if (i % 10 > 0) {
                    cache.put("k", VALUE);
                }
                cache.destroy();
            }
        });
    }

    @Test
    void aSingleNodeForgetsADestroyedNameAtOnceAndItsVersionsGoOn() {
        try (Sinkron node = Sinkron.inMemory()) {
            long last = 0;
            for (int i = 0; i < 200; i++) {
                CoherentCache<String, String> cache = node.cache("job-" + i / 2, Codec.utf8(), Codec.utf8());
                assertEquals(Optional.empty(), cache.get("k"));
                long version = cache.put("k", VALUE);
                assertTrue(version > last);
                last = version;
                cache.destroy();
            }
            long bytes = node.cluster().status().state().bytes();
            assertTrue(bytes < ANSWER_BYTES, bytes + " bytes");
        }
    }

    private static void assertNothingAfterAMinute(SimulatedNodes three) {
        three.pass(FORGOTTEN);
        for (int i = 0; i < 3; i++) {
            // A node's next command lets the state forget the answers to its earlier ones.
            Sinkron node = three.node(i);
            three.run(i, () -> node.locks().lock(LockRequest.exclusive("any")).close());
        }
        three.run(0, () -> three.node(0).cache().get(Bytes.utf8("lets the simulated store see the time")));
        assertTrue(bytes(three) < ANSWER_BYTES, bytes(three) + " bytes");
        assertEquals(List.of(), three.storedKeys());
    }

    @ParameterizedTest
    @EnumSource(Memory.class)
    void namesThatAreUsedOnceLeaveNothing(Memory memory) {
        try (SimulatedNodes three = new SimulatedNodes(memory)) {
            useNamesOnce(three);
            assertEquals(
                    List.of(),
                    three.node(0).internals().cacheLines(Bytes.EMPTY, 100).stream()
                            .filter(line -> !line.cache().equals("job-99"))
                            .toList());
            assertNothingAfterAMinute(three);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFullClusterTakesNoMoreKeysAndCanBeEmptied(boolean destroys) {
        try (SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED)) {
            CoherentCache<String, String> cache = pages(three, 0);
            three.run(0, () -> {
                for (int key = 0; key < 12; key++) {
                    cache.put("k" + key, VALUE.repeat(100));
                }
            });
            three.pass(SOON);
            long full = bytes(three);
            three.run(0, () -> {
                assertThrows(
                        StateFullException.class, () -> three.node(0).cache().put(Bytes.utf8("key"), Bytes.EMPTY));
                for (int i = 0; i < 100; i++) {
                    assertEquals("loaded", cache.get("absent " + i, key -> "loaded"));
                    assertFalse(cache.removeAsync("never " + i, CallOptions.DEFAULT.idempotent("r" + i))
                            .get());
                }
            });
            three.pass(SOON);
            assertTrue(bytes(three) < full + ANSWER_BYTES, "reads and removals have added " + (bytes(three) - full));
            three.run(0, () -> {
                CallOptions once = CallOptions.DEFAULT.idempotent("make room");
                (destroys ? cache.destroyAsync(once) : cache.invalidateAllAsync(once)).get();
                pages(three, 0).put("k", VALUE);
            });
        }
    }
}
