/**
 * Checks the promises of {@code docs/internals/promises.md} at the public API. Seeded workloads behave as applications do
 * ({@link io.sinkron.transport.inmemory.promise.Habit}), and {@code PromiseListTest} fails for a promise without a check.
 */
package io.sinkron.transport.inmemory.promise;
