package io.sinkron.redis;

import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Removes expired deduplication ids and idempotency keys from Redis. A <em>visit</em> runs a script that does so for
 * one queue. Visits run on a timer, so they also reach idle queues. They work even if Redis is full or this node
 * doesn't own the queue. This node starts to visit a queue once it has claimed ownership of it, configured it or sent
 * to it. Thread-safe.
 */
@NullMarked
final class IdExpiry {
    /**
     * The maximum number of tracked queues. Further queues are not visited, so their ids are removed only by the
     * operations on them.
     */
    private static final int MAX_QUEUES = 1 << 17;

    /** How many queues are visited concurrently. */
    private static final int AT_ONCE = 4;

    /**
     * The longest delay with which a visit is scheduled. It is limited because Redis's clock may jump, so that ids
     * expire earlier than predicted.
     */
    private static final long MAX_PAUSE_MILLIS = 60_000;

    private static final long SOON_MILLIS = 1_000;

    private final RedisRoutes routes;
    private final String prefix;
    private final Supplier<String> clock;

    /**
     * When each queue's next visit is due, by {@link System#nanoTime}. This field and those below are guarded by
     * {@code this}.
     */
    private final Map<String, Long> visits = new HashMap<>();

    private final Set<String> due = new LinkedHashSet<>();
    private boolean isVisiting;

    IdExpiry(RedisRoutes routes, String prefix, Supplier<String> clock) {
        this.routes = routes;
        this.prefix = prefix;
        this.clock = clock;
    }

    /**
     * Schedules a visit if the operations claim the queue, configure it or send to it. After any of these, the queue
     * may have ids that expire before the next scheduled visit.
     */
    void used(String queue, List<QueueOp> operations) {
        long soonest = Long.MAX_VALUE;
        for (QueueOp operation : operations) {
            if (operation instanceof QueueOp.Claim || operation instanceof QueueOp.Configure) {
                soonest = SOON_MILLIS;
            } else if (operation instanceof QueueOp.Enqueue enqueue) {
                // Only deduplication ids need an early visit, because everything else that an enqueue stores lasts
                // longer than MAX_PAUSE_MILLIS.
                boolean hasIds = enqueue.messages().stream()
                        .anyMatch(message -> message.dedupId().isPresent());
                soonest = Math.min(soonest, hasIds ? SOON_MILLIS : MAX_PAUSE_MILLIS);
            }
        }
        if (soonest != Long.MAX_VALUE) {
            visitIn(queue, soonest);
        }
    }

    private synchronized void visitIn(String queue, long millis) {
        if (millis == 0) {
            due.add(queue);
        } else if (visits.size() + due.size() < MAX_QUEUES || visits.containsKey(queue)) {
            long at = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(Math.min(millis, MAX_PAUSE_MILLIS));
            visits.merge(queue, at, (one, other) -> one - other < 0 ? one : other);
        }
    }

    /** Begins the visits that are due. Call this about once a second. */
    void tick() {
        synchronized (this) {
            long now = System.nanoTime();
            visits.entrySet().removeIf(visit -> {
                boolean isDue = visit.getValue() - now <= 0;
                if (isDue) {
                    due.add(visit.getKey());
                }
                return isDue;
            });
            if (isVisiting) {
                return;
            }
            isVisiting = true;
        }
        visitNext(true);
    }

    /**
     * Visits the next due queues, and repeats until none is left.
     *
     * @param mayGoOn false after a failure, which stops the visits until the next {@link #tick}
     */
    private void visitNext(boolean mayGoOn) {
        List<String> queues = take(mayGoOn && routes.refusal() == null ? AT_ONCE : 0);
        if (!queues.isEmpty()) {
            var _ = CompletableFuture.allOf(queues.stream().map(this::visit).toArray(CompletableFuture[]::new))
                    .whenCompleteAsync(
                            (all, error) -> visitNext(error == null),
                            routes.owner().loop());
        }
    }

    private synchronized List<String> take(int most) {
        List<String> queues = new ArrayList<>(most);
        for (Iterator<String> next = due.iterator(); next.hasNext() && queues.size() < most; ) {
            queues.add(next.next());
            next.remove();
        }
        isVisiting = !queues.isEmpty();
        return queues;
    }

    private CompletableFuture<?> visit(String queue) {
        List<byte[]> keys = QueueKeys.expiring(prefix, queue);
        return routes.of(keys.get(0))
                .channel()
                .run(new RedisChannel.Call(Script.EXPIRE, keys, List.of(QueueArguments.ascii(clock.get())), false))
                .thenApply(reply -> (Long) reply.get(0))
                .whenComplete((millis, error) -> {
                    if (error != null || millis >= 0) {
                        visitIn(queue, error == null ? millis : SOON_MILLIS);
                    }
                })
                .toCompletableFuture();
    }
}
