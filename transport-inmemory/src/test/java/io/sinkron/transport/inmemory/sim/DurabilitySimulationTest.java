package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Effort;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Imports with the default durability, at members and clients, beside a slow member. Then one member crashes. */
@Tag("slow")
class DurabilitySimulationTest {
    @ParameterizedTest
    @EnumSource
    void noAcknowledgedWriteIsLost(Memory memory) {
        long first = Effort.firstSeed();
        SeedSweep.run(LongStream.range(first, first + Effort.scale(4)), seed -> run(memory, seed));
    }

    private static void run(Memory memory, long seed) {
        SeededRandom random = new SeededRandom(seed).split("import");
        int size = random.nextBoolean() ? 3 : 5;
        try (var nodes = new SimulatedNodes(size, seed, memory, options -> CacheImport.withHeap(options, 128))) {
            CacheImport writes = new CacheImport(nodes, Durability.BACKED_UP);
            int victim = random.nextInt(size);
            int slow = (victim + random.nextInt(1, size)) % size;
            int client = nodes.addClient();
            writes.run(client, 8, 10);
            boolean isLinkSlow = size == 5 && random.chance(0.4);
            slowDown(nodes, slow, isLinkSlow, ofMillis(random.nextInt(200, 700)));
            nodes.pass(ofMillis(random.nextInt(10_000)));
            for (int writer : List.of(victim, slow, client)) {
                writes.start(writer, 160, random.chance(0.7) ? CacheImport.VALUE_BYTES : 100);
            }
            nodes.pass(ofMillis(random.nextInt(1_500)));
            nodes.machine(victim).crash(random.nextBoolean());
            if (random.nextBoolean()) {
                nodes.pass(ofMillis(random.nextInt(5_000)));
                nodes.machine(victim).start();
            }
            nodes.pass(ofSeconds(30));
            slowDown(nodes, slow, isLinkSlow, Duration.ZERO);
            assertEquals(List.of(), writes.lost(client));
        }
    }

    private static void slowDown(SimulatedNodes nodes, int member, boolean isLink, Duration delay) {
        NodeId id = nodes.machine(member).id();
        if (isLink) {
            nodes.machines().forEach(other -> {
                nodes.network().slow(id, other.id(), delay.toNanos());
                nodes.network().slow(other.id(), id, delay.toNanos());
            });
        } else {
            nodes.machine(member).disk().slowSyncs(delay.toNanos());
        }
    }
}
