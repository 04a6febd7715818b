package io.sinkron.machine.queue;

import io.sinkron.machine.queue.MoveTransfer.InternalRequest;
import io.sinkron.spi.QueueOp;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Knows in which of an owner's queues a session may hold deliveries, which return at once when the session ends. A
 * queue is <i>uncertain</i> while any session may hold some: after an earlier owner, or with too many sessions.
 *
 * <p>The ends of many sessions may need a request for each pair of session and queue. So an end is only noted, and
 * {@link #poll} creates the requests as earlier ones are answered. Pure.
 */
@NullMarked
final class DeliveryHolders {
    private static final int MAX_SESSIONS_OF_QUEUE = 1_024;

    /** The most unanswered requests. Uncertain queues get half, so that they don't delay the known deliveries. */
    static final int MAX_RETURNS = 512;

    /** How many sessions an uncertain queue is asked about before the next queue has its turn. */
    private static final int SESSIONS_IN_A_ROW = 64;

    /** How long after a session's end a new owner asks about it: longer than a change of the owner takes. */
    private static final long RECENT_NANOS = 60_000_000_000L;

    /** The most ends that are remembered for that; the deliveries of others return at their timeout. */
    private static final int MAX_RECENT = 64;

    /** The most ends that are remembered while an uncertain queue is behind. */
    private static final int MAX_ENDS = 16_384;

    private record End(String session, long atNanos) {}

    /** The sessions of each queue, the oldest first. Never iterated. */
    private final Map<String, Set<String>> sessions = new HashMap<>();

    private final BySession<String> queues = new BySession<>();

    /** The ended sessions that may still have known queues. */
    private final Set<String> ending = new LinkedHashSet<>();

    /** The last ends, by consecutive numbers. */
    private final TreeMap<Long, End> ends = new TreeMap<>();

    /** The uncertain queues that were asked about all ends. */
    private final Set<String> current = new LinkedHashSet<>();

    /** The other uncertain queues in the order of their turns, each with the number of its next end. */
    private final Map<String, Long> behind = new LinkedHashMap<>();

    /** Never iterated. */
    private final Set<InternalRequest> unanswered = new HashSet<>();

    private long nextEnd;
    private Predicate<String> isOpen = session -> false;

    /** See {@link QueueBroker#sessions}. */
    void sessions(Predicate<String> open) {
        isOpen = open;
    }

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
            doubt(queue);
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
        if (!behind.containsKey(queue)) {
            current.add(queue);
        }
    }

    /**
     * Notes that an earlier owner may have delivered messages, also to sessions that have just ended. That owner may have
     * been dead by then, as when it ran the consumer itself.
     */
    void claimed(String queue, long now) {
        doubt(queue);
        for (Map.Entry<Long, End> end : ends.tailMap(nextEnd - MAX_RECENT).entrySet()) {
            if (now - end.getValue().atNanos <= RECENT_NANOS) {
                current.remove(queue);
                behind.merge(queue, end.getKey(), Math::min);
                return;
            }
        }
    }

    /** Takes all sessions that hold deliveries of a queue. */
    void learn(String queue, Set<String> holders) {
        if (holders.size() <= MAX_SESSIONS_OF_QUEUE) {
            clear(queue);
            for (String session : new TreeSet<>(holders)) {
                delivered(queue, session);
                if (!isOpen.test(session)) {
                    ending.add(session);
                }
            }
        }
    }

    boolean isUncertain(String queue) {
        return current.contains(queue) || behind.containsKey(queue);
    }

    /** Forgets a queue, because it has no open delivery, or the owner doesn't keep it any longer. */
    void clear(String queue) {
        current.remove(queue);
        behind.remove(queue);
        Set<String> ofQueue = sessions.remove(queue);
        if (ofQueue != null) {
            ofQueue.forEach(session -> queues.remove(session, queue));
        }
    }

    /** Notes the end of a session. */
    void ended(String session, long now) {
        queues.first(session).ifPresent(any -> ending.add(session));
        if (!current.isEmpty()) {
            current.forEach(queue -> behind.put(queue, nextEnd));
            current.clear();
        }
        ends.put(nextEnd++, new End(session, now));
        ends.headMap(nextEnd - (behind.isEmpty() ? MAX_RECENT : MAX_ENDS)).clear();
    }

    /**
     * Takes the next request that returns deliveries; null if none is due, or too many are unanswered. Skips a session
     * whose id is in use again.
     */
    @Nullable
    InternalRequest poll() {
        while (!ending.isEmpty() && unanswered.size() < MAX_RETURNS) {
            String session = ending.iterator().next();
            Optional<String> queue = queues.first(session);
            if (queue.isPresent() && !isOpen.test(session)) {
                remove(queue.get(), session);
                return request(queue.get(), session);
            }
            ending.remove(session);
        }
        while (!behind.isEmpty() && unanswered.size() < MAX_RETURNS / 2) {
            Map.Entry<String, Long> first = behind.entrySet().iterator().next();
            String queue = first.getKey();
            Map.Entry<Long, End> end = Objects.requireNonNull(ends.ceilingEntry(first.getValue()));
            advance(queue, end.getKey() + 1);
            if (!isOpen.test(end.getValue().session)) {
                return request(queue, end.getValue().session);
            }
        }
        return null;
    }

    private void advance(String queue, long next) {
        if (next == nextEnd || next % SESSIONS_IN_A_ROW == 0) {
            behind.remove(queue);
        }
        if (next == nextEnd) {
            current.add(queue);
        } else {
            behind.put(queue, next);
        }
    }

    private InternalRequest request(String queue, String session) {
        QueueRequest operate = new QueueRequest.Operate(new QueueOp.ReturnConsumer(session));
        InternalRequest request = new InternalRequest(queue, operate, null);
        unanswered.add(request);
        return request;
    }

    /** Notes that one of the broker's own requests has ended, in whichever way. */
    void answered(InternalRequest request) {
        unanswered.remove(request);
    }
}
