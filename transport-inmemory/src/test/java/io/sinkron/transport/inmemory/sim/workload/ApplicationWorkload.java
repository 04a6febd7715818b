package io.sinkron.transport.inmemory.sim.workload;

import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.time.Duration;

/**
 * Clients that are applications in the nodes' own processes and use the public services. {@link #run} is called at each
 * start of each node, on a thread of its own in the new process. One object serves the whole run, so what it keeps is
 * outside of the cluster.
 */
public interface ApplicationWorkload extends Workload, SimulatedProcess.Application {
    /** How long the locks of a process outlive it; the shortest of all workloads counts. */
    default Duration lockTimeToLive() {
        return Duration.ofSeconds(30);
    }
}
