package io.sinkron.benchmarks.report;

import io.sinkron.CallOptions;
import io.sinkron.Sinkron;
import io.sinkron.benchmarks.LoopbackCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Work for Sinkron's nodes in one process, over loopback TCP. Unless the work says otherwise, each syncs its log. */
@NullMarked
abstract class OnCluster implements Contender {
    static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofSeconds(60));
    static final byte[] VALUE = new byte[VALUE_BYTES];

    final LoopbackCluster cluster;

    OnCluster(Consumer<Sinkron.Builder> more) throws IOException {
        this(3, more);
    }

    OnCluster(int size, Consumer<Sinkron.Builder> more) throws IOException {
        cluster = new LoopbackCluster(size, more);
    }

    /** The nodes take turns. */
    Sinkron node(long number) {
        return cluster.nodes().get((int) (number % cluster.nodes().size()));
    }

    List<Sinkron> nodes() {
        return cluster.nodes();
    }

    @Override
    public void close() throws IOException {
        cluster.close();
    }
}
