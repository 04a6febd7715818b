package io.sinkron.wire;

import io.sinkron.Answer;
import io.sinkron.machine.cache.LoanMessage;
import io.sinkron.machine.client.ClientLimits;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.spi.Message;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import org.jspecify.annotations.NullMarked;

/**
 * The streams that share a connection between a client and a member; see {@link Multiplexer}. Messages keep their order
 * only within a stream. If the order of two messages matters, they must therefore be in the same stream, or the earlier
 * one must be in {@link #CONTROL}.
 */
@NullMarked
public enum ClientStream {
    /** Greetings, pings, keepalives, cache leases and recalls, and the status. No later message overtakes them. */
    CONTROL,

    /**
     * Commands, short requests, and their answers. Sharing this stream ensures that a cancellation arrives after the
     * receive that it cancels, and that a lock's loss is reported after its grant.
     */
    CALLS,

    /** Cache requests and their answers, and change notifications for cache listeners. */
    CACHES,

    /** Sends to queues, delivered queue messages, long answers, events, and the member's goodbye. */
    BULK;

    /** Returns the stream of a message. */
    public static ClientStream of(Message message) {
        if (message instanceof LoanMessage) {
            boolean isOfLease = message instanceof LoanMessage.Renew
                    || message instanceof LoanMessage.Lease
                    || message instanceof LoanMessage.Release
                    || message instanceof LoanMessage.Recall
                    || message instanceof LoanMessage.Recalled;
            return isOfLease ? CONTROL : CACHES;
        } else if (message instanceof ClientMessage.Request request) {
            return of(request.request());
        } else if (message instanceof ClientMessage.Answered answered) {
            return of(answered.answer());
        } else if (message instanceof ClientMessage.Event
                || message instanceof ClientMessage.Goodbye
                || message.lane() == Message.Lane.BULK) {
            return BULK;
        }
        boolean isControl = message instanceof ClientMessage.Ping
                || message instanceof ClientMessage.Pong
                || message instanceof ClientMessage.Hello
                || message instanceof ClientMessage.Welcome
                || message instanceof ClientMessage.Status
                || message instanceof ClientMessage.Leave
                || message.lane() == Message.Lane.CONTROL;
        return isControl ? CONTROL : CALLS;
    }

    private static ClientStream of(ClientRequest request) {
        if (request instanceof ClientRequest.KeepAlive) {
            return CONTROL;
        }
        return request.operation().orElse(null) instanceof QueueOp.Enqueue ? BULK : CALLS;
    }

    /**
     * Returns the stream of an answer. All deliveries use {@link #BULK}, even short ones, so that they can't overtake
     * long ones and change the order of the queue.
     */
    private static ClientStream of(Answer answer) {
        if (answer instanceof LockAnswer.SessionOpened) {
            return CONTROL;
        }
        boolean isDelivery = answer instanceof QueueAnswer.Received received
                && !received.deliveries().isEmpty();
        return isDelivery || answer.heapBytes() >= ClientLimits.LONG_ANSWER_BYTES ? BULK : CALLS;
    }
}
