package io.sinkron.spring.cache;

import io.sinkron.Bytes;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.lock.LockService;
import io.sinkron.spring.support.Futures;
import io.sinkron.spring.support.Transactions;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CacheableOperation;
import org.springframework.cache.support.SimpleValueWrapper;

/**
 * A {@link CacheStore} behind Spring's interface. Each operation of each call of an annotated method gets a view of its
 * own. The view knows the method's type, and carries the miss of a {@code @Cacheable} method to its {@code put}.
 */
@NullMarked
final class SinkronCache implements Cache {
    private static final Logger LOG = LoggerFactory.getLogger(SinkronCache.class);

    private final CacheStore store;
    private final SyncLoads syncLoads;
    private final CacheCounters counters;
    private final @Nullable ValueType declared;
    private final boolean isLoad;
    private final @Nullable Async async;
    private volatile CacheStore.@Nullable Miss miss;

    private record Async(AsyncCacheCall call, CacheErrorHandler errors) {}

    SinkronCache(CacheStore store, LockService locks) {
        this.store = store;
        this.syncLoads = new SyncLoads(store, locks);
        this.counters = new CacheCounters();
        this.declared = null;
        this.isLoad = false;
        this.async = null;
    }

    private SinkronCache(SinkronCache of, @Nullable ValueType declared, boolean isLoad, @Nullable Async async) {
        this.store = of.store;
        this.syncLoads = of.syncLoads;
        this.counters = of.counters;
        this.declared = declared;
        this.isLoad = isLoad;
        this.async = async;
    }

    /** Returns the view for one operation of one call of an annotated method. */
    Cache viewFor(CacheOperationInvocationContext<?> call, CacheAspectSupport aspect) {
        ValueType type = call.getOperation() instanceof CacheEvictOperation
                ? null
                : store.values().typeOf(call.getMethod(), AopProxyUtils.ultimateTargetClass(call.getTarget()));
        AsyncCacheCall later = AsyncCacheCall.current(call.getMethod());
        return new SinkronCache(
                this,
                type,
                call.getOperation() instanceof CacheableOperation,
                later == null ? null : new Async(later, aspect.getErrorHandler()));
    }

    private ValueType type() {
        return declared != null ? declared : store.values().usualType();
    }

    CacheCounters counters() {
        return counters;
    }

    @Override
    public String getName() {
        return store.entries().name();
    }

    @Override
    public CoherentCache<String, Bytes> getNativeCache() {
        return store.entries();
    }

    // Reads

    @Override
    public @Nullable ValueWrapper get(Object key) {
        String text = CacheKey.of(key);
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null && pending.hides(text)) {
            return counted(null);
        }
        if (async != null && isLoad && AsyncCacheCall.isOnEventLoop()) {
            return counted(getWithoutWaiting(key, text, async));
        }
        Optional<CacheEntry<Bytes>> entry = store.read(text);
        ValueWrapper found = store.value(text, entry, type());
        if (found == null && isLoad && pending != null) {
            found = pending.loaded(text, entry, type());
        }
        if (found == null && isLoad) {
            miss = Futures.join(store.mark(text, entry)).orElse(null);
        }
        return counted(found);
    }

    /** Spring reads for a suspending function as for a blocking one. An entry that must be fetched counts as a miss. */
    private @Nullable ValueWrapper getWithoutWaiting(Object key, String text, Async later) {
        ValueWrapper found = store.value(text, store.readLocal(text), type());
        if (found == null) {
            add(later, find(text), (errors, failure) -> errors.handleCacheGetError(failure, this, key));
        }
        return found;
    }

    @Override
    public CompletableFuture<@Nullable ValueWrapper> retrieve(Object key) {
        String text = CacheKey.of(key);
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null && pending.hides(text)) {
            return CompletableFuture.completedFuture(counted(null));
        }
        CompletableFuture<@Nullable ValueWrapper> found =
                async == null ? find(text) : async.call().steps().thenCompose(evicted -> find(text));
        return found.thenApply(this::counted);
    }

    /** Reads a key, and on the miss of a {@code @Cacheable} method begins its load. */
    private CompletableFuture<@Nullable ValueWrapper> find(String key) {
        return store.readAsync(key).thenCompose(entry -> {
            ValueWrapper found = store.value(key, entry, type());
            if (found != null || !isLoad) {
                return CompletableFuture.completedFuture(found);
            }
            return store.mark(key, entry).thenApply(marked -> {
                miss = marked.orElse(null);
                return null;
            });
        });
    }

    private @Nullable ValueWrapper counted(@Nullable ValueWrapper found) {
        (found != null ? counters.hits() : counters.misses()).increment();
        return found;
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> required) {
        String text = CacheKey.of(key);
        PendingWrites pending = PendingWrites.of(store);
        Optional<CacheEntry<Bytes>> entry =
                pending != null && pending.hides(text) ? Optional.empty() : store.read(text);
        ValueWrapper found = store.value(text, entry, type());
        Object value = found == null ? null : found.get();
        boolean fits = found != null && (value == null || required == null || required.isInstance(value));
        if (!fits && required != null) {
            if (entry.isPresent() && CacheStore.isShared(entry.get().value())) {
                found = new SimpleValueWrapper(
                        store.values().decodeAs(required, entry.get().value()));
            } else if (found != null) {
                throw new IllegalStateException("The value in cache '" + getName() + "' is not a " + required);
            }
        }
        return cast(counted(found));
    }

    // Synchronized loads

    /** A transaction can't hand its value to others before the commit, so it doesn't make them wait. */
    @Override
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        String text = CacheKey.of(key);
        Supplier<ValueWrapper> plainly = () -> {
            SinkronCache view = new SinkronCache(this, declared, true, null);
            ValueWrapper found = view.get(key);
            if (found == null) {
                try {
                    found = new SimpleValueWrapper(loader.call());
                } catch (Exception failed) {
                    throw new ValueRetrievalException(key, loader, failed);
                }
                view.put(key, found.get());
            }
            return found;
        };
        if (Transactions.current() != null) {
            return cast(plainly.get());
        }
        ValueWrapper found = store.value(text, store.read(text), type());
        if (found != null || store.isBypassed()) {
            return cast(found != null ? counted(found) : plainly.get());
        }
        Callable<T> countedLoader = () -> {
            counters.misses().increment();
            T value = loader.call();
            counters.puts().increment();
            return value;
        };
        return cast(syncLoads.load(text, type(), countedLoader, plainly));
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        String text = CacheKey.of(key);
        SinkronCache view = new SinkronCache(this, declared, true, null);
        Supplier<CompletableFuture<T>> plainly = () -> view.find(text)
                .thenCompose(found -> counted(found) != null
                        ? CompletableFuture.<T>completedFuture(cast(found))
                        : loader.get().thenCompose(value -> view.fill(value).thenApply(done -> value)));
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null && pending.hides(text)) {
            counters.misses().increment();
            return loader.get();
        }
        return store.readAsync(text).thenCompose(entry -> {
            ValueWrapper found = store.value(text, entry, type());
            return found != null
                    ? CompletableFuture.<T>completedFuture(cast(counted(found)))
                    : syncLoads.inTurn(text, plainly);
        });
    }

    // Writes

    /** Within a transaction, the entry is evicted at once, and the value is written after the commit. */
    @Override
    public void put(Object key, @Nullable Object value) {
        BiConsumer<CacheErrorHandler, RuntimeException> onFailure =
                (errors, failure) -> errors.handleCachePutError(failure, this, key, value);
        if (isLoad) {
            await(fill(value), onFailure);
            return;
        }
        counters.puts().increment();
        String text = CacheKey.of(key);
        PendingWrites pending = PendingWrites.of(store);
        if (pending != null) {
            pending.put(text, type(), value);
        }
        await(pending != null ? store.evictEarly(text) : store.put(text, store.encode(type(), value)), onFailure);
    }

    private CompletableFuture<Boolean> fill(@Nullable Object value) {
        CacheStore.Miss missed = miss;
        if (missed == null) {
            return CompletableFuture.completedFuture(false);
        }
        counters.puts().increment();
        PendingWrites pending = PendingWrites.of(store);
        if (pending == null) {
            return store.fill(missed, store.encode(type(), value));
        }
        pending.load(missed, type(), value);
        return CompletableFuture.completedFuture(false);
    }

    /** Acts at once within a transaction, too, as Spring's own transaction-aware caches do. */
    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        String text = CacheKey.of(key);
        while (true) {
            Optional<CacheEntry<Bytes>> entry = store.read(text);
            ValueWrapper found = store.value(text, entry, type());
            if (found != null) {
                return found;
            }
            if (Futures.join(store.putIfUnchanged(text, entry, store.encode(type(), value)))) {
                counters.puts().increment();
                return null;
            }
        }
    }

    @Override
    public void evict(Object key) {
        evictIfPresent(key);
    }

    @Override
    public boolean evictIfPresent(Object key) {
        return await(remove(CacheKey.of(key)), (errors, failure) -> errors.handleCacheEvictError(failure, this, key));
    }

    @Override
    public void clear() {
        await(remove(null), (errors, failure) -> errors.handleCacheClearError(failure, this));
    }

    private CompletableFuture<Boolean> remove(@Nullable String key) {
        PendingWrites pending = PendingWrites.of(store);
        if (pending == null) {
            return store.evict(key);
        }
        pending.evict(key);
        return store.evictEarly(key);
    }

    /** Waits for a write where the thread may block, and returns its result; elsewhere returns false. */
    private boolean await(CompletableFuture<Boolean> write, BiConsumer<CacheErrorHandler, RuntimeException> onFailure) {
        if (async != null) {
            add(async, write, onFailure);
        } else if (AsyncCacheCall.isOnEventLoop()) {
            var unused = write.exceptionally(failure -> {
                LOG.warn(
                        "A write of cache '{}' has failed: {}",
                        getName(),
                        Futures.cause(failure).toString());
                return false;
            });
        } else {
            return Futures.join(write);
        }
        return false;
    }

    private static void add(
            Async later, CompletableFuture<?> step, BiConsumer<CacheErrorHandler, RuntimeException> onFailure) {
        later.call().add(step.handle((done, failure) -> {
            if (failure != null) {
                Throwable cause = Futures.cause(failure);
                onFailure.accept(
                        later.errors(), cause instanceof RuntimeException own ? own : new IllegalStateException(cause));
            }
            return true;
        }));
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // as in Spring's interface
    private static <T> @Nullable T cast(@Nullable ValueWrapper found) {
        return found == null ? null : (T) found.get();
    }
}
