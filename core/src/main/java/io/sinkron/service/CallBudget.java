package io.sinkron.service;

import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the heap that a node's open calls occupy, and their number. It is checked before a call reaches the
 * node, so a thread that calls in a loop pays for its own refusals. Each concurrent caller may exceed it by one call.
 * Thread-safe.
 */
@NullMarked
@SuppressWarnings("EnumOrdinal") // The ordinals only index a private array.
final class CallBudget {
    /** What a call's futures, timers and table entries occupy. */
    static final int CALL_BYTES = 2_048;

    /** A service may always use one part in this many, so that a flood of another one doesn't keep it out. */
    private static final int RESERVED_PART = 16;

    /**
     * The most open calls of one service, because each that times out costs the node's thread its exceptions. It exceeds
     * what the mailbox and any service's own limit hold together.
     */
    static final int MAX_CALLS = 170_000;

    private final AtomicLongArray used = new AtomicLongArray(ServiceKind.values().length);
    private final AtomicLongArray calls = new AtomicLongArray(used.length());
    private final long maxBytes;

    CallBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns why a further call of a service would be refused. */
    Optional<Refusal.Overloaded> refusal(ServiceKind service) {
        if (used.get(service.ordinal()) >= maxBytes / RESERVED_PART && total() >= maxBytes) {
            return Optional.of(new Refusal.Overloaded("bytes of open calls", maxBytes));
        }
        if (calls.get(service.ordinal()) >= MAX_CALLS) {
            return Optional.of(new Refusal.Overloaded("open calls", MAX_CALLS));
        }
        return Optional.empty();
    }

    void take(ServiceKind service, long bytes) {
        calls.incrementAndGet(service.ordinal());
        used.addAndGet(service.ordinal(), bytes);
    }

    void giveBack(ServiceKind service, long bytes) {
        if (bytes > 0) {
            calls.decrementAndGet(service.ordinal());
            used.addAndGet(service.ordinal(), -bytes);
        }
    }

    private long total() {
        long total = 0;
        for (int i = 0; i < used.length(); i++) {
            total += used.get(i);
        }
        return total;
    }
}
