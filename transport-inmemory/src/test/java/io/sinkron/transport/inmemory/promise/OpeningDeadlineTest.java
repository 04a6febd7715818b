package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cache.CacheConfig;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A node opens a cache while it is cut off from the cluster. */
class OpeningDeadlineTest {
    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        three.close();
    }

    private CompletableFuture<Void> openWhileCutOff() {
        three.isolate(0);
        three.pass(Duration.ofSeconds(5));
        return three.call(
                0, () -> three.node(0).cache(CacheConfig.builder("c").build()).whenOpen());
    }

    @Test
    void theOpeningOutlastsAShortOutage() {
        CompletableFuture<Void> opening = openWhileCutOff();
        three.pass(Duration.ofSeconds(20));
        assertFalse(opening.isDone());
        three.heal();
        three.await(opening);
    }

    @Test
    void theOpeningFailsAfterAMinute() {
        CompletableFuture<Void> opening = openWhileCutOff();
        Duration began = three.now();
        three.until(opening::isDone);
        assertBetween(
                Duration.ofSeconds(55), Duration.ofSeconds(62), three.now().minus(began));
        assertTrue(opening.isCompletedExceptionally());
    }
}
