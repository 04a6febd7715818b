package io.sinkron.simulation;

import java.time.Duration;
import java.time.InstantSource;
import java.util.random.RandomGenerator;

/**
 * The simulated world around the cluster: virtual time, chance, and the things that exist outside of the cluster.
 * Invariants see it, and the things themselves; a client sees {@link ClientWorld}.
 *
 * <p>Not thread-safe, and needn't be: in a simulation one thread runs at a time.
 */
public interface World {
    /** {@return the correct wall clock; it moves only while all threads wait} */
    InstantSource clock();

    /** {@return how much virtual time has passed since the run began} */
    Duration elapsed();

    /** {@return a source of chance that the run's seed decides; use no other} */
    RandomGenerator random();

    /**
     * Returns the one object of this type that exists outside of the cluster in this run, such as a table of accounts
     * or a payment provider. It is created when it is first asked for, by its constructor with a {@code World}
     * parameter or without parameters, and outlives every node.
     *
     * @param <T> its type
     * @param type a class with such a constructor, which may be private
     * @return the object
     * @throws IllegalArgumentException if there is no such constructor
     */
    <T> T state(Class<T> type);

    /**
     * Returns the way to something outside of the cluster. Let an object of {@link #state} make its calls take time and
     * fail by it.
     *
     * @param name for the story of a failure, such as {@code database}
     * @return a connection whose calls take a few milliseconds, and in runs with broken links sometimes fails
     */
    Remote remote(String name);
}
