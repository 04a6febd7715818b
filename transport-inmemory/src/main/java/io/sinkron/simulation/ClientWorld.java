package io.sinkron.simulation;

import io.sinkron.Sinkron;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The world as a client sees it: a part of an application that runs in the process of one node, and dies with it. Give
 * your classes the same dependencies as in production: the node, a clock, an executor, a random generator.
 */
public interface ClientWorld extends World {
    /**
     * {@return the node in this client's process, with all of its services; a client of a restarted process gets a new
     * one}
     */
    Sinkron node();

    /** {@return the client's name, such as {@code client 2}; the same after a restart} */
    String name();

    /** {@return the wall clock of the client's machine; in runs with {@link Fault#CLOCK} up to two seconds wrong} */
    @Override
    InstantSource clock();

    /** {@return an executor over virtual time, whose threads die with the process} */
    ScheduledExecutorService scheduler();

    /**
     * Lets virtual time pass. Use it in place of {@link Thread#sleep}, which would stop the whole simulation.
     *
     * @param time how long
     */
    void sleep(Duration time);

    /**
     * Writes a line into the story of a failure.
     *
     * @param what such as {@code counts 7 orders}
     */
    void note(String what);
}
