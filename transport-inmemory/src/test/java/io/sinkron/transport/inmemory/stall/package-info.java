/**
 * The sweep of stalls. A guard against a race matters only if a delay falls between two particular steps of a call,
 * which random faults rarely achieve. So the sweep stops a call after each of its steps in turn, lets a rival finish,
 * lets the call go on, and checks the promise.
 *
 * <p>A {@link io.sinkron.transport.inmemory.stall.Race} has the call, the rival and the check. The steps are found by
 * running the call, so a new step is swept without a change here. A new call with several steps needs a race in
 * {@code LockRaces}, {@code QueueRaces} or {@code CacheRaces}.
 */
package io.sinkron.transport.inmemory.stall;
