/**
 * The cluster view and node leases: which nodes are live, which keys they own, and until when.
 * {@link io.sinkron.machine.cluster.ViewTable} is the replicated view, changed only by
 * {@link io.sinkron.machine.cluster.ClusterCommand}s; {@link io.sinkron.machine.cluster.ViewKeeper} is the leader's side that
 * decides on those commands and grants node leases; {@link io.sinkron.machine.cluster.LeaseHolder} is the member's side
 * of a lease; {@link io.sinkron.machine.cluster.Ring} maps a key to its owner in a view.
 *
 * <p>Inputs are lease requests, installed views and time; outputs are grants and commands to propose. Invariants:
 * epochs grow, incarnations never fall, a view is never empty after the first, a view is activated only when all of its
 * members have installed it, and no member leaves a view while a lease that it may hold is valid by its own clock.
 * Depends on {@code common} alone; all of it is pure.
 */
package io.sinkron.machine.cluster;
