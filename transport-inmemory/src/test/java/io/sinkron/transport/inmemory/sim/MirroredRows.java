package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;

import io.sinkron.Codec;
import io.sinkron.SinkronException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * A database whose rows count their changes, behind two caches with the default durability. The application removes a
 * changed row from the first cache, and puts it into the second. A read is outdated if it returns a row from before a
 * change whose cache call had returned when the read began.
 */
final class MirroredRows {
    private static final int ROWS = 40;

    final List<String> outdatedLoads = new ArrayList<>();
    int changes;

    private final SimulatedNodes nodes;
    private final Random random;
    private final boolean expires;
    private final long[] database = new long[ROWS];
    private final long[] removed = new long[ROWS];
    private final long[] put = new long[ROWS];
    private final Set<Integer> changing = new HashSet<>();
    private boolean isOver;

    /** Creates the rows. If they expire, they do so long after the run, so expiry never hides an outdated one. */
    MirroredRows(SimulatedNodes nodes, Random random, boolean expires) {
        this.expires = expires;
        this.nodes = nodes;
        this.random = random;
    }

    private CoherentCache<Long, Long> cache(int node, String name) {
        CacheConfig.Builder<Long, Long> config = CacheConfig.builder(name, Codec.longs(), Codec.longs());
        return nodes.node(node).cache((expires ? config.timeToLive(ofDays(20)) : config).build());
    }

    /** Reads and changes rows at a node, until {@link #stop} or the end of its process. */
    void start(int node) {
        var loaded = nodes.call(node, () -> cache(node, "loaded"));
        var written = nodes.call(node, () -> cache(node, "put"));
        for (int thread = 0; thread < 2; thread++) {
            var _ = nodes.begin(node, () -> {
                while (!isOver) {
                    try {
                        read(node, loaded, random.nextInt(ROWS));
                        change(loaded, written, random.nextInt(ROWS));
                    } catch (SinkronException outage) {
                        // A failed call promises nothing.
                    }
                    nodes.sleep(node, ofMillis(1 + random.nextInt(300)));
                }
                return true;
            });
        }
    }

    void stop() {
        isOver = true;
    }

    private void read(int node, CoherentCache<Long, Long> loaded, int row) {
        long least = removed[row];
        long found = loaded.get((long) row, key -> {
            long queried = database[row];
            nodes.sleep(node, ofMillis(random.nextInt(20)));
            return queried;
        });
        if (found < least) {
            outdatedLoads.add("row " + row + " is " + found + " after change " + least + ", at " + nodes.now());
        }
    }

    /** A row whose change fails is never changed again, because that put may still take effect. */
    private void change(CoherentCache<Long, Long> loaded, CoherentCache<Long, Long> written, int row) {
        if (changing.add(row)) {
            database[row]++;
            loaded.remove((long) row);
            removed[row] = database[row];
            written.put((long) row, database[row]);
            put[row] = database[row];
            changing.remove(row);
            changes++;
        }
    }

    /** Reads all rows from both caches, and returns those whose last acknowledged put is lost. */
    List<Integer> readAll(int node) {
        List<Integer> lost = new ArrayList<>();
        nodes.run(node, () -> {
            for (int row = 0; row < ROWS; row++) {
                read(node, cache(node, "loaded"), row);
                if (cache(node, "put").get((long) row).orElse(0L) < put[row]) {
                    lost.add(row);
                }
            }
        });
        return lost;
    }
}
