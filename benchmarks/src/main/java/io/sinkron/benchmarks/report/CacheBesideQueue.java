package io.sinkron.benchmarks.report;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.benchmarks.LoopbackCluster;
import io.sinkron.benchmarks.report.Mark.Figure;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/**
 * Measures a loading cache that reads ten times its bound in new keys, and a queue in the same cluster: each alone, and
 * then both at once. The bound is the half of the budget that loaded values may take.
 */
@NullMarked
final class CacheBesideQueue {
    static final String NAME = "cache-beside-queue";
    static final String TITLE = "a loading cache reads ten times its bound beside a queue";

    private static final long BUDGET_BYTES = 8 << 20;
    private static final long BOUND_BYTES = BUDGET_BYTES / 2;
    private static final byte[] VALUE = new byte[8_000];
    private static final long READS = 10 * BOUND_BYTES / VALUE.length;
    private static final int CALLERS = 24;
    private static final long QUEUE_ALONE_NANOS = Duration.ofSeconds(4).toNanos();
    private static final long SAMPLE_MILLIS = 5;
    private static final double MEBIBYTE = 1 << 20;

    private final List<Sinkron> nodes;
    private final ExecutorService threads;
    private final List<CoherentCache<Long, byte[]>> caches = new ArrayList<>();
    private final AtomicLong keys = new AtomicLong();
    private final LongAdder refused = new LongAdder();

    /**
     * @param firstBytes the most that the cache has had in the first half of the reads
     * @param secondBytes the same in the second half
     */
    private record Phase(double reads, double messages, long firstBytes, long secondBytes) {}

    private CacheBesideQueue(List<Sinkron> nodes, ExecutorService threads) {
        this.nodes = nodes;
        this.threads = threads;
        CacheConfig<Long, byte[]> config = CacheConfig.builder("products", Codec.longs(), Codec.bytes())
                .maxEntries(1_000)
                .build();
        nodes.forEach(node -> caches.add(node.cache(config)));
    }

    static List<Mark> measure() throws IOException, InterruptedException, ExecutionException {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (LoopbackCluster cluster = new LoopbackCluster(3, builder -> builder.stateBudget(BUDGET_BYTES))) {
            return new CacheBesideQueue(cluster.nodes(), threads).marks();
        } finally {
            threads.shutdownNow();
        }
    }

    private List<Mark> marks() throws InterruptedException, ExecutionException {
        run(READS, true); // warms the JVM up, and fills the cache
        Phase queue = run(0, true);
        Phase cache = run(READS, false);
        Phase both = run(READS, true);
        return List.of(
                Mark.beside(
                        "loads of new keys beside a queue",
                        Figure.of(both.reads(), "/s"),
                        "alone",
                        Figure.of(cache.reads(), "/s")),
                Mark.beside(
                        "messages beside those loads",
                        Figure.of(both.messages(), "/s"),
                        "alone",
                        Figure.of(queue.messages(), "/s")),
                Mark.within(count(0), "sends refused beside those loads", count(refused.sum())),
                Mark.within(
                        size(BOUND_BYTES),
                        "the cache's most memory",
                        size(Math.max(both.firstBytes(), both.secondBytes()))),
                Mark.atMost(
                        1.1,
                        "its most memory in the second half of the loads",
                        size(both.secondBytes()),
                        "first half",
                        size(both.firstBytes())));
    }

    private static Figure count(long number) {
        return new Figure(number, Long.toString(number));
    }

    private static Figure size(long bytes) {
        return Figure.of(bytes / MEBIBYTE, "MiB");
    }

    /** Runs until so many new keys are read; without reads, for a fixed time. */
    private Phase run(long reads, boolean hasQueue) throws InterruptedException, ExecutionException {
        long firstKey = keys.get();
        long beginNanos = System.nanoTime();
        AtomicBoolean isOver = new AtomicBoolean();
        BooleanSupplier goesOn = () -> !isOver.get();
        LongAdder messages = new LongAdder();
        List<Future<?>> callers = new ArrayList<>();
        for (int i = 0; i < CALLERS; i++) {
            int node = i % nodes.size();
            if (reads > 0) {
                callers.add(threads.submit(() -> read(caches.get(node), goesOn)));
            }
            if (hasQueue) {
                callers.add(threads.submit(
                        () -> pass(nodes.get(node).queue("orders", Codec.bytes()), messages, goesOn)));
            }
        }
        long[] mostBytes = new long[2];
        while (callers.stream().noneMatch(Future::isDone)
                && (reads > 0 ? keys.get() - firstKey < reads : System.nanoTime() - beginNanos < QUEUE_ALONE_NANOS)) {
            int half = keys.get() - firstKey < reads / 2 ? 0 : 1;
            mostBytes[half] = Math.max(
                    mostBytes[half],
                    nodes.get(0).cluster().status().state().contents().caches());
            Thread.sleep(SAMPLE_MILLIS);
        }
        double seconds = (System.nanoTime() - beginNanos) / 1e9;
        Phase phase =
                new Phase((keys.get() - firstKey) / seconds, messages.sum() / seconds, mostBytes[0], mostBytes[1]);
        isOver.set(true);
        for (Future<?> caller : callers) {
            caller.get();
        }
        return phase;
    }

    private void read(CoherentCache<Long, byte[]> cache, BooleanSupplier goesOn) {
        while (goesOn.getAsBoolean()) {
            cache.get(keys.incrementAndGet(), key -> VALUE);
        }
    }

    /** Sends a message, and receives and acknowledges one, so that the queue stays nearly empty. */
    private void pass(MessageQueue<byte[]> queue, LongAdder messages, BooleanSupplier goesOn) {
        while (goesOn.getAsBoolean()) {
            try {
                queue.send(VALUE);
            } catch (SinkronException failed) {
                refused.increment();
                continue;
            }
            for (Delivery<byte[]> delivery : queue.receive(1, Duration.ofSeconds(5))) {
                delivery.ack();
                messages.increment();
            }
        }
    }
}
