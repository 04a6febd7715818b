package io.sinkron.examples.api;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.common.Limits;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.http.Problem;
import io.sinkron.examples.http.ProblemException;
import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import io.sinkron.examples.http.Router;
import io.sinkron.machine.cluster.Ring;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** Serves {@code /ring}: each member's share of the hash ring, or the member that owns a queue or a cache key. */
@NullMarked
final class RingRoute {
    private final Sinkron node;

    RingRoute(Sinkron node) {
        this.node = node;
    }

    void addTo(Router.Builder router) {
        router.route("GET", "/ring", this::ring);
    }

    private Pending<Response> ring(Request request) {
        Optional<String> queue = request.query("queue", Limits.MAX_NAME_BYTES);
        Optional<String> key = request.query("key", Limits.MAX_NAME_BYTES);
        if (queue.isPresent() && key.isPresent()) {
            throw ProblemException.badRequest("key", "Only one of 'queue' and 'key' may be given");
        }
        Ring ring = node.internals().ring();
        Optional<String> name = queue.or(() -> key);
        String part = queue.isPresent() ? "queue" : "key";
        if (name.isPresent() && name.get().isEmpty()) {
            throw ProblemException.badRequest(part, "'" + part + "' must not be empty");
        }
        if (ring.isEmpty()) {
            throw new ProblemException(
                    Problem.unavailable("no view", "This node knows of no live member yet; retry shortly", 1));
        }
        queue.ifPresent(text -> Input.checkQueue("queue", text));
        if (name.isEmpty()) {
            return Pending.of(shares(ring));
        }
        Budget budget = new Budget(Input.options(request));
        return QueryName.of(request, part)
                .resolve(text -> exists(queue.isPresent(), text, budget))
                .map(text -> owner(ring, Bytes.utf8(text)));
    }

    /**
     * Whether a queue or key exists. A failed lookup counts as "no", because this route must also work without a leader
     * or a store.
     */
    private Pending<Boolean> exists(boolean isQueue, String name, Budget budget) {
        return isQueue
                ? QueueRoutes.exists(node.queues(), name, budget)
                : Pending.of(node.cache().getAsync(Bytes.utf8(name), budget.left()))
                        .map(Optional::isPresent)
                        .recover(unknown -> false);
    }

    private static Response shares(Ring ring) {
        return Response.ok(w -> w.integer("epoch", ring.epoch())
                .object("shares", out -> ring.shares().forEach((member, share) -> out.number(member.value(), share))));
    }

    private static Response owner(Ring ring, Bytes key) {
        List<String> preference = ring.preference(key, ring.members().size()).stream()
                .map(NodeId::value)
                .toList();
        return Response.ok(w -> w.integer("epoch", ring.epoch())
                .text("owner", ring.owner(key).value())
                .texts("preference", preference));
    }
}
