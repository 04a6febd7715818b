package io.sinkron.cache;

import io.sinkron.SinkronException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The results of a call for many keys: each key has either a result or a failure. The keys' calls are independent of each other: some may have been
 * done and others not. Both maps are in the order in which the keys were given. Immutable.
 *
 * @param <K> the type of the keys
 * @param <R> the type of the results
 * @param results of the keys whose call was done
 * @param failures of the others: a {@link SinkronException}, which tells whether the call had its effect, or an {@link IllegalArgumentException}
 */
public record BulkResult<K, R>(Map<K, R> results, Map<K, RuntimeException> failures) {
    /**
     * Makes immutable copies.
     *
     * @param results of the keys whose call was done
     * @param failures of the others: a {@link SinkronException}, which tells whether the call had its effect,
     *     or an {@link IllegalArgumentException}
     */
    public BulkResult {
        results = Collections.unmodifiableMap(new LinkedHashMap<>(Objects.requireNonNull(results, "results")));
        failures = Collections.unmodifiableMap(new LinkedHashMap<>(Objects.requireNonNull(failures, "failures")));
    }

    /** {@return whether every key's call was done} */
    public boolean isComplete() {
        return failures.isEmpty();
    }

    /**
     * {@return all results, for callers that can't use only some of them}
     *
     * @throws RuntimeException the first failure; the others are attached to it as suppressed
     */
    public Map<K, R> orThrow() {
        RuntimeException first = null;
        for (RuntimeException failure : failures.values()) {
            if (first == null) {
                first = failure;
            } else if (failure != first) {
                first.addSuppressed(failure);
            }
        }
        if (first != null) {
            throw first;
        }
        return results;
    }
}
