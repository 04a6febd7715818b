package io.sinkron.service.cache;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.IndeterminateException;
import io.sinkron.StateFullException;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.Durability;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer.BeingLoaded;
import io.sinkron.machine.cache.CacheAnswer.ClaimLost;
import io.sinkron.machine.cache.CacheAnswer.Claimed;
import io.sinkron.machine.cache.CacheAnswer.Outdated;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheAnswer.Written;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cache.CacheRequest.Claim;
import io.sinkron.machine.cache.CacheRequest.Fulfil;
import io.sinkron.machine.cache.CacheRequest.Remember;
import io.sinkron.machine.cache.CacheRequest.Unclaim;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.CacheRequest.Updater.Present;
import io.sinkron.machine.cache.PutMarks;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * A call's claim on a key, which keeps loads and other writes away while the cache's writer runs. It is a tombstone
 * that expires, or the old value with a mark if the cache may have the only copy. The steps that end it outlast their
 * call, and are repeated until the cluster answers or the node closes.
 *
 * @param version of the claim; the writer gets it too
 * @param kept the old value that the claim keeps
 * @param keptAtMillis the cluster time from which that value's time to live counts
 */
@NullMarked
record WriterClaim(
        CacheParts<?, ?> parts,
        ClaimedKeys<?, ?> others,
        Bytes line,
        long version,
        Optional<Present> kept,
        long keptAtMillis) {
    /** The end of a claim that was released without a result. */
    private static final long IN_DOUBT = 1;

    private static final Duration PAUSE = Duration.ofMillis(200);

    /** Returns how long a claim lasts. */
    static long millis(CacheConfig<?, ?> config, boolean loads) {
        return config.writeTimeout().plus(CacheLoads.CLAIM_MARGIN).toMillis()
                + (loads ? config.loadTimeout().toMillis() : 0);
    }

    /**
     * Ends the claim with a value or a removal. Returns the key's new version, 0 if the claim was lost. Fails with
     * {@link StateFullException}, and keeps the claim, if the value has no room.
     */
    CompletableFuture<Long> end(Change change, Durability durability, Optional<Remember> remember) {
        CacheRequest request;
        boolean isPlain = remember.isEmpty() && kept.isEmpty();
        if (change instanceof Change.Replace value && (isPlain || (remember.isEmpty() && parts.hasWriterClaims()))) {
            request = new Fulfil(line, value.value(), version, value.ttlMillis(), durability);
        } else if (isPlain) {
            request = new Unclaim(line, version);
        } else {
            Updater updater = new Updater.UnderClaim(version, change);
            request = new Update(line, updater, parts.lines().maxValueBytes(), durability, remember);
        }
        return insisting(() -> parts.generation()
                .write(parts.begin().prepaid(), request)
                .thenApply(answer -> switch (answer) {
                    case ClaimLost _, Outdated _ -> 0L;
                    case Updated updated -> updated.repeated() ? 0L : updated.version();
                    default -> Refusals.expect(answer, Written.class).version();
                }));
    }

    /**
     * Ends the claim without a result. A kept value is in doubt even if the writer wasn't called, because an earlier
     * writer's eviction may have relied on this claim.
     *
     * @param hasWritten whether the writer was called, so that the row may have changed
     */
    CompletableFuture<?> release(boolean hasWritten) {
        Change change = new Change.Remove();
        if (kept.isPresent()) {
            Present old = kept.get();
            long leftMillis = old.ttlMillis() == 0 ? 0 : keptAtMillis + old.ttlMillis() - parts.clusterMillis();
            if (old.ttlMillis() == 0 || leftMillis > 0) {
                change = parts.marked(
                        new Present(old.value(), version, Math.min(leftMillis, old.ttlMillis())), IN_DOUBT);
            }
        }
        // If the release is lost, the claim expires, which has the same effect.
        return end(change, Durability.BACKED_UP, Optional.empty())
                .thenCompose(next -> next == 0 && hasWritten ? evict() : completedFuture(null));
    }

    /** Discards what others may have loaded after the claim was lost, and before the writer had returned. */
    CompletableFuture<Void> evict() {
        return insisting(() -> evict(parts.begin().prepaid(), 0));
    }

    /** @param awaited the version of the claim that this eviction has waited for; 0 for none */
    private CompletableFuture<Void> evict(Operation<?> call, long awaited) {
        // A later writer's claim on a value ends with its own result, or in doubt.
        Updater.Cleanup evicting = (present, now) -> present.filter(
                        found -> PutMarks.claimEnd(line, found.value()) <= now)
                .map(found -> EntryFormat.isLoaded(found.value()) ? new Change.Remove() : parts.marked(found, IN_DOUBT))
                .orElseGet(Change.Keep::new);
        return parts.generation().readIfFounded(call).thenCompose(generation -> {
            if (generation == 0) {
                return completedFuture(null);
            }
            Bytes present = parts.generation().line(generation, CacheKeys.visible(line));
            return parts.generation()
                    .write(call, parts.update(present, evicting))
                    .thenCompose(answer -> {
                        if (answer instanceof Outdated) {
                            return evict(call, 0);
                        }
                        Updated updated = Refusals.expect(answer, Updated.class);
                        return updated.effect() == Updated.Effect.KEPT
                                        && updated.value().isEmpty()
                                ? outlastClaim(call, present, awaited)
                                : completedFuture(null);
                    });
        });
    }

    /**
     * Waits for an absent key's claim, and evicts its result. Breaking that claim would make its holder break the next
     * one, and so on for as long as the key is busy.
     */
    private CompletableFuture<Void> outlastClaim(Operation<?> call, Bytes present, long awaited) {
        Claim claim = new Claim(present, PAUSE.toMillis(), Claim.FOR_REMOVAL);
        return parts.generation().write(call, claim).thenCompose(answer -> switch (Refusals.expect(
                answer, Answer.class)) {
            case Claimed own ->
                parts.generation()
                        .write(call, new Unclaim(present, own.version()))
                        .thenAccept(released -> {});
            case BeingLoaded later when awaited != 0 && later.version() != awaited -> completedFuture(null);
            case BeingLoaded other ->
                others.await(call, present, other.version(), other.leftMillis())
                        .thenCompose(over -> parts.lines().pause(CacheLoads.PAUSE_NANOS))
                        .thenCompose(over -> evict(call, other.version()));
            default -> evict(call, awaited);
        });
    }

    private <T> CompletableFuture<T> insisting(Supplier<CompletableFuture<T>> step) {
        return step.get().exceptionallyCompose(failure -> switch (Failures.cause(failure)) {
            case StateFullException _ -> CompletableFuture.failedFuture(failure);
            case IndeterminateException _ -> again(step);
            case UnavailableException refused when refused.isRetryable() -> again(step);
            default -> CompletableFuture.failedFuture(failure);
        });
    }

    private <T> CompletableFuture<T> again(Supplier<CompletableFuture<T>> step) {
        return parts.lines().pause(PAUSE.toNanos()).thenCompose(later -> insisting(step));
    }
}
