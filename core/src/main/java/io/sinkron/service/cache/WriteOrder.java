package io.sinkron.service.cache;

import io.sinkron.Bytes;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.service.Operation;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Begins the writes of one key in the order of their calls. Each write first needs the cache's generation, and a later
 * one may learn it sooner, above all while the cache is being created. Thread-safe.
 */
@NullMarked
final class WriteOrder {
    /** For each key with waiting writes, a stage that completes when the last of them has begun or failed. */
    private final Map<Bytes, CompletableFuture<?>> last = new ConcurrentHashMap<>();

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
        CompletableFuture<?> earlier = last.put(key, begun);
        var unused = begun.whenComplete((sent, failure) -> last.remove(key, begun));
        if (earlier == null) {
            turn.complete(generation);
            return begun.thenCompose(Function.identity());
        }
        turn.complete(earlier.handle((sent, failure) -> generation).thenCompose(Function.identity()));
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
