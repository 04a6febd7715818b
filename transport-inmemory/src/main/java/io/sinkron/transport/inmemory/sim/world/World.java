package io.sinkron.transport.inmemory.sim.world;

import java.util.List;

/**
 * The parts that all nodes of a run share. Immutable.
 *
 * @param scheduler virtual time
 * @param network the wire
 * @param store the store outside the cluster, used by nodes that are told to
 * @param recorder hash, situations, trace
 * @param observers who watches
 * @param threads the threads of applications
 */
public record World(
        Scheduler scheduler,
        SimulatedNetwork network,
        SimulatedStore store,
        Recorder recorder,
        List<WorldObserver> observers,
        SteppedThreads threads)
        implements AutoCloseable {
    /** A world without applications yet. */
    public World(
            Scheduler scheduler,
            SimulatedNetwork network,
            SimulatedStore store,
            Recorder recorder,
            List<WorldObserver> observers) {
        this(scheduler, network, store, recorder, observers, new SteppedThreads(scheduler, System::nanoTime));
    }

    /** Takes an immutable copy of the list. */
    public World {
        observers = List.copyOf(observers);
    }

    /** Ends the threads of applications. */
    @Override
    public void close() {
        threads.close();
    }
}
