package io.sinkron.machine.cache;

import io.sinkron.NodeId;
import io.sinkron.machine.cache.CacheMessage.BusRd;
import io.sinkron.machine.cache.CacheMessage.BusRdX;
import io.sinkron.machine.cache.CacheMessage.BusUpgr;
import io.sinkron.machine.cache.CacheRequest.Await;
import io.sinkron.machine.cache.Line.ControllerState;
import io.sinkron.machine.cache.Line.Work;
import io.sinkron.machine.cache.PendingCalls.PendingCall;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The outstanding requests of lines. Begins a line's request when a call needs more than the line permits, ends it when
 * no call does, and repeats unanswered messages. Also writes back lines that have been dirty for long, and carries
 * everything over to a new view. Every event of a line ends in {@link #settle}. Machine only.
 */
final class LineRequests {
    private final Context context;
    private final DirtyLines dirty;
    private final Capacity capacity;
    private final PendingCalls calls;
    private final Consumer<Line> settled;
    /** The lines with outstanding work. */
    private final Set<Line> busy = new LinkedHashSet<>();

    private final AnswerOrder order = new AnswerOrder();
    private long nextRequest = 1;

    /** @param settled takes each line after an event */
    LineRequests(Context context, DirtyLines dirty, Capacity capacity, PendingCalls calls, Consumer<Line> settled) {
        this.settled = settled;
        this.context = context;
        this.dirty = dirty;
        this.capacity = capacity;
        this.calls = calls;
    }

    /**
     * Call this after every event of a line: requests what its calls need, and updates the timers, the capacity and the
     * published snapshot.
     */
    void settle(Line line) {
        Work work = line.workOrNull();
        if (work != null) {
            answerAwaits(line, work);
            request(line, work);
            dirty.hurry(line, work);
            keepTimers(line, work);
            dirty.backlog.settled(line, work);
        }
        capacity.update(line);
        if (work != null) {
            if (work.isIdle() && !line.state.isDirty()) {
                busy.remove(line);
                line.dropWork();
            } else {
                busy.add(line);
            }
        }
        line.publish();
        settled.accept(line);
    }

    /** Returns the lines with outstanding work; only for reading, and only until the next {@link #settle}. */
    Set<Line> busy() {
        return Collections.unmodifiableSet(busy);
    }

    private void keepTimers(Line line, Work work) {
        boolean isOutstanding = line.state.isRequesting() || dirty.isOutstanding(line, work);
        boolean isExposed = dirty.exposed.contains(line);
        if ((isExposed || (isOutstanding && context.placement != null)) && work.retry == null) {
            work.retry = context.timers.schedule(context.retryAt(), () -> retry(line));
        } else if (!isOutstanding && !isExposed && work.retry != null) {
            context.timers.cancel(work.retry);
            work.retry = null;
        }
        boolean isUnsaved = line.state == ControllerState.M && work.writingBack == null;
        if (isUnsaved && work.cleaning == null) {
            long at = context.now + context.options.flushAgeNanos();
            work.cleaning = context.timers.schedule(at, () -> clean(line));
        } else if (!isUnsaved && work.cleaning != null) {
            context.timers.cancel(work.cleaning);
            work.cleaning = null;
        }
    }

    /** Writes back a line that has been dirty for long; it stays in the cache. */
    private void clean(Line line) {
        line.work().cleaning = null;
        dirty.writeBack(line);
        settle(line);
    }

    private void request(Line line, Work work) {
        if (work.waiting.isEmpty()) {
            if (line.state.isRequesting()) {
                line.state = line.state == ControllerState.SM_A ? ControllerState.S : ControllerState.I;
                work.request = 0;
            }
        } else if (line.state == ControllerState.I) {
            line.state = work.waiting.hasStores() ? ControllerState.IM_D : ControllerState.IS_D;
            ask(line, work);
        } else if (line.state == ControllerState.S && work.waiting.hasStores()) {
            line.state = ControllerState.SM_A;
            ask(line, work);
        }
    }

    /** Sends the request for the line's state, with a new number. */
    void ask(Line line, Work work) {
        work.request = nextRequest++;
        work.requestPlace = null;
        sendRequest(line, work);
    }

    private void sendRequest(Line line, Work work) {
        if (context.placement == null) {
            return;
        }
        NodeId home = context.placement.home(line.key);
        if (work.requestPlace == null) {
            work.requestPlace = order.sent(home, context.now);
        } else if (!work.requestPlace.repeats(busy.size(), 0, context.now)) {
            return;
        }
        long epoch = context.epoch();
        switch (line.state) {
            case IS_D -> context.outbox.send(home, new BusRd(epoch, line.key, work.request));
            case IM_D -> context.outbox.send(home, new BusRdX(epoch, line.key, work.request));
            default -> context.outbox.send(home, new BusUpgr(epoch, line.key, work.request));
        }
    }

    private void retry(Line line) {
        Work work = line.work();
        work.retry = null;
        if (line.state.isRequesting()) {
            sendRequest(line, work);
        } else {
            dirty.retry(line);
        }
        settle(line);
    }

    /** Takes a new view, with this node a member throughout. */
    void viewInstalled() {
        dirty.writeBacks.clear();
        dirty.backups.clear();
        order.clear();
        for (Line line : new ArrayList<>(busy)) {
            Work work = line.work();
            if (line.state.isRequesting()) {
                work.request = nextRequest++;
                work.requestPlace = null;
            }
            if (line.state.isDirty()) {
                dirty.viewInstalled(line);
            }
            context.timers.cancel(work.retry);
            work.retry = null;
            settle(line);
        }
    }

    /** Sends outstanding requests to the new homes, because the view is active. */
    void viewActive() {
        for (Line line : new ArrayList<>(busy)) {
            if (line.state.isRequesting()) {
                sendRequest(line, line.work());
            } else if (line.state.isDirty()) {
                dirty.viewActive(line);
            }
            settle(line);
        }
    }

    /**
     * Whether waiting is useful: there is a readable copy of this version, so this node will notice when it changes.
     * Compares the newest value, which readers may not see yet: a call that has seen a claim here must not be answered
     * because of the older value beneath.
     */
    static boolean isWorthwhile(Line line, Await await) {
        return line != null && line.state.isReadable() && line.value != null && line.value.version() == await.version();
    }

    /**
     * Answers the calls that wait for a change of the line: it was changed, invalidated, evicted, or the lease has
     * ended.
     */
    private void answerAwaits(Line line, Work work) {
        PendingCall next;
        for (PendingCall call = work.awaiting.first(); call != null; call = next) {
            next = call.next;
            if (!isWorthwhile(line, (Await) call.request)) {
                calls.answer(call, new CacheAnswer.Awaited(line.key, true));
            }
        }
    }
}
