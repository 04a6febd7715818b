package io.sinkron.spring.reactive;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/**
 * Counts the users of a lock, and releases it after the last one. A cancel ends a subscription immediately, while a
 * transaction within it may still be committing, so both are users. Its creator is the first user. Thread-safe.
 */
@NullMarked
final class Hold {
    /** As long as {@link io.sinkron.lock.LockHandle#close} waits. */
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

    /** Sets a step that runs before each user leaves, and so can still add another. */
    void beforeEachLeave(Runnable step) {
        beforeLeave = step;
    }

    /** Removes a user. For the last one, the result completes when the lock is released. It never fails. */
    CompletableFuture<Void> leave() {
        beforeLeave.run();
        return users.decrementAndGet() == 0 ? release.get() : CompletableFuture.completedFuture(null);
    }

    /** Waits for a release, so that the caller's next call finds the lock free. It doesn't wait through an outage. */
    static Mono<Void> await(CompletableFuture<Void> release) {
        return release.isDone() ? Mono.empty() : Mono.fromFuture(release, true).timeout(RELEASE_WAIT, Mono.empty());
    }
}
