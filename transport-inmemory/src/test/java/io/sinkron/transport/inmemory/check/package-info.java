/** Models of Sinkron's own locks and cache lines for the checker in {@link io.sinkron.simulation.check}. */
package io.sinkron.transport.inmemory.check;
