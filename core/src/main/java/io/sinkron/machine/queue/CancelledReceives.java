package io.sinkron.machine.queue;

import io.sinkron.Refusal;
import io.sinkron.common.Timers;
import io.sinkron.machine.queue.OutStreams.OpenCall;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Delays the answer of a session's cancelled receive until the messages that it may still get are back in their queue.
 * The caller closes the session only after that answer. Otherwise the session's end could overtake the give-back, and
 * the queue would take the messages for those of a crashed consumer. Pure.
 */
@NullMarked
final class CancelledReceives {
    /** The longest delay: several repetitions of a lost message, and no longer than a session waits for its consumers. */
    private static final long PATIENCE_NANOS = 4 * OutStreams.RESEND_NANOS;

    private final List<QueueEffect> out;
    private final Timers<OpenCall> timers = new Timers<>();

    /** The timer of each receive whose answer is delayed. Never iterated. */
    private final Map<OpenCall, Timers.Timer<OpenCall>> delayed = new HashMap<>();

    /** The receive of each give-back that is under way. Never iterated. */
    private final Map<OpenCall, OpenCall> byGiveBack = new HashMap<>();

    /** @param out takes the answers */
    CancelledReceives(List<QueueEffect> out) {
        this.out = out;
    }

    /** Delays the answer of a call that is being cancelled, if it has a session and has left this node. */
    void add(OpenCall call, long now) {
        boolean hasLeft = call.stage == OpenCall.Stage.SENT || call.stage == OpenCall.Stage.PROPOSED;
        if (hasLeft && !call.request.isDequeueOf("")) {
            delayed.put(call, timers.schedule(now + Math.min(PATIENCE_NANOS, call.deadline - now), call));
        }
    }

    boolean contains(OpenCall call) {
        return delayed.containsKey(call);
    }

    /** Lets the answer of a receive wait for the call that gives its messages back. */
    void givesBack(OpenCall giveBack, OpenCall receive) {
        if (contains(receive)) {
            byGiveBack.put(giveBack, receive);
        }
    }

    /** Takes the end of a give-back, or of a receive that has got no message. */
    void ended(OpenCall call) {
        OpenCall ofGiveBack = byGiveBack.remove(call);
        OpenCall receive = ofGiveBack == null ? call : ofGiveBack;
        Timers.Timer<OpenCall> timer = delayed.remove(receive);
        if (timer != null) {
            timers.cancel(timer);
            out.add(new QueueEffect.Complete(receive.id, new Refusal.Cancelled()));
        }
    }

    /** Answers the receives whose delay is over at this time. */
    void tick(long now) {
        for (OpenCall call = timers.poll(now); call != null; call = timers.poll(now)) {
            ended(call);
        }
    }

    long earliest(long far) {
        return timers.earliest(far);
    }

    boolean isEmpty() {
        return delayed.isEmpty();
    }
}
