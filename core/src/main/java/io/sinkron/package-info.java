/**
 * Locks, queues and caches for the nodes of a cluster. {@link io.sinkron.Sinkron} starts a node in this process and gives its services.
 * The page of the module {@code io.sinkron.core} names the ten types to start with.
 *
 * <p>All services are thread-safe. An operation {@code x} blocks, and {@code xAsync} returns a future. Each call ends once, by its timeout: with its result, or with a
 * {@link io.sinkron.SinkronException}, which tells whether the call had its effect and whether a retry can help. A wrong argument is an {@link java.lang.IllegalArgumentException} that names it with its
 * limit.
 *
 * <p>Blocking calls are safe in the common {@link java.util.concurrent.ForkJoinPool}, and so is {@code join()} on the
 * future of an {@code xAsync} call. There, {@code join()} on any other future, such as the result of {@code allOf}, can
 * run the pool's other tasks inside your lock or transaction.
 */
@NullMarked
package io.sinkron;

import org.jspecify.annotations.NullMarked;
