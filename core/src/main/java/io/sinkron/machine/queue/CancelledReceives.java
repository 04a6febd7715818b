package io.sinkron.machine.queue;

import io.sinkron.Refusal;
import io.sinkron.common.Timers;
import io.sinkron.machine.queue.OutStreams.OpenCall;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Delays the answer to a cancelled receive until any messages that it still gets have been returned to their queue, for
 * at most {@link #PATIENCE_NANOS}. The call that returns them is a <em>give-back</em>. The caller closes its session
 * only after this answer. Otherwise the end of the session could overtake the give-back, and the queue would treat the
 * messages as those of a crashed consumer. Not thread-safe.
 */
@NullMarked
final class CancelledReceives {
    /** The longest time that an answer is delayed. It is long enough to resend a lost network message several times. */
    private static final long PATIENCE_NANOS = 4 * OutStreams.RESEND_NANOS;

    private final List<QueueEffect> out;
    private final Timers<OpenCall> timers = new Timers<>();

    /** The timer of each receive whose answer is delayed. Never iterated, so its order doesn't matter. */
    private final Map<OpenCall, Timers.Timer<OpenCall>> delayed = new HashMap<>();

    /** The receive that each give-back in progress belongs to. Never iterated, so its order doesn't matter. */
    private final Map<OpenCall, OpenCall> byGiveBack = new HashMap<>();

    /** @param out the list to which the delayed answers are added */
    CancelledReceives(List<QueueEffect> out) {
        this.out = out;
    }

    /**
     * Delays the answer to a receive that is being cancelled, if it belongs to a session and has already been sent to
     * the queue's owner or proposed to the log.
     */
    void add(OpenCall call, long now) {
        boolean hasLeft = call.stage == OpenCall.Stage.SENT || call.stage == OpenCall.Stage.PROPOSED;
        if (hasLeft && !call.request.isDequeueOf("")) {
            delayed.put(call, timers.schedule(now + Math.min(PATIENCE_NANOS, call.deadline - now), call));
        }
    }

    boolean contains(OpenCall call) {
        return delayed.containsKey(call);
    }

    /** Makes a receive's delayed answer, if it has one, wait for the end of this give-back. */
    void givesBack(OpenCall giveBack, OpenCall receive) {
        if (contains(receive)) {
            byGiveBack.put(giveBack, receive);
        }
    }

    /**
     * Sends the delayed answer, if any, when a give-back has ended, or when the receive itself has ended without
     * messages.
     */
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
