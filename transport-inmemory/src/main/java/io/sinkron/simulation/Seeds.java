package io.sinkron.simulation;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;

/**
 * The seeds of the runs to be made. One seed decides everything that happens in a run, so the same seed gives the same
 * run again. Immutable.
 */
public final class Seeds {
    private static final ObjLongConsumer<String> NOWHERE = (invariant, seed) -> {};

    private final List<Long> seeds;
    private final ObjLongConsumer<String> failures;

    private Seeds(Collection<Long> seeds, ObjLongConsumer<String> failures) {
        this.seeds = List.copyOf(seeds);
        this.failures = failures;
    }

    /**
     * Selects the seeds 1, 2, 3 and so on.
     *
     * @param count how many, from 1
     * @return the seeds
     */
    public static Seeds first(int count) {
        return range(1, count);
    }

    /**
     * Selects consecutive seeds, such as those after the seeds of an earlier run.
     *
     * @param first the first one
     * @param count how many, from 1
     * @return the seeds
     */
    public static Seeds range(long first, int count) {
        if (count < 1) {
            throw new IllegalArgumentException("the seed count is " + count + ", it must be at least 1");
        }
        return new Seeds(LongStream.range(first, first + count).boxed().toList(), NOWHERE);
    }

    /**
     * Selects these seeds.
     *
     * @param seeds one or more
     * @return the seeds
     */
    public static Seeds of(long... seeds) {
        if (seeds.length == 0) {
            throw new IllegalArgumentException("a simulation needs at least one seed");
        }
        return new Seeds(LongStream.of(seeds).boxed().toList(), NOWHERE);
    }

    /** The same with others before them, and with a listener for those that fail. */
    Seeds remembering(Collection<Long> earlier, ObjLongConsumer<String> listener) {
        Collection<Long> all = new LinkedHashSet<>(earlier);
        all.addAll(seeds);
        return new Seeds(new ArrayList<>(all), listener);
    }

    List<Long> list() {
        return seeds;
    }

    void failed(String invariant, long seed) {
        failures.accept(invariant, seed);
    }

    @Override
    public String toString() {
        return seeds.size() + " seeds from " + seeds.get(0);
    }
}
