package io.sinkron.spring.reactive;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/**
 * Counts the users of a lock, and releases the lock when the last one leaves. A subscription and a transaction within
 * it are separate users, because a cancel ends the subscription immediately, while the transaction may still be
 * committing. The count starts at one, for the code that creates this object. Thread-safe.
 */
@NullMarked
final class Hold {
    /** The longest wait for a release, which is the same as that of {@link io.sinkron.lock.LockHandle#close}. */
    private static final Duration RELEASE_WAIT = Duration.ofSeconds(2);

    private final Supplier<CompletableFuture<Void>> release;
    private final AtomicInteger users = new AtomicInteger(1);
    private volatile Runnable beforeLeave = () -> {};

    Hold(Supplier<CompletableFuture<Void>> release) {
        this.release = release;
    }

    /** Adds a user. Returns false if the last one has left already. */
    boolean enter() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    /** Sets an action that runs before each user is removed. The action can keep the lock by adding another user. */
    void beforeEachLeave(Runnable step) {
        beforeLeave = step;
    }

    /** Removes a user. For the last one, the result completes when the lock is released. It never fails. */
    CompletableFuture<Void> leave() {
        beforeLeave.run();
        return users.decrementAndGet() == 0 ? release.get() : CompletableFuture.completedFuture(null);
    }

    /**
     * Waits for a release, so that the caller's next call finds the lock free. The wait is limited to two seconds, so
     * that an outage doesn't hold up the caller.
     */
    static Mono<Void> await(CompletableFuture<Void> release) {
        return release.isDone() ? Mono.empty() : Mono.fromFuture(release, true).timeout(RELEASE_WAIT, Mono.empty());
    }
}
