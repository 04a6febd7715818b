package io.sinkron.spring.reactive;

import io.micrometer.observation.Observation;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.core.CoroutinesUtils;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.util.context.Context;

/** Converts the results of reactive methods to a {@link Flux} and back. */
@NullMarked
public final class Results {
    /** The key under which Micrometer and Spring look for the current observation in Reactor's context. */
    static final String OBSERVATION = "micrometer.observation";

    private Results() {}

    /**
     * Calls a reactive method, subscribes to its result, and drops the values.
     *
     * @param arguments the method's arguments, without the continuation of a suspending function
     * @return a future that completes when the result does; cancelling it cancels the subscription
     */
    public static CompletableFuture<?> subscribe(
            Method method, Object bean, @Nullable Object[] arguments, ResultKind kind, Observation observation)
            throws ReflectiveOperationException {
        Object result = kind == ResultKind.SUSPENDING
                ? CoroutinesUtils.invokeSuspendingFunction(method, bean, arguments)
                : method.invoke(bean, arguments);
        return toFlux(method, result)
                .contextWrite(Context.of(OBSERVATION, observation))
                .then()
                .toFuture();
    }

    static Flux<Object> toFlux(Method method, @Nullable Object result) {
        Objects.requireNonNull(
                result,
                () -> ClassUtils.getQualifiedMethodName(method) + " has returned null instead of a "
                        + method.getReturnType().getSimpleName());
        return Flux.from(adapter(result.getClass()).toPublisher(result));
    }

    /**
     * Converts a flux to the type that advice must return for this kind of method. For a suspending function that is a
     * {@code Mono}, which Spring's proxy awaits.
     */
    static Object fromFlux(ResultKind kind, Flux<Object> result) {
        return switch (kind) {
            case FLUX -> result;
            case FLOW ->
                adapter(ClassUtils.resolveClassName(ResultKind.FLOW_CLASS, Results.class.getClassLoader()))
                        .fromPublisher(result);
            case MONO, SUSPENDING -> result.singleOrEmpty();
            case OTHER, FUTURE ->
                throw new IllegalArgumentException("Internal error: the result kind " + kind + " is not reactive");
        };
    }

    private static ReactiveAdapter adapter(Class<?> type) {
        return Objects.requireNonNull(
                ReactiveAdapterRegistry.getSharedInstance().getAdapter(type), type::getName);
    }
}
