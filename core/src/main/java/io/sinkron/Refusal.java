package io.sinkron;

/**
 * The reason why a call failed. Every call ends in exactly one of: its result, a refusal that had no effect, or
 * a refusal whose effect is unknown. Immutable.
 */
public interface Refusal extends Answer {
    /** {@return a stable, machine-readable name in kebab-case, such as {@code lock-timeout}} */
    String code();

    /**
     * One sentence for a person that names the offending value and its limit.
     *
     * @return a sentence
     */
    String detail();

    /** {@return what is known about the effect} */
    default Effect effect() {
        return Effect.NOT_APPLIED;
    }

    /** {@return whether the same call may succeed later without a change of its arguments} */
    default boolean isRetryable() {
        return false;
    }

    /** The effect of a refused call, as far as it is known. */
    enum Effect {
        /** It had none. */
        NOT_APPLIED,
        /** It had its effect, only the answer is an error. */
        APPLIED,
        /** It may or may not have it, or get it later; a retry with the same idempotency key finds out. */
        UNKNOWN
    }

    /**
     * The service cannot be had at present: no leader, no quorum, the store away, or the owner moving. Nothing happened.
     *
     * @param reason which of these, in a word or two
     * @param retryAfterMillis a sensible pause before the next try
     */
    record Unavailable(String reason, long retryAfterMillis) implements Refusal {
        /** The node that was called is about to stop. */
        // Protocol text: clients compare it, so it must not change.
        public static final Unavailable STOPPING = new Unavailable("this node is stopping: call another one", 1_000);

        @Override
        public String code() {
            return "unavailable";
        }

        @Override
        public String detail() {
            return "Unavailable: "
                    + switch (reason) {
                        // Programs compare these reasons, and snapshots store them, so they are explained only here.
                        case "queue-store" -> "the store of the queue did not answer in time";
                        case "owner-moving" -> "the queue is being handed over to another member";
                        case "owner-silent" -> "the member that serves the queue did not answer in time";
                        case "the command's view or one of its sessions has ended" ->
                            "a member joined or left during the call, or the consumer's session ended; retry it";
                        case "the cache's memory has moved, or is about to" ->
                            "the caches are being moved to another store";
                        case "the cache is full, and none of its entries can be evicted yet" ->
                            reason + ", because they are in use or not saved; retry, or raise cacheCapacity";
                        default ->
                            reason.endsWith(" is being changed already")
                                    ? reason + "; wait until that move to another store has finished"
                                    : reason;
                    };
        }

        @Override
        public boolean isRetryable() {
            return true;
        }
    }

    /** The node that was called is stopping or has stopped, and stays so: a retry there never helps. */
    record Closed() implements Refusal {
        @Override
        public String code() {
            return "unavailable";
        }

        @Override
        public String detail() {
            return "The node is stopping or has stopped: call another one";
        }
    }

    /**
     * The request was handed on and its answer did not come in time.
     *
     * @param detail what happened, for the exception's message
     */
    record OutcomeUnknown(String detail) implements Refusal {
        @Override
        public String code() {
            return "outcome-unknown";
        }

        @Override
        public Effect effect() {
            return Effect.UNKNOWN;
        }

        @Override
        public boolean isRetryable() {
            return true;
        }
    }

    /**
     * An argument is missing, malformed or out of its range.
     *
     * @param field which one
     * @param detail what is wrong with it, naming the value and the limit
     */
    record BadRequest(String field, String detail) implements Refusal {
        @Override
        public String code() {
            return "bad-request";
        }
    }

    /**
     * A bounded queue or table is full: nothing was done.
     *
     * @param limit the name of the limit
     * @param maximum its value
     */
    record Overloaded(String limit, long maximum) implements Refusal {
        @Override
        public String code() {
            return "unavailable";
        }

        @Override
        public String detail() {
            String counted = switch (limit) {
                case "mailbox" -> "calls and messages that wait for this node";
                case "openCalls" -> "unfinished calls of this node";
                case "answerWindow" -> "calls since this node's oldest unfinished one";
                case "maxWaitingCalls" -> "waiting cache calls";
                case "maxCalls", "maxPending" -> "unfinished queue calls";
                case "maxParked" -> "receives that wait for a message";
                case "maxQueues" -> "queues in use at one member";
                case "regions" -> "open caches";
                case "groupCalls" -> "unfinished membership calls";
                case "backups" -> "concurrent backups";
                case "maxLogBytes" -> "bytes of log that wait for a snapshot";
                case "maxUncommittedBytes" -> "bytes that wait for replication";
                case "maxDepth" -> "reentrant acquisitions of one lock";
                default -> "";
            };
            return "Overloaded: the limit "
                    + (limit.contains(" ") ? "of " + maximum + " " + limit : limit + " of " + maximum) + " is reached"
                    + (counted.isEmpty() ? "" : " (" + counted + ")");
        }

        @Override
        public boolean isRetryable() {
            return true;
        }
    }

    /**
     * The replicated state has reached its budget: calls that add data are refused, and calls that remove data still
     * work. Nothing happened.
     *
     * @param budgetBytes the budget: that of the member with the smallest one. It is below 1 MiB only if a disk is full
     * @param contents what fills the state, as the called node
     *     knows it; empty inside the cluster
     */
    record StateFull(long budgetBytes, String contents) implements Refusal {
        private static final int MEBIBYTE = 1 << 20;

        /** The reason in a word, for programs. */
        public static final String REASON = "state-full";

        /**
         * Creates a refusal that doesn't tell the contents.
         *
         * @param budgetBytes the budget
         */
        public StateFull(long budgetBytes) {
            this(budgetBytes, "");
        }

        /**
         * Says what is full, how much it holds, and what to do.
         *
         * @param budgetBytes the budget
         * @return a sentence
         */
        public static String describe(long budgetBytes) {
            return budgetBytes < MEBIBYTE
                    ? "The disk of a node has no room for more data (see its log): free space there, consume"
                            + " messages or delete cache keys"
                    : "The cluster's replicated state has reached its budget of " + budgetBytes / MEBIBYTE
                            + " MiB: consume messages or delete cache keys, or give every node more memory and disk space";
        }

        @Override
        public String code() {
            return "unavailable";
        }

        @Override
        public String detail() {
            return describe(budgetBytes) + (contents.isEmpty() ? "" : ". The state holds " + contents);
        }

        @Override
        public boolean isRetryable() {
            return true;
        }
    }

    /** The caller gave up; the call had no effect, or its effect was undone. */
    record Cancelled() implements Refusal {
        @Override
        public String code() {
            return "cancelled";
        }

        @Override
        public String detail() {
            return "The caller cancelled the call";
        }
    }
}
