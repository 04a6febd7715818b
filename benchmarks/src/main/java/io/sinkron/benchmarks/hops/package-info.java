/** Counts the network hops and disk syncs that a call waits for, in the simulator's virtual time. */
package io.sinkron.benchmarks.hops;
