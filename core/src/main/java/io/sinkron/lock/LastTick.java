package io.sinkron.lock;

import org.jspecify.annotations.NullMarked;

/**
 * The latest tick (the number that identifies a run, usually its scheduled time) for which a job of
 * {@link LockOperations#runOnce} has begun, or a job of {@link LockOperations#runUntilDone} has returned. The cluster
 * refuses this tick and all older ones, until an administrator {@linkplain LockAdministration#forgetTick deletes} the
 * record. Immutable.
 *
 * <p>If a name has no last tick, a run of {@link LockOperations#scheduleUntilDone} records the millisecond before its
 * own tick when it begins. That value is only a starting point, and no job has run for it.
 *
 * @param name the name of the job and of its lock
 * @param tick the tick
 * @param beganMillis when the tick was recorded, in cluster time: milliseconds since 1970. For {@code runOnce} that is
 *     when the job got its lock, so it is no proof of success. For a job that runs until done it is the <em>end</em> of
 *     the run, despite the name. For the starting point described above, it is when the first run began
 */
@NullMarked
public record LastTick(String name, long tick, long beganMillis) {}
