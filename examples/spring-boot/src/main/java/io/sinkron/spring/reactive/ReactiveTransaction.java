package io.sinkron.spring.reactive;

import io.sinkron.spring.support.LostLocks;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Tracks the locks and caches that one reactive transaction uses. It checks the locks before the commit. At the
 * transaction's end it <i>corrects</i> the caches: it writes the committed puts, and repeats the evictions. Only then
 * does it release the locks, so that their next holder finds no outdated entry. Thread-safe.
 */
@NullMarked
public final class ReactiveTransaction {
    /**
     * How long {@link #end} waits for the caches if one of the transaction's writes has failed or is still in progress.
     */
    private static final Duration OUTAGE_WAIT = Duration.ofMillis(500);

    private final boolean isReadOnly;
    private final long beganNanos;
    private final AtomicReference<@Nullable RuntimeException> failure;
    private final Scope scope = Scope.of(Scope.newId());
    private final Map<HeldLock, Hold> kept = new LinkedHashMap<>();
    private final Map<Object, Participant> participants = new LinkedHashMap<>();

    /**
     * Completes when the transaction's cache writes have ended. The corrections wait for it, because after a cancel a
     * write may still be in progress, and must not arrive after its correction.
     */
    private CompletableFuture<?> writes = CompletableFuture.completedFuture(null);

    private boolean hasReachedCommit;
    private boolean hasEnded;
    private boolean isRolledBack;

    /** Tracks and corrects the transaction's writes to one cache. The futures that its methods return never fail. */
    public interface Participant {
        /** Drops at least the values that were put since a time, because that work is undone. */
        void dropValues(long sinceNanos);

        /**
         * Finds out which keys others have changed since the transaction began. All participants do this before any of
         * them ends, so that none mistakes the transaction's own writes for such changes.
         */
        CompletableFuture<?> prepare(long beganNanos);

        /** Makes the evictions and puts that bring the cache in line with the transaction's outcome. */
        CompletableFuture<?> end();
    }

    ReactiveTransaction(boolean isReadOnly, long beganNanos, AtomicReference<@Nullable RuntimeException> failure) {
        this.isReadOnly = isReadOnly;
        this.beganNanos = beganNanos;
        this.failure = failure;
    }

    public boolean isReadOnly() {
        return isReadOnly;
    }

    /** Returns when the transaction began, or when Sinkron first saw it if its manager is not a bean. */
    public long beganNanos() {
        return beganNanos;
    }

    /** Returns a cache's participant; null if the transaction hasn't written that cache, or has ended. */
    public synchronized @Nullable Participant participant(Object cache) {
        return participants.get(cache);
    }

    Scope scope() {
        return scope;
    }

    /** Keeps the locks of the methods that enclose this transaction from being released before it ends. */
    void keepEnclosing(ContextView context) {
        HeldLock.all(context).filter(lock -> !lock.isWithin(scope)).forEach(lock -> keep(lock, lock.call()));
    }

    synchronized void keep(HeldLock lock, Hold hold) {
        // A cancel on another thread may have ended the transaction, and nothing would release the lock then.
        if (!hasEnded && !kept.containsKey(lock) && hold.enter()) {
            kept.put(lock, hold);
        }
    }

    /**
     * Records a cache write that has begun, by applying {@code change} to that cache's {@link Participant}. A write
     * that begins after the transaction's end is corrected separately, as soon as it has ended.
     */
    @SuppressWarnings("unchecked") // each cache has one class of participants
    public synchronized <P extends Participant> void note(
            Object cache, Supplier<P> first, CompletableFuture<?> write, Consumer<P> change) {

        if (!hasEnded) {
            writes = CompletableFuture.allOf(writes, write);
            change.accept((P) participants.computeIfAbsent(cache, absent -> first.get()));
        } else {
            P late = first.get();
            change.accept(late);
            if (isRolledBack) {
                late.dropValues(beganNanos);
            }
            var _ = correct(write, List.of(late));
        }
    }

    public synchronized boolean hasEnded() {
        return hasEnded;
    }

    synchronized void dropValues(long sinceNanos) {
        participants.values().forEach(cache -> cache.dropValues(sinceNanos));
    }

    /** Makes the commit fail with this exception after the transaction's end, if its manager is a bean. */
    public void fail(RuntimeException failed) {
        failure.set(failed);
    }

    /**
     * Whether this is a read-write transaction that holds a lock and is rolling back without having attempted a commit.
     * Call it only when the transaction is about to end.
     */
    synchronized boolean rollsBackUnderLock() {
        return !hasReachedCommit && !isReadOnly && !kept.isEmpty();
    }

    /**
     * Throws if one of the transaction's locks is lost, which prevents the commit. A read-only transaction isn't
     * checked.
     */
    synchronized void beforeCommit() {
        hasReachedCommit = true;
        if (!isReadOnly) {
            kept.keySet().forEach(lock -> LostLocks.check(lock.handle()));
            kept.keySet().forEach(HeldLock::committed);
        }
    }

    /**
     * Ends the transaction. The result completes when the caches are corrected, and the locks that have no other user
     * are released. Spring holds the database connection until then.
     *
     * <p>To free the connection during an outage, the wait is limited to {@link #OUTAGE_WAIT} if one of the
     * transaction's cache writes has failed or is unfinished. The work then continues in the background. If all writes
     * succeeded before the outage began, the wait lasts until a cache call times out.
     */
    synchronized CompletableFuture<Void> end(boolean hasCommitted) {
        hasEnded = true;
        isRolledBack = !hasCommitted;
        if (isRolledBack) {
            dropValues(beganNanos);
        }
        List<Participant> caches = List.copyOf(participants.values());
        List<Hold> locks = List.copyOf(kept.values());
        participants.clear();
        kept.clear();
        boolean areWritten = writes.isDone() && !writes.isCompletedExceptionally();
        CompletableFuture<Void> ended = correct(writes, caches)
                .handle((done, failure) -> locks)
                .thenCompose(held -> Hold.await(all(held, Hold::leave)).toFuture());
        return areWritten
                ? ended
                : Mono.fromFuture(ended, true)
                        .timeout(OUTAGE_WAIT, Mono.empty())
                        .toFuture();
    }

    /** Ends this transaction unless it has ended. Its outcome is unknown, so the caches evict what it has written. */
    synchronized void abandon() {
        if (!hasEnded) {
            var _ = end(false);
        }
    }

    private CompletableFuture<Void> correct(CompletableFuture<?> written, List<Participant> caches) {
        return written.handle((done, failure) -> true)
                .thenCompose(done -> all(caches, cache -> cache.prepare(beganNanos)))
                .thenCompose(prepared -> all(caches, Participant::end));
    }

    private static <T> CompletableFuture<Void> all(List<T> items, Function<T, CompletableFuture<?>> step) {
        return CompletableFuture.allOf(items.stream().map(step).toArray(CompletableFuture<?>[]::new));
    }
}
