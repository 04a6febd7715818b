package io.sinkron.service.cache;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.machine.cache.CacheAnswer.Claimed;
import io.sinkron.machine.cache.CacheRequest.Unclaim;
import io.sinkron.service.Refusals;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Tracks the claims of a node's loads and refreshes, including those of caches that have been closed. A <em>claim</em>
 * is the placeholder that makes other nodes wait while this one loads a key (see {@link CacheLoads}). A closing node
 * releases its claims, so that the other nodes needn't wait until they expire. Thread-safe.
 *
 * <p>A {@link WriterClaim} is not tracked here. If it were released, another node could load the value that the writer
 * is about to change.
 */
@NullMarked
final class LoadClaims {
    /**
     * The longest wait for the releases when closing. Claims that can't be released in this time, as when the node is
     * cut off from the cluster, are left to expire.
     */
    private static final long MAX_CLOSE_NANOS = Duration.ofSeconds(1).toNanos();

    private final LineCalls lines;

    /** One future for each claim that is held or requested; it completes with the answer to the request. */
    @SuppressWarnings("UndefinedEquals") // futures are equal by identity
    private final Set<CompletableFuture<Answer>> open = new LinkedHashSet<>();

    private volatile boolean isClosed;

    LoadClaims(LineCalls lines) {
        this.lines = lines;
    }

    /**
     * Requests a claim. Fails once the node is closing, because reads that wait at this node could otherwise claim the
     * keys again as {@link #close} releases them.
     *
     * @param work handles the answer, and must end the claim if one was granted
     */
    <T> CompletableFuture<T> take(
            Supplier<CompletableFuture<Answer>> request, Function<Answer, CompletableFuture<T>> work) {
        CompletableFuture<Answer> answered = new CompletableFuture<>();
        if (!add(answered)) {
            return refused();
        }
        return request.get()
                .thenCompose(answer -> {
                    answered.complete(answer);
                    if (!(answer instanceof Claimed)) {
                        remove(answered);
                    } else if (isClosed) {
                        return LoadClaims.<T>refused();
                    }
                    return work.apply(answer);
                })
                .whenComplete((result, error) -> {
                    // planted: load-01
                    remove(answered);
                    if (error != null) {
                        answered.completeExceptionally(error);
                    }
                });
    }

    private static <T> CompletableFuture<T> refused() {
        return CompletableFuture.failedFuture(Refusals.exception(new Refusal.Closed()));
    }

    private synchronized boolean add(CompletableFuture<Answer> claim) {
        return !isClosed && open.add(claim);
    }

    @SuppressWarnings("CollectionUndefinedEquality") // a CompletableFuture equals only itself
    private synchronized void remove(CompletableFuture<Answer> claim) {
        open.remove(claim);
    }

    boolean isClosed() {
        return isClosed;
    }

    /**
     * Releases all claims, and waits for the releases to complete. The wait is limited to {@code patience} or one
     * second, whichever is shorter. Running loaders are not stopped.
     */
    void close(Duration patience) {
        List<CompletableFuture<Answer>> claims;
        synchronized (this) {
            isClosed = true;
            claims = List.copyOf(open);
        }
        CompletableFuture<?>[] ends = claims.stream()
                .map(claim -> claim.thenCompose(answer -> giveBack(answer, patience)))
                .toArray(CompletableFuture<?>[]::new);
        lines.platform()
                .awaitUninterruptibly(CompletableFuture.allOf(ends), Math.min(patience.toNanos(), MAX_CLOSE_NANOS));
    }

    private CompletableFuture<Answer> giveBack(Answer answer, Duration patience) {
        return answer instanceof Claimed claim
                ? lines.ask(lines.begin(patience), new Unclaim(claim.key(), claim.version()), Function.identity())
                : CompletableFuture.completedFuture(answer);
    }
}
