package io.sinkron.spring.cache;

import java.io.Serializable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;

/** Inspects the result types of the application's caching methods, without creating any bean. */
@NullMarked
final class CachedTypes {
    private CachedTypes() {}

    /** Returns whether some method caches a class that Java's serialization refuses. */
    static boolean anyIsUnserializable(ConfigurableListableBeanFactory beans) {
        CacheOperationSource operations = new AnnotationCacheOperationSource(false);
        for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type = beans.getType(bean, false);
            if (type == null || type.getName().startsWith("org.springframework.")) {
                continue;
            }
            for (Method method : methods(type)) {
                Collection<CacheOperation> found = operations.getCacheOperations(method, type);
                if (found != null
                        && !found.stream().allMatch(CacheEvictOperation.class::isInstance)
                        && isUnserializable(ValueType.of(method, type, null).declared())) {
                    return true;
                }
            }
        }
        return false;
    }

    private static Method[] methods(Class<?> type) {
        try {
            return ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS);
        } catch (IllegalStateException namesAbsentClass) {
            return new Method[0];
        }
    }

    private static boolean isUnserializable(ResolvableType type) {
        Class<?> raw = type.toClass();
        if (type.isArray()) {
            return isUnserializable(type.getComponentType());
        } else if (Iterable.class.isAssignableFrom(raw) || Map.class.isAssignableFrom(raw)) {
            return !(type.getType() instanceof Class)
                    && Stream.of(type.getGenerics()).anyMatch(CachedTypes::isUnserializable);
        }
        // Don't report an interface or an abstract class, because the actual values may be serializable. The same test
        // excludes primitive types, which the JDK marks as abstract.
        return !Modifier.isAbstract(raw.getModifiers())
                && raw != Object.class
                && raw != Void.class
                && !Serializable.class.isAssignableFrom(raw);
    }
}
