package io.sinkron.machine.queue;

import io.sinkron.Answer;
import io.sinkron.spi.Message;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The messages between brokers. A <em>stream</em> is one direction of requests between one start of the sender and one
 * start of the receiver. The sender numbers its streams, and the requests in each from 1. So the receiver performs each
 * request at most once, and gives a repeated one the same reply. Immutable.
 */
public sealed interface QueueMessage extends Message {
    /**
     * Returns the stream's number, set by the requesting side: greater than those of all its earlier streams, also of
     * earlier starts.
     */
    long stream();

    /**
     * Calls for queues that the receiver owns.
     *
     * @param target the intended incarnation of the receiver; others ignore the message
     * @param epoch the view in which the sender found the owner
     * @param requests the requests in order of their sequences
     * @param cancelled sequences of waiting requests whose consumers are gone; each is answered
     * @param settled sequences whose replies have arrived, so that they may be forgotten
     */
    record Requests(
            long stream, long target, long epoch, List<Request> requests, List<Long> cancelled, List<Long> settled)
            implements QueueMessage {
        /** Takes immutable copies. */
        public Requests {
            requests = List.copyOf(requests);
            cancelled = List.copyOf(cancelled);
            settled = List.copyOf(settled);
        }
    }

    /** Answers requests, in the order in which they ended. */
    record Replies(long stream, List<Reply> replies) implements QueueMessage {
        /** Takes an immutable copy. */
        public Replies {
            replies = List.copyOf(replies);
        }
    }

    /**
     * A client's call at another node.
     *
     * @param sequence its sequence in the stream, from 1
     * @param remainingMillis how long its caller waits for an answer, from now on
     * @param maybeDone whether an earlier owner may have performed it
     * @param relay identifies a receive of a client; empty for all other requests
     */
    record Request(
            long sequence,
            long remainingMillis,
            boolean maybeDone,
            String queue,
            QueueRequest request,
            Optional<Relay> relay) {
        /** Creates a request that is no receive of a client. */
        public Request(long sequence, long remainingMillis, boolean maybeDone, String queue, QueueRequest request) {
            this(sequence, remainingMillis, maybeDone, queue, request, Optional.empty());
        }

        /** Rejects missing parts. */
        public Request {
            Objects.requireNonNull(queue, "queue");
            Objects.requireNonNull(request, "request");
        }
    }

    /** The result of a request. */
    sealed interface Reply {
        /** Returns the request's sequence in the stream. */
        long sequence();
    }

    /** The request's answer. */
    record Answered(long sequence, Answer answer) implements Reply {
        /** Rejects a missing answer. */
        public Answered {
            Objects.requireNonNull(answer, "answer");
        }
    }

    /**
     * The receiver isn't, or is no longer, the owner.
     *
     * @param epoch the epoch of a view in which another node may be the owner; repeat the request once that view is
     *     known
     * @param maybeDone false if the request had no effect; true if that is unknown, for repeatable requests
     */
    record NotOwner(long sequence, long epoch, boolean maybeDone) implements Reply {}
}
