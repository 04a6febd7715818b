package io.sinkron.spring.reactive;

import static org.springframework.transaction.TransactionDefinition.PROPAGATION_MANDATORY;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_SUPPORTS;

import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * One call of a reactive {@code @Transactional} method, and how it relates to the transaction of its subscriber.
 *
 * <p>Within Spring's advice, a new transaction looks like a joined one. So the subscriber is examined outside that
 * advice, and the answer travels in Reactor's context.
 */
@NullMarked
final class TransactionalCall {
    private enum Caller {
        IN_TRANSACTION,
        WITHOUT_TRANSACTION,
        /** The result is not one of Reactor's types. */
        UNKNOWN
    }

    /** All calls share one key, because some applications log each key of the context as a field. */
    private record Note(TransactionalCall call, Caller caller) {}

    private volatile boolean isBlocking;

    /** Notes that the method's transaction manager is not reactive, so that its result must stay as it is. */
    void markBlocking() {
        isBlocking = true;
    }

    /** Wraps what Spring's advice has returned, so that each subscription notes whether it is in a transaction. */
    @Nullable
    Object observe(@Nullable Object result) {
        if (isBlocking) {
            return result;
        } else if (result instanceof Mono<?> one) {
            return one.contextWrite(this::noteCaller);
        }
        return result instanceof Flux<?> many ? many.contextWrite(this::noteCaller) : result;
    }

    private Context noteCaller(Context context) {
        boolean isInTransaction = springs(context)
                .filter(TransactionContext::isActualTransactionActive)
                .isPresent();
        return context.put(
                Note.class, new Note(this, isInTransaction ? Caller.IN_TRANSACTION : Caller.WITHOUT_TRANSACTION));
    }

    /**
     * Marks Spring's context as shared if this call has suspended a transaction, or runs without one and may itself be
     * suspended. No synchronization of the starter need be there to see that.
     */
    Mono<?> markIfShared(int propagation) {
        return Mono.deferContextual(context -> {
            boolean isShared = switch (propagation) {
                case PROPAGATION_REQUIRED, PROPAGATION_MANDATORY, PROPAGATION_NESTED -> false;
                case PROPAGATION_SUPPORTS -> caller(context) != Caller.IN_TRANSACTION;
                case PROPAGATION_REQUIRES_NEW -> caller(context) != Caller.WITHOUT_TRANSACTION;
                default -> true;
            };
            return isShared ? Mono.justOrEmpty(springs(context).map(Suspensions::of)) : Mono.empty();
        });
    }

    /**
     * Returns the step for a cancel. It does nothing if the call has joined a transaction, because Spring can still
     * commit that one, which must therefore keep its locks.
     */
    Runnable onCancel(ContextView context, int propagation) {
        boolean isOwner = propagation == PROPAGATION_REQUIRES_NEW || caller(context) == Caller.WITHOUT_TRANSACTION;
        return springs(context)
                .filter(found -> isOwner)
                .map(Suspensions::onCancel)
                .orElse(() -> {});
    }

    private Caller caller(ContextView context) {
        return context.<Note>getOrEmpty(Note.class)
                .filter(note -> note.call().equals(this))
                .map(Note::caller)
                .orElse(Caller.UNKNOWN);
    }

    private static Optional<TransactionContext> springs(ContextView context) {
        return context.getOrEmpty(TransactionContext.class);
    }
}
