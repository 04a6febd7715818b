package io.sinkron.service.cache;

import io.sinkron.Bytes;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.PutMarks;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Implements {@code maxIdle} by extending the expiry of entries that are read. An entry is stored with a lifetime of
 * 1.5 times {@code maxIdle}, and a read that finds less than {@code maxIdle} left writes the same value again. An entry
 * therefore lives for at least {@code maxIdle} after each read, and costs at most one write per half of
 * {@code maxIdle}, however often it is read. Its time to live, if it has one, is never exceeded. This node runs at most
 * one renewal of an entry at a time. Thread-safe.
 */
@NullMarked
final class IdleRenewal<K, V> {
    private final CacheParts<K, V> parts;
    private final Set<Bytes> underWay = ConcurrentHashMap.newKeySet();

    IdleRenewal(CacheParts<K, V> parts) {
        this.parts = parts;
    }

    /** Whether a read of this value must extend its expiry. */
    boolean isDue(Value read) {
        if (parts.config().maxIdle().isZero() || read.expiresAtMillis() == 0 || read.isStale()) {
            return false;
        }
        long now = parts.clusterMillis();
        return parts.format().renewedMillis(read.value(), read.expiresAtMillis() - now, now) > 0
                && !underWay.contains(read.key());
    }

    /**
     * Extends the expiry of a value that was read. Completes with a copy that has the new version and expiry. Completes
     * with {@code read} itself if the renewal fails, another one is running, or the entry no longer has that value.
     */
    CompletableFuture<Value> renew(Operation<?> call, Value read) {
        if (!underWay.add(read.key())) {
            return CompletableFuture.completedFuture(read);
        }
        Updater renewal = (present, clusterMillis) -> present.filter(
                        p -> PutMarks.claimEnd(read.key(), p.value()) <= clusterMillis)
                .map(p ->
                        p.ttlMillis() == 0 ? 0 : parts.format().renewedMillis(p.value(), p.ttlMillis(), clusterMillis))
                .filter(millis -> millis > 0)
                .<Change>map(millis -> new Change.Replace(present.get().value(), millis))
                .orElseGet(Change.Keep::new);
        return parts.generation()
                .write(call, parts.update(read.key(), renewal))
                .thenApply(answer -> Refusals.expect(answer, Updated.class))
                .handle((updated, error) -> {
                    underWay.remove(read.key());
                    boolean isSame = error == null
                            && updated.value().filter(read.value()::equals).isPresent();
                    return isSame
                            ? new Value(
                                    read.key(),
                                    read.value(),
                                    updated.version(),
                                    read.state(),
                                    read.hit(),
                                    updated.expiresAtMillis())
                            : read;
                });
    }
}
