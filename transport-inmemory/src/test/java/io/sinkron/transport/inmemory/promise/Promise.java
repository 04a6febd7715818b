package io.sinkron.transport.inmemory.promise;

import java.util.Locale;

/** The promises that the seeded applications check. Each has the name that follows its sentence in the guarantees. */
enum Promise {
    CALL_ENDS,
    REFUSAL_HAS_NO_EFFECT,
    BAD_ARGUMENTS,
    CLOSED_NOT_RETRYABLE,
    ONE_HOLDER,
    TOKENS_GROW,
    SEMAPHORE,
    LEADER_TOLD,
    HOLDER_TOLD,
    FORCED_RELEASE,
    LOST_LOCK_NOT_REENTERED,
    NO_LOCK_WITHOUT_HANDLE,
    HOLD_AT_LEAST,
    RUN_ONCE,
    TICK_GIVEN_BACK,
    UNTIL_DONE,
    EXECUTOR_COSTS_NO_LOCK,
    REPEATED_LOCK_CALL,
    LOCK_READS,
    DELIVERED,
    WHOLE_BATCH,
    SEND_ONCE,
    DELIVERIES_APART,
    ACK_IS_FINAL,
    DELIVERY_ORDER,
    UNBEGUN_IS_FREE,
    NO_HOARDING,
    INTERRUPTED_FIRST,
    POSTPONED,
    BYTE_BOUND,
    SHARED_RATE,
    RATE_WAITS,
    SEND_LATEST,
    RECONFIGURE,
    LINEARIZABLE,
    ATOMIC_UPDATES,
    VERSIONS_GROW,
    WRITER,
    UNDECODABLE_ENTRY,
    EVICTION_IS_REMOVAL,
    BOUNDED_CACHE,
    STOP_DISTURBS_NO_CALL,
    STOP_IN_TIME,
    LEADER_STAYS,
    VOTERS_LEAVE,
    DURATIONS,
    CLIENT_MOVES,
    CLIENT_CALLS,
    CLIENT_HITS,
    CLIENT_GONE,
    RESTART_WHEN_FULL,
    FULL_CLUSTER_DRAINS,
    DEDUPLICATION_SHARE,
    NOTHING_LEFT;

    /** Returns the name in the guarantees, such as {@code one-holder}. */
    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
