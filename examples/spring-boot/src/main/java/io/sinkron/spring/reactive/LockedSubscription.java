package io.sinkron.spring.reactive;

import io.micrometer.observation.Observation;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.spring.support.Futures;
import io.sinkron.spring.support.LockSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * One subscription to the result of a {@code WithLock} method. It acquires the lock without blocking, calls the method,
 * and releases the lock after a completion, an error or a cancel.
 *
 * <p>Each subscription is a new lock owner, unless it runs within a method that holds the same lock, or within a
 * transaction. It then shares the owner of that {@link Scope}, and first acquires a second lock, its <i>turn</i>, which
 * excludes the scope's other calls for the same lock. Without the turn, those calls could hold the lock concurrently,
 * because a lock is re-entrant for its owner.
 *
 * <p>A transaction that begins within the method that holds the lock takes that method's turn as a whole, and keeps it
 * until it ends. Otherwise the next call could read before the commit. The calls within that transaction take its own
 * turn in addition. Thread-safe.
 */
@NullMarked
public final class LockedSubscription {
    private final LockService locks;
    private final ContextView context;
    private final @Nullable ReactiveTransaction transaction;
    private final Hold call = new Hold(this::release);

    /** The locks granted so far: the turns, if this call needs any, and then the method's own lock. */
    private final List<Hold> grants = new ArrayList<>(2);

    private boolean isReleased;
    private @Nullable CompletableFuture<Void> ended;

    private record Grant(LockHandle handle, Hold hold) {}

    private LockedSubscription(LockService locks, ContextView context, @Nullable ReactiveTransaction transaction) {
        this.locks = locks;
        this.context = context;
        this.transaction = transaction;
    }

    /**
     * Returns the reactive result for the caller of a locked method. The lock is requested, and the method called, only
     * when that result is subscribed to.
     *
     * @param waits creates the observation of a wait for the lock
     */
    public static Object result(
            Invocation method,
            Supplier<LockService> locks,
            Supplier<LockSet> requests,
            Function<LockSet, Observation> waits) {
        return Results.fromFlux(method.kind(), Flux.deferContextual(context -> {
            LockSet request = requests.get();
            if (request.names().isEmpty()) {
                return method.proceed();
            }
            return ReactiveTransactions.join()
                    .flatMapMany(transaction -> new LockedSubscription(locks.get(), context, transaction.orElse(null))
                            .run(request, method, waits.apply(request)));
        }));
    }

    private Flux<Object> run(LockSet request, Invocation method, Observation wait) {
        wait.parentObservation(context.getOrDefault(Results.OBSERVATION, null));
        Mono<Object> released = Mono.defer(() -> Hold.await(end())).then(Mono.empty());
        return Mono.using(wait::start, started -> acquire(request).doOnError(wait::error), Observation::stop)
                .flatMapMany(lock -> lock.run(method))
                .onErrorResume(failure -> released.then(Mono.error(failure)))
                .concatWith(released)
                .doFinally(signal -> {
                    var _ = end();
                });
    }

    /**
     * Acquires the locks that each enclosing method holds under that method's owner, and then all others in one request.
     */
    private Mono<HeldLock> acquire(LockSet request) {
        Mono<Optional<HeldLock>> outer = Mono.just(HeldLock.innermost(context));
        List<String> rest = new ArrayList<>(request.names());
        for (HeldLock enclosing : HeldLock.all(context).toList()) {
            List<String> held = rest.stream().filter(enclosing::holds).toList();
            rest.removeAll(held);
            outer = within(outer, request.names(held), enclosing);
        }
        return within(outer, request.names(rest), null).map(Optional::orElseThrow);
    }

    private Mono<Optional<HeldLock>> within(
            Mono<Optional<HeldLock>> outer, LockSet part, @Nullable HeldLock enclosing) {
        if (part.names().isEmpty()) {
            return outer;
        }
        Scope scope = enclosing != null ? enclosing.scope() : transaction != null ? transaction.scope() : null;
        LockSet own = part.owner(scope == null ? Scope.newId() : scope.owner());
        return outer.flatMap(earlier ->
                askInTurn(own, scope, enclosing).map(grant -> Optional.of(held(grant, own, earlier.orElse(null)))));
    }

    private Mono<Grant> askInTurn(LockSet own, @Nullable Scope scope, @Nullable HeldLock enclosing) {
        if (scope == null) {
            return ask(own, null);
        }
        if (enclosing == null || transaction == null || enclosing.isWithin(transaction.scope())) {
            return ask(scope.turn(own), null).flatMap(_ -> ask(own, null));
        }
        Scope inner = transaction.scope();
        return ask(scope.turn(own).owner(inner.owner()), null)
                .flatMap(outerTurn -> ask(inner.turn(own), null).flatMap(_ -> ask(own, outerTurn.hold())));
    }

    /**
     * Requests a lock. The grant is recorded for release before it is emitted, because Reactor drops a value that is
     * emitted during a cancel, and the lock would then never be released.
     *
     * @param along an earlier grant that must last as long as this one, if any
     */
    private Mono<Grant> ask(LockSet wanted, @Nullable Hold along) {
        return Mono.create(sink -> {
            List<LockRequest> requests = wanted.requests();
            CompletableFuture<LockHandle> asked =
                    requests.size() == 1 ? locks.lockAsync(requests.getFirst()) : locks.lockAllAsync(requests);
            sink.onCancel(() -> asked.cancel(false));
            var _ = asked.whenComplete((handle, failure) -> {
                if (failure != null) {
                    sink.error(Futures.cause(failure));
                    return;
                }
                Hold hold = along != null && along.enter()
                        ? new Hold(() -> CompletableFuture.allOf(handle.closeAsync(), along.leave()))
                        : new Hold(handle::closeAsync);
                if (note(hold)) {
                    sink.success(new Grant(handle, hold));
                } else {
                    var unusedRelease = hold.leave();
                }
            });
        });
    }

    private synchronized boolean note(Hold grant) {
        return !isReleased && grants.add(grant);
    }

    private HeldLock held(Grant grant, LockSet own, @Nullable HeldLock outer) {
        HeldLock lock = new HeldLock(
                grant.handle(),
                own.names(),
                own.owner(),
                call,
                transaction == null ? null : transaction.scope(),
                null,
                outer);
        if (transaction != null) {
            // The caller's transaction keeps the method's lock until it ends. It doesn't keep its own turn,
            // because its next locked call must acquire that.
            transaction.keep(lock, grant.hold());
        }
        return lock;
    }

    /** Ends this subscription's own use of the lock. Further calls only return the same future. */
    private synchronized CompletableFuture<Void> end() {
        if (ended == null) {
            ended = call.leave();
        }
        return ended;
    }

    private synchronized CompletableFuture<Void> release() {
        isReleased = true;
        return CompletableFuture.allOf(grants.stream().map(Hold::leave).toArray(CompletableFuture<?>[]::new));
    }
}
