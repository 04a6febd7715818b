package io.sinkron.spring.reactive;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.springframework.transaction.reactive.TransactionContext;

/**
 * The transactions that an inner one has suspended, for example with {@code REQUIRES_NEW}. They all share one
 * {@link TransactionContext}, which stores this object among its resources.
 *
 * <p>After a cancel, Spring rolls them back concurrently. Each then works with whatever connection and
 * {@code TransactionSynchronization} callbacks the context has at that moment, so a suspended transaction may never be
 * told of its end. Thread-safe.
 */
@NullMarked
final class Suspensions {
    private final List<ReactiveTransaction> suspended = new CopyOnWriteArrayList<>();

    private Suspensions() {}

    /** Returns the suspensions of a context, and thereby marks it as one that transactions may share. */
    static Suspensions of(TransactionContext springs) {
        synchronized (springs) {
            return (Suspensions) springs.getResources().computeIfAbsent(Suspensions.class, key -> new Suspensions());
        }
    }

    static boolean isShared(TransactionContext springs) {
        return find(springs).isPresent();
    }

    /**
     * Returns the action to run when a method is cancelled. Call this when the method's own transaction begins. The
     * action ends the transactions that were suspended within that method, because none of them can commit any more.
     */
    static Runnable onCancel(TransactionContext springs) {
        int outside = find(springs).map(found -> found.suspended.size()).orElse(0);
        return () -> find(springs)
                .ifPresent(found -> found.suspended.stream().skip(outside).forEach(ReactiveTransaction::abandon));
    }

    private static Optional<Suspensions> find(TransactionContext springs) {
        synchronized (springs) {
            return Optional.ofNullable((Suspensions) springs.getResources().get(Suspensions.class));
        }
    }

    void suspend(ReactiveTransaction transaction) {
        suspended.add(transaction);
    }

    void resume(ReactiveTransaction transaction) {
        suspended.remove(transaction);
    }
}
