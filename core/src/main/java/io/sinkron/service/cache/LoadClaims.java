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
 * The claims of a node's loads and refreshes, also those of caches that were closed meanwhile. A closing node gives them
 * back, so that other nodes needn't wait until they expire.
 *
 * <p>The claim of a removal is not among them: without it, another node could load the value that the writer is about to
 * delete. Thread-safe.
 */
@NullMarked
final class LoadClaims {
    /** A node that is cut off waits this long in vain. Its claims then expire. */
    private static final long MAX_CLOSE_NANOS = Duration.ofSeconds(1).toNanos();

    private final LineCalls lines;

    /** The answers to the claims that are held, or still asked for. */
    private final Set<CompletableFuture<Answer>> open = new LinkedHashSet<>();

    private volatile boolean isClosed;

    LoadClaims(LineCalls lines) {
        this.lines = lines;
    }

    /**
     * Asks for a claim. Fails if the node closes: its own waiting readers would take the claims that it gives back.
     *
     * @param work takes the answer, and ends a claim that was granted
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

    /** Gives all claims back, and blocks for so long at most. The loaders go on. */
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
