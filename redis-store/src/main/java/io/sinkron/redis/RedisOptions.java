package io.sinkron.redis;

import java.time.Duration;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * How {@link RedisStores} uses its Redis. Immutable, validated here once.
 *
 * @param prefix begins every key, so that clusters can share a Redis; 1 to 64 letters, digits, {@code . _ : -}; {@code sinkron}
 * @param connectTimeout how long the first connection may take, and each reconnection; 10 ms to 5 min; 5 s
 * @param commandTimeout the time after which a call fails with an unknown outcome: Redis may still do it; 10 ms to 5
 *     min; 2 s
 * @param maxOutstanding the most commands under way on one connection: more are refused at once; 1 to 1 000 000; 4 096
 * @param maxBatchOperations the most operations in one script call, as other callers wait that long; 1 to 1 000; 128, below a millisecond
 * @param maxBatchBytes the most bytes of arguments in one script call, unless one operation alone is longer; 1 KiB to 64 MiB; 256 KiB
 * @param connections over how many connections the queues are spread; 1 to 64; 1, which is enough unless replicas or disks are waited for
 * @param acknowledge when a write counts as done; {@link Acknowledge#PERSISTED}
 * @param acknowledgeTimeout how long to wait for replicas and disks, less than {@code commandTimeout}; then the call fails as "maybe applied"; 1 s
 * @param absentLifetime how long the cache's memory remembers a key that was deleted or has expired, longer than idempotency keys live; 11 min to 365 days;
 *     15 min
 */
public record RedisOptions(
        String prefix,
        Duration connectTimeout,
        Duration commandTimeout,
        int maxOutstanding,
        int maxBatchOperations,
        int maxBatchBytes,
        int connections,
        Acknowledge acknowledge,
        Duration acknowledgeTimeout,
        Duration absentLifetime) {
    private static final Pattern PREFIX = Pattern.compile("[A-Za-z0-9._:-]{1,64}");

    /** The default of each parameter, as described above. */
    public static final RedisOptions DEFAULT = new RedisOptions(
            "sinkron",
            Duration.ofSeconds(5),
            Duration.ofSeconds(2),
            4_096,
            128,
            256 << 10,
            1,
            Acknowledge.PERSISTED,
            Duration.ofSeconds(1),
            Duration.ofMinutes(15));

    /**
     * Checks the ranges.
     *
     * @param prefix begins every key, so that clusters can share a Redis
     * @param connectTimeout how long the first connection may take, and each reconnection
     * @param commandTimeout the time after which a call fails with an unknown outcome: Redis may still do it
     * @param maxOutstanding the most commands under way on one connection: more are refused at once
     * @param maxBatchOperations the most operations in one script call, as other callers wait that long
     * @param maxBatchBytes the most bytes of arguments in one script call, unless one operation alone is longer
     * @param connections over how many connections the queues are spread
     * @param acknowledge when a write counts as done
     * @param acknowledgeTimeout how long to wait for replicas and disks, less than {@code commandTimeout}
     * @param absentLifetime how long the cache's memory remembers a key that was deleted or has expired, longer
     *     than idempotency keys live
     * @throws IllegalArgumentException for a value out of its range, naming it
     */
    public RedisOptions {
        Objects.requireNonNull(prefix, "prefix");
        if (!PREFIX.matcher(prefix).matches()) {
            throw new IllegalArgumentException(
                    "prefix is '" + prefix + "', but must have 1 to 64 of the characters A-Z a-z 0-9 . _ : -");
        }
        inRange("connectTimeout", connectTimeout, Duration.ofMillis(10), Duration.ofMinutes(5));
        inRange("commandTimeout", commandTimeout, Duration.ofMillis(10), Duration.ofMinutes(5));
        inRange("maxOutstanding", maxOutstanding, 1, 1_000_000);
        inRange("maxBatchOperations", maxBatchOperations, 1, 1_000);
        inRange("maxBatchBytes", maxBatchBytes, 1 << 10, 64 << 20);
        inRange("connections", connections, 1, 64);
        Objects.requireNonNull(acknowledge, "acknowledge");
        inRange("acknowledgeTimeout", acknowledgeTimeout, Duration.ofMillis(1), Duration.ofMinutes(5));
        inRange("absentLifetime", absentLifetime, Duration.ofMinutes(11), Duration.ofDays(365));
        if (acknowledge.isStrict() && acknowledgeTimeout.compareTo(commandTimeout) >= 0) {
            throw new IllegalArgumentException("acknowledgeTimeout is " + acknowledgeTimeout
                    + ", it must be less than commandTimeout, " + commandTimeout);
        }
    }

    /**
     * Returns these options with another prefix. Clusters that share a Redis need different ones.
     *
     * @param newPrefix 1 to 64 letters, digits and {@code . _ : -}
     * @return the changed copy
     */
    public RedisOptions withPrefix(String newPrefix) {
        return new RedisOptions(
                newPrefix,
                connectTimeout,
                commandTimeout,
                maxOutstanding,
                maxBatchOperations,
                maxBatchBytes,
                connections,
                acknowledge,
                acknowledgeTimeout,
                absentLifetime);
    }

    /**
     * Returns these options with other timeouts.
     *
     * @param newConnectTimeout how long a connection may take, 10 ms to 5 min
     * @param newCommandTimeout the time after which a call fails with an unknown outcome, 10 ms to 5 min
     * @return the changed copy
     */
    public RedisOptions withTimeouts(Duration newConnectTimeout, Duration newCommandTimeout) {
        return new RedisOptions(
                prefix,
                newConnectTimeout,
                newCommandTimeout,
                maxOutstanding,
                maxBatchOperations,
                maxBatchBytes,
                connections,
                acknowledge,
                acknowledgeTimeout,
                absentLifetime);
    }

    /**
     * Returns these options with other bounds on what is sent to Redis.
     *
     * @param newMaxOutstanding the most commands under way on one connection, 1 to 1 000 000
     * @param newMaxBatchOperations the most operations in one script call, 1 to 1 000
     * @param newMaxBatchBytes the most bytes of arguments in one script call, 1 KiB to 64 MiB
     * @return the changed copy
     */
    public RedisOptions withBounds(int newMaxOutstanding, int newMaxBatchOperations, int newMaxBatchBytes) {
        return new RedisOptions(
                prefix,
                connectTimeout,
                commandTimeout,
                newMaxOutstanding,
                newMaxBatchOperations,
                newMaxBatchBytes,
                connections,
                acknowledge,
                acknowledgeTimeout,
                absentLifetime);
    }

    /**
     * Returns these options with another number of connections for queues.
     *
     * @param newConnections 1 to 64
     * @return the changed copy
     */
    public RedisOptions withConnections(int newConnections) {
        return new RedisOptions(
                prefix,
                connectTimeout,
                commandTimeout,
                maxOutstanding,
                maxBatchOperations,
                maxBatchBytes,
                newConnections,
                acknowledge,
                acknowledgeTimeout,
                absentLifetime);
    }

    /**
     * Returns these options with another guarantee: a write is answered only when it is as safe as that.
     *
     * @param newAcknowledge when a write counts as done
     * @param newAcknowledgeTimeout how long to wait for replicas and disks, less than the command timeout
     * @return the changed copy
     */
    public RedisOptions withAcknowledge(Acknowledge newAcknowledge, Duration newAcknowledgeTimeout) {
        return new RedisOptions(
                prefix,
                connectTimeout,
                commandTimeout,
                maxOutstanding,
                maxBatchOperations,
                maxBatchBytes,
                connections,
                newAcknowledge,
                newAcknowledgeTimeout,
                absentLifetime);
    }

    private static void inRange(String name, long value, long min, long max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(name + " is " + value + ", but must be between " + min + " and " + max);
        }
    }

    private static void inRange(String name, Duration value, Duration min, Duration max) {
        if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
            throw new IllegalArgumentException(name + " is " + value + ", but must be between " + min + " and " + max);
        }
    }
}
