package io.sinkron;

import io.sinkron.common.Arguments;
import io.sinkron.common.Limits;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * The timeout and the idempotency key of a single call. Immutable.
 *
 * <pre>{@code
 * queue.sendAsync(Message.of("hello"), CallOptions.DEFAULT.within(Duration.ofSeconds(30)).idempotent("order-17"));
 * }</pre>
 *
 * @param timeout when the call must have ended, on top of the wait that it asks for; 1 ms to 11 minutes
 * @param idempotencyKey with it, a repetition of the same call, at any node and across failovers, has the effect and the answer of the
 *     first; 1 to 128 characters
 */
public record CallOptions(Duration timeout, Optional<String> idempotencyKey) {

    /** Five seconds, no idempotency key. */
    public static final CallOptions DEFAULT = new CallOptions(Duration.ofSeconds(5), Optional.empty());

    /**
     * Checks the timeout and the key.
     *
     * @param timeout when the call must have ended, on top of the wait that it asks for
     * @param idempotencyKey with it, a repetition of the same call, at any node and across failovers, has the
     *     effect and the answer of the first
     * @throws IllegalArgumentException if the timeout or the key is out of its range, which the message names
     */
    public CallOptions {
        Objects.requireNonNull(timeout, "timeout");
        Objects.requireNonNull(idempotencyKey, "idempotencyKey");
        Arguments.millis("timeout", timeout, 1, Limits.MAX_CALL_MILLIS);
        idempotencyKey.ifPresent(key -> {
            Arguments.size("idempotencyKey", key.length(), "characters", 1, Limits.MAX_IDEMPOTENCY_KEY_CHARACTERS);
            Arguments.text("idempotencyKey", key);
        });
    }

    /**
     * {@return the same with a timeout, 1 ms to 11 minutes}
     *
     * @param newTimeout 1 ms to 11 minutes
     */
    public CallOptions within(Duration newTimeout) {
        return new CallOptions(newTimeout, idempotencyKey);
    }

    /**
     * {@return the same with an idempotency key, 1 to 128 characters} A call that is repeated with its key has one effect.
     *
     * <p>A cache entry remembers the keys of its writes for 5 minutes, and the answers of the last 16. The repetition of
     * an older one has no effect, and ends with {@link IndeterminateException}: read the entry then. Each remembered key
     * adds 8 bytes to every write of the entry. Beyond 16,400 keys, a write with a new one is refused as overloaded.
     *
     * @param key 1 to 128 characters
     */
    public CallOptions idempotent(String key) {
        return new CallOptions(timeout, Optional.of(key));
    }
}
