package io.sinkron.transport.inmemory.named;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cluster.Setting;
import io.sinkron.common.CacheKeys;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The versions of a key only grow, whatever happens to its cache and its cluster. */
class GrowingVersionsTest {
    private static CoherentCache<String, Long> prices(Sinkron node) {
        return node.cache("prices", Codec.utf8(), Codec.longs());
    }

    /** Writes a key several times, each time with a version above the one before. */
    private static long write(Sinkron node, long before) {
        long last = before;
        for (long i = 0; i < 5; i++) {
            long version = prices(node).put("apple", i);
            assertTrue(version > last && version < 1L << 53, version + " after " + last);
            last = version;
        }
        return last;
    }

    private static void emptyAndDestroy(SimulatedNodes three, long first) {
        long last = first;
        for (int round = 0; round < 6; round++) {
            int writer = round % 3;
            int other = (round + 1) % 3;
            long before = last;
            last = three.call(writer, () -> write(three.node(writer), before));
            CoherentCache<String, Long> cache = prices(three.node(other));
            three.run(other, round % 2 == 0 ? cache::invalidateAll : cache::destroy);
        }
        long before = last;
        three.run(0, () -> write(three.node(0), before));
    }

    @ParameterizedTest
    @EnumSource(Memory.class)
    @Tag("slow")
    void overEmptyingAndDestroying(Memory memory) {
        try (SimulatedNodes three = new SimulatedNodes(memory)) {
            emptyAndDestroy(three, 0);
        }
    }

    @Test
    void overMovesOfMainMemoryWithTheirEntriesAndRemovals() {
        try (SimulatedNodes three = new SimulatedNodes(Memory.EXTERNAL)) {
            long last = 0;
            for (int place : new int[] {0, 1}) {
                long before = last;
                last = three.call(0, () -> write(three.node(0), before));
                three.run(0, () -> {
                    prices(three.node(0)).put("pear", (long) place);
                    prices(three.node(0)).remove("apple");
                    prices(three.node(0)).close();
                });
                three.pass(Duration.ofSeconds(2));
                three.run(1, () -> three.node(1).cluster().set(Setting.EXTERNAL_MEMORY.label(), place));
                assertEquals(
                        Optional.of((long) place),
                        three.call(0, () -> prices(three.node(0)).get("pear")));
                assertEquals(
                        Optional.empty(),
                        three.call(0, () -> prices(three.node(0)).get("apple")));
            }
            emptyAndDestroy(three, last);
        }
    }

    @Test
    void overANewFounding() {
        long last = 0;
        for (int founding = 0; founding < 3; founding++) {
            try (Sinkron node = Sinkron.inMemory()) {
                last = write(node, last);
                prices(node).invalidateAll();
                last = write(node, last);
            }
        }
    }

    @Test
    void aWriteThatWaitsForADeadNodeWhileTheCacheIsEmptiedStaysBelowLaterWrites() {
        try (SimulatedNodes three = new SimulatedNodes(Memory.EXTERNAL)) {
            int dead = three.call(0, () -> followerThatIsNoHomeOfTheDescriptor(three));
            int alive = (dead + 1) % 3;
            CoherentCache<String, Long> cache = prices(three.node(alive));
            three.run(alive, cache::invalidateAll); // no other node has a copy of the descriptor
            three.machine(dead).crash(false);
            List<CompletableFuture<Long>> waiting = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                String key = "k" + i;
                waiting.add(three.begin(alive, () -> cache.put(key, 1L)));
            }
            three.pass(Duration.ofMillis(50));
            three.run(alive, cache::invalidateAll);
            assertFalse(waiting.stream().allMatch(CompletableFuture::isDone), "some wait for the next view");
            for (int i = 0; i < waiting.size(); i++) {
                String key = "k" + i;
                long late = three.await(waiting.get(i));
                assertTrue(three.call(alive, () -> cache.put(key, 2L)) > late, key);
            }
        }
    }

    private static int followerThatIsNoHomeOfTheDescriptor(SimulatedNodes three) {
        var cluster = three.node(0).cluster();
        var home = three.node(0).internals().ring().owner(CacheKeys.generationKey("prices"));
        int index = 0;
        while (three.machine(index).id().equals(home)
                || cluster.status()
                        .leader()
                        .equals(Optional.of(three.machine(index).id()))) {
            index++;
        }
        return index;
    }
}
