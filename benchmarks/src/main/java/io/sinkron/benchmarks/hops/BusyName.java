package io.sinkron.benchmarks.hops;

import static io.sinkron.benchmarks.hops.TimedCluster.PATIENCE;
import static io.sinkron.benchmarks.hops.TimedCluster.SETTLING;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.benchmarks.hops.TimedCluster.Caller;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Counters;
import io.sinkron.cache.Durability;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueueConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToDoubleBiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Prints how many calls a second three clients complete together if all their threads use the same key, lock or message
 * group, and if each thread has its own. The calls run in the simulator's virtual time, so the rates depend only on the
 * delays of the network and the disks.
 */
@NullMarked
public final class BusyName {
    static final String HEAD = "| calls per second | one name, 2 ms | one name, 0.2 ms | different names, 2 ms |";

    private static final int THREADS = 32;
    private static final int MESSAGES_PER_GROUP = 30;
    private static final int MESSAGES_OF_ONE_GROUP = 200;
    private static final Duration SYNC = Duration.ofMillis(1);
    private static final List<Column> COLUMNS = List.of(
            new Column(true, Duration.ofMillis(2), Duration.ofMillis(600)),
            new Column(true, Duration.ofNanos(200_000), Duration.ofMillis(100)),
            new Column(false, Duration.ofMillis(2), Duration.ofMillis(150)));

    private final TimedCluster cluster;

    /** @param duration how long the threads start new calls */
    private record Column(boolean isOneName, Duration roundTrip, Duration duration) {}

    /** A row of the table, with the columns of {@link #HEAD}. */
    record Row(String call, List<Double> rates) {
        @Override
        public String toString() {
            return rates.stream()
                    .map(rate -> String.format(Locale.ROOT, "%,.0f", rate))
                    .collect(Collectors.joining(" | ", "| " + call + " | ", " |"));
        }
    }

    private BusyName(TimedCluster cluster) {
        this.cluster = cluster;
    }

    /** Prints the table. */
    public static void main(String[] arguments) {
        System.out.println(HEAD + "\n|---|---|---|---|");
        measure().forEach(System.out::println);
    }

    static List<Row> measure() {
        Map<String, Function<Sinkron, Consumer<String>>> calls = new LinkedHashMap<>();
        calls.put("`put`", node -> key -> cache(node).put(key, 1L));
        calls.put("`compute`", node -> key -> cache(node).compute(key, (same, old) -> old == null ? 1 : old + 1));
        calls.put("`Counters.add`, `WRITE_THROUGH`", node -> counting(node, Durability.WRITE_THROUGH));
        calls.put("`Counters.add`, `BACKED_UP`", node -> counting(node, Durability.BACKED_UP));
        calls.put("`@CacheEvict`", node -> SpringCaches.shop(node)::change);
        calls.put(
                "lock and unlock",
                node -> name -> node.locks().lock(name, PATIENCE).close());

        List<Row> rows = new ArrayList<>();
        calls.forEach((name, call) -> rows.add(row(name, (busy, column) -> busy.calls(column, call))));
        rows.add(row("handle a message of a group", BusyName::messages));
        return rows;
    }

    /** Gives each row a new cluster, so that a change to one kind of call doesn't alter the other rows. */
    private static Row row(String name, ToDoubleBiFunction<BusyName, Column> rate) {
        try (TimedCluster cluster = new TimedCluster(false)) {
            BusyName busy = new BusyName(cluster);
            List<Double> rates = new ArrayList<>();
            for (Column column : COLUMNS) {
                cluster.delays(column.roundTrip.dividedBy(2), SYNC);
                rates.add(rate.applyAsDouble(busy, column));
            }
            return new Row(name, rates);
        }
    }

    private static CoherentCache<String, Long> cache(Sinkron node) {
        return node.cache("counts", Codec.utf8(), Codec.longs());
    }

    private static Consumer<String> counting(Sinkron node, Durability durability) {
        Counters<String> counters = node.counters(node.cache(CacheConfig.builder("counts", Codec.utf8(), Codec.longs())
                .durability(durability)
                .build()));
        return key -> counters.add(key, 1);
    }

    /** Lets every thread repeat a call, and returns their total rate. */
    private double calls(Column column, Function<Sinkron, Consumer<String>> callAt) {
        Map<Caller, Consumer<String>> calls = new LinkedHashMap<>();
        for (Caller client : cluster.clients()) {
            Consumer<String> call = client.get(() -> callAt.apply(client.node()));
            // The first call of a process opens its session or its cache.
            client.time(() -> call.accept(cluster.newName()));
            calls.put(client, call);
        }
        String shared = cluster.newName();
        long began = cluster.nanos();
        AtomicInteger count = new AtomicInteger();
        List<CompletableFuture<Long>> ends = new ArrayList<>();
        calls.forEach((client, call) -> {
            for (int i = 0; i < THREADS; i++) {
                String name = column.isOneName ? shared : cluster.newName();
                ends.add(client.begin(() -> {
                    while (cluster.nanos() - began < column.duration.toNanos()) {
                        call.accept(name);
                        count.incrementAndGet();
                    }
                    return cluster.nanos();
                }));
            }
        });
        long ended = ends.stream().mapToLong(cluster::await).max().orElseThrow();
        return count.get() * 1e9 / (ended - began);
    }

    /** Lets a consumer at each client handle a backlog, and returns their total rate. */
    private double messages(Column column) {
        String queue = cluster.newName();
        int groups = column.isOneName ? 1 : THREADS * cluster.clients().size();
        int total = column.isOneName ? MESSAGES_OF_ONE_GROUP : MESSAGES_PER_GROUP * groups;
        Caller sender = cluster.clients().get(0);
        List<Message<String>> round = IntStream.range(0, groups)
                .mapToObj(group -> Message.of("body").group("g" + group))
                .toList();
        for (int sent = 0; sent < total; sent += groups) {
            sender.time(() -> sender.node().queue(queue, Codec.utf8()).sendAll(round));
        }
        cluster.pass(SETTLING);

        long began = cluster.nanos();
        AtomicInteger count = new AtomicInteger();
        CompletableFuture<Long> ended = new CompletableFuture<>();
        Map<Caller, CompletableFuture<QueueConsumer>> consumers = new LinkedHashMap<>();
        for (Caller client : cluster.clients()) {
            consumers.put(
                    client,
                    client.begin(() -> client.node()
                            .queue(queue, Codec.utf8())
                            .subscribe(
                                    delivery -> {
                                        if (count.incrementAndGet() == total) {
                                            ended.complete(cluster.nanos());
                                        }
                                    },
                                    ConsumerOptions.defaults().concurrency(THREADS))));
        }
        double rate = total * 1e9 / (cluster.await(ended) - began);
        consumers.forEach((client, consumer) -> client.time(cluster.await(consumer)::close));
        return rate;
    }
}
