package io.sinkron.service.cache;

import io.sinkron.cache.CacheConfig;
import io.sinkron.runtime.Callbacks;
import org.jspecify.annotations.NullMarked;

/**
 * Where one cache runs each kind of the application's code. Each kind has a share of the node's threads, so slow code
 * stops no other kind and no other cache. The bound of a share protects the store behind the cache. Thread-safe.
 */
@NullMarked
final class CacheThreads {
    /** Runs the loader, also for refreshes. */
    final Callbacks loads;

    final Callbacks writers;
    final Callbacks functions;
    final Callbacks listeners;

    CacheThreads(CacheConfig<?, ?> config, LineCalls lines) {
        String cache = config.name();
        Callbacks whole = config.executor()
                .map(executor -> lines.callbacks().apart(cache, executor))
                .orElse(lines.callbacks());
        boolean usesExecutor = config.executor().isPresent() || whole.hasExecutorOfApplication();
        this.loads = whole.share("loads of " + cache, usesExecutor, () -> {});
        this.writers = whole.share("writers of " + cache, usesExecutor, () -> {});
        this.functions = whole.share("functions of " + cache, usesExecutor, () -> {});
        this.listeners = whole.share("listeners of " + cache, usesExecutor, () -> {});
    }
}
