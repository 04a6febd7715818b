package io.sinkron.machine.queue;

import org.jspecify.annotations.NullMarked;

/**
 * Identifies a request that a member makes for a client, which may repeat it at another member. Immutable.
 *
 * @param key identifies the client's call, and is the same for all its attempts
 * @param attempt 1 plus the number of earlier attempts that may have had an effect
 */
@NullMarked
public record Relay(long key, int attempt) {}
