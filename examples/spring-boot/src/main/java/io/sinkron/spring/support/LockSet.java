package io.sinkron.spring.support;

import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockRequest;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The locks that one call of a {@code @WithLock} method wants.
 *
 * @param names each name once; may be empty
 * @param owner empty for the calling thread, or for a new owner if the request is asynchronous
 * @param deadlineNanos when the wait ends, however many requests the call makes
 */
@NullMarked
public record LockSet(List<String> names, LockMode mode, String owner, long deadlineNanos) {
    public LockSet names(List<String> others) {
        return new LockSet(others, mode, owner, deadlineNanos);
    }

    public LockSet owner(String other) {
        return new LockSet(names, mode, other, deadlineNanos);
    }

    public long leftNanos() {
        return Math.max(0, deadlineNanos - System.nanoTime());
    }

    /** Returns a request for each lock. The wait is rounded up, because the cluster counts whole milliseconds. */
    public List<LockRequest> requests() {
        Duration left = Duration.ofMillis(Math.ceilDiv(leftNanos(), 1_000_000));
        return names.stream()
                .map(name -> LockRequest.of(name, mode).owner(owner).maxWait(left))
                .toList();
    }
}
