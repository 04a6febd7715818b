package io.sinkron.common;

import org.jspecify.annotations.NullMarked;

/**
 * Limits, mostly on callers' arguments, that are shared by several layers, such as the API, a member that serves
 * clients, and the server. {@code docs/limits.md} lists them for users. A limit that only one class checks is normally
 * declared in that class.
 */
@NullMarked
public final class Limits {
    // Calls

    /** The longest name of a lock or queue, and the longest id of a session. */
    public static final int MAX_NAME_BYTES = 512;

    /** The maximum length of a lock owner's name, and of a descriptive label, in bytes of UTF-8. */
    public static final int MAX_LABEL_BYTES = 128;

    /** The longest idempotency key. */
    public static final int MAX_IDEMPOTENCY_KEY_CHARACTERS = 128;

    /** The longest timeout of a call: the longest {@code maxWait} of a lock request, plus one minute. */
    public static final long MAX_CALL_MILLIS = 660_000;

    /** The largest page size that a caller may choose for a list of locks or jobs. */
    public static final int MAX_PAGE = 1_000;

    /**
     * The number of nested items, such as the holders and waiters of locks, at which a page of a list is ended early.
     */
    public static final int MAX_PAGE_PARTS = 40_000;

    // The cluster

    /** The smallest allowed size limit for the replicated state. */
    public static final long MIN_STATE_BUDGET_BYTES = 1 << 20;

    /** The longest address of a member that a caller may give. */
    public static final int MAX_ADDRESS_BYTES = 512;

    /** The longest election timeout. */
    public static final long MAX_ELECTION_MILLIS = 3_600_000;

    /** The maximum number of recent events that a node keeps. */
    public static final int MAX_RECENT_EVENTS = 500;

    // Locks

    /** The shortest time to live of a session. */
    public static final long MIN_SESSION_MILLIS = 1_000;

    /** The longest time to live of a session. */
    public static final long MAX_SESSION_MILLIS = 3_600_000;

    /** The most locks that one call acquires. */
    public static final int MAX_LOCKS_AT_ONCE = 1_000;

    /**
     * The number of job records at which the cluster stops creating records for newly scheduled jobs. Operators'
     * commands, such as a pause, can create records up to twice this number.
     */
    public static final int MAX_JOBS = 2_000;

    /** The longest description of a job's failure. */
    public static final int MAX_JOB_ERROR_BYTES = 200;

    // Queues

    /** The most messages in one send, receive or acknowledgement. */
    public static final int MAX_MESSAGES = 1_000;

    /**
     * The maximum size of one send, chosen so that it fits into a command of the log and into a message between nodes.
     */
    public static final int MAX_SEND_BYTES = 6 << 20;

    /**
     * The most bytes of messages that a subscription prefetches, and gets in one answer. It is more than a command of
     * sends holds, so that a consumer can catch up with its senders.
     */
    public static final int MAX_PREFETCH_BYTES = 4 << 20;

    /** The most headers that a sender may give a message. */
    public static final int MAX_HEADERS = 32;

    /** The longest name of a header. */
    public static final int MAX_HEADER_NAME_BYTES = 128;

    /** The longest value of a header. */
    public static final int MAX_HEADER_VALUE_BYTES = 1_024;

    /** The maximum length of a message's group name, deduplication id or {@code sendLatest} key, in bytes of UTF-8. */
    public static final int MAX_ID_BYTES = 128;

    /** The maximum length of the text that explains why a delivery failed, in bytes of UTF-8. */
    public static final int MAX_REASON_BYTES = 1_024;

    /**
     * The length to which the reason of a failed delivery is truncated while the replicated state exceeds its budget.
     */
    public static final int SHORT_REASON_BYTES = 40;

    /** The highest priority of a message. */
    public static final int MAX_PRIORITY = 9;

    /** The maximum time that a receive call may wait for messages. */
    public static final long MAX_RECEIVE_WAIT_MILLIS = 30_000;

    /** The greatest {@code maxDeliveries} of a queue. */
    public static final int MAX_DELIVERIES = 1_000_000;

    /** The greatest {@code maxLength} of a queue. */
    public static final int MAX_QUEUE_LENGTH = 1_000_000_000;

    /** The largest page size that a caller may choose for a list of queues. */
    public static final int MAX_LISTED_QUEUES = 10_000;

    /** The most queues that may be bound to one topic. */
    public static final int MAX_BOUND_QUEUES = 256;

    /** The most bindings of all topics together. */
    public static final int MAX_BINDINGS = 10_000;

    // Caches

    /** The greatest number of entries that a node or a cache may be allowed to keep. */
    public static final int MAX_CACHE_ENTRIES = 1 << 30;

    /**
     * The upper bound of a cache entry's version, chosen so that a double, as used in JSON and Lua, holds every version
     * exactly.
     */
    public static final long MAX_VERSION = 1L << 53;

    private Limits() {}
}
