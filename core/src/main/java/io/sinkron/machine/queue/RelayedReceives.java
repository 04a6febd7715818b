package io.sinkron.machine.queue;

import io.sinkron.spi.QueueAnswer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers, at a queue's owner, the latest receives that members have relayed for clients. A client repeats a receive
 * only if it never got the answer. When a repetition arrives, the earlier attempt is therefore cancelled, and any
 * messages that it received are returned to the queue at once. Forgetting a receive is harmless: its messages then
 * return after their visibility timeout. Not thread-safe.
 */
@NullMarked
final class RelayedReceives {
    private static final int MAX_RECEIPTS = 65_536;

    private final QueueOwner owner;
    private final OwnerState state;

    /**
     * The relayed requests in progress, by {@link Relay#key}. One that finishes without a call of {@link #ended} stays
     * until {@link #tick} removes it.
     */
    private final Map<Long, Work> open = new HashMap<>();

    /** The receives that have delivered messages, by {@link Relay#key}, the oldest first. */
    private final LinkedHashMap<Long, Delivered> delivered = new LinkedHashMap<>();

    private int receipts;
    private int cleanAtSize;

    private record Delivered(int attempt, String queue, List<String> receipts, long atNanos) {}

    RelayedReceives(QueueOwner owner, OwnerState state) {
        this.owner = owner;
        this.state = state;
    }

    /**
     * Registers a request if it is relayed for a client, and undoes its earlier attempts. Returns false if a later
     * attempt has already arrived, in which case this one must not run.
     */
    boolean begins(Work work) {
        if (work.relay.isEmpty()) {
            return true;
        }
        Relay relay = work.relay.get();
        Work waiting = open.get(relay.key());
        Delivered lost = delivered.get(relay.key());
        if ((waiting != null && attempt(waiting) > relay.attempt())
                || (lost != null && lost.attempt > relay.attempt())) {
            return false;
        }
        if (waiting != null && attempt(waiting) < relay.attempt()) {
            owner.cancel(waiting);
        }
        if (lost != null && lost.attempt < relay.attempt()) {
            forget(relay.key());
            state.send(QueueOwner.undelivered(lost.queue, lost.receipts));
        }
        open.put(relay.key(), work);
        return true;
    }

    private static int attempt(Work work) {
        return work.relay.orElseThrow().attempt();
    }

    /** Notes the end of a request. If it is the latest attempt of a relayed receive, remembers its deliveries. */
    void ended(Work work, long now) {
        if (work.relay.isEmpty()) {
            return;
        }
        long key = work.relay.get().key();
        if (open.remove(key, work)
                && work.answer instanceof QueueAnswer.Received received
                && !received.deliveries().isEmpty()) {
            List<String> sent = received.deliveries().stream()
                    .map(QueueAnswer.Delivery::receipt)
                    .toList();
            forget(key);
            delivered.put(key, new Delivered(attempt(work), work.queue, sent, now));
            receipts += sent.size();
            tick(now);
        }
    }

    /** Forgets finished receives that are too old, or that exceed the limit on remembered receipts. */
    void tick(long now) {
        while (!delivered.isEmpty()) {
            Map.Entry<Long, Delivered> oldest = delivered.entrySet().iterator().next();
            if (receipts <= MAX_RECEIPTS && now - oldest.getValue().atNanos < InStreams.REMEMBER_NANOS) {
                break;
            }
            forget(oldest.getKey());
        }
        if (open.size() > cleanAtSize) {
            open.values().removeIf(Work::isFinished);
            cleanAtSize = 2 * open.size();
        }
    }

    private void forget(long key) {
        Delivered gone = delivered.remove(key);
        receipts -= gone == null ? 0 : gone.receipts.size();
    }
}
