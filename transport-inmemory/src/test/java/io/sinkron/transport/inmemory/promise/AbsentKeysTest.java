package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Codec;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node's copy of an absence answers reads as its copy of a value does. */
class AbsentKeysTest {
    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        three.close();
    }

    private CoherentCache<String, Long> blocked(int node) {
        return three.node(node).cache("blocked", Codec.utf8(), Codec.longs());
    }

    /** A read that asks the node takes virtual time, and a local one takes none. */
    private void assertAbsentLocally(int node) {
        three.run(node, () -> {
            blocked(node).get("anna");
            blocked(node).get("anna");
            Duration began = three.now();
            long misses = blocked(node).statistics().misses();
            assertEquals(Optional.empty(), blocked(node).get("anna"));
            assertEquals(Optional.empty(), blocked(node).getEntry("anna"));
            assertEquals(began, three.now());
            assertEquals(misses + 2, blocked(node).statistics().misses());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theCopyEndsWithAWriteAndWithAnEmptyingAndLetsALoaderRun(boolean isClient) {
        int reader = isClient ? three.addClient() : 1;
        List<SimulatedNodes.Code> before = List.of(() -> {}, () -> blocked(0).invalidateAll());
        for (SimulatedNodes.Code first : before) {
            assertAbsentLocally(reader);
            three.run(0, first);
            three.run(0, () -> blocked(0).put("anna", 1L));
            assertEquals(
                    Optional.of(1L), three.call(reader, () -> blocked(reader).get("anna")));
            three.run(0, () -> blocked(0).remove("anna"));
        }
        assertAbsentLocally(reader);
        assertEquals(2L, three.call(reader, () -> blocked(reader).get("anna", key -> 2L)));
    }

    @Test
    void aNodeThatIsCutOffRefusesTheRead() {
        int reader = (three.leader() + 1) % 3;
        assertAbsentLocally(reader);
        three.isolate(reader);
        three.pass(Duration.ofSeconds(1));
        assertThrows(
                UnavailableException.class,
                () -> three.call(reader, () -> blocked(reader).get("anna")));
    }

    @Test
    void aSimulatedThreadThatPollsAKeyLetsOthersRun() {
        CompletableFuture<Long> seen = three.begin(1, () -> {
            Optional<Long> value = Optional.empty();
            while (value.isEmpty()) {
                value = blocked(1).get("anna");
            }
            return value.get();
        });
        three.pass(Duration.ofMillis(100));
        three.run(0, () -> blocked(0).put("anna", 1L));
        assertEquals(1L, three.await(seen));
    }
}
