package io.sinkron.machine.cache;

import io.sinkron.NodeId;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Decides whether an unanswered message was lost and must be resent, or is only waiting for a busy link or disk.
 * Resending a whole backlog would multiply the traffic that caused it. An instance tracks one kind of message, such as
 * write-backs. The backlog is measured in bytes and in <em>lines</em>, which are the cached keys concerned.
 *
 * <p>A peer answers these messages roughly in the order in which they were sent. A message therefore counts as lost
 * when a later message has been answered, or when the peer has stopped answering. A wrong guess costs only time or
 * traffic. Not thread-safe.
 */
@NullMarked
final class AnswerOrder {
    /**
     * With a backlog of up to this many lines, and at most {@link #FEW_BYTES}, every unanswered message is resent,
     * which is cheap and repairs a loss soonest. The number is small, because resending the messages of many calls
     * would sustain an overload.
     */
    private static final int FEW_LINES = 8;

    /** Resending is considered costly if the values in the backlog have more bytes than this. */
    private static final long FEW_BYTES = 1 << 20;

    /** A peer that answers within this time is assumed to have no backlog. */
    private static final long PROMPT_NANOS = CacheOptions.RETRY_NANOS / 2;

    /**
     * The longest wait before a silent peer counts as having stopped answering. Normally the wait is twice the time
     * that the peer's last answer took.
     */
    private static final long MAX_SILENCE_NANOS = 3_000_000_000L;

    /**
     * The shortest wait for a silent peer when resending is costly (see {@link #FEW_BYTES}). It doesn't apply if the
     * peer's last answer suggests that messages are being lost.
     */
    private static final long COSTLY_SILENCE_NANOS = 800_000_000L;

    /** Messages that are sent within this time of each other may be answered in any order. */
    private static final long REORDER_NANOS = 50_000_000L;

    private final Map<NodeId, Peer> peers = new HashMap<>();

    private static final class Peer {
        /** When the newest message that the peer has answered was first sent. */
        long reachedNanos;

        long answeredNanos;
        long silenceNanos;

        /** Whether the last answer came promptly after a resend, which suggests that the original message was lost. */
        boolean hasLost;

        Peer(long now) {
            reachedNanos = now;
            answeredNanos = now;
        }
    }

    /**
     * Tracks one unanswered message. It keeps the times of both the first and the last transmission, because an answer
     * doesn't reveal which of them it belongs to.
     */
    static final class Place {
        private final Peer peer;
        private final long firstSentNanos;
        private long lastSentNanos;

        private Place(Peer peer, long now) {
            this.peer = peer;
            firstSentNanos = now;
            lastSentNanos = now;
        }

        void answered(long now) {
            peer.reachedNanos += Math.max(0, firstSentNanos - peer.reachedNanos);
            peer.answeredNanos = now;
            boolean isPrompt = now - lastSentNanos < PROMPT_NANOS;
            peer.silenceNanos = isPrompt ? 0 : Math.min(2 * (now - lastSentNanos), MAX_SILENCE_NANOS);
            peer.hasLost = isPrompt && lastSentNanos != firstSentNanos;
        }

        /** Returns whether to resend the message now, given the size of the backlog, and records the resend if so. */
        boolean repeats(int lines, long bytes, long now) {
            boolean isCostly = bytes > FEW_BYTES && !peer.hasLost;
            long silence = Math.max(peer.silenceNanos, isCostly ? COSTLY_SILENCE_NANOS : 0);
            boolean isUnderWay = (isCostly || lines > FEW_LINES)
                    && peer.reachedNanos - lastSentNanos < REORDER_NANOS
                    && Math.min(now - lastSentNanos, now - peer.answeredNanos) < silence;
            lastSentNanos = isUnderWay ? lastSentNanos : now;
            return !isUnderWay;
        }
    }

    Place sent(NodeId to, long now) {
        return new Place(peers.computeIfAbsent(to, first -> new Peer(now)), now);
    }

    /** Forgets what is known about all peers. Called when the set of members changes. */
    void clear() {
        peers.clear();
    }
}
