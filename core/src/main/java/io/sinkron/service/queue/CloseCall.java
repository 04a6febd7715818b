package io.sinkron.service.queue;

import io.sinkron.runtime.Signal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A call that closes consumers, and waits for their handlers. Its caller may be a handler itself, so such calls can
 * wait for each other in a circle. The calls of a circle skip each other's handlers, and wait for all others.
 *
 * <p>A consumer is identified by the signal at which its closers wait. The calls of all nodes of the process are
 * compared, because a handler may close a consumer of any of them. Thread-safe.
 */
@NullMarked
final class CloseCall {
    private static final ThreadLocal<@Nullable Signal> CONSUMER_OF_THREAD = new ThreadLocal<>();

    /** The calls of handlers that are under way. Guarded by the class. */
    private static final List<Wait> WAITS = new ArrayList<>();

    /** A handler of one consumer waits for the handlers of these. */
    private record Wait(CloseCall call, Signal from, Set<Signal> to) {}

    /**
     * The caller, and the handlers of its circles. A handler stays here when its own call has returned: otherwise the
     * call that wakes last would wait for the rest of the other handlers' work.
     */
    private volatile Set<Thread> skipped = Set.of(Thread.currentThread());

    private final boolean isOfNode;

    private CloseCall(boolean isOfNode) {
        this.isOfNode = isOfNode;
    }

    /** Notes the consumer whose handlers the calling thread runs; null for none. */
    static void threadWorksFor(@Nullable Signal consumer) {
        CONSUMER_OF_THREAD.set(consumer);
    }

    /** Runs code that waits for the handlers of one consumer. */
    static void ofConsumer(Signal consumer, Consumer<CloseCall> waiting) {
        run(new CloseCall(false), List.of(consumer), waiting);
    }

    /** Runs code that waits for the handlers of a node's consumers. */
    static void ofNode(List<Signal> consumers, Consumer<CloseCall> waiting) {
        run(new CloseCall(true), consumers, waiting);
    }

    private static void run(CloseCall call, List<Signal> consumers, Consumer<CloseCall> waiting) {
        Signal own = CONSUMER_OF_THREAD.get();
        try {
            if (own != null) {
                add(new Wait(call, own, Set.copyOf(consumers))).forEach(Signal::wakeAll);
            }
            waiting.accept(call);
        } finally {
            remove(call);
        }
    }

    /** Whether this call waits for the handler on that thread. */
    boolean waitsFor(Thread handler) {
        return !skipped.contains(handler);
    }

    /** Breaks the circles that a wait closes. Returns the consumers whose closers must look again. */
    private static synchronized List<Signal> add(Wait added) {
        WAITS.add(added);
        List<Wait> circle = inCircleWith(added);
        // A handler that closes only a consumer still needs the node afterwards, so it is the one to give way.
        Set<Thread> all = skippedBy(circle);
        Set<Thread> ofNodes =
                skippedBy(circle.stream().filter(wait -> wait.call().isOfNode).toList());
        circle.forEach(wait -> wait.call().skipped = wait.call().isOfNode ? ofNodes : all);
        return circle.stream().map(Wait::from).distinct().toList();
    }

    private static Set<Thread> skippedBy(List<Wait> circle) {
        // The calls of an earlier circle share one set, which is copied once.
        Set<Set<Thread>> earlier = Collections.newSetFromMap(new IdentityHashMap<>());
        circle.forEach(wait -> earlier.add(wait.call().skipped));
        Set<Thread> all = new HashSet<>();
        earlier.forEach(all::addAll);
        return all;
    }

    /** Returns the waits that both hold up this one and are held up by it, directly or through others. */
    private static List<Wait> inCircleWith(Wait start) {
        Set<Signal> ahead = new HashSet<>(start.to());
        Set<Signal> behind = new HashSet<>(Set.of(start.from()));
        for (boolean grows = true; grows; ) {
            grows = false;
            for (Wait wait : WAITS) {
                grows |= ahead.contains(wait.from()) && ahead.addAll(wait.to());
                grows |= !Collections.disjoint(wait.to(), behind) && behind.add(wait.from());
            }
        }
        return WAITS.stream()
                .filter(wait -> ahead.contains(wait.from()) && !Collections.disjoint(wait.to(), behind))
                .toList();
    }

    private static synchronized void remove(CloseCall call) {
        WAITS.removeIf(wait -> wait.call().equals(call));
    }
}
