package io.sinkron.machine.cache;

import io.sinkron.NodeId;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Tells a message that waits for a busy link or disk from one that was lost. Repeating a whole backlog would multiply
 * the traffic that has caused it. An instance follows one kind of message, such as write-backs.
 *
 * <p>A peer answers these messages roughly in the order in which they were sent. So one counts as lost when a later one
 * has been answered, or when the peer has stopped answering. A wrong guess costs only time or traffic. Machine only.
 */
@NullMarked
final class AnswerOrder {
    /**
     * With up to this many busy lines, repeating every unanswered message is cheap, and repairs a loss soonest. It must
     * be less than the calls that an overloaded node keeps in flight, or their repetitions would sustain the overload.
     */
    private static final int FEW_LINES = 8;

    /** The same for the bytes of their values. */
    private static final long FEW_BYTES = 1 << 20;

    /** A peer that answers within this time has no backlog. */
    private static final long PROMPT_NANOS = CacheOptions.RETRY_NANOS / 2;

    /** Any other peer may be silent for twice as long as its last answer took, up to this time. */
    private static final long MAX_SILENCE_NANOS = 3_000_000_000L;

    /** The silence that is granted before large values are repeated, unless a loss is evident. */
    private static final long COSTLY_SILENCE_NANOS = 800_000_000L;

    /** Messages that leave within this time may be answered in any order. */
    private static final long REORDER_NANOS = 50_000_000L;

    private final Map<NodeId, Peer> peers = new HashMap<>();

    private static final class Peer {
        /** When the latest of the answered messages was sent. */
        long reachedNanos;

        long answeredNanos;
        long silenceNanos;

        /** Whether the last answer came promptly after a repetition, so that the first copy was probably lost. */
        boolean hasLost;

        Peer(long now) {
            reachedNanos = now;
            answeredNanos = now;
        }
    }

    /** The place of a message among those to its peer. An answer may be that to its first or its last copy. */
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

        /** Decides whether the unanswered message is sent again now, in a backlog of so many lines and bytes. */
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

    /** Forgets the peers of the last view. */
    void clear() {
        peers.clear();
    }
}
