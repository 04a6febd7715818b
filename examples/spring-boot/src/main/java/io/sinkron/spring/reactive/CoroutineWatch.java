package io.sinkron.spring.reactive;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import kotlin.Unit;
import kotlin.coroutines.AbstractCoroutineContextElement;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlinx.coroutines.Job;
import kotlinx.coroutines.ThreadContextElement;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.publisher.Flux;

/**
 * Keeps the lock of a suspending function or a {@code Flow} after a cancel, until its coroutines have ended.
 *
 * <p>A cancel ends Reactor's subscription immediately, while the coroutines may still be running. Spring doesn't expose
 * the function's Kotlin {@code Job}, and starts each proxied function within it as a further job without a parent. This
 * class is an element of the coroutine context that all these jobs inherit, so Kotlin calls it whenever one of them
 * starts. It waits for the first job, which is the function's body, and for every job that was cancelled. A coroutine
 * that was launched in another scope isn't cancelled, and so doesn't keep the lock. This class is loaded only if Kotlin
 * is present. Thread-safe.
 */
@NullMarked
final class CoroutineWatch extends AbstractCoroutineContextElement implements ThreadContextElement<Unit> {
    private final Hold call;
    private final AtomicReference<@Nullable Job> body = new AtomicReference<>();
    private final Set<Job> running = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean hasLeft = new AtomicBoolean();

    /**
     * Wraps the caller's continuation to add elements to its context. Spring uses that context for the function's
     * coroutine, which therefore inherits the elements.
     */
    private record Caller(Continuation<Object> original, CoroutineContext added) implements Continuation<Object> {
        @Override
        public CoroutineContext getContext() {
            return original.getContext().plus(added);
        }

        @Override
        public void resumeWith(Object result) {
            original.resumeWith(result);
        }
    }

    private CoroutineWatch(Hold call) {
        // A coroutine context holds one element per key. Give each watch its own key, so that the watch of an inner
        // lock doesn't replace that of an outer lock.
        super(new CoroutineContext.Key<CoroutineWatch>() {});
        this.call = call;
    }

    /**
     * Calls the method, and keeps the lock until its coroutines have ended. The result needs exactly one subscriber.
     */
    static Flux<Object> proceed(Invocation method, Hold call) {
        return call.enter() ? new CoroutineWatch(call).watch(method) : Flux.empty();
    }

    private Flux<Object> watch(Invocation method) {
        Flux<Object> result = new Invocation(method.call(), method.kind(), copy -> invoke(method, copy)).proceed();
        // Don't give up the lock before subscribe() has returned. An unconfined coroutine starts within that call, and
        // may already have passed its check for a cancel before this watch sees its job.
        CompletableFuture<Boolean> subscribed = new CompletableFuture<>();
        Flux<Object> watched = result.contextWrite(context -> Flows.inherit(context, this))
                .doOnCancel(() -> call.beforeEachLeave(this::keepForNextJob))
                .doOnTerminate(this::leave)
                .doFinally(signal -> {
                    var _ = subscribed.thenRun(this::leave);
                });
        return Flux.from(subscriber -> {
            try {
                watched.subscribe(subscriber);
            } finally {
                subscribed.complete(true);
            }
        });
    }

    @SuppressWarnings("unchecked") // the last argument of every suspending function
    private @Nullable Object invoke(Invocation method, MethodInvocation copy) throws Throwable {
        if (method.kind() == ResultKind.FLOW) {
            Object flow = method.proceeding().invoke(copy);
            return flow == null ? null : Flows.inheriting(flow);
        }
        Object[] arguments = copy.getArguments().clone();
        int last = arguments.length - 1;
        arguments[last] = new Caller((Continuation<Object>) arguments[last], this);
        ((ProxyMethodInvocation) copy).setArguments(arguments);
        return method.proceeding().invoke(copy);
    }

    /**
     * Looks for an unfinished job that is the function's body or was cancelled, and keeps the lock until that job ends.
     * After a cancel, this runs at every {@link Hold#leave}, because more cancelled jobs can appear later: a
     * {@code finally} block may start and cancel jobs, and a flow within a transaction receives the cancel only when it
     * first suspends.
     */
    private void keepForNextJob() {
        Stream.concat(Stream.ofNullable(body.get()), running.stream().filter(Job::isCancelled))
                .filter(job -> !job.isCompleted())
                .findFirst()
                .filter(job -> call.enter())
                .ifPresent(job -> atEnd(job, () -> {
                    var _ = call.leave();
                }));
    }

    private void leave() {
        if (!hasLeft.getAndSet(true)) {
            var _ = call.leave();
        }
    }

    private static void atEnd(Job job, Runnable step) {
        job.invokeOnCompletion(cause -> {
            step.run();
            return Unit.INSTANCE;
        });
    }

    /** Kotlin calls this each time that a coroutine starts or resumes. */
    @Override
    public Unit updateThreadContext(CoroutineContext context) {
        Job job = context.get(Job.Key);
        if (job != null && running.add(job)) {
            body.compareAndSet(null, job);
            atEnd(job, () -> running.remove(job));
        }
        return Unit.INSTANCE;
    }

    @Override
    public void restoreThreadContext(CoroutineContext context, Unit nothing) {}
}
