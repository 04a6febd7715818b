package io.sinkron.lock;

import org.jspecify.annotations.NullMarked;

/**
 * The latest tick for which a job of {@link LockOperations#runOnce} has begun, or one of
 * {@link LockOperations#runUntilDone} has returned. The cluster refuses this tick and all
 * older ones, until an administrator {@linkplain LockAdministration#forgetTick deletes} the record. Immutable.
 *
 * @param name the name of the job and of its lock
 * @param tick the tick
 * @param beganMillis when the job's lock was granted, or when a job that runs until done returned, in cluster time: milliseconds since 1970
 */
@NullMarked
public record LastTick(String name, long tick, long beganMillis) {}
