package io.sinkron.spring.cache;

import io.sinkron.spring.support.Origin;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.support.AbstractValueAdaptingCache;

/**
 * One cache operation in one call of an annotated method.
 *
 * @param isLoad whether the operation reads a key, and puts the method's result after a miss
 * @param origin the call's origin, if the operation puts a value or precedes a put, or is an asynchronous load
 * @param async null unless the method is asynchronous
 */
@NullMarked
record CacheOperationCall(
        CacheOperationInvocationContext<?> context,
        boolean isLoad,
        @Nullable Origin origin,
        @Nullable Async async) {

    /**
     * The call of an asynchronous method.
     *
     * @param errors handles the failures of its steps
     * @param hasTransactions whether the application has a reactive transaction manager
     */
    record Async(AsyncCacheCall call, CacheErrorHandler errors, boolean hasTransactions) {
        /**
         * Returns a future that completes when the call may read the cache. If it may be in a reactive transaction,
         * the read waits for a subscriber, because it must see the changes of that subscriber's transaction.
         */
        CompletableFuture<?> beforeRead() {
            return hasTransactions ? call.afterSubscription() : call.steps();
        }
    }

    /**
     * Returns the objects that this operation uses in place of its caches.
     *
     * @param isTyped whether values are stored as the method's return type, and not as their own class. The two forms
     *     can't read each other's lists, so an operation must keep its form from one release to the next
     */
    @SuppressWarnings("MixedMutabilityReturnType") // callers only read the result
    List<Cache> views(Collection<? extends Cache> caches, boolean isTyped) {
        if (caches instanceof List<? extends Cache> list && list.size() == 1) {
            return List.of(view(list.get(0), isTyped));
        }
        List<Cache> views = new ArrayList<>(caches.size());
        for (Cache cache : caches) {
            views.add(view(cache, isTyped));
        }
        return views;
    }

    private Cache view(Cache found, boolean isTyped) {
        Cache cache = !(found instanceof SinkronCache)
                        && found.getClass().getName().equals(ContextSupport.TRANSACTION_DECORATOR)
                ? ContextSupport.undecorated(found)
                : found;
        if (isProviderOfSpring(cache)) {
            return cache;
        } else if (async != null) {
            async.call().use();
        }
        return cache instanceof SinkronCache own
                ? own.viewFor(this, isTyped && found instanceof SinkronCache)
                : new LinkedCache(cache, this);
    }

    /** Returns whether a cache is one such as Spring's for Caffeine or Redis, which decorates no other cache. */
    private static boolean isProviderOfSpring(Cache cache) {
        return cache instanceof AbstractValueAdaptingCache
                && cache.getClass().getName().startsWith("org.springframework.");
    }
}
