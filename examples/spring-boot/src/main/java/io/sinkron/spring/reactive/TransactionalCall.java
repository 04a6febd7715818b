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
 * <p>Inside Spring's transaction advice, a new transaction can't be told from one that the call has joined. So this
 * class checks outside that advice whether the subscriber has a transaction, and passes the answer inward through
 * Reactor's context.
 */
@NullMarked
final class TransactionalCall {
    private enum Caller {
        IN_TRANSACTION,
        WITHOUT_TRANSACTION,
        /** The caller was not checked, because the method's result is neither a {@code Mono} nor a {@code Flux}. */
        UNKNOWN
    }

    /**
     * The entry that a call puts into Reactor's context. All calls use this class as the key, instead of one key each,
     * because some applications log every key of the context as a field.
     */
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

    /**
     * Runs the action from {@link #onCancel} when the outermost call terminates. This ends any transaction that Spring
     * has left suspended, which happens if an inner transaction is cancelled before it has begun.
     */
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
     * Marks Spring's transaction context as {@linkplain Suspensions shared} if several transactions may use it. That is
     * the case if this call has suspended a transaction. It is also the case if the call runs without a transaction,
     * because nested calls may then begin their own in the same context.
     *
     * <p>Both cases are derived from the propagation, because Spring reports a suspension only to the
     * {@code TransactionSynchronization} callbacks of the suspended transaction, and Sinkron may not have registered
     * one.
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
     * Returns the action for a cancel, which ends the transactions that were suspended within this call. The action
     * does nothing if the call has joined its caller's transaction, because Spring can still commit that transaction,
     * which must therefore keep its locks. The outermost call also runs the action when it terminates.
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
