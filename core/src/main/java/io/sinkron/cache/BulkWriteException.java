package io.sinkron.cache;

import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * {@link CoherentCache#putAll} or {@link CoherentCache#removeAll} failed for at least one key. Each key is written
 * separately, so the others may have been written. The cause is the first key's failure, and {@link #result} has all of
 * them:
 *
 * <pre>{@code
 * try {
 *     sessions.removeAll(users);
 * } catch (BulkWriteException partly) {
 *     retryLater(partly.result().failures().keySet());
 * }
 * }</pre>
 *
 * <p>The {@linkplain #effect effect} is {@code NOT_APPLIED} if certainly no key was written, and otherwise
 * {@code UNKNOWN}. The call {@linkplain #isRetryable is retryable} if each of its failures is.
 */
@NullMarked
@SuppressWarnings("exports") // the annotations are for compilers, which ignore a missing one
public final class BulkWriteException extends SinkronException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable BulkResult<?, ?> result;

    private record Failed(String code, String detail, Effect effect, boolean isRetryable) implements Refusal {}

    /**
     * Creates the exception of an incomplete result.
     *
     * @param cache the cache's name
     * @param result has at least one failure
     */
    public BulkWriteException(String cache, BulkResult<?, ?> result) {
        super(refusal(cache, result));
        this.result = result;
        initCause(first(result));
    }

    private static RuntimeException first(BulkResult<?, ?> result) {
        return result.failures().values().iterator().next();
    }

    private static Refusal refusal(String cache, BulkResult<?, ?> result) {
        boolean hasEffect = !result.results().isEmpty();
        boolean isRetryable = true;
        for (RuntimeException failure : result.failures().values()) {
            hasEffect |= failure instanceof SinkronException known && known.effect() != Refusal.Effect.NOT_APPLIED;
            isRetryable &= failure instanceof SinkronException known && known.isRetryable();
        }
        int failed = result.failures().size();
        return new Failed(
                "bulk-write-failed",
                "Writing to the cache '" + cache + "' failed for " + failed + " of "
                        + (failed + result.results().size()) + " keys, which result() lists. The first failure: "
                        + first(result).getMessage(),
                hasEffect ? Refusal.Effect.UNKNOWN : Refusal.Effect.NOT_APPLIED,
                isRetryable);
    }

    /** {@return the result or the failure of each key} It is empty if this exception was serialized. */
    public BulkResult<?, ?> result() {
        return result != null ? result : new BulkResult<>(Map.of(), Map.of());
    }
}
