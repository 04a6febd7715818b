/** A directory in memory, which a crash damages as it can damage a real disk. */
package io.sinkron.transport.inmemory.sim.disk;
