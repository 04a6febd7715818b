package io.sinkron.spring;

import io.sinkron.lock.LockHandle;
import io.sinkron.spring.reactive.HeldLock;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/**
 * The lock of a {@link WithLock} or {@link RunOnce} method that returns a {@code Mono}, a {@code Flux} or a
 * {@code Flow}, or that suspends. Such a method moves between threads, so its lock travels in Reactor's context, where
 * {@link CurrentLock} can't see it.
 *
 * <pre>
 * &#64;WithLock("'account/' + #p0")
 * public Mono&lt;Void&gt; credit(String account, long cents) {
 *     return ReactiveCurrentLock.get().flatMap(lock -&gt; ledger.book(account, cents, lock.fencingToken()));
 * }
 * </pre>
 *
 * A coroutine calls {@code ReactiveCurrentLock.get().awaitSingle()}. This class needs Reactor.
 */
@NullMarked
public final class ReactiveCurrentLock {
    private ReactiveCurrentLock() {}

    /**
     * Returns the lock of the innermost reactive or suspending {@link WithLock} or {@link RunOnce} method. Don't close
     * the lock. The {@code Mono} must become part of the method's result: a separate {@code subscribe()} or
     * {@code block()} has no context.
     *
     * @return the lock; fails with {@link IllegalStateException} if no such method encloses the subscriber
     */
    public static Mono<LockHandle> get() {
        return Mono.deferContextual(context -> Mono.just(HeldLock.innermost(context)
                .orElseThrow(() -> new IllegalStateException(
                        "No reactive or suspending @WithLock or @RunOnce method holds a lock for this subscriber."
                                + " Call the method through its bean, and make this Mono part of its result."
                                + " A blocking method uses CurrentLock.get()"))
                .handle()));
    }
}
