package io.sinkron.spring.reactive;

import static org.springframework.transaction.TransactionDefinition.PROPAGATION_MANDATORY;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_SUPPORTS;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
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
    private record Note(TransactionalCall call, Caller caller, AtomicReference<Runnable> atEnd) {}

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
            return Mono.deferContextual(context -> one.doOnTerminate(() -> end(context)))
                    .contextWrite(this::noteCaller);
        }
        return result instanceof Flux<?> many
                ? Flux.deferContextual(context -> many.doOnTerminate(() -> end(context)))
                        .contextWrite(this::noteCaller)
                : result;
    }

    /** Spring's advice has ended. It abandons a transaction whose inner one was cancelled before it had begun. */
    private static void end(ContextView context) {
        if (springs(context).isEmpty()) {
            Objects.requireNonNull(context.get(Note.class).atEnd().get()).run();
        }
    }

    private Context noteCaller(Context context) {
        boolean isInTransaction = springs(context)
                .filter(TransactionContext::isActualTransactionActive)
                .isPresent();
        return context.put(
                Note.class,
                new Note(
                        this,
                        isInTransaction ? Caller.IN_TRANSACTION : Caller.WITHOUT_TRANSACTION,
                        new AtomicReference<>(() -> {})));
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
     * commit that one, which must therefore keep its locks. The outermost call also makes this step when it ends.
     */
    Runnable onCancel(ContextView context, int propagation) {
        boolean isOwner = propagation == PROPAGATION_REQUIRES_NEW || caller(context) == Caller.WITHOUT_TRANSACTION;
        Runnable step = springs(context)
                .filter(found -> isOwner)
                .map(Suspensions::onCancel)
                .orElse(() -> {});
        note(context).ifPresent(note -> note.atEnd().set(step));
        return step;
    }

    private Caller caller(ContextView context) {
        return note(context).map(Note::caller).orElse(Caller.UNKNOWN);
    }

    private Optional<Note> note(ContextView context) {
        return context.<Note>getOrEmpty(Note.class).filter(note -> note.call().equals(this));
    }

    private static Optional<TransactionContext> springs(ContextView context) {
        return context.getOrEmpty(TransactionContext.class);
    }
}
