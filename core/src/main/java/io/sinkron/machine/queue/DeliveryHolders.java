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
 * Tracks which sessions may hold unacknowledged deliveries of the queues that this member owns, so that the messages
 * can be returned to their queues as soon as a session ends.
 *
 * <p>A queue is <em>uncertain</em> if its holders aren't known, for example because it had another owner before, or has
 * too many sessions to track. An uncertain queue is asked to return the deliveries of every session that ends.
 *
 * <p>When many sessions end, a request may be needed for each pair of session and queue. An end is therefore only
 * recorded, and {@link #poll} creates the requests gradually, as earlier ones are answered. Not thread-safe.
 */
@NullMarked
final class DeliveryHolders {
    private static final int MAX_SESSIONS_OF_QUEUE = 1_024;

    /**
     * The most requests from {@link #poll} that may be unanswered at a time. Uncertain queues are asked only while
     * fewer than half this many are unanswered, which leaves room for returning the deliveries whose holders are known.
     */
    static final int MAX_RETURNS = 512;

    /** The most sessions that an uncertain queue is asked about before the next queue has its turn. */
    private static final int SESSIONS_IN_A_ROW = 64;

    /**
     * A queue's new owner also returns the deliveries of sessions that ended up to this long ago. The time is far
     * longer than a change of the owner normally takes.
     */
    private static final long RECENT_NANOS = 60_000_000_000L;

    /**
     * A queue's new owner returns the deliveries of at most this many sessions that ended before the takeover, choosing
     * the most recent ones. The other deliveries return at their visibility timeout.
     */
    private static final int MAX_RECENT = 64;

    /** The most ended sessions that are remembered while an uncertain queue has yet to be asked about them. */
    private static final int MAX_ENDS = 16_384;

    private record End(String session, long atNanos) {}

    /** The sessions that may hold deliveries of each queue, the oldest first. The map itself is never iterated. */
    private final Map<String, Set<String>> sessions = new HashMap<>();

    private final BySession<String> queues = new BySession<>();

    /**
     * The ended sessions that {@link #poll} still has to handle, by asking each queue that {@link #queues} lists for
     * the session to return its deliveries.
     */
    private final Set<String> ending = new LinkedHashSet<>();

    /** The sessions that have ended most recently, numbered consecutively. */
    private final TreeMap<Long, End> ends = new TreeMap<>();

    /** The uncertain queues that are up to date: there is no ended session that they still have to be asked about. */
    private final Set<String> current = new LinkedHashSet<>();

    /**
     * The uncertain queues that still have to be asked, in round-robin order. Each maps to the number, in
     * {@link #ends}, of the next session to ask about.
     */
    private final Map<String, Long> behind = new LinkedHashMap<>();

    /** The requests from {@link #poll} that are still in progress. */
    private final Set<InternalRequest> unanswered = new HashSet<>();

    private long nextEnd;
    private Predicate<String> isOpen = session -> false;

    /** Sets the test for whether a session is open; see {@link QueueBroker#sessions}. */
    void sessions(Predicate<String> open) {
        isOpen = open;
    }

    /**
     * Notes that a session has received messages of a queue. Does nothing if {@code session} is empty, which means that
     * the consumer has none.
     */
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

    /** Makes a queue uncertain, because any session may hold deliveries of it. */
    void doubt(String queue) {
        if (!behind.containsKey(queue)) {
            current.add(queue);
        }
    }

    /**
     * Notes that this member has become a queue's owner. The queue is uncertain, and is also asked about sessions that
     * ended recently. The previous owner may have died before it returned their deliveries, for example if the consumer
     * ran in the same process.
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

    /**
     * Sets the complete list of sessions that hold deliveries of a queue. The queue is then no longer uncertain. Does
     * nothing if there are too many sessions to track.
     */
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

    /** Forgets a queue, because it has no open delivery, or because this member has stopped serving it. */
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
     * Returns the next request that gives an ended session's deliveries back to a queue; null if none is needed, or too
     * many are unanswered. Skips a session whose id is in use again.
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

    /** Notes that an internal request has ended, successfully or not, which may make room for another. */
    void answered(InternalRequest request) {
        unanswered.remove(request);
    }
}
