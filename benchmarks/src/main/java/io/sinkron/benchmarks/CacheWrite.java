package io.sinkron.benchmarks;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cache.CacheEffect;
import io.sinkron.machine.cache.CacheNode;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.LineTable;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.machine.cluster.Ring;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** The cache machine's own cost of a write to a line that it has as M, answered at once ({@code WRITE_BACK}). */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class CacheWrite {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes VALUE = Bytes.wrap(new byte[64]);
    private static final CacheRequest PUT =
            new CacheRequest.Put(KEY, VALUE, -1, 0, Durability.WRITE_BACK, Optional.empty());
    private static final long FAR = Long.MAX_VALUE / 4;

    private CacheNode machine;
    private long calls = 1;

    /** Gives the machine its line. */
    @Setup
    public void setUp() {
        LineTable lines = new LineTable(CacheOptions.DEFAULT);
        NodeId self = NodeId.of("n1");
        View view = new View(1, List.of(new Member(self, 1, 1)));
        MemoryTable memory = new MemoryTable();
        machine = new CacheNode(CacheOptions.DEFAULT, self, 1, lines, new SplittableRandom(1));
        lines.leaseUntil(FAR);
        machine.lease(true, 0);
        machine.viewActive(view, Ring.of(view, 0), 0);
        machine.call(calls++, PUT, FAR, 0);
        for (CacheEffect effect : machine.effects()) {
            if (effect instanceof CacheEffect.Memory operation) {
                machine.memory(operation.operation(), memory.apply(operation.op()), 0);
            }
        }
        machine.effects();
    }

    /** The machine's part. */
    @Benchmark
    public List<CacheEffect> machineAlone() {
        machine.call(calls++, PUT, FAR, 0);
        return machine.effects();
    }
}
