package io.sinkron.spring.cache;

import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;

/**
 * The type of value that a caller of a cache expects.
 *
 * @param declared the type that each value must have
 * @param rawClass the raw class of {@code declared}, or its wrapper class if it is primitive
 * @param usual the type that is used to encode values, and to decode entries that don't record their type; null if it
 *     is unknown
 */
@NullMarked
record ValueType(
        ResolvableType declared,
        Class<?> rawClass,
        @Nullable Type usual) {
    private static final ResolvableType OBJECT = ResolvableType.forClass(Object.class);

    /** Returns the value type for a caller that accepts values of any class. */
    static ValueType any(@Nullable Type usual) {
        return new ValueType(OBJECT, Object.class, usual);
    }

    /**
     * Returns the type that a method caches. If that type isn't generic, and the cache's configured class is assignable
     * to it, values are encoded as the configured class.
     */
    static ValueType of(Method method, Class<?> beanClass, @Nullable Class<?> configured) {
        ResolvableType result = cached(returned(method, beanClass));
        Class<?> rawClass = ClassUtils.resolvePrimitiveIfNecessary(result.toClass());
        if (result.hasGenerics()) {
            return new ValueType(result, rawClass, result.getType());
        }
        boolean isConfigured = configured != null && rawClass.isAssignableFrom(configured);
        Type plain = result.isArray() ? result.getType() : rawClass;
        return new ValueType(
                ResolvableType.forType(plain),
                rawClass,
                isConfigured ? configured : rawClass == Object.class ? null : plain);
    }

    /**
     * Returns a method's result type. A Kotlin suspending function is compiled to return {@code Object}, so its result
     * type is taken from its last parameter, the continuation.
     */
    private static ResolvableType returned(Method method, Class<?> beanClass) {
        boolean isSuspending = KotlinDetector.isSuspendingFunction(method);
        Type type = isSuspending
                ? method.getGenericParameterTypes()[method.getParameterCount() - 1]
                : method.getGenericReturnType();
        ResolvableType resolved = ResolvableType.forType(GenericTypeResolver.resolveType(type, beanClass));
        return isSuspending ? bound(resolved.getGeneric()) : resolved;
    }

    /**
     * Returns the type that Spring caches for a result: the content of an optional or a future, or a list of the
     * elements of a reactive stream.
     */
    private static ResolvableType cached(ResolvableType result) {
        Class<?> type = result.toClass();
        ReactiveAdapter later = ReactiveAdapterRegistry.getSharedInstance().getAdapter(type);
        if (later != null && later.isMultiValue()) {
            return ResolvableType.forClassWithGenerics(List.class, result.getGeneric());
        }
        return later != null || type == Optional.class || type == CompletableFuture.class
                ? bound(result.getGeneric())
                : result;
    }

    private static ResolvableType bound(ResolvableType type) {
        if (type.getType() instanceof WildcardType wildcard) {
            Type[] lower = wildcard.getLowerBounds();
            return ResolvableType.forType(lower.length > 0 ? lower[0] : wildcard.getUpperBounds()[0]);
        }
        return type;
    }

    /** Returns whether a value is null or has the class that the caller expects. */
    boolean admits(@Nullable Object value) {
        return value == null || rawClass.isInstance(value);
    }

    /**
     * Returns the type as which a value is encoded: the usual type if the value is an instance of it, or else its own
     * class.
     */
    Type written(Object value) {
        return usual != null && ResolvableType.forType(usual).toClass().isInstance(value) ? usual : value.getClass();
    }
}
