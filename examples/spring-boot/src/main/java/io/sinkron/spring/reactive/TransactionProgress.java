package io.sinkron.spring.reactive;

import static org.springframework.transaction.reactive.TransactionSynchronization.STATUS_COMMITTED;

import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.support.ResourceHolder;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Flux;

/**
 * Tracks whether one of Spring's reactive transactions is committing or rolling back. It observes the transaction's
 * status object, because Spring can report a wrong outcome to a <em>synchronization</em> (a
 * {@code TransactionSynchronization} callback that is registered with the transaction).
 *
 * <p>After the cancel of an inner {@code REQUIRES_NEW} call, the outer transaction continues while the inner one rolls
 * back. Each reports its end to the synchronizations that their shared context has at that moment. So a synchronization
 * may hear of another transaction's end, or of none.
 *
 * <p>A listener of the manager sees each status, including those of a {@code TransactionalOperator}, but can't see the
 * {@link TransactionContext}. The connection's {@link ResourceHolder} links the two, because it is both a resource of
 * the context and a field of the manager's private transaction object. Thread-safe.
 */
@NullMarked
final class TransactionProgress {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final long UNKNOWN = 0;
    private static final AtomicLong COUNT = new AtomicLong();

    /** The progress of all transactions. Each is registered under its status object and under its resource holder. */
    private static final Map<Object, TransactionProgress> ALL = Collections.synchronizedMap(new WeakHashMap<>());

    private final long number = COUNT.incrementAndGet();
    private final WeakReference<TransactionExecution> status;

    /** The {@link #number} of the outermost transaction in the same context, or {@link #UNKNOWN}. */
    private final long outermost;

    /** When the transaction began. For a savepoint, that is the start of the transaction that it belongs to. */
    private final long beganNanos;

    /** What the commit must throw once the transaction has ended. A savepoint shares it with its transaction. */
    final AtomicReference<@Nullable RuntimeException> failure;

    private volatile @Nullable ReactiveTransaction followed;
    private volatile boolean isCommitting;
    private volatile boolean isRollingBack;

    private TransactionProgress(GenericReactiveTransaction status) {
        this.status = new WeakReference<>(status);
        // Find the outer transaction through its resource holder. An inner transaction has either suspended that
        // holder, or shares it if it is only a savepoint. No holder is found if the outer transaction belongs to
        // another manager, or if this one begins within a method with the propagation NOT_SUPPORTED.
        Object suspended = status.getSuspendedResources();
        TransactionProgress outer = holders(suspended == null ? status.getTransaction() : suspended).stream()
                .map(ALL::get)
                .filter(Objects::nonNull)
                .findAny()
                .orElse(null);
        this.outermost = outer != null ? outer.outermost : suspended == null ? number : UNKNOWN;
        this.beganNanos = outer != null && suspended == null ? outer.beganNanos : System.nanoTime();
        this.failure = outer != null && suspended == null ? outer.failure : new AtomicReference<>();
    }

    long beganNanos() {
        return beganNanos;
    }

    private static List<ResourceHolder> holders(Object owner) {
        List<ResourceHolder> holders = new ArrayList<>();
        ReflectionUtils.doWithFields(owner.getClass(), field -> {
            if (field.trySetAccessible() && field.get(owner) instanceof ResourceHolder holder) {
                holders.add(holder);
            }
        });
        return holders;
    }

    static TransactionExecutionListener listener() {
        return new Listener();
    }

    /**
     * Returns the progress of a context's innermost transaction; null if its manager is not a bean, or if the
     * transaction has no resource holder.
     */
    static @Nullable TransactionProgress of(TransactionContext springs) {
        return Stream.of(springs.getResources().values().toArray())
                .map(ALL::get)
                .filter(Objects::nonNull)
                .max(Comparator.comparingLong(progress -> progress.number))
                .orElse(null);
    }

    /**
     * Starts to watch a transaction that is being suspended, because its synchronization may never be called. The
     * {@link Listener} takes over the synchronization's work: it checks the locks before the commit, and ends
     * {@code transaction} after the commit or rollback.
     *
     * <p>Spring skips its listeners too if it finds the context empty, and may then never complete the transaction. So
     * this method also polls the status object, and ends {@code transaction} once the status is completed or has been
     * garbage collected. In both cases, no commit can follow.
     */
    synchronized void follow(ReactiveTransaction transaction) {
        if (followed == null) {
            followed = transaction;
            var _ = Flux.interval(POLL_INTERVAL)
                    .any(tick -> transaction.hasEnded() || isOver())
                    .subscribe(over -> transaction.abandon());
        }
    }

    private boolean isOver() {
        TransactionExecution present = status.get();
        return present == null || present.isCompleted();
    }

    boolean isRollingBack() {
        return isRollingBack;
    }

    /**
     * Returns whether to ignore an outcome that Spring has reported to a synchronization. The outcome may be that of a
     * cancelled inner transaction, and must not end this transaction while it can still commit.
     *
     * @param transaction the transaction whose synchronization was called. The result is false unless it is the one
     *     passed to {@link #follow}. It may be another one, because a transaction whose manager is not a bean uses the
     *     progress object of the enclosing transaction
     */
    boolean doubts(ReactiveTransaction transaction, int outcome) {
        return transaction.equals(followed)
                && !isRollingBack
                && !(isCommitting && (outcome == STATUS_COMMITTED || !isLaterOneRollingBack()));
    }

    /**
     * Whether a transaction that began later, and may share this one's context, is rolling back. If none is, a failure
     * reported to the synchronization means that this transaction's own commit has failed, even though the
     * {@link Listener} hasn't been notified yet.
     */
    private boolean isLaterOneRollingBack() {
        return Stream.of(ALL.values().toArray(new TransactionProgress[0]))
                .filter(other -> other.outermost == outermost || other.outermost == UNKNOWN || outermost == UNKNOWN)
                .anyMatch(other -> other.number > number && other.isRollingBack && !other.isOver());
    }

    private static final class Listener implements TransactionExecutionListener {
        @Override
        public void afterBegin(TransactionExecution status, @Nullable Throwable failure) {
            if (failure == null && status instanceof GenericReactiveTransaction begun) {
                TransactionProgress progress = new TransactionProgress(begun);
                ALL.put(status, progress);
                holders(begun.getTransaction()).forEach(holder -> ALL.put(holder, progress));
            }
        }

        @Override
        public void beforeCommit(TransactionExecution status) {
            TransactionProgress progress = ALL.get(status);
            if (progress != null) {
                Optional.ofNullable(progress.followed).ifPresent(ReactiveTransaction::beforeCommit);
                progress.isCommitting = true;
            }
        }

        @Override
        public void beforeRollback(TransactionExecution status) {
            TransactionProgress progress = ALL.get(status);
            if (progress != null) {
                progress.isRollingBack = true;
            }
        }

        @Override
        public void afterCommit(TransactionExecution status, @Nullable Throwable failure) {
            TransactionProgress progress = ALL.get(status);
            afterRollback(status, failure);
            // Spring passes on no failure of a synchronization's work after the commit.
            RuntimeException failed = progress == null ? null : progress.failure.get();
            if (failed != null) {
                throw failed;
            }
        }

        @Override
        public void afterRollback(TransactionExecution status, @Nullable Throwable failure) {
            Optional.ofNullable(ALL.remove(status))
                    .map(progress -> progress.followed)
                    .ifPresent(ReactiveTransaction::abandon);
        }
    }
}
