package io.sinkron.service.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.machine.cache.CacheAnswer.TakenBack;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheRequest.Remember;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.CacheRequest.Updater.Present;
import io.sinkron.machine.cache.LineState;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import io.sinkron.service.cache.EntryFormat.Labelled;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * The steps of one update: its attempts, and the loads between them. An attempt that needs the key's value and finds
 * the key absent changes nothing. The key is then loaded as for a read, and the next attempt works on the loaded entry.
 * It never works on the loader's result directly, because only the entry is ordered with the key's other writes.
 *
 * @param attempt sends the update with an updater and an idempotency key
 * @param rewriting returns the updater that writes a codec's bytes as this update would
 */
@NullMarked
record UpdateSteps<K, V>(
        CacheReads<K, V> reads,
        Operation<?> call,
        Labelled<K> key,
        Bytes bytes,
        Optional<Remember> remember,
        BiFunction<Updater, Optional<Remember>, CompletableFuture<Answer>> attempt,
        Function<Bytes, Updater> rewriting) {
    /** An update is refused if its key is absent again after so many loads. */
    private static final int MAX_LOADS = 8;

    /** Performs the update on whatever the cache has. */
    CompletableFuture<Updated> perform(Updater updater) {
        return attempt.apply(updater, remember)
                .thenCompose(answer -> answer instanceof TakenBack first
                        ? redo(updater, first)
                        : CompletableFuture.completedFuture(Refusals.expect(answer, Updated.class)));
    }

    /** Performs the update. It finds the key absent only if the loader has no value for it. */
    CompletableFuture<Updated> performLoading(Updater updater) {
        return performLoading(updater, MAX_LOADS);
    }

    private CompletableFuture<Updated> performLoading(Updater updater, int loads) {
        return perform((present, now) -> present.isPresent() ? updater.apply(present, now) : new Change.Keep())
                .thenCompose(updated -> {
                    if (updated.effect() != Updated.Effect.KEPT
                            || updated.value().isPresent()) {
                        return CompletableFuture.completedFuture(updated);
                    } else if (loads == 0) {
                        throw Refusals.exception(new Refusal.Unavailable(
                                "the loaded value of the key " + key.label() + " doesn't stay in the cache until it is"
                                        + " updated; if the cluster is full, free some space, and otherwise raise"
                                        + " maxStoredBytes or timeToLive",
                                1));
                    }
                    return reads.loadIfAbsent(call, key, bytes)
                            .thenCompose(loaded -> loaded == null
                                    ? perform(updater)
                                    : performLoading(updater, loaded.state() == LineState.I ? 0 : loads - 1));
                });
    }

    /**
     * Repeats an update that was taken back. The cache has dropped the value that the update worked on, so that is
     * loaded first. If the store turns out to have the update's own result, the update isn't applied to that again.
     */
    private CompletableFuture<Updated> redo(Updater updater, TakenBack first) {
        Updater once = (present, now) -> {
            Optional<Bytes> loaded = present.map(Present::value).filter(EntryFormat::isLoaded);
            if (present.isPresent() && loaded.isEmpty() && first.isOverwritten()) {
                // A later write has built on the update; its value goes to the store for both.
                return new Change.Replace(present.get().value(), present.get().ttlMillis());
            }
            return loaded.map(EntryFormat::encodedIn)
                    .filter(encoded -> EntryFormat.hash(encoded) == first.hash())
                    .map(rewriting)
                    .orElse(updater)
                    .apply(present, now);
        };
        Optional<Remember> redone = remember.map(known -> new Remember(known.key(), known.fingerprint(), true));
        return reads.loadIfAbsent(call, key, bytes)
                .thenCompose(loaded -> attempt.apply(once, redone))
                .thenApply(answer -> Refusals.expect(answer, Updated.class));
    }
}
