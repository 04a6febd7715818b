package io.sinkron.benchmarks.hops;

import io.sinkron.benchmarks.hops.Calls.Probe;
import io.sinkron.benchmarks.hops.TimedCluster.Caller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.DoubleSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Prints how many network hops and disk syncs the main calls wait for, one after the other. Each call runs in the
 * simulator without delays, with a delay for every hop, and with a delay for every sync. A count is the added time
 * divided by the delay, so it is the same on every machine.
 */
@NullMarked
public final class Hops {
    static final String HEAD =
            "| call | at the leader | at a follower | at a client | syncs | at a client, with Redis |";

    /** Far above the simulator's own jitter, and so short that no timer of the protocol fires within a call. */
    private static final Duration DELAY = Duration.ofMillis(2);

    private Hops() {}

    /** A row of the table, with the columns of {@link #HEAD}. */
    record Row(String call, List<Double> counts) {
        @Override
        public String toString() {
            return counts.stream()
                    .map(count -> String.format(Locale.ROOT, "%.1f", count).replace(".0", ""))
                    .collect(Collectors.joining(" | ", "| " + call + " | ", " |"));
        }
    }

    /** Prints the table. */
    public static void main(String[] arguments) {
        System.out.println(HEAD + "\n|---|---|---|---|---|---|");
        count().forEach(System.out::println);
    }

    static List<Row> count() {
        List<Row> rows = new ArrayList<>();
        try (TimedCluster own = new TimedCluster(false);
                TimedCluster external = new TimedCluster(true)) {
            Map<String, Probe> withRedis = new Calls(external).all();
            new Calls(own).all().forEach((call, probe) -> {
                double leader = hops(own, () -> nanos(probe, own.members(), 0));
                double follower = hops(own, () -> nanos(probe, own.members(), 1));
                double client = hops(own, () -> nanosAtClients(probe, own));
                double syncs = added(own, Duration.ZERO, DELAY, () -> nanosAtClients(probe, own));
                Probe same = Objects.requireNonNull(withRedis.get(call));
                double redis = hops(external, () -> nanosAtClients(same, external));
                rows.add(new Row(call, List.of(leader, follower, client, syncs, redis)));
            });
        }
        return rows;
    }

    private static double hops(TimedCluster cluster, DoubleSupplier nanos) {
        return added(cluster, DELAY, Duration.ZERO, nanos);
    }

    /** Returns by how many delays a call is slower than without any. */
    private static double added(TimedCluster cluster, Duration hop, Duration sync, DoubleSupplier nanos) {
        cluster.delays(Duration.ZERO, Duration.ZERO);
        double without = nanos.getAsDouble();
        cluster.delays(hop, sync);
        return Math.max(0, nanos.getAsDouble() - without) / DELAY.toNanos();
    }

    /** Returns the mean over a client of the leader and those of the two followers. */
    private static double nanosAtClients(Probe probe, TimedCluster cluster) {
        return IntStream.range(0, 3)
                .mapToDouble(client -> nanos(probe, cluster.clients(), client))
                .average()
                .orElseThrow();
    }

    private static double nanos(Probe probe, List<Caller> callers, int first) {
        return probe.nanos(callers.get(first), callers.get((first + 1) % 3), callers.get((first + 2) % 3));
    }
}
