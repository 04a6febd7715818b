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

/**
 * A call that closes consumers and waits for their handlers. The caller may itself be a handler, so several such calls
 * can wait for each other in a cycle. To avoid that deadlock, the calls in a cycle don't wait for each other's
 * handlers, but still wait for all other handlers. As an exception, a call that closes a node does wait for a handler
 * that closes only a consumer.
 *
 * <p>A consumer is identified by the {@link Signal} on which its closers wait. Cycles are detected across all nodes in
 * the process, because a handler may close a consumer of any of them. Thread-safe.
 */
@NullMarked
final class CloseCall {
    private static final ScopedValue<Signal> CONSUMER_OF_THREAD = ScopedValue.newInstance();

    /** The close calls in progress that were made by handlers. Guarded by the class's monitor. */
    private static final List<Wait> WAITS = new ArrayList<>();

    /** An edge of the wait-for graph: a handler of consumer {@code from} waits for the handlers of {@code to}. */
    private record Wait(CloseCall call, Signal from, Set<Signal> to) {}

    /**
     * The threads that this call doesn't wait for: its own, and those of the handlers that it skips to break a cycle. A
     * skipped handler stays in the set after its own close call has returned, so that this call doesn't start to wait
     * for it again.
     */
    private volatile Set<Thread> skipped = Set.of(Thread.currentThread());

    private final boolean isOfNode;

    private CloseCall(boolean isOfNode) {
        this.isOfNode = isOfNode;
    }

    /** Runs code that calls the handlers of a consumer. */
    static void workFor(Signal consumer, Runnable code) {
        ScopedValue.where(CONSUMER_OF_THREAD, consumer).run(code);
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
        try {
            if (CONSUMER_OF_THREAD.isBound()) {
                add(new Wait(call, CONSUMER_OF_THREAD.get(), Set.copyOf(consumers)))
                        .forEach(Signal::wakeAll);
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

    /**
     * Adds a wait, and breaks the cycles that it creates. Returns the consumers whose closers must be woken to check
     * again which handlers they wait for.
     */
    private static synchronized List<Signal> add(Wait added) {
        WAITS.add(added);
        List<Wait> circle = inCircleWith(added);
        // A call that closes the node skips only handlers that also close a node. It still waits for a handler that
        // closes just a consumer, because that handler needs the node afterwards.
        Set<Thread> all = skippedBy(circle);
        Set<Thread> ofNodes =
                skippedBy(circle.stream().filter(wait -> wait.call().isOfNode).toList());
        circle.forEach(wait -> wait.call().skipped = wait.call().isOfNode ? ofNodes : all);
        return circle.stream().map(Wait::from).distinct().toList();
    }

    private static Set<Thread> skippedBy(List<Wait> circle) {
        // Calls from an earlier cycle may share a set, so collect the sets by identity to copy each only once.
        Set<Set<Thread>> earlier = Collections.newSetFromMap(new IdentityHashMap<>());
        circle.forEach(wait -> earlier.add(wait.call().skipped));
        Set<Thread> all = new HashSet<>();
        earlier.forEach(all::addAll);
        return all;
    }

    /** Returns the waits in a cycle with {@code start}: they delay it and are delayed by it, directly or indirectly. */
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
