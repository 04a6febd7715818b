package io.sinkron.service.cache;

import io.sinkron.Bytes;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.service.Operation;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Begins the writes of one key in the order of their calls. Each write first needs the cache's generation, and a later
 * one may learn it sooner, above all while the cache is being created. Thread-safe.
 */
@NullMarked
final class WriteOrder {
    /** Threads with equal timeouts arrive slightly out of the order of their deadlines. */
    private static final long TOLERANCE_NANOS = 10_000_000;

    /** For each key with waiting writes, the last of them. */
    private final Map<Bytes, Waiting> last = new ConcurrentHashMap<>();

    /**
     * A waiting write.
     *
     * @param begun completes when it has begun or failed
     * @param untilNanos the latest deadline of this write and those before it
     */
    private record Waiting(CompletableFuture<?> begun, long untilNanos) {}

    /** Begins a write once it has its generation, and the key's earlier writes have begun. */
    @SuppressWarnings("FutureReturnValueIgnored") // The nested futures are flattened before they are returned.
    <T> CompletableFuture<T> begin(
            Operation<?> call,
            Bytes key,
            CompletableFuture<Long> generation,
            Function<Long, CompletableFuture<T>> write) {
        // A refused write must fail on its caller's thread, or a flood would leave that work to the node's.
        boolean isNext = generation.isDone() && (last.isEmpty() || !last.containsKey(key));
        if (isNext || generation.isCompletedExceptionally()) {
            return generation.thenCompose(write);
        }
        // The chain has only dependent stages. CompletableFuture completes those in a loop, however many there are.
        AtomicBoolean hasBegun = new AtomicBoolean();
        CompletableFuture<CompletableFuture<Long>> turn = new CompletableFuture<>();
        CompletableFuture<CompletableFuture<T>> begun = turn.thenCompose(Function.identity())
                .thenApply(present -> {
                    hasBegun.set(true);
                    return write.apply(present);
                });
        AtomicReference<@Nullable Waiting> replaced = new AtomicReference<>();
        long deadline = call.deadlineNanos();
        Waiting mine = last.compute(key, (same, before) -> {
            replaced.set(before);
            return new Waiting(
                    begun, before != null && before.untilNanos - deadline > 0 ? before.untilNanos : deadline);
        });
        var unused = begun.whenComplete((sent, failure) -> last.remove(key, mine));
        Waiting earlier = replaced.get();
        if (earlier == null) {
            turn.complete(generation);
            return begun.thenCompose(Function.identity());
        }
        turn.complete(earlier.begun.handle((sent, failure) -> generation).thenCompose(Function.identity()));
        // The timer's thread also sends the keepalives, so a flood must not give it a timeout for every write.
        if (earlier.untilNanos - deadline <= TOLERANCE_NANOS) {
            return begun.thenCompose(Function.identity());
        }
        return call.inTime(
                        begun,
                        () -> hasBegun.get()
                                ? new IndeterminateException(
                                        new Refusal.OutcomeUnknown(
                                                "The cache write waited for earlier calls until its deadline, and began too late to be confirmed"))
                                : Operation.tooLate())
                .thenCompose(Function.identity());
    }
}
