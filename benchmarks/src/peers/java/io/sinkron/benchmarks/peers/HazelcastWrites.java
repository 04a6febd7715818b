package io.sinkron.benchmarks.peers;

import com.hazelcast.map.IMap;
import io.sinkron.benchmarks.report.Contender;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** A map of Hazelcast with one backup, on three members. */
public abstract class HazelcastWrites implements Contender {
    private static final byte[] VALUE = new byte[VALUE_BYTES];

    private final List<IMap<Long, byte[]>> maps;

    HazelcastWrites(String name) {
        maps = Hazelcasts.members().stream()
                .map(member -> member.<Long, byte[]>getMap(name))
                .toList();
    }

    /** One member writes, the two others read. */
    public static final class Plain extends HazelcastWrites {
        /** Starts the members. */
        public Plain() {
            super("work");
        }

        @Override
        public CompletionStage<?> operate(long number) {
            long key = number % KEYS;
            // A composed stage may end on a thread of Hazelcast, where the next call would be refused.
            return map(number)
                    .setAsync(key, VALUE)
                    .thenComposeAsync(written -> map(number + 1).getAsync(key))
                    .thenComposeAsync(read -> map(number + 2).getAsync(key))
                    .thenRunAsync(() -> {});
        }
    }

    /** One member writes a key that the others have in their near caches. */
    public static final class Invalidating extends HazelcastWrites {
        /** Starts the members. */
        public Invalidating() {
            super(Hazelcasts.NEAR_CACHED);
        }

        @Override
        public boolean prepare(long first) {
            Contender.forEach(3 * ROUND, i -> map(i).getAsync(i / 3));
            return true;
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return map(number).setAsync(number % ROUND, VALUE);
        }
    }

    IMap<Long, byte[]> map(long number) {
        return maps.get((int) (number % maps.size()));
    }

    @Override
    public void close() {}
}
