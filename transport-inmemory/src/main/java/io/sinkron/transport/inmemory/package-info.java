/**
 * Nodes that live in one process. {@link io.sinkron.transport.inmemory.InMemoryNetwork} joins several instances of Sinkron in one JVM, on
 * real threads, with switches that cut and drop. The deterministic simulator is in {@link io.sinkron.simulation}, the linearizability
 * checker in {@link io.sinkron.simulation.check}.
 */
package io.sinkron.transport.inmemory;
