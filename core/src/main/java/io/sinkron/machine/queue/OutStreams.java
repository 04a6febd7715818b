package io.sinkron.machine.queue;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.common.Timers;
import io.sinkron.machine.queue.MoveTransfer.InternalRequest;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The sending side of calls to queue owners. Numbers the calls, repeats them until they are answered, and confirms
 * replies so that the owner may forget them. Each call is sent to one owner at a time, so its effect is requested a
 * second time only if that owner is gone.
 */
final class OutStreams {
    /** After how long an unanswered request is first repeated; the interval doubles up to 2 s. */
    static final long RESEND_NANOS = 250_000_000;

    private static final int SETTLE_NOW = 128;
    private static final long SETTLE_NANOS = 100_000_000;
    private static final int MAX_DOUBLINGS = 3;
    private static final long MARGIN_NANOS = 20_000_000;

    /** The bits for the streams of one start of a node, which begins at most one for each change of the view. */
    private static final int STREAM_BITS = 20;

    private final QueueBrokerOptions options;
    private final TreeMap<NodeId, OutStream> streams = new TreeMap<>();
    private long nextNumber;

    /**
     * @param incarnation the number of this start of the node; its streams have greater numbers than those of earlier
     *     starts
     */
    OutStreams(QueueBrokerOptions options, long incarnation) {
        this.options = options;
        this.nextNumber = incarnation << STREAM_BITS;
    }

    /** Sends a call to its owner with the next flush. */
    void send(OpenCall call, Member owner, long now) {
        OutStream stream = streams.get(owner.id());
        if (stream == null) {
            stream = new OutStream(owner.id(), owner.incarnation(), nextNumber++);
            streams.put(owner.id(), stream);
        }
        call.stage = OpenCall.Stage.SENT;
        call.owner = owner.id();
        call.stream = stream.number;
        call.sequence = stream.nextSequence++;
        call.resends = 0;
        stream.open.put(call.sequence, call);
        again(call, now);
    }

    /** Repeats a call with the next flush; if its consumer is gone, sends its cancellation instead. */
    void again(OpenCall call, long now) {
        OutStream stream = streams.get(call.owner);
        if (call.stage == OpenCall.Stage.ABANDONED) {
            stream.toCancel.add(call.sequence);
        } else {
            stream.toSend.add(call);
        }
        call.resendAt = now + (RESEND_NANOS << Math.min(call.resends, MAX_DOUBLINGS));
        call.resends++;
    }

    /**
     * Takes a reply. Returns the call that it ends; null if the call is unknown or has ended.
     */
    OpenCall replied(NodeId from, long number, long sequence) {
        OutStream stream = streams.get(from);
        return stream == null || stream.number != number ? null : stream.open.remove(sequence);
    }

    /** Confirms a reply with a later flush, so that the owner and the store may forget its request. */
    void confirm(NodeId to, long number, long sequence, long now) {
        OutStream stream = streams.get(to);
        if (stream == null || stream.number != number) {
            return;
        }
        if (stream.settled.isEmpty()) {
            stream.settleAt = now + SETTLE_NANOS;
        }
        stream.settled.add(sequence);
    }

    /** Whether a request to this node is unanswered. */
    boolean isWaitingFor(NodeId node) {
        OutStream stream = streams.get(node);
        return stream != null && !stream.open.isEmpty();
    }

    /** Whether any request is unanswered. */
    boolean isWaiting() {
        return streams.values().stream().anyMatch(stream -> !stream.open.isEmpty());
    }

    /** Stops waiting for a reply. */
    void forget(OpenCall call) {
        streams.get(call.owner).open.remove(call.sequence);
    }

    /**
     * Ends the streams to nodes that have left the view or restarted. Returns their calls, in the order of the streams
     * and of their sending.
     */
    List<OpenCall> viewActive(View view) {
        List<OpenCall> orphans = new ArrayList<>();
        streams.values().removeIf(stream -> {
            boolean isGone = !view.has(stream.to, stream.target);
            if (isGone) {
                stream.open.values().stream()
                        .sorted((a, b) -> Long.compare(a.sequence, b.sequence))
                        .forEach(orphans::add);
            }
            return isGone;
        });
        return orphans;
    }

    /** Whether replies must be confirmed now although nothing else is sent. */
    private static boolean mustSettle(OutStream stream, long now) {
        return stream.settled.size() >= SETTLE_NOW || !stream.settled.isEmpty() && stream.settleAt - now <= 0;
    }

    void flush(List<QueueEffect> effects, long epoch, long now) {
        for (OutStream stream : streams.values()) {
            if (!stream.toSend.isEmpty() || !stream.toCancel.isEmpty() || mustSettle(stream, now)) {
                flush(stream, effects, epoch, now);
            }
        }
    }

    private void flush(OutStream stream, List<QueueEffect> effects, long epoch, long now) {
        List<QueueMessage.Request> requests = new ArrayList<>();
        long bytes = 0;
        for (OpenCall call : stream.toSend) {
            if (call.stage != OpenCall.Stage.SENT || call.stream != stream.number) {
                continue;
            }
            int size = RequestRules.sizeBytes(call.request);
            if (!requests.isEmpty()
                    && (requests.size() >= options.maxBatchOperations() || bytes + size > options.maxBatchBytes())) {
                effects.add(message(stream, epoch, requests));
                requests = new ArrayList<>();
                bytes = 0;
            }
            requests.add(new QueueMessage.Request(
                    call.sequence,
                    remainingMillis(call, now),
                    call.maybeDone,
                    call.queue,
                    call.remaining(now),
                    call.relayOfReceive()));
            bytes += size;
        }
        stream.toSend.clear();
        effects.add(message(stream, epoch, requests));
    }

    /** Returns slightly less time than the caller has, so that the owner's answer arrives before the deadline here. */
    private static long remainingMillis(OpenCall call, long now) {
        long remaining = Math.max(0, call.deadline - now);
        return Math.max(1, (remaining - Math.min(MARGIN_NANOS, remaining / 8)) / 1_000_000);
    }

    private static QueueEffect message(OutStream stream, long epoch, List<QueueMessage.Request> requests) {
        QueueMessage message = new QueueMessage.Requests(
                stream.number, stream.target, epoch, requests, stream.toCancel, stream.settled);
        stream.toCancel.clear();
        stream.settled.clear();
        return new QueueEffect.Send(stream.to, message);
    }

    /** Returns the earlier of this time and the time at which replies must be confirmed. */
    long earliest(long other) {
        long first = other;
        for (OutStream stream : streams.values()) {
            if (!stream.settled.isEmpty() && stream.settleAt - first < 0) {
                first = stream.settleAt;
            }
        }
        return first;
    }

    /** The requests of this node to one start of another node; see {@link QueueMessage}. */
    static final class OutStream {
        final NodeId to;

        /** The receiver's incarnation. */
        final long target;

        final long number;
        final Map<Long, OpenCall> open = new HashMap<>();
        final List<OpenCall> toSend = new ArrayList<>();
        final List<Long> toCancel = new ArrayList<>();
        final List<Long> settled = new ArrayList<>();
        long nextSequence = 1;
        long settleAt;

        OutStream(NodeId to, long target, long number) {
            this.to = to;
            this.target = target;
            this.number = number;
        }
    }

    /** A call that began at this node, until it is completed. Changed by the broker and its streams. */
    static final class OpenCall {
        /** Its latest timer; null before the first. */
        Timers.Timer<OpenCall> timer;

        /** The state of a call. */
        enum Stage {
            /** Waits for the next command of this node, or behind earlier sends. */
            GATHERED,
            /** In a command of this node. */
            PROPOSED,
            /** Waits for a view that determines the owner. */
            HELD,
            /** This node is the owner. */
            LOCAL,
            /** Sent to the owner. */
            SENT,
            /** Completed, but the owner may still have a waiting consumer for it, and a delivery may still come. */
            ABANDONED
        }

        /** The client's number, or the broker's own for its own requests. */
        final long id;

        final String queue;
        final QueueRequest request;
        final long deadline;
        final long waitEnd;

        /** Null for a client's call. */
        final InternalRequest internal;

        /** Identifies a call that this node makes for a client process; empty for its own calls. */
        Optional<Relay> relay = Optional.empty();

        Stage stage = Stage.HELD;

        /** The least epoch of a view that can determine the owner. */
        long heldFor;

        /** Whether an earlier attempt may have had an effect. */
        boolean maybeDone;

        /**
         * While {@code SENT} or {@code ABANDONED}: the receiving node, the stream's number, and the request's sequence
         * in it.
         */
        NodeId owner;

        long stream;
        long sequence;
        int resends;
        long resendAt;
        long abandonedUntil;

        OpenCall(long id, String queue, QueueRequest request, long deadline, InternalRequest internal, long now) {
            this.id = id;
            this.queue = queue;
            this.request = request;
            this.deadline = deadline;
            this.internal = internal;
            this.waitEnd =
                    request instanceof QueueRequest.Dequeue dequeue ? now + dequeue.waitMillis() * 1_000_000 : now;
        }

        /** A client's last attempt of a receive may be a read, which only undoes the earlier ones. */
        Optional<Relay> relayOfReceive() {
            return RequestRules.isHarmless(request) ? relay : Optional.empty();
        }

        boolean isDequeue() {
            return request instanceof QueueRequest.Dequeue;
        }

        boolean isSend() {
            return request instanceof QueueRequest.Operate operate && operate.operation() instanceof QueueOp.Enqueue;
        }

        /**
         * Returns the request for the present attempt: a consumer doesn't wait longer because its owner has changed.
         */
        QueueRequest remaining(long now) {
            if (request instanceof QueueRequest.Dequeue dequeue) {
                return dequeue.waiting(Math.max(0, (waitEnd - now) / 1_000_000));
            }
            return request;
        }

        /** Returns the client's answer at the deadline. */
        Answer atDeadline() {
            if ((maybeDone || stage == Stage.SENT || stage == Stage.PROPOSED) && !RequestRules.isHarmless(request)) {
                return new Refusal.OutcomeUnknown(
                        stage == Stage.PROPOSED
                                ? "The store of the queue did not answer in time"
                                : "The member that serves the queue did not answer in time");
            } else if (stage == Stage.GATHERED || stage == Stage.PROPOSED) {
                return new Refusal.Unavailable("queue-store", 200);
            }
            return new Refusal.Unavailable(stage == Stage.HELD ? "owner-moving" : "owner-silent", 200);
        }
    }
}
