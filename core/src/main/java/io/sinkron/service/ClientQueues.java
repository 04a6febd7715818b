package io.sinkron.service;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.SinkronException;
import io.sinkron.common.Rights;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.RedriveResult;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Sends and receives messages for others: for the clients of a server that this process runs, such as an HTTP server. A client settles its deliveries by receipts, which are texts. Applications that send
 * and receive for themselves use a {@link MessageQueue}.
 *
 * <p>Every call ends by its timeout, and fails with a {@link SinkronException}. A call whose answer is lost is repeated until then, and has one effect. Thread-safe.
 */
@NullMarked
public interface ClientQueues {
    /**
     * Stores messages, all or none; creates the queue if need be. With an idempotency key in the options, repeated calls store them once.
     *
     * @param queue 1 to 512 bytes of UTF-8, without braces
     * @param messages 1 to 1 000, up to 6 MiB together
     * @param options how the call is made
     * @return one result for each message, in order, once they are stored safely. Fails with {@link QueueFullException} if they don't fit
     */
    CompletableFuture<List<Stored>> enqueueAsync(String queue, List<Message<Bytes>> messages, CallOptions options);

    /**
     * Lets a queue forget deduplication ids that their sender will not repeat. Needs feature level 9.
     *
     * @param queue the queue's name
     * @param ids at most 1 000
     * @param options how the call is made
     * @return completes when the ids are forgotten
     */
    CompletableFuture<?> forgetIdsAsync(String queue, List<String> ids, CallOptions options);

    /**
     * Receives messages, waiting for the first one if there is none. Others don't see them until they are acknowledged, given back, or their visibility timeout is over.
     *
     * @param queue the queue's name; an unknown queue has no messages
     * @param max the most messages, 1 to 1 000
     * @param maxWait how long to wait, up to 30 s
     * @param visibility the visibility timeout of these deliveries, 1 s to 12 h; zero for the queue's own
     * @param session the lock session whose end returns the deliveries at once; empty for none
     * @param options the timeout comes on top of the wait
     * @return the messages, empty if none came. Fails with {@link SessionExpiredException} if the session is over
     */
    CompletableFuture<List<ClientMessage>> dequeueAsync(
            String queue, int max, Duration maxWait, Duration visibility, String session, CallOptions options);

    /**
     * Removes delivered messages for good.
     *
     * @param queue the queue's name
     * @param receipts 1 to 1 000 receipts of deliveries
     * @param options how the call is made
     * @return how many were removed, and the stale receipts
     */
    CompletableFuture<Settled> ackAsync(String queue, List<String> receipts, CallOptions options);

    /**
     * Repeats an {@link #ackAsync} whose answer was lost. A message that the first call has removed counts as removed,
     * if it was delivered only once and no later message has been given back or lost since.
     *
     * @param queue the queue's name
     * @param receipts the receipts of the first call
     * @param options how the call is made
     * @return how many were removed by either call, and the other receipts
     */
    CompletableFuture<Settled> ackAgainAsync(String queue, List<String> receipts, CallOptions options);

    /**
     * Gives deliveries back for another attempt, or makes them dead letters.
     *
     * @param queue the queue's name
     * @param receipts 1 to 1 000 receipts of deliveries
     * @param delay how long the messages stay hidden, up to 30 days
     * @param isDead whether they are dead letters at once
     * @param reason a header of the dead letters; cut after 1 024 bytes
     * @param options how the call is made
     * @return how many were given back, and the stale receipts
     */
    CompletableFuture<Settled> nackAsync(
            String queue, List<String> receipts, Duration delay, boolean isDead, String reason, CallOptions options);

    /**
     * Gives deliveries back until a later time, without a failure; see {@link Delivery#postpone}.
     *
     * @param queue the queue's name
     * @param receipts 1 to 1 000 receipts of deliveries
     * @param delay how long the messages stay hidden, up to 30 days
     * @param options how the call is made
     * @return how many were postponed, and the stale receipts
     */
    CompletableFuture<Settled> postponeAsync(String queue, List<String> receipts, Duration delay, CallOptions options);

    /**
     * Gives back deliveries that never reached their consumer, such as those of a client that hung up: at once, to their old place, and not counted as failed.
     *
     * @param queue the queue's name
     * @param receipts 1 to 1 000 receipts of deliveries
     * @param options how the call is made
     * @return done when they are back
     */
    CompletableFuture<Void> giveBackAsync(String queue, List<String> receipts, CallOptions options);

    /**
     * Gives back deliveries that a client has received and not begun, as {@link #giveBackAsync} does, and tells which.
     * They count neither as delivered nor as failed.
     *
     * @param queue the queue's name
     * @param receipts 1 to 1 000 receipts of deliveries
     * @param options how the call is made
     * @return how many were given back, and the stale receipts
     */
    CompletableFuture<Settled> returnUnhandledAsync(String queue, List<String> receipts, CallOptions options);

    /**
     * Keeps deliveries invisible to others for longer.
     *
     * @param queue the queue's name
     * @param receipts 1 to 1 000 receipts of deliveries
     * @param visibility how long from now, 1 s to 12 h
     * @param options how the call is made
     * @return how many were extended, and the stale receipts
     */
    CompletableFuture<Settled> extendAsync(
            String queue, List<String> receipts, Duration visibility, CallOptions options);

    /** As {@link MessageQueue#configureAsync}, but returns the settings that are in force. */
    CompletableFuture<QueueSettings> configureAsync(String queue, QueueSettings settings, CallOptions options);

    /** As {@link MessageQueue#peekAsync}. The messages have no receipts. */
    CompletableFuture<MessagePage> peekAsync(
            String queue, MessageState state, String after, int limit, CallOptions options);

    /** As {@link MessageQueue#cancelAsync}. */
    CompletableFuture<Boolean> cancelAsync(String queue, String id, CallOptions options);

    /** As {@link MessageQueue#rescheduleAsync}. */
    CompletableFuture<Boolean> rescheduleAsync(String queue, String id, Duration delay, CallOptions options);

    /**
     * As {@link io.sinkron.queue.QueueService#redrive(String, int)}, but skips the origins to which a client may not send.
     *
     * @param ids at most 500 ids of the messages to return; empty for all
     * @param rights the client's rights; empty if they aren't limited
     */
    CompletableFuture<RedriveResult> redriveAsync(
            String queue, List<String> ids, int max, Optional<Rights> rights, CallOptions options);

    /** Some messages of a queue. {@code next} is where the next page begins, or empty if this is the last one. */
    record MessagePage(List<ClientMessage> messages, String next) {}

    /**
     * A message that was stored. Immutable.
     *
     * @param id the message's id
     * @param isDuplicate whether it was there before, by its deduplication id
     */
    record Stored(String id, boolean isDuplicate) {}

    /**
     * The result of settling deliveries by their receipts. Immutable.
     *
     * @param count how many deliveries were settled
     * @param stale the receipts that name no open delivery: it has timed out, or was settled before
     */
    record Settled(int count, List<String> stale) {
        /**
         * Makes an immutable copy.
         *
         * @param count how many deliveries were settled
         * @param stale the receipts that name no open delivery
         */
        public Settled {
            stale = List.copyOf(stale);
        }
    }

    /**
     * A message as a client gets it. Immutable.
     *
     * @param id the message's id
     * @param receipt names this delivery when it is acknowledged, given back or extended; empty for a message that was only looked at
     * @param body the content
     * @param headers names and texts, in the order of the names
     * @param priority 0 to 9
     * @param group the group whose messages are delivered one at a time, if the message has one
     * @param attempt how often it has been delivered, this time included
     * @param failures how many of the deliveries before have failed
     * @param sentAtMillis when it was sent, in milliseconds since 1970 by the clock of the cluster or of the external store
     * @param visibleUntilMillis when this delivery ends by itself; for a delayed message, when it is due; otherwise 0
     */
    record ClientMessage(
            String id,
            String receipt,
            Bytes body,
            Map<String, String> headers,
            int priority,
            Optional<String> group,
            int attempt,
            int failures,
            long sentAtMillis,
            long visibleUntilMillis) {
        /**
         * Makes an immutable copy.
         *
         * @param id the message's id
         * @param receipt names this delivery
         * @param body the content
         * @param headers names and texts, in the order of the names
         * @param priority 0 to 9
         * @param group the group whose messages are delivered one at a time, if the message has one
         * @param attempt how often it has been delivered, this time included
         * @param failures how many of the deliveries before have failed
         * @param sentAtMillis when it was sent, in milliseconds since 1970
         * @param visibleUntilMillis when this delivery ends by itself
         */
        public ClientMessage {
            headers = headers.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(headers));
        }
    }
}
