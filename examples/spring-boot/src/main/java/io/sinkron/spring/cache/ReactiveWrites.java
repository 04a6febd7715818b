package io.sinkron.spring.cache;

import io.sinkron.logging.Log;
import io.sinkron.spring.reactive.ReactiveTransaction;
import io.sinkron.spring.support.Futures;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Lets a reactive transaction hold back its puts and repeat its evictions, without blocking a thread. */
@NullMarked
record ReactiveWrites(CacheStore store, PendingWrites pending) implements ReactiveTransaction.Participant {
    private static final Log LOG = Log.of(ReactiveWrites.class);

    ReactiveWrites(CacheStore store, ReactiveTransaction transaction) {
        this(store, store instanceof KeptStore ? new KeptWrites(store, transaction::fail) : new PendingWrites(store));
    }

    @Override
    public void dropValues(long sinceNanos) {
        pending.dropValues(sinceNanos);
    }

    @Override
    public CompletableFuture<?> prepare(long beganNanos) {
        return pending.prepareAsync(beganNanos, false).handle((done, failure) -> report(failure));
    }

    @Override
    public CompletableFuture<?> end() {
        return pending.endAsync().handle((done, failure) -> report(failure));
    }

    /**
     * Logs a failure. Only {@link KeptWrites} pass it on, because the caller might then repeat work that is already
     * committed. The store itself repeats the evictions that have failed because of an outage.
     */
    private boolean report(@Nullable Throwable failure) {
        if (failure != null) {
            LOG.error(
                    "Cache '{}' may have outdated values until it is cleared or its missed evictions are"
                            + " repeated. Writing it at the end of a reactive transaction failed: {}",
                    store.name(),
                    Futures.cause(failure).toString());
        }
        return failure == null;
    }
}
