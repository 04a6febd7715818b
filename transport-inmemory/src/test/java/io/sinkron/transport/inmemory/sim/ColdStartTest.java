package io.sinkron.transport.inmemory.sim;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Codec;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The cluster's time across a power failure, when it is ahead of the wall clocks, as a fast leader leaves it. */
class ColdStartTest {
    private static final Duration TOLERANCE = Duration.ofSeconds(1);

    private static CoherentCache<String, String> tokens(SimulatedNodes three) {
        return three.node(0).cache("tokens", Codec.utf8(), Codec.utf8());
    }

    private static long lead(SimulatedNodes three) {
        return three.node(0).cluster().status().clusterTimeMillis()
                - SimulatedNode.WALL_EPOCH_MILLIS
                - three.now().toMillis();
    }

    @ParameterizedTest
    @CsvSource({"PT4S, PT0S", "PT75S, PT20S", "PT75S, PT5M", "P2D, PT20S"})
    void theDowntimeCountsAndAnExpiredEntryStaysAbsent(Duration ahead, Duration downtime) {
        try (SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED)) {
            long wallOffMillis = lead(three) - ahead.toMillis();
            three.machines().forEach(member -> member.setWallClock(wallOffMillis));
            three.run(0, () -> tokens(three).put("reset-password", "valid", Duration.ofSeconds(3)));
            three.pass(Duration.ofMillis(3_100));
            assertEquals(Optional.empty(), three.call(0, () -> tokens(three).get("reset-password")));
            long before = lead(three);

            three.machines().forEach(member -> member.crash(true));
            three.pass(downtime);
            three.machines().forEach(member -> {
                member.wallClockOff(wallOffMillis);
                member.start();
            });
            three.awaitReady();

            assertEquals(Optional.empty(), three.call(0, () -> tokens(three).get("reset-password")));
            assertBetween(TOLERANCE.negated(), TOLERANCE, Duration.ofMillis(lead(three) - before));
        }
    }
}
