package io.sinkron.cluster;

import java.util.Arrays;
import java.util.Optional;

/**
 * A setting that is the same on all nodes, because it affects the replicated state, or because one node relies on
 * another's value. The names are part of the log's
 * format. A switch is 0 or 1.
 *
 * <p>All of them can be changed while the cluster works.
 */
public enum Setting {
    /** The length of a node's lease, in milliseconds. */
    LEASE_MILLIS("leaseMillis", 10, 3_600_000, 1_000),
    /** The shortest silence after which a follower doubts its leader, in milliseconds. */
    ELECTION_MIN_MILLIS("electionTimeoutMinMillis", 1, 3_599_999, 500),
    /** The longest such silence, in milliseconds. */
    ELECTION_MAX_MILLIS("electionTimeoutMaxMillis", 2, 3_600_000, 1_000),
    /** Whether queues live in an external store, such as Redis. */
    EXTERNAL_QUEUES("externalQueues", 0, 1, 0),
    /** Whether the cache's main memory is an external store. */
    EXTERNAL_MEMORY("externalMemory", 0, 1, 0),
    /** Open sessions. */
    MAX_SESSIONS("maxSessions", 1, Integer.MAX_VALUE, 100_000),
    /** Locks held or waited for. */
    MAX_LOCKS("maxLocks", 1, Integer.MAX_VALUE, 2_000_000),
    /** Holds of all locks together. */
    MAX_HOLDS("maxHolds", 1, Integer.MAX_VALUE, 2_000_000),
    /** Waits for one lock. */
    MAX_WAITERS_PER_LOCK("maxWaitersPerLock", 1, Integer.MAX_VALUE, 200_000),
    /** Waits for all locks together. */
    MAX_WAITS("maxWaits", 1, Integer.MAX_VALUE, 1_000_000);

    private final String label;
    private final long min;
    private final long max;
    private final long initial;

    Setting(String label, long min, long max, long initial) {
        this.label = label;
        this.min = min;
        this.max = max;
        this.initial = initial;
    }

    /** {@return the name that people, the log and refusals use, such as {@code maxHolds}} */
    public String label() {
        return label;
    }

    /** {@return the value of a cluster that was founded without a word about it} */
    public long initial() {
        return initial;
    }

    /** {@return whether this setting chooses a store; such a setting changes between two views, while no node uses either store} */
    public boolean isPlace() {
        return this == EXTERNAL_QUEUES || this == EXTERNAL_MEMORY;
    }

    /**
     * {@return the setting of this name, if there is one}
     *
     * @param label such as {@code maxHolds}
     */
    public static Optional<Setting> named(String label) {
        return Arrays.stream(values())
                .filter(setting -> setting.label.equals(label))
                .findFirst();
    }

    /**
     * {@return the value}
     *
     * @param value in the setting's unit
     * @throws IllegalArgumentException if it's out of the setting's range
     */
    public long checked(long value) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(label + " is " + value + ", but must be between " + min + " and " + max);
        }
        return value;
    }
}
