package io.sinkron.spring.reactive;

import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.jspecify.annotations.NullMarked;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/** How a method reports the end of its work. Loads no class of Reactor or Kotlin. */
@NullMarked
public enum ResultKind {
    /**
     * The method is synchronous, has an asynchronous result that Sinkron's annotations don't support, or needs a Kotlin
     * library that is missing.
     */
    OTHER,
    FUTURE,
    MONO,
    FLUX,
    FLOW,
    SUSPENDING;

    static final String FLOW_CLASS = "kotlinx.coroutines.flow.Flow";

    /** Spring needs kotlinx-coroutines-reactor to convert between coroutines and Reactor. */
    private static final boolean HAS_BRIDGE =
            ClassUtils.isPresent("kotlinx.coroutines.reactor.MonoKt", ResultKind.class.getClassLoader());

    /** Returns the kind of a method. */
    public static ResultKind of(Method method) {
        if (KotlinDetector.isSuspendingFunction(method)) {
            return canCallSuspending() && !isAsynchronous(declaredType(method)) ? SUSPENDING : OTHER;
        }
        Class<?> type = method.getReturnType();
        return switch (type.getName()) {
            case "reactor.core.publisher.Mono" -> MONO;
            case "reactor.core.publisher.Flux" -> FLUX;
            case FLOW_CLASS -> HAS_BRIDGE ? FLOW : OTHER;
            default -> type == CompletableFuture.class || type == CompletionStage.class ? FUTURE : OTHER;
        };
    }

    /**
     * Returns the kind of an annotated method.
     *
     * @throws IllegalArgumentException if the method suspends and also has an asynchronous result, or if it lacks the
     *     Kotlin libraries that are needed to call it
     */
    public static ResultKind checked(Method method) {
        Assert.isTrue(
                HAS_BRIDGE || !method.getReturnType().getName().equals(FLOW_CLASS),
                "a Flow needs kotlinx-coroutines-reactor; add this library");
        ResultKind kind = of(method);
        Assert.isTrue(
                kind == SUSPENDING || !KotlinDetector.isSuspendingFunction(method),
                canCallSuspending()
                        ? "the function suspends and also has an asynchronous result; remove suspend, or await the result"
                        : "suspending functions need kotlinx-coroutines-reactor and kotlin-reflect; add these libraries");
        return kind;
    }

    private static boolean canCallSuspending() {
        return HAS_BRIDGE && KotlinDetector.isKotlinReflectPresent();
    }

    /** Whether this is a future or a reactive type, whose work may end after the method has returned. */
    public static boolean isAsynchronous(Class<?> type) {
        return Future.class.isAssignableFrom(type)
                || CompletionStage.class.isAssignableFrom(type)
                || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
    }

    /** Returns the type of the result as the source declares it, which is void for Kotlin's {@code Unit}. */
    public static Class<?> declaredType(Method method) {
        return new MethodParameter(method, -1).getParameterType();
    }

    /** Returns the number of parameters that the source declares, without a suspending function's continuation. */
    public static int declaredParameters(Method method) {
        return method.getParameterCount() - (KotlinDetector.isSuspendingFunction(method) ? 1 : 0);
    }

    /** Whether this is {@link #MONO}, {@link #FLUX}, {@link #FLOW} or {@link #SUSPENDING}. */
    public boolean isReactive() {
        return this != OTHER && this != FUTURE;
    }
}
