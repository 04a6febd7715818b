package io.sinkron.transport.inmemory.named;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PartitionPolicy;
import io.sinkron.transport.inmemory.InMemoryNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;

/** Three whole nodes of one cluster in this process. */
final class ThreeNodes implements AutoCloseable {
    private static final List<String> NAMES = List.of("n1", "n2", "n3");
    /** Elected sooner than by default, and still slower than the pauses of a busy machine. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);

    private static final long PATIENCE_SECONDS = 20;

    private final InMemoryNetwork network = new InMemoryNetwork();
    private final List<Sinkron> nodes = new ArrayList<>();
    private final AtomicInteger names = new AtomicInteger();

    /** Starts them and waits until all serve. */
    static ThreeNodes start() throws Exception {
        return start(PartitionPolicy.REFUSE);
    }

    /** The same with another answer to reads while a node is cut off. */
    static ThreeNodes start(PartitionPolicy policy) throws Exception {
        return start(builder -> builder.partitionPolicy(policy));
    }

    /** The same with leases that outlast the pauses of a busy machine. A node whose lease ends drops its lines. */
    static ThreeNodes startWithLongLeases() throws Exception {
        return start(builder -> builder.leaseDuration(Duration.ofSeconds(10)));
    }

    private static ThreeNodes start(UnaryOperator<Sinkron.Builder> change) throws Exception {
        ThreeNodes three = new ThreeNodes();
        for (String name : NAMES) {
            three.nodes.add(change.apply(Sinkron.builder())
                    .node(name)
                    .members(NAMES)
                    .electionTimeout(ELECTION_TIMEOUT)
                    .transport(three.network.transport(NodeId.of(name)))
                    .volatileLog()
                    .start());
        }
        for (Sinkron node : three.nodes) {
            node.whenReady().toCompletableFuture().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        }
        return three;
    }

    /** A node, counted from 0. */
    Sinkron node(int index) {
        return nodes.get(index);
    }

    InMemoryNetwork network() {
        return network;
    }

    /** A name that no test has used. */
    String freshName() {
        return "cache-" + names.incrementAndGet();
    }

    /** A cache opened at all nodes alike. */
    <K, V> List<CoherentCache<K, V>> open(CacheConfig<K, V> config) {
        return open(index -> config);
    }

    /** A cache opened at all nodes, at each with what is given for it. */
    <K, V> List<CoherentCache<K, V>> open(IntFunction<CacheConfig<K, V>> configs) {
        List<CoherentCache<K, V>> caches = new ArrayList<>();
        for (int i = 0; i < nodes.size(); i++) {
            caches.add(nodes.get(i).cache(configs.apply(i)));
        }
        return caches;
    }

    @Override
    public void close() {
        nodes.forEach(Sinkron::halt);
    }
}
