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
 * The receives that were open at an owner when it left the view. The owner may be alive, and may have answered them
 * with messages that no consumer has got. If such a reply comes late, or is repeated when the owner returns, the
 * messages go back at once, not after their visibility timeout. Forgetting a receive only costs that time. Pure.
 */
@NullMarked
final class OrphanedReceives {
    /** The last ended stream to each owner. */
    private final Map<NodeId, Ended> byOwner = new TreeMap<>();

    /** @param queues the queue of each receive, by its sequence */
    private record Ended(long stream, long target, long atNanos, Map<Long, String> queues) {}

    /** Notes the receives among the calls whose owners have left, and asks owners that are back for their replies. */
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
                // An owner answers the cancellation of a finished request with its reply, until a new stream begins.
                List<Long> cancelled = List.copyOf(ended.queues.keySet());
                out.add(new QueueEffect.Send(
                        owner,
                        new QueueMessage.Requests(
                                ended.stream, ended.target, view.epoch(), List.of(), cancelled, List.of())));
            }
        });
    }

    /** Takes a reply that ends no open call. Returns its queue, if it is the first reply to an orphaned receive. */
    Optional<String> replied(NodeId owner, long stream, long sequence) {
        Ended ended = byOwner.get(owner);
        return ended == null || ended.stream != stream
                ? Optional.empty()
                : Optional.ofNullable(ended.queues.remove(sequence));
    }
}
