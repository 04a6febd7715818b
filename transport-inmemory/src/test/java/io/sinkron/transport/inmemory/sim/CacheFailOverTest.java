package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.node.Call;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.workload.Environment;
import io.sinkron.transport.inmemory.sim.workload.Workload;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import io.sinkron.transport.inmemory.sim.world.Violation;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The cache's external main memory gets new primaries that lack acknowledged writes. Values are lost, but no version ever stands for two of them. */
@Tag("slow")
class CacheFailOverTest {
    private static final long MILLI = 1_000_000;
    private static final int KEYS = 4;

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2})
    void aVersionNeverHasTwoValues(long seed) {
        Faults faults = new Faults(
                LinkQuality.PERFECT,
                DiskQuality.PERFECT,
                NodeQuality.PERFECT,
                new StoreQuality(MILLI, 0, 0, 0, 700 * MILLI),
                Map.of(FaultKind.STORE_MOVED, 4_000 * MILLI),
                false);
        SimulationReport report = Simulation.builder()
                .seed(seed)
                .nodes(3)
                .duration(Duration.ofSeconds(30))
                .faults(faults)
                .workload(Traffic::new)
                .nodeOptions(StoreFailOverTest::withAStoreOutside)
                .build()
                .run();
        Map<String, Long> marks = report.marks();
        assertTrue(marks.getOrDefault("store's new primary lacks the last writes", 0L) > 3, marks::toString);
        assertTrue(marks.getOrDefault("value written", 0L) > 500, marks::toString);
        assertTrue(marks.getOrDefault("value read", 0L) > 500, marks::toString);
    }

    /** Reads and writes a few keys at every node. */
    private static final class Traffic implements Workload {
        private final Map<String, Bytes> values = new HashMap<>();
        private Environment environment;
        private boolean isDraining;
        private int open;
        private int written;

        @Override
        public String name() {
            return "cache traffic";
        }

        @Override
        public void start(Environment newEnvironment) {
            environment = newEnvironment;
            environment.nodes().forEach(node -> environment.after(MILLI, () -> next(node)));
        }

        private void next(NodeId node) {
            if (isDraining) {
                return;
            }
            Bytes key = Bytes.utf8("k" + environment.random().nextInt(KEYS));
            Bytes value = Bytes.utf8("v" + written++);
            boolean isRead = environment.random().chance(0.5);
            CacheRequest request = isRead
                    ? new CacheRequest.Get(key)
                    : new CacheRequest.Put(key, value, -1, 0, Durability.WRITE_THROUGH, Optional.empty());
            open++;
            environment.call(
                    node, 3_000 * MILLI, (id, now, deadline) -> new Call.Cache(id, deadline, request), answer -> {
                        open--;
                        judge(key, value, answer);
                        environment.after(environment.random().nextLong(50 * MILLI), () -> next(node));
                    });
        }

        private void judge(Bytes key, Bytes value, Answer answer) {
            if (answer instanceof CacheAnswer.Written done) {
                environment.mark("value written");
                isOne(key, done.version(), value);
            } else if (answer instanceof CacheAnswer.Value found) {
                environment.mark("value read");
                isOne(key, found.version(), found.value());
            }
        }

        private void isOne(Bytes key, long version, Bytes value) {
            Bytes known = values.putIfAbsent(key.asUtf8() + " " + version, value);
            if (known != null && !known.equals(value)) {
                throw new Violation(
                        "one version is one value",
                        key.asUtf8() + " at " + version + " is " + known.asUtf8() + " and " + value.asUtf8());
            }
        }

        @Override
        public void drain() {
            isDraining = true;
        }

        @Override
        public boolean isDone() {
            return open == 0;
        }

        @Override
        public void check() {
            // each answer was judged when it came
        }
    }
}
