package io.sinkron.machine.queue;

import io.sinkron.NodeId;
import io.sinkron.cluster.View;
import io.sinkron.machine.queue.OutStreams.OpenCall;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers the receives that were in progress at a queue's owner when that member left the view (the set of live
 * members). The owner may still be running, and may have answered them with messages that no consumer has received. If
 * such a reply arrives late, or is resent when the owner rejoins, its messages are returned to the queue at once.
 * Forgetting a receive is harmless: its messages then return after their visibility timeout. Not thread-safe.
 */
@NullMarked
final class OrphanedReceives {
    /**
     * The orphaned receives of each former owner. A node sends its requests to an owner in a numbered sequence, called
     * a <em>stream</em>. Only the receives of the last stream that left orphans are kept.
     */
    private final Map<NodeId, Ended> byOwner = new TreeMap<>();

    /** @param queues the queue of each receive, by the receive's sequence number within the stream */
    private record Ended(long stream, long target, long atNanos, Map<Long, String> queues) {}

    /**
     * Handles a new view. Records the receives among {@code orphans} (the calls sent to queue owners that have left),
     * and asks owners that have rejoined to resend their replies.
     */
    void viewActive(View before, View view, List<OpenCall> orphans, List<QueueEffect> out, long now) {
        byOwner.values().removeIf(ended -> ended.queues.isEmpty() || now - ended.atNanos >= InStreams.REMEMBER_NANOS);
        orphans.forEach(call -> byOwner.remove(call.owner));
        for (OpenCall call : orphans) {
            if (call.isDequeue()) {
                long target = before.member(call.owner).orElseThrow().incarnation();
                byOwner.computeIfAbsent(call.owner, owner -> new Ended(call.stream, target, now, new TreeMap<>()))
                        .queues
                        .put(call.sequence, call.queue);
            }
        }
        byOwner.forEach((owner, ended) -> {
            if (view.has(owner, ended.target) && !before.has(owner, ended.target)) {
                // Ask for the replies by cancelling the receives: an owner answers the cancellation of a finished
                // request by resending its reply, unless a new stream has begun since.
                List<Long> cancelled = List.copyOf(ended.queues.keySet());
                out.add(new QueueEffect.Send(
                        owner,
                        new QueueMessage.Requests(
                                ended.stream, ended.target, view.epoch(), List.of(), cancelled, List.of())));
            }
        });
    }

    /**
     * Handles a reply that belongs to no open call. If it is the first reply to an orphaned receive, returns the queue
     * to which its messages must be returned.
     */
    Optional<String> replied(NodeId owner, long stream, long sequence) {
        Ended ended = byOwner.get(owner);
        return ended == null || ended.stream != stream
                ? Optional.empty()
                : Optional.ofNullable(ended.queues.remove(sequence));
    }
}
