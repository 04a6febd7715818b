package io.sinkron.service.cache;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.machine.cache.CacheAnswer.Awaited;
import io.sinkron.machine.cache.CacheAnswer.NoSuchKey;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheRequest.Await;
import io.sinkron.machine.cache.CacheRequest.Get;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.PutMarks;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Operation;
import io.sinkron.service.Refusals;
import io.sinkron.service.cache.CacheLoads.Wanted;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Serves the reads and writes that find another call's {@link WriterClaim}. They wait while the claim is valid. A value
 * whose claim has ended without a result is <em>in doubt</em>, because the writer may have changed the row. It is
 * dropped if the loader has a value for the key, and otherwise stays as the only copy. Thread-safe.
 */
@NullMarked
final class ClaimedKeys<K, V> {
    private final CacheParts<K, V> parts;

    /** The loads that decide on values in doubt, which the callers at this node share. */
    private final Map<Doubt, CompletableFuture<Optional<Bytes>>> loads = new ConcurrentHashMap<>();

    private record Doubt(Bytes line, long version) {}

    ClaimedKeys(CacheParts<K, V> parts) {
        this.parts = parts;
    }

    /** Waits for the claim on a value, or ends the doubt about it. The caller must then look at the key again. */
    CompletableFuture<?> settle(
            Operation<?> call, Bytes line, long version, Bytes value, Optional<Wanted<K, V>> wanted) {
        long leftMillis = PutMarks.claimEnd(line, value) - parts.clusterMillis();
        if (leftMillis > 0 || wanted.isEmpty()) {
            return await(call, line, version, leftMillis);
        }
        Doubt doubt = new Doubt(line, version);
        CompletableFuture<Void> start = new CompletableFuture<>();
        CompletableFuture<Optional<Bytes>> mine =
                start.thenCompose(now -> load(call, wanted.get())).whenComplete((row, failure) -> loads.remove(doubt));
        CompletableFuture<Optional<Bytes>> running = loads.putIfAbsent(doubt, mine);
        if (running == null) {
            start.complete(null);
        }
        return (running == null ? mine : running)
                .thenCompose(row -> {
                    Updater deciding = (present, now) ->
                            row.isPresent() ? new Change.Remove() : parts.marked(present.orElseThrow(), 0);
                    return parts.generation().write(parts.begin(), parts.update(line, deciding.onlyIf(version)));
                })
                .thenApply(answer -> Refusals.expect(answer, Answer.class));
    }

    /** Waits until the line of a claim may have changed, or the claim has expired. */
    CompletableFuture<?> await(Operation<?> call, Bytes line, long version, long leftMillis) {
        // The read brings a shared copy, whose invalidation ends the wait.
        return parts.lines()
                .ask(
                        call,
                        new Get(line),
                        answer -> answer instanceof NoSuchKey absent
                                ? absent.version()
                                : Refusals.expect(answer, Value.class).version())
                .thenCompose(found -> found > version
                        ? CompletableFuture.completedFuture(null)
                        : watch(call, new Await(line, version), Duration.ofMillis(Math.max(1, leftMillis))));
    }

    private CompletableFuture<Void> watch(Operation<?> call, Await await, Duration longest) {
        long began = parts.nanos();
        return parts.lines()
                .ask(call, await, longest, answer -> Refusals.expect(answer, Awaited.class))
                .thenCompose(over -> {
                    if (call.isOver()) {
                        throw Refusals.exception(new Refusal.Unavailable(
                                "the call's timeout expired while the key's writer was running; retry, or raise the timeout",
                                1));
                    }
                    // Without a copy of the claim, the wait ends at once.
                    return !over.changed() || parts.nanos() - began >= TimeUnit.MILLISECONDS.toNanos(1)
                            ? CompletableFuture.<Void>completedFuture(null)
                            : parts.lines().pause(TimeUnit.MILLISECONDS.toNanos(1));
                });
    }

    /** Calls a loader, and returns the codec's bytes of its value without storing them. */
    CompletableFuture<Optional<Bytes>> load(Operation<?> call, Wanted<K, V> wanted) {
        return parts.loading(
                        wanted.thread(parts),
                        parts.row(wanted.loader(), wanted.key().key()))
                .exceptionally(error -> {
                    Throwable cause = Failures.cause(error);
                    parts.logIfUnseen(call, "loader", cause);
                    throw wanted.failure(parts, TimedRun.reason(cause), cause);
                });
    }
}
