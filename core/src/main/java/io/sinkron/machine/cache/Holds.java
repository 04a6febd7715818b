package io.sinkron.machine.cache;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.Timers;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.Line.ControllerState;
import io.sinkron.machine.cache.Line.Work;
import io.sinkron.machine.cache.PendingCalls.PendingCall;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Keeps lines at this node for a bounded time although other nodes ask for them. There are two reasons:
 *
 * <ul>
 * <li><b>An application's function works on the line's value</b>, for {@link CacheOptions#maxComputeNanos} at most. No
 *   write comes in between, so the function's result is written without running it again. After that time the line goes
 *   to the waiting nodes, and the result counts only if the line wasn't written meanwhile.
 * <li><b>The minimum hold</b> ({@link CacheOptions#minHoldNanos}) of a line that was granted for writing, so that a
 *   line which many nodes write doesn't move after each write.
 * </ul>
 *
 * A snoop that comes meanwhile is answered afterwards, by the line's state then: it may have been evicted, written
 * back, or voided with the lease. To the other nodes this looks like a slow network, so the protocol doesn't depend on
 * it. A snoop of a replaced view is dropped. Machine only.
 */
final class Holds {
    /**
     * How long this node still begins other writes of a line that another node waits for. So quick functions share a
     * grant, and slow ones alternate with other nodes.
     */
    static final long SHARE_NANOS = 1_000_000;

    private final Context context;
    private final LineTable lines;
    private final BiConsumer<NodeId, Snoop> answer;
    private final Consumer<Line> computingOver;
    /** The lines with a minimum hold or a waiting snoop. */
    private final Map<Bytes, Held> held = new LinkedHashMap<>();

    private static final class Held {
        /** Ends the minimum hold; null if there is none. */
        private Timers.Timer<Runnable> minimum;

        private NodeId home;
        /** The newest waiting snoop, null for none. */
        private Snoop snoop;
        /** When the first waiting snoop came. */
        private long askedAt;
    }

    /**
     * @param answer answers a snoop of a home at once
     * @param computingOver called for a line whose function has used up its time
     */
    Holds(Context context, LineTable lines, BiConsumer<NodeId, Snoop> answer, Consumer<Line> computingOver) {
        this.context = context;
        this.lines = lines;
        this.answer = answer;
        this.computingOver = computingOver;
    }

    /** Begins the minimum hold of a line that was granted for writing and is written, or about to be. */
    void granted(Line line) {
        boolean isForWriting = line.state == ControllerState.M || line.isComputing();
        if (context.options.minHoldNanos() == 0 || !isForWriting) {
            return;
        }
        Held known = held.computeIfAbsent(line.key, key -> new Held());
        context.timers.cancel(known.minimum);
        known.minimum =
                context.timers.schedule(context.now + context.options.minHoldNanos(), () -> minimumOver(line.key));
    }

    private void minimumOver(Bytes key) {
        held.get(key).minimum = null;
        answerUnlessHeld(key);
    }

    /** Holds the line for a function that works on its value. */
    void beginComputing(Line line, PendingCall call) {
        Work work = line.work();
        work.computing = call;
        // planted: cache-10.2
        work.computingEnd = context.timers.schedule(
                context.now + context.options.maxComputeNanos(), () -> computingOver.accept(line));
    }

    /**
     * Ends the hold for a function, if there is one. The caller then performs this node's writes and calls
     * {@link #answer}.
     */
    void endComputing(Line line) {
        if (line.isComputing()) {
            Work work = line.work();
            context.timers.cancel(work.computingEnd);
            work.computing = null;
            work.computingEnd = null;
        }
    }

    /** Whether the snoop is answered later; a repeated one replaces the waiting one. */
    boolean defers(Line line, NodeId home, Snoop snoop) {
        // planted: cache-12
        if (!line.isOwned() || !held.containsKey(line.key) && !line.isComputing()) {
            return false;
        }
        Held known = held.computeIfAbsent(line.key, key -> new Held());
        if (known.snoop == null) {
            known.askedAt = context.now;
        }
        known.home = home;
        known.snoop = snoop;
        return true;
    }

    /** Whether another node has waited for the line so long that this node must not write it again before. */
    boolean isOverdue(Line line) {
        Held known = held.isEmpty() ? null : held.get(line.key);
        return known != null
                && known.minimum == null
                && known.snoop != null
                && context.now - known.askedAt >= SHARE_NANOS;
    }

    /** Answers the waiting snoop of a line, unless the line is still held. */
    void answer(Line line) {
        if (!held.isEmpty() && held.containsKey(line.key)) {
            answerUnlessHeld(line.key);
        }
    }

    private void answerUnlessHeld(Bytes key) {
        Held known = held.get(key);
        Line line = lines.get(key);
        if (known.minimum != null || line != null && line.isComputing()) {
            return;
        }
        held.remove(key);
        if (known.snoop != null && known.snoop.epoch() == context.epoch()) {
            answer.accept(known.home, known.snoop);
        }
    }

    /** Answers every waiting snoop whose line is no longer held. */
    void answerAll() {
        new ArrayList<>(held.keySet()).forEach(this::answerUnlessHeld);
    }

    /** Ends all minimum holds, because this node is about to stop. */
    void endMinimums() {
        for (Held known : held.values()) {
            context.timers.cancel(known.minimum);
            known.minimum = null;
        }
        answerAll();
    }
}
