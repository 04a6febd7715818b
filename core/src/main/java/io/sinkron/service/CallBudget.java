package io.sinkron.service;

import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.node.entrance.CallKind;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the number of a node's open (unanswered) calls and the heap that they occupy. The limits are checked on the
 * caller's thread, before a call reaches the node, so refusing a flood of calls doesn't load the node's own thread.
 * Checking and charging are not atomic, so each concurrent caller may exceed a limit by one call. Thread-safe.
 */
@NullMarked
@SuppressWarnings("EnumOrdinal") // The ordinals only index a private array.
final class CallBudget {
    /** The estimated heap that one call's futures, timers and table entries occupy, without its payload. */
    static final int CALL_BYTES = 2_048;

    /**
     * Each service (locks, queues or caches) may use 1/16 of {@link #maxBytes} even if the total is exhausted, so that
     * a flood of calls to another service can't starve it.
     */
    private static final int RESERVED_PART = 16;

    /**
     * The maximum number of open calls per service. It bounds the work of the node's thread when many calls time out
     * together, since each needs an exception. The maximum is high enough that the limits inside the node normally
     * refuse a call first.
     */
    static final int MAX_CALLS = 170_000;

    private final AtomicLongArray used = new AtomicLongArray(ServiceKind.values().length);
    private final AtomicLongArray calls = new AtomicLongArray(used.length());
    private final long maxBytes;

    CallBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns the refusal for a further call to this service, or empty if the budget has room for the call. */
    Optional<Refusal.Overloaded> refusal(ServiceKind service) {
        return refusal(service, maxBytes, MAX_CALLS);
    }

    /**
     * As {@link #refusal(ServiceKind)}, for a {@linkplain CallKind#isQuery query}. Its limits are a quarter higher, so
     * that consumers and operators get through a flood of writes.
     */
    Optional<Refusal.Overloaded> refusalOfQuery(ServiceKind service) {
        return refusal(service, maxBytes + maxBytes / 4, MAX_CALLS + MAX_CALLS / 4);
    }

    private Optional<Refusal.Overloaded> refusal(ServiceKind service, long bytesLimit, long callsLimit) {
        if (used.get(service.ordinal()) >= bytesLimit / RESERVED_PART && total() >= bytesLimit) {
            return Optional.of(new Refusal.Overloaded("bytes of open calls", bytesLimit));
        }
        if (calls.get(service.ordinal()) >= callsLimit) {
            return Optional.of(new Refusal.Overloaded("open calls", callsLimit));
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
