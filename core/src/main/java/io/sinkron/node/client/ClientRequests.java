package io.sinkron.node.client;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.common.ClientVersion;
import io.sinkron.common.Timers;
import io.sinkron.machine.client.ClientLimits;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.machine.client.ClientRequest;
import io.sinkron.machine.client.ClientRules;
import io.sinkron.machine.queue.NeededLevel;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.machine.queue.QueueTable;
import io.sinkron.machine.queue.RequestRules;
import io.sinkron.node.Call;
import io.sinkron.node.Outputs;
import io.sinkron.spi.Message;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The calls that a client's member makes for it. A call waits here while there is no member, and is repeated at the
 * next one if its first attempt can do no harm, however late that takes effect. Other calls, such as a purge, end as
 * unknown when their connection breaks. Pure.
 */
@NullMarked
final class ClientRequests {
    /** A call that breaks every connection, as by an answer that is too long, must not do so until its deadline. */
    private static final int MAX_BREAKS = 8;

    /** The member's answer should arrive before the deadline here. */
    private static final long MARGIN_NANOS = Duration.ofMillis(50).toNanos();

    private static final long CONFIRM_NANOS = Duration.ofMillis(50).toNanos();
    private static final int CONFIRM_ANSWERS = 128;
    private static final int CONFIRM_BYTES = ClientLimits.UNCONFIRMED_BYTES / 16;
    private static final long GIVE_BACK_NANOS = Duration.ofSeconds(10).toNanos();
    private static final int OTHER_BYTES = 64;

    /** The id of a request that no caller waits for. */
    private static final long NO_CALL = 0;

    private final MemberLink link;
    private final Outputs outputs;

    /** The requests that are still to be sent, by their ids. */
    private final TreeMap<Long, Open> held = new TreeMap<>();

    /** The requests that the member has, by their ids. One that has ended here stays until the member ends it. */
    private final Map<Long, Open> sent = new LinkedHashMap<>();

    /** Never iterated. */
    private final Map<Long, Open> byCall = new HashMap<>();

    private final Timers<Open> deadlines = new Timers<>();
    private long lastId;
    private long sentBytes;

    /** How many of the held and sent requests are receives. */
    private int receives;

    /** How many answers the present connection has brought. */
    private long answers;

    /** The requests whose answers are still to be confirmed. */
    private final List<Long> unconfirmed = new ArrayList<>();

    private long unconfirmedBytes;
    private long confirmAtNanos;

    /** A request, until both its caller and the member are done with it. */
    private static final class Open {
        final long id;
        final long call;
        final ClientRequest request;
        final long madeNanos;
        final long deadlineNanos;
        final int bytes;
        Timers.@Nullable Timer<Open> timer;
        int attempt = 1;
        int breaks;
        boolean isEnded;

        /** How a receive ends that the member returns; null unless it was cancelled. */
        @Nullable
        Refusal cancelled;

        Open(long id, long call, ClientRequest request, long deadlineNanos, long now) {
            this.id = id;
            this.call = call;
            this.request = request;
            this.madeNanos = now;
            this.deadlineNanos = deadlineNanos;
            this.bytes = bytes(request);
        }

        int receives() {
            return request.isReceive() ? 1 : 0;
        }
    }

    /** A listing counts with the size that its answer may have, so that few are open at once. */
    private static int bytes(ClientRequest request) {
        if (request.isListing()) {
            return ClientLimits.OPEN_BYTES / ClientLimits.OPEN_LISTINGS;
        }
        return request instanceof ClientRequest.ToQueue to ? RequestRules.sizeBytes(to.request()) : OTHER_BYTES;
    }

    ClientRequests(MemberLink link, Outputs outputs) {
        this.link = link;
        this.outputs = outputs;
    }

    void call(Call call, ClientRequest request, long now) {
        boolean isKeepAlive = request instanceof ClientRequest.KeepAlive;
        boolean isLockRead = request instanceof ClientRequest.ReadLocks && !request.isListing();
        int more = isKeepAlive ? ClientLimits.OPEN_CALLS : isLockRead ? ClientLimits.LOCK_READS : 0;
        Optional<Refusal> refusal = overload(request, request.isSettlement() ? ClientLimits.SETTLEMENTS : more)
                .or(() -> ClientRules.refusal(request));
        if (refusal.isPresent()) {
            outputs.complete(call.id(), refusal.get());
            return;
        }
        Open open = open(++lastId, call.id(), request, call.deadlineNanos(), now);
        byCall.put(call.id(), open);
        if (isKeepAlive) {
            link.keepAliveWithin(call.deadlineNanos() - now, now);
        }
        boolean overtakesSends = request.isSettlement()
                && sentBytes >= ClientLimits.OPEN_BYTES
                && sentBytes < ClientLimits.OPEN_BYTES + ClientLimits.SETTLEMENT_BYTES;
        if ((isKeepAlive || isLockRead || overtakesSends) && link.isOpen()) {
            send(open, now);
        }
    }

    /**
     * Receives may wait for long, so they have a room of their own.
     *
     * @param more how many requests beyond the usual limit may be open
     */
    private Optional<Refusal> overload(ClientRequest request, int more) {
        if (request.isReceive()) {
            return receives >= ClientLimits.OPEN_RECEIVES
                    ? Optional.of(new Refusal.Overloaded("open receives of a client", ClientLimits.OPEN_RECEIVES))
                    : Optional.empty();
        }
        return freePlaces() + more <= 0
                ? Optional.of(new Refusal.Overloaded("openCalls", (long) ClientLimits.OPEN_CALLS + more))
                : Optional.empty();
    }

    /** Returns how many more ordinary requests may be opened; negative while others use their extra room. */
    int freePlaces() {
        return ClientLimits.OPEN_CALLS - (held.size() + sent.size() - receives);
    }

    private void hold(Open open) {
        held.put(open.id, open);
        receives += open.receives();
    }

    private Open open(long id, long call, ClientRequest request, long deadlineNanos, long now) {
        Open open = new Open(id, call, request, deadlineNanos, now);
        open.timer = deadlines.schedule(deadlineNanos, open);
        hold(open);
        return open;
    }

    /** Sends what is due. Call it in every turn. */
    void advance(long now) {
        expire(now);
        if (unconfirmed.size() >= CONFIRM_ANSWERS
                || unconfirmedBytes >= CONFIRM_BYTES
                || (!unconfirmed.isEmpty() && now - confirmAtNanos >= 0)) {
            confirm();
        }
        while (link.isOpen() && !held.isEmpty() && sentBytes < ClientLimits.OPEN_BYTES) {
            send(held.firstEntry().getValue(), now);
        }
    }

    private void send(Open open, long now) {
        if (open.request.version() > link.version()) {
            String name = open.request instanceof ClientRequest.ToQueue to
                    ? NeededLevel.of(to.request()).feature()
                    : open.request.getClass().getSimpleName();
            boolean mayHaveEffect = open.attempt > 1 && !isHarmless(open.request);
            Refusal refusal = ClientVersion.tooLow(name, open.request.version(), link.version());
            end(open, mayHaveEffect ? new Refusal.OutcomeUnknown(refusal.detail()) : refusal);
            return;
        }
        held.remove(open.id);
        sent.put(open.id, open);
        sentBytes += open.bytes;
        long left = open.deadlineNanos - now;
        long millis = (left - Math.min(MARGIN_NANOS, left / 8)) / 1_000_000;
        link.ask(
                new ClientMessage.Request(
                        open.id,
                        Math.max(1, Math.min(ClientLimits.MAX_REQUEST_MILLIS, millis)),
                        open.attempt,
                        rest(open, now)),
                now);
    }

    /** A receive doesn't wait longer because the client has moved. */
    private static ClientRequest rest(Open open, long now) {
        if (open.request instanceof ClientRequest.ToQueue to && to.request() instanceof QueueRequest.Dequeue first) {
            long waitMillis = Math.max(0, first.waitMillis() - (now - open.madeNanos) / 1_000_000);
            return new ClientRequest.ToQueue(to.queue(), first.waiting(waitMillis));
        }
        return open.request;
    }

    private void confirm() {
        link.tell(
                link.version() == ClientVersion.V1
                        ? new ClientMessage.Confirm(answers)
                        : new ClientMessage.ConfirmEach(List.copyOf(unconfirmed)));
        unconfirmed.clear();
        unconfirmedBytes = 0;
    }

    /** Ends the wait of a receive. Other calls go on to their ends, as at a member. */
    void cancel(long call) {
        Open open = byCall.get(call);
        if (open != null) {
            cancel(open, new Refusal.Cancelled());
        }
    }

    private void cancel(Open open, Refusal reason) {
        if (!open.request.isReceive() || open.cancelled != null) {
            return;
        }
        open.cancelled = reason;
        if (sent.containsKey(open.id)) {
            link.tell(new ClientMessage.Cancel(open.id));
        } else {
            end(open, reason);
        }
    }

    /** Takes a message of the member; returns false if it is about something else. */
    boolean receive(Message message, long now) {
        if (message instanceof ClientMessage.Answered answered) {
            answers++;
            awaitsConfirmation(answered.id(), answered.answer(), now);
            take(answered.id()).ifPresent(open -> answered(open, answered.answer(), now));
        } else if (message instanceof ClientMessage.Returned returned) {
            take(returned.id()).ifPresent(open -> again(open, returned.maybeDone(), true));
        } else {
            return false;
        }
        return true;
    }

    private Optional<Open> take(long id) {
        Open open = sent.remove(id);
        sentBytes -= open == null ? 0 : open.bytes;
        receives -= open == null ? 0 : open.receives();
        return Optional.ofNullable(open);
    }

    /** The member counts the same answers, so it returns no call for long. */
    private void awaitsConfirmation(long id, Answer answer, long now) {
        if (answer instanceof QueueAnswer.Enqueued || answer.heapBytes() >= ClientLimits.LONG_ANSWER_BYTES) {
            confirmAtNanos = unconfirmed.isEmpty() ? now + CONFIRM_NANOS : confirmAtNanos;
            unconfirmed.add(id);
            unconfirmedBytes += answer.heapBytes();
        }
    }

    private void answered(Open open, Answer answer, long now) {
        if (open.isEnded) {
            giveBack(open, answer, now);
            reclaim(open, answer instanceof QueueAnswer.Received);
        } else if (answer instanceof Refusal.Cancelled && open.cancelled == null) {
            again(open, false, true);
        } else if (answer instanceof Refusal.Cancelled) {
            end(open, Objects.requireNonNull(open.cancelled));
        } else if (open.attempt > 1
                && (answer instanceof QueueAnswer.QueueFull || answer instanceof QueueAnswer.StateFull)) {
            // The first attempt may reach the queue through the old member when there is room again.
            end(
                    open,
                    new Refusal.OutcomeUnknown(
                            "the connection to the member was lost, and the retry was refused because of overload"
                                    + " or a full store"));
        } else if (open.request instanceof ClientRequest.ToQueue to) {
            end(open, RequestRules.answerOf(to.request(), open.attempt > 1, answer));
        } else {
            end(open, answer);
        }
    }

    /** Messages that arrive after their call's deadline go back at once, and that delivery isn't counted. */
    private void giveBack(Open open, Answer answer, long now) {
        if (open.request instanceof ClientRequest.ToQueue to
                && answer instanceof QueueAnswer.Received received
                && !received.deliveries().isEmpty()) {
            List<String> receipts = received.deliveries().stream()
                    .map(QueueAnswer.Delivery::receipt)
                    .toList();
            QueueRequest nack = new QueueRequest.Operate(new QueueOp.Nack(receipts, QueueTable.UNDELIVERED, false, ""));
            open(++lastId, NO_CALL, new ClientRequest.ToQueue(to.queue(), nack), now + GIVE_BACK_NANOS, now);
        }
    }

    /**
     * Undoes a receive that is over although the answer of an attempt was lost. The queue's owner takes the messages of
     * that attempt back when it sees a later one. So a last attempt follows, which only counts the messages.
     *
     * @param hasReachedOwner whether a later attempt is known to have done that
     */
    private void reclaim(Open open, boolean hasReachedOwner) {
        if (!hasReachedOwner
                && open.attempt > 1
                && open.request.isReceive()
                && open.request instanceof ClientRequest.ToQueue to) {
            ClientRequest count = new ClientRequest.ToQueue(to.queue(), new QueueRequest.Operate(new QueueOp.Stats()));
            open(open.id, NO_CALL, count, open.deadlineNanos + GIVE_BACK_NANOS, open.madeNanos).attempt =
                    open.attempt + 1;
        }
    }

    /**
     * Holds a request for the next member, or ends it.
     *
     * @param isReturned whether the member has given it back, and so doesn't begin it later
     */
    private void again(Open open, boolean maybeDone, boolean isReturned) {
        open.attempt += maybeDone ? 1 : 0;
        if (open.isEnded) {
            reclaim(open, false);
            return;
        }
        open.breaks += isReturned ? 0 : 1;
        boolean mayRepeat =
                isRepeatable(open.request) || (isReturned && open.request instanceof ClientRequest.Reconfigure);
        if (open.cancelled != null) {
            end(open, open.cancelled);
        } else if (maybeDone && (!mayRepeat || open.breaks > MAX_BREAKS)) {
            end(open, withoutAnswer(open, "the connection to the member broke before its answer"));
        } else {
            hold(open);
        }
    }

    private static boolean isRepeatable(ClientRequest request) {
        if (request instanceof ClientRequest.ToQueue to && to.request() instanceof QueueRequest.PurgeWithRedriven) {
            return false;
        }
        return request.operation()
                .map(operation -> operation instanceof QueueOp.Enqueue
                        || operation instanceof QueueOp.Ack
                        || operation instanceof QueueOp.Nack
                        || operation instanceof QueueOp.Extend
                        || isHarmless(request))
                .orElse(!(request instanceof ClientRequest.Reconfigure));
    }

    private static boolean isHarmless(ClientRequest request) {
        return request instanceof ClientRequest.ToQueue to
                ? RequestRules.isHarmless(to.request())
                : !(request instanceof ClientRequest.Reconfigure || request instanceof ClientRequest.Transfer);
    }

    private static Refusal withoutAnswer(Open open, String why) {
        return isHarmless(open.request) ? new Refusal.Unavailable(why, 200) : new Refusal.OutcomeUnknown(why);
    }

    private void end(Open open, Answer answer) {
        open.isEnded = true;
        deadlines.cancel(open.timer);
        Open removed = held.remove(open.id);
        receives -= removed == null ? 0 : removed.receives();
        if (byCall.remove(open.call) != null) {
            outputs.complete(open.call, answer);
        }
        if (!sent.containsKey(open.id)) {
            reclaim(open, answer instanceof QueueAnswer.Received);
        }
    }

    /** Ends the calls whose deadline is not after this time. */
    void expire(long until) {
        for (Open open = deadlines.poll(until); open != null; open = deadlines.poll(until)) {
            boolean mayHaveBegun = sent.containsKey(open.id) || (open.attempt > 1 && !isHarmless(open.request));
            end(
                    open,
                    mayHaveBegun ? withoutAnswer(open, "no member answered before the deadline") : link.unavailable());
        }
    }

    /** Takes the end of the connection. */
    void disconnected() {
        if (!unconfirmed.isEmpty()) {
            confirm();
        }
        List<Open> open = List.copyOf(sent.values());
        sent.clear();
        receives -= open.stream().mapToInt(Open::receives).sum();
        sentBytes = 0;
        answers = 0;
        open.forEach(each -> again(each, true, false));
    }

    /** Asks the member to end the waits of receives, which then go to the next member. */
    void recall() {
        sent.values().stream()
                .filter(open -> open.request.isReceive())
                .forEach(open -> link.tell(new ClientMessage.Cancel(open.id)));
    }

    /** Whether the member has only requests that read. */
    boolean isDrained() {
        return sent.values().stream().allMatch(open -> isHarmless(open.request) && !open.request.isReceive());
    }

    /** Ends the waits of receives, because the client is about to stop. */
    void endWaits() {
        Stream.concat(held.values().stream(), sent.values().stream())
                .toList()
                .forEach(open -> cancel(open, Refusal.Unavailable.STOPPING));
    }

    /** Whether no request is open. */
    boolean isIdle() {
        return held.isEmpty() && sent.isEmpty();
    }

    long deadline(long far) {
        long first = deadlines.earliest(far);
        return !unconfirmed.isEmpty() && confirmAtNanos - first < 0 ? confirmAtNanos : first;
    }
}
