package io.sinkron.spring.cache;

import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.StaticMethodMatcherPointcut;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * One call of a cached method that returns a future or a reactive type, or suspends. Spring writes and evicts on the
 * thread that completes the result, which may be an event loop. So the cache only begins these steps, and the result
 * reaches the caller when they have ended. Thread-safe.
 */
@NullMarked
public final class AsyncCacheCall {
    private static final boolean HAS_REACTOR =
            ClassUtils.isPresent("reactor.core.publisher.Mono", AsyncCacheCall.class.getClassLoader());
    private static final ThreadLocal<@Nullable AsyncCacheCall> CURRENT = new ThreadLocal<>();

    private final Method method;
    private CompletableFuture<?> steps = CompletableFuture.completedFuture(null);

    private AsyncCacheCall(Method method) {
        this.method = method;
    }

    /** Returns the advisor, which must run outside of Spring's own for caches. */
    public static Advisor advisor(int order) {
        CacheOperationSource operations = new AnnotationCacheOperationSource(false);
        StaticMethodMatcherPointcut pointcut = new StaticMethodMatcherPointcut() {
            @Override
            public boolean matches(Method method, Class<?> beanClass) {
                return isAsync(method) && operations.hasCacheOperations(method, beanClass);
            }
        };
        DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(pointcut, (MethodInterceptor) AsyncCacheCall::run);
        advisor.setOrder(order);
        return advisor;
    }

    private static boolean isAsync(Method method) {
        Class<?> result = method.getReturnType();
        return result == CompletableFuture.class
                || result == CompletionStage.class
                || KotlinDetector.isSuspendingFunction(method)
                || (HAS_REACTOR && ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null);
    }

    /** Returns the call whose caches Spring is resolving on this thread; null for a blocking method within it. */
    static @Nullable AsyncCacheCall current(Method method) {
        AsyncCacheCall call = CURRENT.get();
        return call != null && call.method.getName().equals(method.getName()) && isAsync(method) ? call : null;
    }

    /** Returns whether Reactor forbids this thread to block. */
    static boolean isOnEventLoop() {
        return HAS_REACTOR && Reactive.isOnEventLoop();
    }

    /** Adds a step that has begun. Its failure becomes the call's. */
    synchronized void add(CompletableFuture<?> step) {
        steps = CompletableFuture.allOf(steps, step);
    }

    /** Completes when the steps so far have ended. */
    synchronized CompletableFuture<?> steps() {
        return steps;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the method's caller gets the future
    private static @Nullable Object run(MethodInvocation invocation) throws Throwable {
        AsyncCacheCall call = new AsyncCacheCall(invocation.getMethod());
        AsyncCacheCall outer = CURRENT.get();
        CURRENT.set(call);
        Object result;
        try {
            result = invocation.proceed();
        } finally {
            CURRENT.set(outer);
        }
        if (result instanceof CompletableFuture<?> future && !KotlinDetector.isSuspendingFunction(call.method)) {
            return future.thenCompose(value -> call.steps().thenApply(done -> value));
        }
        return result != null && HAS_REACTOR ? Reactive.delay(result, call::steps) : result;
    }

    /** Loaded only beside Reactor. */
    private static final class Reactive {
        static boolean isOnEventLoop() {
            return Schedulers.isInNonBlockingThread();
        }

        /** The steps so far also delay the subscription, so a mark or an early eviction precedes the method's work. */
        static Object delay(Object result, Supplier<CompletableFuture<?>> steps) {
            ReactiveAdapter adapter =
                    ReactiveAdapterRegistry.getSharedInstance().getAdapter(result.getClass());
            if (adapter == null) {
                return result;
            }
            Mono<Object> ended =
                    Mono.defer(() -> Mono.fromFuture(steps.get(), true)).then(Mono.empty());
            Flux<Object> delayed = Flux.concat(ended, adapter.toPublisher(result), ended);
            return adapter.fromPublisher(adapter.isMultiValue() ? delayed : delayed.singleOrEmpty());
        }
    }
}
