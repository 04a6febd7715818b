package io.sinkron.transport.netty;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of connections that are in their handshake, each of which occupies one <em>place</em>. One IP
 * address can occupy at most half of the places, so that it can't lock the others out. Thread-safe.
 */
@NullMarked
final class HalfOpen {
    private final int places;
    private final Map<@Nullable InetAddress, Integer> takenBy = new HashMap<>();
    private int taken;

    HalfOpen(int places) {
        this.places = places;
    }

    /** Takes a place; returns false if none is free for this address. */
    synchronized boolean enter(@Nullable InetAddress from) {
        int same = takenBy.getOrDefault(from, 0);
        if (taken >= places || same >= Math.max(1, places / 2)) {
            return false;
        }
        taken++;
        takenBy.put(from, same + 1);
        return true;
    }

    /** Frees the place of a connection that has completed its handshake or has closed. */
    synchronized void leave(@Nullable InetAddress from) {
        taken--;
        takenBy.computeIfPresent(from, (address, count) -> count == 1 ? null : count - 1);
    }
}
