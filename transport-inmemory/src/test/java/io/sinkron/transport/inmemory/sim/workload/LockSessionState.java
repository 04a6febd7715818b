package io.sinkron.transport.inmemory.sim.workload;

import java.util.LinkedHashSet;
import java.util.Set;

/** A session as its client sees it: alive for sure until a time, counted from when the last confirmed keepalive was asked. */
final class LockSessionState {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final String id;
    private final double drift;
    private final Set<String> locks = new LinkedHashSet<>();
    private final Set<String> mayHaveEnded = new LinkedHashSet<>();
    private long validUntilNanos = Long.MIN_VALUE;
    private boolean lapsed;
    private boolean over;

    /** @param drift the part by which the leader's clock may be fast; this client counts in true time */
    LockSessionState(String id, double drift) {
        this.drift = drift;
        this.id = id;
    }

    String id() {
        return id;
    }

    /** A keepalive (or the opening) asked at this time was confirmed. */
    void confirmed(long askedAtNanos, long ttlMillis) {
        long lasts = (long) (ttlMillis * NANOS_PER_MILLI / (1 + drift));
        validUntilNanos = Math.max(validUntilNanos, askedAtNanos + lasts);
    }

    long validUntilNanos() {
        return validUntilNanos;
    }

    /** Whether the client may rely on it. */
    boolean isValid(long nowNanos) {
        return !over && nowNanos < validUntilNanos;
    }

    /** The session has ended, by the client or by the cluster; its holds are released. */
    void end() {
        over = true;
    }

    boolean isOver() {
        return over;
    }

    /** From now on the cluster may have ended it. */
    void lapse() {
        lapsed = true;
    }

    boolean hasLapsed() {
        return lapsed;
    }

    /** The locks it has asked for. */
    Set<String> locks() {
        return locks;
    }

    /** The locks whose history says already that this session may have ended. */
    Set<String> mayHaveEnded() {
        return mayHaveEnded;
    }

    @Override
    public String toString() {
        return id + " valid until " + validUntilNanos / NANOS_PER_MILLI + " ms";
    }
}
