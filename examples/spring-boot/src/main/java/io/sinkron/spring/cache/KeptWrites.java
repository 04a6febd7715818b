package io.sinkron.spring.cache;

import io.sinkron.spring.support.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * The changes of one transaction to a {@link KeptStore}. A rollback drops exactly the changes that it undoes, and
 * evicts nothing. A failure after the commit goes to the transaction's caller. Thread-safe.
 */
@NullMarked
final class KeptWrites extends PendingWrites {
    private final List<Step> history = new ArrayList<>();
    private final Consumer<RuntimeException> caller;

    private record Step(long nanos, @Nullable String key, Optional<Put> put) {}

    KeptWrites(CacheStore store, Consumer<RuntimeException> caller) {
        super(store);
        this.caller = caller;
    }

    @Override
    synchronized void add(@Nullable String key, Optional<Put> put, @Nullable Long heldNanos) {
        Assert.state(
                history.size() < maxChanges,
                () -> "A transaction can make at most " + maxChanges + " changes to cache '" + store.name()
                        + "'; split it, or raise the cache's max-entries");
        Step step = new Step(heldNanos != null ? heldNanos : System.nanoTime(), key, put);
        int at = history.size();
        while (at > 0 && history.get(at - 1).nanos - step.nanos > 0) {
            at--;
        }
        history.add(at, step);
        history.subList(at, history.size()).forEach(later -> change(later.key, later.put));
    }

    @Override
    public synchronized void dropValues(long sinceNanos) {
        history.removeIf(step -> step.nanos - sinceNanos >= 0);
        reset();
        history.forEach(step -> change(step.key, step.put));
    }

    @Override
    CompletableFuture<?> run(List<Call> steps) {
        return super.run(steps).whenComplete((_, failure) -> {
            if (failure != null) {
                Throwable cause = Futures.cause(failure);
                caller.accept(cause instanceof RuntimeException own ? own : new IllegalStateException(cause));
            }
        });
    }
}
