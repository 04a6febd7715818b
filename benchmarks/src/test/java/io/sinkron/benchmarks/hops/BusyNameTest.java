package io.sinkron.benchmarks.hops;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Manual;
import io.sinkron.benchmarks.hops.TimedCluster.Caller;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The manual's rates for one busy name are what the code does in virtual time. */
@Tag("slow")
class BusyNameTest {
    /** Leaves room for unrelated changes, which alter the course of the simulation. */
    private static final double TOLERANCE = 0.25;

    private static final Duration HOP = Duration.ofMillis(2);

    @Test
    void theManualHasTheRatesAndOneCounterReachesAFifthOfDifferentKeys() {
        List<String> documented = Manual.file("docs/benchmarks.md")
                .lines()
                .dropWhile(line -> !line.equals(BusyName.HEAD))
                .takeWhile(line -> !line.isEmpty())
                .skip(2)
                .toList();
        List<BusyName.Row> measured = BusyName.measure();
        String table = measured.stream().map(BusyName.Row::toString).collect(Collectors.joining("\n", "\n", "\n"));
        assertEquals(measured.size(), documented.size(), table);
        for (int i = 0; i < measured.size(); i++) {
            BusyName.Row row = measured.get(i);
            String[] cells = documented.get(i).split("\\|", -1);
            assertEquals(row.call(), cells[1].strip(), table);
            for (int column = 0; column < row.rates().size(); column++) {
                double wanted = Double.parseDouble(cells[column + 2].replace(",", ""));
                assertEquals(wanted, row.rates().get(column), wanted * TOLERANCE, row.call() + " differs:" + table);
            }
            if (row.call().contains("Counters")) {
                assertTrue(row.rates().get(0) >= row.rates().get(2) / 5, table);
            }
        }
    }

    @Test
    void aSingleCallerOfACounterNeedsNoMoreHopsThanWithMerge() {
        try (TimedCluster cluster = new TimedCluster(false)) {
            cluster.delays(HOP, Duration.ZERO);
            for (Caller caller : Stream.concat(cluster.members().stream(), cluster.clients().stream())
                    .toList()) {
                CoherentCache<String, Long> cache = caller.get(() -> caller.node()
                        .cache(CacheConfig.builder("counts", Codec.utf8(), Codec.longs())
                                .durability(Durability.BACKED_UP)
                                .build()));
                String key = cluster.newName();
                caller.time(() -> cache.put(key, 0L));
                long merge = caller.time(() -> cache.merge(key, 1L, Long::sum));
                long add = caller.time(() -> caller.node().counters(cache).add(key, 1));
                assertTrue(add < merge + HOP.toNanos() / 2, () -> add + " ns against " + merge);
            }
        }
    }
}
