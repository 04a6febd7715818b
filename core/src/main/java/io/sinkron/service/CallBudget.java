package io.sinkron.service;

import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.NullMarked;

/**
 * Bounds the heap that a node's open calls occupy, and with it their number. It is checked before a call reaches the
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

    /** The most open calls in any heap. Each that times out costs the node's thread its exceptions. */
    private static final int MAX_CALLS = 170_000;

    private final AtomicLongArray used = new AtomicLongArray(ServiceKind.values().length);
    private final long maxBytes;

    CallBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Takes bytes from the budget, or returns the refusal. */
    Optional<Refusal.Overloaded> take(ServiceKind service, long bytes) {
        if (used.get(service.ordinal()) >= maxBytes / RESERVED_PART && total() >= maxBytes) {
            return Optional.of(new Refusal.Overloaded("bytes of open calls", maxBytes));
        }
        used.addAndGet(service.ordinal(), cost(bytes));
        return Optional.empty();
    }

    void giveBack(ServiceKind service, long bytes) {
        used.addAndGet(service.ordinal(), -cost(bytes));
    }

    private long cost(long bytes) {
        return bytes == 0 ? 0 : Math.max(bytes, maxBytes / MAX_CALLS);
    }

    private long total() {
        long total = 0;
        for (int i = 0; i < used.length(); i++) {
            total += used.get(i);
        }
        return total;
    }
}
