package io.sinkron.spring.reactive;

import io.micrometer.observation.Observation;
import io.sinkron.lock.LockHandle;
import io.sinkron.runtime.Interrupter;
import io.sinkron.runtime.SystemPlatform;
import io.sinkron.runtime.Waits;
import io.sinkron.spring.support.Futures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.FluxSink;

/**
 * One subscription to the result of a {@code RunOnce} method. Locking, retrying and reporting a job are done by
 * blocking code, so the subscription runs that code on a dedicated thread, which a cancel interrupts. In each attempt,
 * that thread calls the method and waits for its result.
 */
@NullMarked
public final class JobSubscription {
    private final Invocation method;
    private final FluxSink<Object> sink;
    private final @Nullable Scope callersTransaction;
    private final String owner = Scope.newId();
    private @Nullable Interrupter interrupter;

    /** The blocking part of one call of a job. */
    public interface Call {
        void run() throws Throwable;
    }

    private JobSubscription(Invocation method, FluxSink<Object> sink, @Nullable Scope callersTransaction) {
        this.method = method;
        this.sink = sink;
        this.callersTransaction = callersTransaction;
    }

    /**
     * Returns the reactive result that the caller of a job's method gets. It emits no values, and runs the job for each
     * subscription.
     *
     * @param calls prepares the call of each subscription, on the subscriber's thread
     */
    public static Object result(Invocation method, String job, Function<JobSubscription, Call> calls) {
        return Results.fromFlux(
                method.kind(),
                ReactiveTransactions.join()
                        .flatMapMany(transaction -> Flux.create(sink -> {
                            JobSubscription subscription = new JobSubscription(
                                    method,
                                    sink,
                                    transaction.map(ReactiveTransaction::scope).orElse(null));
                            subscription.start(job, calls.apply(subscription));
                        })));
    }

    private void start(String job, Call call) {
        Thread thread = new Thread(() -> run(call), "sinkron-job-" + job);
        thread.setDaemon(true);
        interrupter = new Interrupter(SystemPlatform.shared(), thread);
        sink.onCancel(interrupter::interrupt);
        SystemPlatform.shared().start(thread);
    }

    private void run(Call call) {
        try {
            call.run();
            sink.complete();
        } catch (Throwable failed) {
            // After a cancel, no subscriber would receive the error, and Reactor would log it as dropped.
            if (!sink.isCancelled()) {
                sink.error(failed);
            }
        }
    }

    /**
     * Returns the owner of the job's lock. A reactive method within the job uses the same owner if it requests the same
     * lock.
     */
    public String owner() {
        return owner;
    }

    /** Whether the subscriber is itself within a reactive job or a reactive locked method. */
    public boolean isNested() {
        return HeldLock.innermost(sink.contextView()).isPresent();
    }

    /** Whether the subscriber has cancelled the job. */
    public boolean isCancelled() {
        return sink.isCancelled();
    }

    /** Returns the Micrometer observation in the subscriber's context, or null if there is none. */
    public @Nullable Observation parent() {
        return sink.contextView().getOrDefault(Results.OBSERVATION, null);
    }

    /**
     * Calls the method, and waits for its result and for the transactions within it.
     *
     * @param nested decorates the handles of the locked methods that the job calls
     * @throws InterruptedException after a cancel
     */
    public void attempt(LockHandle lock, UnaryOperator<LockHandle> nested, Observation observation) throws Throwable {
        if (takeCancel()) {
            throw cancelled();
        }
        CompletableFuture<Void> idle = new CompletableFuture<>();
        Hold call = new Hold(() -> {
            idle.complete(null);
            return idle;
        });
        lock.onLost(() -> idle.complete(null));
        HeldLock outer = HeldLock.innermost(sink.contextView()).orElse(null);
        HeldLock held = new HeldLock(lock, List.of(lock.name()), owner, call, callersTransaction, nested, outer);
        try {
            CompletableFuture<Void> result = held.run(method)
                    .contextWrite(context -> context.putAll(sink.contextView()).put(Results.OBSERVATION, observation))
                    .then()
                    .toFuture();
            if (takeCancel()) {
                // Restore the cancel's interrupt, which the method's body may have cleared while it ran on this thread.
                Thread.currentThread().interrupt();
            }
            Futures.await(result);
        } catch (InterruptedException interrupted) {
            throw sink.isCancelled() ? cancelled() : interrupted;
        } finally {
            // Wait until the lock is unused or lost, because after a cancel a transaction may still be ending.
            Waits.join(call.leave().thenCompose(none -> idle));
            takeCancel();
        }
    }

    /**
     * Returns whether the job is cancelled. If so, it also stops further interrupts, so that none disturbs the calls
     * that hand the job over to another instance.
     */
    private boolean takeCancel() {
        boolean isCancelled = sink.isCancelled();
        if (isCancelled && interrupter != null) {
            interrupter.end();
        }
        return isCancelled;
    }

    private static InterruptedException cancelled() {
        return new InterruptedException("the reactive job's subscription was cancelled");
    }
}
