package io.sinkron.machine.queue;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/**
 * Knows in which of an owner's queues a session may hold deliveries, which return at once when the session ends. A
 * queue is <i>uncertain</i> while any session may hold some: after an earlier owner, or with too many sessions. Pure.
 */
@NullMarked
final class DeliveryHolders {
    private static final int MAX_SESSIONS_OF_QUEUE = 1_024;

    /** The sessions of each queue, the oldest first. Never iterated. */
    private final Map<String, Set<String>> sessions = new HashMap<>();

    private final BySession<String> queues = new BySession<>();
    private final Set<String> uncertain = new LinkedHashSet<>();

    /** Notes that a session has received messages; the empty name stands for none. */
    void delivered(String queue, String session) {
        if (session.isEmpty()) {
            return;
        }
        Set<String> ofQueue = sessions.computeIfAbsent(queue, first -> new LinkedHashSet<>());
        if (ofQueue.add(session)) {
            queues.add(session, queue);
        }
        if (ofQueue.size() > MAX_SESSIONS_OF_QUEUE) {
            remove(queue, ofQueue.iterator().next());
            uncertain.add(queue);
        }
    }

    private void remove(String queue, String session) {
        queues.remove(session, queue);
        sessions.computeIfPresent(queue, (name, ofQueue) -> {
            ofQueue.remove(session);
            return ofQueue.isEmpty() ? null : ofQueue;
        });
    }

    /** Notes that any session may hold deliveries of a queue. */
    void doubt(String queue) {
        uncertain.add(queue);
    }

    boolean isUncertain(String queue) {
        return uncertain.contains(queue);
    }

    /** Forgets a queue, because it has no open delivery, or the owner doesn't keep it any longer. */
    void clear(String queue) {
        uncertain.remove(queue);
        Set<String> ofQueue = sessions.remove(queue);
        if (ofQueue != null) {
            ofQueue.forEach(session -> queues.remove(session, queue));
        }
    }

    /** Forgets a session, and returns the queues in which it is known to have received. */
    Set<String> ended(String session) {
        Set<String> held = new LinkedHashSet<>(queues.of(session));
        held.forEach(queue -> remove(queue, session));
        return held;
    }

    /** Returns the uncertain queues, for reading. */
    Set<String> uncertain() {
        return uncertain;
    }
}
