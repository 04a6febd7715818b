package io.sinkron.spi;

import io.sinkron.Bytes;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * One operation on one queue; each is atomic. The cluster's own store ({@code QueueTable}) is the reference for its effects, and says where another
 * {@link QueueStore} may differ. Random parts, such as message ids and receipts, come with the operation as a nonce, so that
 * applying it is deterministic. Immutable.
 */
public sealed interface QueueOp {
    /** A page of messages that are looked at ends before the message that would make it longer than this; it has at least one: 1 MiB. */
    int PAGE_BYTES = 1 << 20;

    /**
     * Claims the queue for the epoch of the call: done if the stored epoch is lower or equal (a claim whose answer was
     * lost is repeated),
     * refused with {@link QueueAnswer.StaleEpoch} if it is greater. The only operation that may change the stored epoch. It doesn't
     * create the queue.
     */
    record Claim() implements QueueOp {}

    /**
     * Creates the queue or replaces its settings.
     *
     * @param settings the settings; they replace all earlier ones
     * @param isOnlyIfAbsent whether a queue that exists keeps its settings. The answer is {@link QueueAnswer.Done} then.
     *     Only for a store whose {@link QueueStore#highestLevel} is 4 or more
     */
    record Configure(QueueSettings settings, boolean isOnlyIfAbsent) implements QueueOp {
        /**
         * Creates the operation that also replaces the settings of a queue that exists.
         *
         * @param settings the settings; they replace all earlier ones
         */
        public Configure(QueueSettings settings) {
            this(settings, false);
        }
    }

    /**
     * Stores messages, all or none, creating the queue if need be. Refused with {@link QueueAnswer.QueueFull} if they don't all fit.
     *
     * @param messages 1 to 1 000
     * @param remember with it, a repetition gets the first answer and no second effect
     * @param nonce 16 random bytes; part of the message ids
     * @param kind how the messages relate to those in the queue
     * @param ticket the rank of a {@link Kind#LATEST} message; {@link VersionTicket#NONE} for the other kinds
     */
    record Enqueue(List<NewMessage> messages, Optional<Remember> remember, Bytes nonce, Kind kind, VersionTicket ticket)
            implements QueueOp {
        /**
         * Makes an immutable copy.
         *
         * @param messages 1 to 1 000
         * @param remember with it, a repetition gets the first answer and no second effect
         * @param nonce 16 random bytes
         * @param kind how the messages relate to those in the queue
         * @param ticket the rank of a {@link Kind#LATEST} message
         * @throws IllegalArgumentException if the messages or the ticket don't suit the kind
         */
        public Enqueue {
            messages = List.copyOf(messages);
            Objects.requireNonNull(remember, "remember");
            Objects.requireNonNull(nonce, "nonce");
            if (Objects.requireNonNull(kind, "kind") == Kind.LATEST
                    && (messages.size() != 1
                            || messages.get(0).group().isEmpty()
                            || messages.get(0).dedupId().isPresent())) {
                throw new IllegalArgumentException(
                        "invalid QueueStore operation: an enqueue of the kind LATEST takes one message, with a group and without a deduplication id");
            }
            if (!Objects.requireNonNull(ticket, "ticket").equals(VersionTicket.NONE) && kind != Kind.LATEST) {
                throw new IllegalArgumentException(
                        "invalid QueueStore operation: an enqueue of the kind " + kind + " takes no ticket");
            }
        }

        /**
         * Creates an enqueue without a ticket.
         *
         * @param messages 1 to 1 000
         * @param remember with it, a repetition gets the first answer and no second effect
         * @param nonce 16 random bytes
         * @param kind how the messages relate to those in the queue
         */
        public Enqueue(List<NewMessage> messages, Optional<Remember> remember, Bytes nonce, Kind kind) {
            this(messages, remember, nonce, kind, VersionTicket.NONE);
        }

        /**
         * Creates a {@link Kind#PLAIN} enqueue.
         *
         * @param messages 1 to 1 000
         * @param remember with it, a repetition gets the first answer and no second effect
         * @param nonce 16 random bytes
         */
        public Enqueue(List<NewMessage> messages, Optional<Remember> remember, Bytes nonce) {
            this(messages, remember, nonce, Kind.PLAIN);
        }

        /**
         * How new messages relate to those in the queue. A store whose {@link QueueStore#highestLevel} is below 4 gets
         * only {@link #PLAIN} enqueues.
         */
        public enum Kind {
            /** Adds the messages. */
            PLAIN,
            /**
             * Adds one message as the latest <em>version</em> of its group, and removes the version that is ready or
             * delayed. A version that is in flight is removed when it would return to the queue. The group's other
             * messages stay. The new version may use the room of the one that it replaces.
             *
             * <p>From feature level 5 on it also takes that version's place among the ready messages, unless that
             * version was delivered or is postponed. Its own delay and the order of its group still apply.
             *
             * <p>If the group has a version with a higher {@link VersionTicket}, in any state, the new message counts as
             * replaced already. It gets an id, needs no room, and removes nothing.
             */
            LATEST,
            /**
             * Adds messages that a full queue redrives. Messages that are leaving this queue don't count towards its
             * bounds, because they may be waiting for the room that this move frees. A topic's copies for a nearly
             * empty queue have this kind too if the store is {@linkplain QueueAnswer.QueueFull#OUT_OF_MEMORY out of
             * memory}. The store should accept them, because the topic frees their memory only when they have arrived.
             */
            EXCHANGE
        }
    }

    /**
     * Delivers up to {@code max} messages, after it has made the due messages ready. An unknown queue gives none.
     *
     * @param max 1 to 1 000
     * @param visibilityMillis how long the deliveries stay invisible; 0 for the queue's own timeout
     * @param consumer whose end returns the deliveries ({@link ReturnConsumer}); empty for none
     * @param nonce 16 random bytes; part of the receipts
     * @param kind how the deliveries are guarded against a crash of their consumer
     */
    record Receive(int max, long visibilityMillis, String consumer, Bytes nonce, Kind kind) implements QueueOp {
        /**
         * How a receive protects messages from one that crashes its consumers. A store whose
         * {@link QueueStore#highestLevel} is 1 may treat every kind as {@link #PLAIN}. It loses nothing, but a crash
         * then costs each message of the consumer a delivery.
         */
        public enum Kind {
            /** Treats all messages alike. */
            PLAIN,
            /** Delivers a {@link QueueAnswer.Delivery#isSuspect suspect} only as the single message of a receive. */
            SUSPECTS_ALONE,
            /**
             * As {@link #SUSPECTS_ALONE}, and each delivery is only reserved until an {@link Extend} confirms it. If a
             * reserved delivery times out or its consumer ends, it counts neither as a delivery nor as a failure.
             */
            RESERVING
        }
    }

    /**
     * Returns all deliveries of a consumer at once. The messages haven't failed.
     *
     * @param consumer the name that {@link Receive#consumer} gave it
     */
    record ReturnConsumer(String consumer) implements QueueOp {}

    /**
     * Removes delivered messages for good.
     *
     * @param receipts of deliveries that are still open, or that have timed out while their message still waits for
     *     its next delivery; others are answered as stale
     * @param isRepeated whether an earlier attempt may have removed the messages. A receipt then counts as removed if
     *     the store knows that only an acknowledgement with it can have removed its message. A store whose
     *     {@link QueueStore#highestLevel} is 1 may ignore this
     */
    record Ack(List<String> receipts, boolean isRepeated) implements QueueOp {
        /**
         * Makes an immutable copy.
         *
         * @param receipts of deliveries that are still open
         * @param isRepeated whether an earlier attempt may have removed the messages
         */
        public Ack {
            receipts = List.copyOf(receipts);
        }

        /**
         * Creates the first attempt.
         *
         * @param receipts of deliveries that are still open
         */
        public Ack(List<String> receipts) {
            this(receipts, false);
        }
    }

    /**
     * Gives deliveries back: after a delay to their old place in the queue, or dead.
     *
     * @param receipts of deliveries that are still open; others are answered as stale
     * @param delayMillis 0 to 30 days; -1 for deliveries that never reached their consumer: ready at once, and not counted; -2 for
     *     those that their consumer could not finish because it had to stop: ready at once, and not counted as failed
     * @param deadLetter whether they are dead at once
     * @param reason for the dead letter's header
     * @param isPostponed whether their consumer has put them off: they count neither as delivered nor as failed, and never
     *     die of it. From feature level 4 on they lose their place, except in their group. Only for a store whose {@link QueueStore#highestLevel} is 3 or more
     */
    record Nack(List<String> receipts, long delayMillis, boolean deadLetter, String reason, boolean isPostponed)
            implements QueueOp {
        /**
         * Makes an immutable copy.
         *
         * @param receipts of deliveries that are still open
         * @param delayMillis 0 to 30 days
         * @param deadLetter whether they are dead at once
         * @param reason for the dead letter's header
         * @param isPostponed whether their consumer has put them off
         */
        public Nack {
            receipts = List.copyOf(receipts);
        }

        /**
         * Creates a nack that doesn't postpone.
         *
         * @param receipts of deliveries that are still open
         * @param delayMillis 0 to 30 days
         * @param deadLetter whether they are dead at once
         * @param reason for the dead letter's header
         */
        public Nack(List<String> receipts, long delayMillis, boolean deadLetter, String reason) {
            this(receipts, delayMillis, deadLetter, reason, false);
        }
    }

    /**
     * Keeps deliveries invisible for this time from now on, and confirms those that were only
     * {@link Receive.Kind#RESERVING reserved}.
     *
     * @param receipts of deliveries that are still open; others are answered as stale
     * @param visibilityMillis how long from now, 1 000 to 43 200 000
     */
    record Extend(List<String> receipts, long visibilityMillis) implements QueueOp {
        /**
         * Makes an immutable copy.
         *
         * @param receipts of deliveries that are still open
         * @param visibilityMillis how long from now, 1 000 to 43 200 000
         */
        public Extend {
            receipts = List.copyOf(receipts);
        }
    }

    /**
     * Makes due messages ready, ends deliveries that have timed out, and drops expired messages.
     *
     * @param limit the most messages to touch
     */
    record Sweep(int limit) implements QueueOp {}

    /**
     * Looks at a page of messages without delivering them, in the order in which they would come. It ends at the limit or at {@link #PAGE_BYTES}.
     *
     * @param state which messages to show
     * @param after where the page before ended; empty for the first page
     * @param limit the most messages, from 1
     */
    record Peek(MessageState state, Optional<Place> after, int limit) implements QueueOp {
        /**
         * Rejects a missing part.
         *
         * @param state which messages to show
         * @param after where the page before ended
         * @param limit the most messages, from 1
         */
        public Peek {
            Objects.requireNonNull(after, "after");
        }
    }

    /** Counts. */
    record Stats() implements QueueOp {}

    /**
     * Gives one message another time, or removes it. Only a message that is ready or delayed; one that is in flight belongs to its consumer. Answered with
     * {@link QueueAnswer.Purged}: whether it was there.
     *
     * @param id of the message
     * @param delayMillis in how long it may be delivered, 0 to 30 days; {@link #CANCEL} removes it
     */
    record Reschedule(String id, long delayMillis) implements QueueOp {
        /** Removes the message. */
        public static final long CANCEL = -1;
    }

    /**
     * Removes all messages that are ready, delayed or in flight at this moment, except those on their way to another queue. A message that is enqueued later
     * stays.
     */
    record Purge() implements QueueOp {}

    /** Removes the queue with all it knows. Lower epochs than its own stay refused. */
    record Drop() implements QueueOp {}

    /**
     * Does a {@link Drop} if the queue has no message, in any state, and none on its way to another queue. Remembered ids
     * and requests don't count. Otherwise the queue stays, and the answer is that of {@link Stats}. Only for a store
     * whose {@link QueueStore#highestLevel} is 9 or more.
     */
    record DropIfEmpty() implements QueueOp {}

    /**
     * Stops or resumes deliveries. The queue still accepts messages.
     *
     * @param paused whether to stop them
     */
    record Pause(boolean paused) implements QueueOp {}

    /**
     * Marks ready messages as leaving for another queue, the first ones by place: at most {@code max}, and at most {@link #MAX_STEP} in one operation, so
     * that a long queue isn't held up by it. The owner repeats it as {@link #after} says.
     *
     * <p>From feature level 5 on, and without {@code ids}, the earlier ready messages of a group are marked before each
     * message of that group, in the order of their sends. They count towards both limits.
     *
     * @param to the other queue's name
     * @param max 0 for all
     * @param through the sequence of the last message that may be taken, from the answer to the step before. Messages
     *     that are enqueued between the steps stay. 0
     *     for the last one that is stored now
     * @param ids selects only those of these messages that are ready, in this one step; empty for all. At most
     *     {@link #MAX_STEP}
     */
    record Redrive(String to, int max, long through, List<String> ids) implements QueueOp {
        /** The most messages that one operation marks. */
        public static final int MAX_STEP = 500;

        /**
         * Makes an immutable copy.
         *
         * @param to the other queue's name
         * @param max 0 for all
         * @param through the sequence of the last message that may be taken
         * @param ids selects only those of these messages that are ready, in this one step
         */
        public Redrive {
            ids = List.copyOf(ids);
        }

        /**
         * Creates the first step.
         *
         * @param to the other queue's name
         * @param max the most messages; 0 for all
         */
        public Redrive(String to, int max) {
            this(to, max, 0);
        }

        /**
         * Creates a step that moves messages in the queue's order.
         *
         * @param to the other queue's name
         * @param max the most messages; 0 for all
         * @param through the sequence of the last message that may be taken; 0 for the last one that is stored now
         */
        public Redrive(String to, int max, long through) {
            this(to, max, through, List.of());
        }

        /**
         * Creates the one step that moves selected messages.
         *
         * @param to the other queue's name
         * @param ids the messages' ids here, 1 to {@link #MAX_STEP}; those that aren't ready stay
         */
        public Redrive(String to, List<String> ids) {
            this(to, 0, 0, ids);
        }

        /** {@return how many messages this step marks at most} */
        public int stepLimit() {
            return max == 0 ? MAX_STEP : Math.min(max, MAX_STEP);
        }

        /**
         * The next step after this one; empty if all is done.
         *
         * @param count how many messages this step has marked
         * @param last the sequence that it went by
         * @return the next step
         */
        public Optional<Redrive> after(long count, long last) {
            boolean isLast = !ids.isEmpty() || count < stepLimit() || count == max;
            int rest = max == 0 ? 0 : max - (int) count;
            return isLast ? Optional.empty() : Optional.of(new Redrive(to, rest, last));
        }
    }

    /**
     * Shows messages on their way to one other queue. They stay here until {@link ForgetMoves} says that the other queue has them. Ends at the limit
     * or at {@link #PAGE_BYTES}, as {@link Peek} does.
     *
     * @param behind shows what was redriven to the next queue behind this one, and the dead letters if there is
     *     none; empty to begin
     * @param limit the most messages, from 1
     */
    record TakeMoves(String behind, int limit) implements QueueOp {}

    /**
     * Ends moves: the target has the messages. Unknown ids are passed over.
     *
     * @param ids the messages' ids here
     */
    record ForgetMoves(List<String> ids) implements QueueOp {
        /**
         * Makes an immutable copy.
         *
         * @param ids the messages' ids here
         */
        public ForgetMoves {
            ids = List.copyOf(ids);
        }
    }

    /**
     * Turns messages that could be delivered into <em>copies</em> that wait here for other queues, one for each queue.
     * Answered with {@link QueueAnswer.Purged}: how many messages were copied. This operation, {@link TakeCopies} and
     * {@link ForgetCopies} are only for a store whose {@link QueueStore#highestLevel} is 9 or more.
     *
     * @param to the other queues
     * @param limit the most messages
     */
    record Copy(List<String> to, int limit) implements QueueOp {
        /**
         * Makes an immutable copy.
         *
         * @param to the other queues
         * @param limit the most messages
         */
        public Copy {
            to = List.copyOf(to);
        }

        /**
         * Returns the name that copies have as their {@linkplain QueueAnswer.Moves.Move#to target}. It sets them apart
         * from messages that are redriven to the same queue.
         *
         * @param queue the queue for which the copies wait
         * @return its name in braces, which no queue's name has
         */
        public static String laneOf(String queue) {
            return "{" + queue + "}";
        }

        /**
         * Reverses {@link #laneOf}.
         *
         * @param target the target of a move
         * @return the queue for which the move waits, if it is a copy
         */
        public static Optional<String> queueOf(String target) {
            return target.matches("(?s)\\{.*}")
                    ? Optional.of(target.substring(1, target.length() - 1))
                    : Optional.empty();
        }
    }

    /**
     * Shows the first copies that wait for one queue, as {@link TakeMoves} would. A copy has no deduplication id, and
     * its time to live is what its message has left.
     *
     * @param to the other queue
     * @param limit the most copies, from 1
     */
    record TakeCopies(String to, int limit) implements QueueOp {
        /** The time to live of a copy whose message has expired, in milliseconds. */
        public static final long EXPIRED = 1;
    }

    /**
     * Removes copies that wait for one queue. Answered with {@link QueueAnswer.Purged}: how many there were.
     *
     * @param to the other queue
     * @param ids the ids of their messages here; empty for the first {@link #MAX_STEP} copies
     */
    record ForgetCopies(String to, List<String> ids) implements QueueOp {
        /** The most copies that one operation without ids removes. */
        public static final int MAX_STEP = 2_000;

        /**
         * Makes an immutable copy.
         *
         * @param to the other queue
         * @param ids the ids of their messages here
         */
        public ForgetCopies {
            ids = List.copyOf(ids);
        }
    }

    /**
     * Forgets deduplication ids before their window has passed, because their sender will not repeat them. Unknown ids
     * and those of moved messages are passed over. Only for a store whose {@link QueueStore#highestLevel} is 9 or more.
     *
     * @param ids at most 1 000
     */
    record ForgetIds(List<String> ids) implements QueueOp {
        /**
         * Makes an immutable copy.
         *
         * @param ids at most 1 000
         */
        public ForgetIds {
            ids = List.copyOf(ids);
        }
    }

    /**
     * Forgets enqueues that were remembered by their nonces ({@link Remember#BY_NONCE}): their callers have the answer. Unknown ones are passed over.
     *
     * @param nonces as {@link Enqueue#nonce} named them
     */
    record Settle(List<Bytes> nonces) implements QueueOp {
        /**
         * Makes an immutable copy.
         *
         * @param nonces as {@link Enqueue#nonce} named them
         */
        public Settle {
            nonces = List.copyOf(nonces);
        }
    }

    /**
     * Names a request, so that its repetition has no second effect.
     *
     * @param key chosen by the client, and remembered for 24 hours; empty for {@link #BY_NONCE}
     * @param fingerprint a hash of the request; the same key with another fingerprint is refused
     */
    record Remember(String key, long fingerprint) {
        /** Remembers a request by its nonce, until {@link Settle} names it, for an hour at most: longer than any call lasts. */
        public static final Remember BY_NONCE = new Remember("", 0);

        /** {@return whether the request is named by its nonce, and not by a client's key} */
        public boolean isByNonce() {
            return key.isEmpty();
        }
    }

    /**
     * The place of a message in the order in which {@link Peek} shows its state. It stays valid when the message is gone.
     *
     * @param rank for ready messages 9 minus the priority; else when the delay or the delivery ends, in milliseconds, and {@link #MOVING} for a message
     *     on its way to another queue
     * @param sequence the number of the message in its queue. A postponed message has a new one while it is ready,
     *     and a version may have that of the version that it has replaced
     */
    record Place(long rank, long sequence) {
        /** The rank of messages that wait for another queue: behind all times. */
        public static final long MOVING = 1L << 53;

        private static final int RADIX = 36;
        private static final long MAX_SEQUENCE = 1L << 48;

        /**
         * Reads a place that {@link #toString} wrote.
         *
         * @param text any text, such as one from a client
         * @return the place; empty if the text is none
         */
        public static Optional<Place> parse(String text) {
            int dash = text.indexOf('-');
            try {
                Place place = new Place(
                        Long.parseLong(text.substring(0, Math.max(0, dash)), RADIX),
                        Long.parseLong(text.substring(dash + 1), RADIX));
                boolean isPlace =
                        place.rank >= 0 && place.rank <= MOVING && place.sequence >= 0 && place.sequence < MAX_SEQUENCE;
                return isPlace && place.toString().equals(text) ? Optional.of(place) : Optional.empty();
            } catch (NumberFormatException e) {
                return Optional.empty();
            }
        }

        /** A short text without meaning to clients. */
        @Override
        public String toString() {
            return Long.toString(rank, RADIX) + "-" + Long.toString(sequence, RADIX);
        }
    }
}
