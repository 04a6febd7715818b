/**
 * The safety invariants, checked from outside during a simulation.
 * {@link io.sinkron.transport.inmemory.sim.invariant.RaftInvariants} derives a copy of each node's log, in memory and on disk,
 * from the node's writes, and compares it with all others and with every sent message;
 * {@link io.sinkron.transport.inmemory.sim.invariant.CacheInvariants} compares the cache lines of all nodes. The workloads
 * check the guarantees to clients (lock exclusion, no lost messages, no stale reads). The numbers refer to
 * {@code docs/internals/verification.md}.
 */
package io.sinkron.transport.inmemory.sim.invariant;
