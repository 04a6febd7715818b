package io.sinkron.redis;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a queue came back from Redis older than what this node has acknowledged. A queue counts its sends and
 * its acks, and both counts only grow. So the store remembers how far they were, and reads them again when another
 * server answers. The read goes ahead of the queue's next call on the same connection, so nothing waits for it.
 *
 * <p>A loss stays unseen if the node has restarted as well, or if a newer owner has claimed the queue first.
 * Thread-safe.
 */
@NullMarked
final class LostWrites {
    /** How long a loss is listed. */
    static final Duration LISTED = Duration.ofMinutes(15);

    /** Half the life of the fence, which is all that shows that another owner has dropped a queue. */
    private static final Duration REMEMBERED = Duration.ofHours(12);

    private static final int MAX_QUEUES = 65_536;
    private static final int MAX_LISTED = 16;

    /** How many idle queues are read in a second. */
    private static final int MAX_READS = 1_000;

    /** The least that a queue has counted, as far as this node knows. */
    private static final class Counts {
        private final long epoch;
        private long sent;
        private long acked;
        private long usedAt;

        /** The server from which the counts were last read; empty if none. */
        private String server = "";

        Counts(long epoch) {
            this.epoch = epoch;
        }
    }

    private record Loss(Finding finding, long at) {}

    private final RedisRoutes routes;
    private final String prefix;
    private final LongSupplier nanos;

    /** The least recently used first. Guarded by this, as the fields below. */
    private final Map<String, Counts> queues = new LinkedHashMap<>(16, 0.75f, true);

    private final Map<String, Loss> losses = new LinkedHashMap<>();
    private int lossesOfAll;

    /** The servers for which all queues have been read. */
    private List<String> servers = List.of();

    LostWrites(RedisRoutes routes, String prefix, LongSupplier nanos) {
        this.routes = routes;
        this.prefix = prefix;
        this.nanos = nanos;
    }

    /** To be called before operations are sent. */
    void sending(String queue, long epoch, List<QueueOp> operations, RedisChannel channel) {
        String server = channel.server();
        Counts counts;
        synchronized (this) {
            counts = queues.get(queue);
            if (operations.stream().anyMatch(QueueOp.Drop.class::isInstance)) {
                queues.remove(queue);
                return;
            } else if (counts != null && counts.epoch == epoch && counts.server.equals(server)) {
                return;
            } else if (counts == null) {
                counts = new Counts(epoch);
                counts.usedAt = nanos.getAsLong();
                queues.put(queue, counts);
                if (queues.size() > MAX_QUEUES) {
                    queues.remove(queues.keySet().iterator().next());
                }
            }
        }
        read(queue, counts, epoch, channel);
    }

    /** Takes the answers of operations, which are as safe as was asked for. */
    synchronized void acknowledged(String queue, long epoch, List<QueueAnswer> answers, RedisChannel channel) {
        Counts counts = queues.get(queue);
        if (counts == null || counts.epoch != epoch || !counts.server.equals(channel.server())) {
            return;
        }
        counts.usedAt = nanos.getAsLong();
        for (QueueAnswer answer : answers) {
            if (answer instanceof QueueAnswer.Enqueued enqueued) {
                for (QueueAnswer.Enqueued.Item item : enqueued.items()) {
                    counts.sent = Math.max(counts.sent, MessageNames.sequence(item.id()));
                }
            } else if (answer instanceof QueueAnswer.Acked acked) {
                counts.acked += acked.count();
            }
        }
    }

    /** Reads the idle queues if another server answers. Call this about once a second. */
    void tick() {
        List<String> present = routes.servers();
        Map<String, Counts> known;
        synchronized (this) {
            long now = nanos.getAsLong();
            queues.values().removeIf(counts -> now - counts.usedAt >= REMEMBERED.toNanos());
            if (present.equals(servers)) {
                return;
            }
            known = new LinkedHashMap<>(queues);
        }
        int reads = 0;
        for (Map.Entry<String, Counts> queue : known.entrySet()) {
            RedisChannel channel =
                    routes.of(QueueKeys.meta(prefix, queue.getKey())).channel();
            if (isFromAnother(queue.getValue(), channel) && reads++ < MAX_READS) {
                read(queue.getKey(), queue.getValue(), queue.getValue().epoch, channel);
            }
        }
        synchronized (this) {
            servers = reads == 0 ? present : servers;
        }
    }

    private synchronized boolean isFromAnother(Counts counts, RedisChannel channel) {
        return !counts.server.equals(channel.server());
    }

    private void read(String queue, Counts known, long epoch, RedisChannel channel) {
        String server = channel.server();
        byte[] meta = QueueKeys.meta(prefix, queue);
        var unused = channel.fields(meta, "epoch", "state")
                .thenAcceptBoth(
                        channel.fields(QueueKeys.fence(prefix, meta, routes.isCluster()), "epoch"), (own, fence) -> {
                            // The state begins with the queue's time, its sends and its acks.
                            ByteBuffer state = ByteBuffer.wrap(own.get(1) instanceof byte[] it ? it : new byte[24]);
                            Counts found = new Counts(epoch);
                            found.sent = state.getLong(8);
                            found.acked = state.getLong(16);
                            found.server = server;
                            long claimed = Math.max(number(own.get(0)), own.get(1) == null ? number(fence.get(0)) : 0);
                            compare(queue, known, found, claimed);
                        });
    }

    private static long number(@Nullable Object digits) {
        return digits instanceof byte[] text ? Long.parseLong(new String(text, StandardCharsets.US_ASCII)) : 0;
    }

    /** @param claimed the epoch of the queue's last owner, as Redis has it */
    private synchronized void compare(String queue, Counts known, Counts found, long claimed) {
        found.usedAt = known.usedAt;
        if (!queues.replace(queue, known, found)) {
            return;
        }
        long sends = Math.max(0, known.sent - found.sent);
        long acks = Math.max(0, known.acked - found.acked);
        if (claimed <= known.epoch && sends + acks > 0) {
            lost(
                    queue,
                    "Redis has lost acknowledged writes of the queue '" + queue + "': at least " + sends + " sends and "
                            + acks + " acks are missing");
        }
    }

    private void lost(String subject, String message) {
        String listed = losses.size() < MAX_LISTED || losses.containsKey(subject) ? subject : "(others)";
        losses.put(listed, new Loss(FindingCode.QUEUE_LOST_WRITES.finding(listed, message), nanos.getAsLong()));
    }

    /** Returns the recent losses. */
    synchronized List<Finding> findings() {
        long now = nanos.getAsLong();
        losses.values().removeIf(loss -> now - loss.at() >= LISTED.toNanos());
        if (routes.losses() != lossesOfAll) {
            lossesOfAll = routes.losses();
            lost(
                    "",
                    "Redis has lost all keys '" + prefix + ":…' (FLUSHALL, or a restart without its data), and the"
                            + " cluster continues with empty queues and caches. The queues have also lost their pauses"
                            + " and settings, including their bounds and dead-letter queues, so configure them again");
        }
        List<Finding> findings = new ArrayList<>(losses.size());
        losses.values().forEach(loss -> findings.add(loss.finding()));
        return findings;
    }
}
