package io.sinkron.machine.queue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.View;
import io.sinkron.spi.QueueAnswer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The receiving side of calls to queue owners. Accepts each request of another node once, remembers its reply until the
 * sender has confirmed it, and repeats that reply for a repeated request. So a lost reply doesn't cause a second
 * enqueue.
 */
final class InStreams {
    /** A request whose sequence is this far below the greatest one counts as seen. */
    private static final int WINDOW = 65_536;

    private static final int OVERHEAD_BYTES = 64;

    /** How long a reply is kept for a sender that has not confirmed it. */
    static final long REMEMBER_NANOS = 30_000_000_000L;

    /** The most unconfirmed replies kept for each sender; the oldest are forgotten first. */
    private static final int MAX_REMEMBERED = 16_384;

    /**
     * A reply and when it was given.
     *
     * @param enqueue the enqueue that the store may forget once the reply has arrived; null for none
     */
    private record Remembered(QueueMessage.Reply reply, long atNanos, Settled enqueue) {}

    /** An enqueue whose caller has the answer, so that the store may forget it. */
    record Settled(String queue, Bytes nonce) {}

    private static final class InStream {
        final long number;

        /** Every sequence up to this one was seen, or will never be accepted. */
        long floor;

        final Set<Long> seenAbove = new HashSet<>();
        final Map<Long, Work> open = new HashMap<>();
        final LinkedHashMap<Long, Remembered> replied = new LinkedHashMap<>();
        final List<QueueMessage.Reply> toSend = new ArrayList<>();

        InStream(long number) {
            this.number = number;
        }

        boolean isNew(long sequence) {
            if (sequence <= floor || !seenAbove.add(sequence)) {
                return false;
            }
            if (sequence - floor > WINDOW) {
                floor = sequence - WINDOW;
                seenAbove.removeIf(seen -> seen <= floor);
            }
            while (seenAbove.remove(floor + 1)) {
                floor++;
            }
            return true;
        }
    }

    /**
     * The content of a received message.
     *
     * @param fresh new requests
     * @param gone requests whose callers are gone
     * @param settled enqueues whose callers have the answer
     */
    record Intake(List<Work> fresh, List<Work> gone, List<Settled> settled) {}

    private final QueueBrokerOptions options;
    private final NodeId self;
    private final TreeMap<NodeId, InStream> streams = new TreeMap<>();

    /** This turn's replies in streams that were replaced in the same turn: see {@code OrphanedReceives}. */
    private final List<QueueEffect> lastReplies = new ArrayList<>();

    private final long incarnation;
    private boolean isKnown;
    private long epoch;

    InStreams(QueueBrokerOptions options, NodeId self, long incarnation) {
        this.incarnation = incarnation;
        this.options = options;
        this.self = self;
    }

    /** Takes a message of another node. */
    Intake accept(NodeId from, QueueMessage.Requests message, long now) {
        Intake intake = new Intake(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(0));
        if (!isKnown || message.target() != incarnation) {
            return intake;
        }
        InStream stream = stream(from, message.stream(), intake);
        if (stream == null) {
            return intake;
        }
        for (long sequence : message.settled()) {
            Remembered settled = stream.replied.remove(sequence);
            if (settled != null && settled.enqueue != null) {
                intake.settled.add(settled.enqueue);
            }
        }
        for (QueueMessage.Request request : message.requests()) {
            if (stream.isNew(request.sequence())) {
                Work work = new Work(from, stream.number, request, now);
                stream.open.put(request.sequence(), work);
                intake.fresh.add(work);
            } else {
                repeatReply(stream, request.sequence());
            }
        }
        for (long sequence : message.cancelled()) {
            cancel(stream, sequence, intake, now);
        }
        return intake;
    }

    private InStream stream(NodeId from, long number, Intake intake) {
        InStream stream = streams.get(from);
        if (stream != null && stream.number == number) {
            return stream;
        }
        if (stream != null && number - stream.number < 0) {
            return null; // a late message of a stream that its sender has replaced
        }
        if (stream != null) {
            intake.gone.addAll(stream.open.values());
            if (!stream.toSend.isEmpty()) {
                flush(from, stream, lastReplies);
            }
        }
        stream = new InStream(number);
        streams.put(from, stream);
        return stream;
    }

    private void cancel(InStream stream, long sequence, Intake intake, long now) {
        Work work = stream.open.remove(sequence);
        if (work != null) {
            intake.gone.add(work);
        }
        if (work != null || stream.isNew(sequence)) {
            remember(stream, new QueueMessage.Answered(sequence, new Refusal.Cancelled()), null, now);
        } else {
            repeatReply(stream, sequence);
        }
    }

    /** A forgotten reply can't be repeated: the sender must make the call again, if that is harmless. */
    private void repeatReply(InStream stream, long sequence) {
        Remembered known = stream.replied.get(sequence);
        if (known != null) {
            stream.toSend.add(known.reply);
        } else if (!stream.open.containsKey(sequence)) {
            stream.toSend.add(new QueueMessage.NotOwner(sequence, epoch, true));
        }
    }

    private void remember(InStream stream, QueueMessage.Reply reply, Settled enqueue, long now) {
        stream.replied.put(reply.sequence(), new Remembered(reply, now, enqueue));
        stream.toSend.add(reply);
        forgetOld(stream, now);
    }

    private void forgetOld(InStream stream, long now) {
        Iterator<Remembered> oldest = stream.replied.values().iterator();
        while (oldest.hasNext()) {
            boolean isOld = now - oldest.next().atNanos >= REMEMBER_NANOS;
            if (!isOld && stream.replied.size() <= MAX_REMEMBERED) {
                return;
            }
            oldest.remove();
        }
    }

    /** Ends a request: its reply is sent with the next flush. Returns false if its sender can't be reached any more. */
    boolean ended(Work work, long now) {
        InStream stream = streams.get(work.sender);
        if (stream == null || stream.number != work.stream || stream.open.remove(work.sequence) == null) {
            return false;
        }
        Bytes nonce = work.nonceToSettle();
        remember(
                stream,
                work.answer != null
                        ? new QueueMessage.Answered(work.sequence, work.answer)
                        : new QueueMessage.NotOwner(work.sequence, work.movedEpoch, work.maybeDone),
                nonce == null ? null : new Settled(work.queue, nonce),
                now);
        return true;
    }

    /**
     * Takes a new view: ends the waits of consumers at nodes that have left. Remembered replies stay, because such a
     * node may be alive and ask again. Requests are accepted once a view has this incarnation of this node. A view that
     * the node sees while it catches up may have an earlier incarnation, which could have performed the repeated
     * requests already.
     */
    List<Work> viewActive(View view, long now) {
        List<Work> gone = new ArrayList<>();
        isKnown |= view.has(self, incarnation);
        epoch = view.epoch();
        streams.forEach((sender, stream) -> {
            if (view.member(sender).isEmpty()) {
                stream.open.values().stream()
                        .filter(work -> work.request instanceof QueueRequest.Dequeue)
                        .sorted((a, b) -> Long.compare(a.sequence, b.sequence))
                        .forEach(work -> {
                            gone.add(work);
                            remember(stream, new QueueMessage.NotOwner(work.sequence, view.epoch(), true), null, now);
                        });
                gone.forEach(work -> stream.open.remove(work.sequence, work));
            }
        });
        return gone;
    }

    /** Forgets replies that weren't confirmed in time. */
    void tick(long now) {
        streams.values().forEach(stream -> forgetOld(stream, now));
    }

    void flush(List<QueueEffect> effects) {
        if (!lastReplies.isEmpty()) {
            effects.addAll(lastReplies);
            lastReplies.clear();
        }
        streams.forEach((sender, stream) -> {
            if (!stream.toSend.isEmpty()) {
                flush(sender, stream, effects);
            }
        });
    }

    private void flush(NodeId sender, InStream stream, List<QueueEffect> effects) {
        List<QueueMessage.Reply> replies = new ArrayList<>();
        long bytes = 0;
        for (QueueMessage.Reply reply : stream.toSend) {
            long size = sizeBytes(reply);
            if (!replies.isEmpty()
                    && (replies.size() >= options.maxBatchOperations() || bytes + size > options.maxBatchBytes())) {
                effects.add(new QueueEffect.Send(sender, new QueueMessage.Replies(stream.number, replies)));
                replies = new ArrayList<>();
                bytes = 0;
            }
            replies.add(reply);
            bytes += size;
        }
        stream.toSend.clear();
        effects.add(new QueueEffect.Send(sender, new QueueMessage.Replies(stream.number, replies)));
    }

    private static long sizeBytes(QueueMessage.Reply reply) {
        List<QueueAnswer.Delivery> deliveries = List.of();
        if (reply instanceof QueueMessage.Answered answered) {
            if (answered.answer() instanceof QueueAnswer.Received received) {
                deliveries = received.deliveries();
            } else if (answered.answer() instanceof QueueAnswer.Peeked peeked) {
                deliveries = peeked.messages();
            }
        }
        long size = OVERHEAD_BYTES;
        for (QueueAnswer.Delivery delivery : deliveries) {
            size += delivery.sizeBytes();
        }
        return size;
    }

    /** Returns the earlier of this time and the time at which a reply must be forgotten. */
    long earliest(long other) {
        long first = other;
        for (InStream stream : streams.values()) {
            if (!stream.replied.isEmpty()) {
                long at = stream.replied.values().iterator().next().atNanos + REMEMBER_NANOS;
                first = at - first < 0 ? at : first;
            }
        }
        return first;
    }
}
