package io.sinkron.spring.cache;

import static org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils.qualifiedBeanOfType;

import io.sinkron.spring.reactive.ReactiveTransactions;
import io.sinkron.spring.support.Origin;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CachePutOperation;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Resolves the caches of all operations of one of Spring's cache interceptors, and gives each call its own
 * {@linkplain SinkronCache views} of them. Thread-safe.
 *
 * <p>An operation that names a cache manager or resolver would bypass the interceptor's default resolver. So this
 * object is also the interceptor's source of operations, and replaces such an operation by a copy without that name.
 * It then resolves the copy as Spring would have resolved the original. This works for any subclass of the interceptor.
 */
@NullMarked
final class ViewResolver implements CacheResolver, CacheOperationSource {
    private final CacheAspectSupport aspect;
    private final CacheOperationSource source;
    private final CacheResolver usual;
    private final ListableBeanFactory beans;
    private final boolean isTyped;
    private final boolean hasReactiveTransactions;
    private final Map<CacheOperation, CacheOperation> copies = new ConcurrentHashMap<>();
    private final Map<CacheOperation, Original> originals = new ConcurrentHashMap<>();

    private record Original(CacheOperation operation, SingletonSupplier<CacheResolver> resolver) {}

    /** A call as the application's resolver sees it, with the operation that its annotation declares. */
    private record Declared(CacheOperation getOperation, CacheOperationInvocationContext<?> call)
            implements CacheOperationInvocationContext<CacheOperation> {
        @Override
        public Object getTarget() {
            return call.getTarget();
        }

        @Override
        public Method getMethod() {
            return call.getMethod();
        }

        @Override
        public Object[] getArgs() {
            return call.getArgs();
        }
    }

    private ViewResolver(CacheAspectSupport aspect, CacheResolver usual, ListableBeanFactory beans, boolean isTyped) {
        this.aspect = aspect;
        this.source = Objects.requireNonNull(aspect.getCacheOperationSource());
        this.usual = usual;
        this.beans = beans;
        this.isTyped = isTyped;
        this.hasReactiveTransactions = ReactiveTransactions.hasManager(beans);
    }

    /**
     * Connects an interceptor, unless it is connected already.
     *
     * @param manager serves the interceptor if it has no resolver
     * @param isTyped whether the operations that name nothing are {@linkplain CacheOperationCall#views typed}; false
     *     for the interceptor of a child context
     */
    static void install(
            CacheAspectSupport aspect, Supplier<CacheManager> manager, ListableBeanFactory beans, boolean isTyped) {
        CacheResolver own = aspect.getCacheResolver();
        if (!(own instanceof ViewResolver)) {
            CacheResolver usual = own != null ? own : new SimpleCacheResolver(manager.get());
            ViewResolver resolver = new ViewResolver(aspect, usual, beans, isTyped);
            aspect.setCacheResolver(resolver);
            aspect.setCacheOperationSource(resolver);
        }
    }

    @Override
    public boolean isCandidateClass(Class<?> beanClass) {
        return source.isCandidateClass(beanClass);
    }

    @Override
    public @Nullable Collection<CacheOperation> getCacheOperations(Method method, @Nullable Class<?> beanClass) {
        Collection<CacheOperation> declared = source.getCacheOperations(method, beanClass);
        // A copy would reach the wrong caches if the application has given the interceptor another resolver.
        if (declared == null || !needCopies(declared) || !equals(aspect.getCacheResolver())) {
            return declared;
        }
        List<CacheOperation> operations = new ArrayList<>(declared.size());
        for (CacheOperation operation : declared) {
            operations.add(needsCopy(operation) ? copies.computeIfAbsent(operation, this::copy) : operation);
        }
        return operations;
    }

    private boolean needCopies(Collection<CacheOperation> operations) {
        if (operations instanceof List<CacheOperation> list && list.size() == 1) {
            // Each hit passes here, so the usual case does without an iterator.
            return needsCopy(list.get(0));
        }
        for (CacheOperation operation : operations) {
            if (needsCopy(operation)) {
                return true;
            }
        }
        return false;
    }

    /**
     * The interceptor of a child context may have run before it was connected. Spring keeps the resolver that an
     * operation had at its first call, so only a copy reaches this one.
     */
    private boolean needsCopy(CacheOperation operation) {
        return !isTyped
                || StringUtils.hasText(operation.getCacheManager())
                || StringUtils.hasText(operation.getCacheResolver());
    }

    private CacheOperation copy(CacheOperation operation) {
        CacheOperation.Builder builder;
        if (operation instanceof CacheableOperation load) {
            CacheableOperation.Builder loads = new CacheableOperation.Builder();
            loads.setUnless(Objects.requireNonNullElse(load.getUnless(), ""));
            loads.setSync(load.isSync());
            builder = loads;
        } else if (operation instanceof CachePutOperation put) {
            CachePutOperation.Builder puts = new CachePutOperation.Builder();
            puts.setUnless(Objects.requireNonNullElse(put.getUnless(), ""));
            builder = puts;
        } else if (operation instanceof CacheEvictOperation eviction) {
            CacheEvictOperation.Builder evictions = new CacheEvictOperation.Builder();
            evictions.setCacheWide(eviction.isCacheWide());
            evictions.setBeforeInvocation(eviction.isBeforeInvocation());
            builder = evictions;
        } else {
            return operation;
        }
        // Operations are compared by their description, so the copies of different operations need different names.
        builder.setName(operation.toString());
        builder.setCacheNames(operation.getCacheNames().toArray(String[]::new));
        builder.setKey(operation.getKey());
        builder.setKeyGenerator(operation.getKeyGenerator());
        builder.setCondition(operation.getCondition());
        CacheOperation copy = builder.build();
        originals.put(copy, new Original(operation, SingletonSupplier.of(() -> resolverOf(operation))));
        return copy;
    }

    private CacheResolver resolverOf(CacheOperation operation) {
        if (StringUtils.hasText(operation.getCacheResolver())) {
            return qualifiedBeanOfType(beans, CacheResolver.class, operation.getCacheResolver());
        }
        return StringUtils.hasText(operation.getCacheManager())
                ? new SimpleCacheResolver(qualifiedBeanOfType(beans, CacheManager.class, operation.getCacheManager()))
                : usual;
    }

    @Override
    public Collection<? extends Cache> resolveCaches(CacheOperationInvocationContext<?> context) {
        Original original = originals.isEmpty() ? null : originals.get(context.getOperation());
        Collection<? extends Cache> caches = original == null
                ? usual.resolveCaches(context)
                : original.resolver().obtain().resolveCaches(new Declared(original.operation(), context));
        AsyncCacheCall later = AsyncCacheCall.current(context.getMethod());
        if (later == null && context.getOperation() instanceof CachePutOperation put) {
            for (Cache cache : caches) {
                if (cache instanceof SinkronCache own) {
                    own.readRecords(put, context);
                }
            }
        }
        return new CacheOperationCall(
                        context,
                        context.getOperation() instanceof CacheableOperation,
                        origin(context, later),
                        later == null
                                ? null
                                : new CacheOperationCall.Async(
                                        later, aspect.getErrorHandler(), hasReactiveTransactions))
                .views(caches, isTyped && original == null);
    }

    /** Spring resolves the caches before it calls the method. A blocking load finds its origin only after a miss. */
    private @Nullable Origin origin(CacheOperationInvocationContext<?> context, @Nullable AsyncCacheCall later) {
        if (context.getOperation() instanceof CacheableOperation) {
            return later == null ? null : Origin.ofScope(Origin.NOBODY);
        } else if (context.getOperation() instanceof CacheEvictOperation eviction
                && !(eviction.isBeforeInvocation() && puts(context))) {
            return null;
        }
        return Origin.ofCall(later == null ? Thread.currentThread().threadId() : later.owner);
    }

    private boolean puts(CacheOperationInvocationContext<?> call) {
        var all = source.getCacheOperations(call.getMethod(), AopProxyUtils.ultimateTargetClass(call.getTarget()));
        return all != null && all.stream().anyMatch(CachePutOperation.class::isInstance);
    }
}
