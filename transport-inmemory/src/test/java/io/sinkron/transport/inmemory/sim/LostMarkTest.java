package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The Spring starter marks a key that it loads with a write that has no backup, and stores the loaded value only at the
 * mark's version. That is safe because a lost write never shares its version with a later one.
 */
class LostMarkTest {
    private static final PutOptions AS_MARK = PutOptions.DEFAULT.asLoaded().durable(Durability.WRITE_BACK);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofSeconds(20));
    private static final List<String> KEYS =
            IntStream.range(0, 8).mapToObj(i -> "k" + i).toList();

    private static CoherentCache<String, String> cache(SimulatedNodes cluster, int host) {
        return cluster.node(host).cache("c", Codec.utf8(), Codec.utf8());
    }

    private static long mark(SimulatedNodes cluster, int host, String key) {
        return cache(cluster, host).putAsync(key, "", AS_MARK, PATIENT).join();
    }

    @ParameterizedTest
    @CsvSource({"REPLICATED, none", "REPLICATED, crash", "REPLICATED, pause", "EXTERNAL, crash", "EXTERNAL, pause"})
    void aLoadThatAnEvictionHasOvertakenIsNotStored(Memory memory, String fault) {
        try (SimulatedNodes cluster = new SimulatedNodes(memory)) {
            int loader = cluster.addClient();
            int member = cluster.memberOf(loader);
            int other = (member + 1) % 3;
            List<Long> marks = cluster.call(
                    loader,
                    () -> KEYS.stream().map(key -> mark(cluster, loader, key)).toList());
            if (fault.equals("crash")) {
                cluster.machine(member).crash(true);
            } else if (fault.equals("pause")) {
                cluster.machine(member).pause(Duration.ofSeconds(8).toNanos());
            }
            if (!fault.equals("none")) {
                // Half of the keys get the mark of a second load, which must not be taken for the first.
                cluster.run(other, () -> {
                    KEYS.forEach(key ->
                            cache(cluster, other).removeAsync(key, PATIENT).join());
                    KEYS.subList(0, 4).forEach(key -> mark(cluster, other, key));
                });
                cluster.pass(Duration.ofSeconds(10));
            }
            for (int i = 0; i < KEYS.size(); i++) {
                String key = KEYS.get(i);
                long mark = marks.get(i);
                boolean isStored =
                        cluster.call(loader, () -> cache(cluster, loader).replaceIfVersion(key, mark, "old"));
                assertEquals(fault.equals("none"), isStored, key);
            }
        }
    }
}
