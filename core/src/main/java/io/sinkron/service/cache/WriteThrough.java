package io.sinkron.service.cache;

import io.sinkron.Bytes;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer.BeingLoaded;
import io.sinkron.machine.cache.CacheAnswer.ClaimLost;
import io.sinkron.machine.cache.CacheAnswer.Claimed;
import io.sinkron.machine.cache.CacheAnswer.Outdated;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheRequest.Claim;
import io.sinkron.machine.cache.CacheRequest.Unclaim;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.CacheRequest.Updater.Present;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import io.sinkron.service.cache.EntryFormat.Labelled;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes writes to the user's own store, after the cache has them and before the call returns.
 *
 * <p>The race is a load between the two steps: it reads the store before the write, and would cache the old value if the cache's new one is gone by then. So a removal
 * holds the key's claim while the store removes, which makes loads wait. After each call of the writer the key is <em>settled</em>: a loaded value, or one being loaded,
 * is dropped and loaded again. A value that was put stays.
 *
 * <p>The removal and its claim are two requests, so a load can come between them, and an update of the loaded value
 * stays like any other put. Closing that gap needs a change that removes and claims in one step, which a client can't
 * send. Thread-safe.
 */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored") // thenCompose takes the futures that handle returns
final class WriteThrough<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(WriteThrough.class);

    private static final Duration CLAIM_MARGIN = Duration.ofSeconds(2);

    /** How many loads a removal throws away before it does without the claim. */
    private static final int MAX_ROUNDS = 16;

    private final CacheParts<K, V> parts;
    private final CacheWriter<K, V> writer;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    WriteThrough(CacheParts<K, V> parts, CacheWriter<K, V> writer) {
        this.parts = parts;
        this.writer = writer;
    }

    /**
     * Warns, once, that an update has found its key absent. With a loader, the application probably expects the update to
     * start from the store's value.
     */
    void foundAbsent(String operation) {
        if (parts.config().loader().isPresent() && !hasWarned.getAndSet(true)) {
            LOG.warn(
                    "{} found its key absent in the cache '{}', which has a loader and a writer. Updates don't call the"
                            + " loader, so they can ignore or overwrite a value that only your database has, for example"
                            + " after an expiry. If that matters, read with getEntry and write with replaceIfVersion."
                            + " This warning is logged once",
                    operation,
                    parts.config().name());
        }
    }

    /**
     * Stores a value that the cache has. If the writer fails, the write is taken back.
     *
     * @param stored the bytes of its line
     * @param value decodes it, on a thread of the application
     */
    CompletableFuture<Void> written(
            Operation<?> caller, Labelled<K> key, Bytes line, Bytes stored, Supplier<V> value, long version) {
        return call(caller, () -> writer.write(key.key(), value.get(), version))
                .handle((done, error) -> settled(line, error == null ? settle(line) : takeBack(line, stored, version))
                        .handle((settled, unsettled) -> {
                            if (error != null) {
                                throw failed(key, version, unsettled == null, error);
                            }
                            return done(unsettled);
                        }))
                .thenCompose(Function.identity());
    }

    /**
     * Ends the repetition of an update whose value the cache no longer has. Its first call may not have reached the
     * store, so the value that has replaced it goes there for both. Without such a value, nobody knows what the store has.
     */
    CompletableFuture<Void> overtaken(Operation<?> caller, Labelled<K> key, Bytes line) {
        return update(line, (present, now) -> new Change.Keep()).thenCompose(later -> {
            Bytes stored = later.value()
                    .filter(value -> !EntryFormat.isLoaded(value))
                    .orElseThrow(() -> new IndeterminateException(new Refusal.OutcomeUnknown(
                            "An earlier call with this idempotency key changed the entry, which has since been"
                                    + " removed or has expired. Its write may or may not have reached your database: read the"
                                    + " key, and don't repeat this call")));
            return written(caller, key, line, stored, () -> parts.format().valueOf(key.key(), stored), later.version());
        });
    }

    /** Removes a key that the cache hasn't got any more, or never had. */
    CompletableFuture<Void> removed(Operation<?> caller, Labelled<K> key, Updated removal) {
        // A repetition keeps the first version: a new one would remove what was written in between.
        return removal.repeated()
                ? delete(caller, key, removal.key(), removal.version(), false)
                : removed(caller, key, removal.key(), removal.version(), MAX_ROUNDS);
    }

    private CompletableFuture<Void> removed(
            Operation<?> caller, Labelled<K> key, Bytes line, long version, int rounds) {
        long millis = parts.config().writeTimeout().plus(CLAIM_MARGIN).toMillis();
        return parts.generation()
                .write(ownCall(), new Claim(line, millis, Claim.FOR_REMOVAL))
                .thenCompose(answer -> {
                    if (answer instanceof Outdated && rounds > 0) {
                        return parts.generation()
                                .read(ownCall())
                                .thenCompose(now -> removed(caller, key, lineIn(now, line), version, rounds - 1));
                    }
                    boolean isLoad = answer instanceof BeingLoaded
                            || (answer instanceof Value value && EntryFormat.isLoaded(value.value()));
                    if (isLoad && rounds > 0) {
                        return settle(line).thenCompose(settled -> removed(caller, key, line, version, rounds - 1));
                    }
                    return answer instanceof Claimed claim
                            ? delete(caller, key, line, claim.version(), true)
                            : delete(caller, key, line, version, false);
                });
    }

    /** @param isClaim whether the version is that of a claim, which is released afterwards */
    private CompletableFuture<Void> delete(
            Operation<?> caller, Labelled<K> key, Bytes line, long version, boolean isClaim) {
        return call(caller, () -> writer.delete(key.key(), version))
                .handle((done, error) -> {
                    CompletableFuture<?> last = isClaim ? unclaim(line, version) : settle(line);
                    return settled(line, last).handle((settled, unsettled) -> {
                        if (error != null) {
                            throw failed(key, version, true, error);
                        }
                        return done(unsettled);
                    });
                })
                .thenCompose(Function.identity());
    }

    /**
     * Releases a removal's claim. Another write of the key may have ended the claim early, and a load may then have
     * brought the value that the store was about to remove.
     */
    private CompletableFuture<?> unclaim(Bytes line, long version) {
        return parts.lines()
                .ask(ownCall(), new Unclaim(line, version), Function.identity())
                .thenCompose(
                        answer -> answer instanceof ClaimLost ? settle(line) : CompletableFuture.completedFuture(null));
    }

    /** The store has it, but what the cache has is not known: perhaps what a load has brought from before. */
    private static @Nullable Void done(@Nullable Throwable unsettled) {
        if (unsettled != null) {
            throw new IndeterminateException(new Refusal.OutcomeUnknown(
                    "The cache's writer has stored the value, but the cache may still hold an older one that"
                            + " was loaded meanwhile. The cache could not be updated: "
                            + Failures.cause(unsettled).getMessage()));
        }
        return null;
    }

    /** If the cache was emptied while the store was called, then its new generation may have loaded what the store had before. */
    private CompletableFuture<?> settled(Bytes line, CompletableFuture<?> before) {
        long then = CacheKeys.generation(line);
        return before.thenCompose(done -> parts.generation()
                .readIfFounded(ownCall())
                .thenCompose(now ->
                        now == then || now == 0 ? CompletableFuture.completedFuture(null) : settle(lineIn(now, line))));
    }

    private Bytes lineIn(long generation, Bytes line) {
        return parts.generation().line(generation, CacheKeys.visible(line));
    }

    /** Throws away what a load has brought or is about to bring. */
    private CompletableFuture<Updated> settle(Bytes line) {
        return update(
                line,
                (present, now) ->
                        present.filter(WriteThrough::isPut).isPresent() ? new Change.Keep() : new Change.Remove());
    }

    /** As {@link #settle}, and throws away this value, which a renewal may have given another version since. */
    private CompletableFuture<Updated> takeBack(Bytes line, Bytes stored, long version) {
        long hash = EntryFormat.hash(EntryFormat.encodedIn(stored));
        return update(
                line,
                (present, now) -> new Change.TakeBack(
                        version,
                        hash,
                        present.filter(p -> isPut(p)
                                        && p.version() != version
                                        && !p.value().equals(stored))
                                .isPresent()));
    }

    private static boolean isPut(Present present) {
        return !EntryFormat.isLoaded(present.value());
    }

    private CompletableFuture<Updated> update(Bytes line, Updater.Cleanup updater) {
        return parts.lines()
                .ask(ownCall(), parts.update(line, updater), answer -> Refusals.expect(answer, Updated.class));
    }

    /** A started write is finished independently of the user's call, which may have timed out. */
    private Operation<?> ownCall() {
        return parts.lines().begin(parts.config().timeout()).prepaid();
    }

    private CompletableFuture<Boolean> call(Operation<?> caller, StoreCall code) {
        return TimedRun.on(
                        parts.threads().writers,
                        () -> {
                            code.run();
                            return true;
                        },
                        parts.config().writeTimeout())
                .whenComplete((done, error) -> {
                    if (error != null) {
                        parts.logIfUnseen(caller, "writer", error);
                    }
                });
    }

    private interface StoreCall {
        void run() throws Exception;
    }

    private WriterFailedException failed(Labelled<K> key, long version, boolean isWithdrawn, Throwable error) {
        parts.counters().writerFailures.increment();
        Throwable cause = Failures.cause(error);
        return new WriterFailedException(
                new CacheRefusal.WriterFailed(
                        parts.config().name(), key.label(), version, isWithdrawn, TimedRun.reason(cause)),
                isWithdrawn,
                cause);
    }
}
