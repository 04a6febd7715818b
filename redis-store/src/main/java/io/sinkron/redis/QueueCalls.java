package io.sinkron.redis;

import io.lettuce.core.cluster.SlotHash;
import io.sinkron.spi.StoreException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Brings the calls of many queues to Redis over one channel. While two script calls are under way, further calls wait, and the next script call takes all of them that fit: so the busier Redis is, the
 * less each of them costs. Calls are done in the order in which they came.
 *
 * <p>Thread-safe.
 */
final class QueueCalls {
    private static final int MAX_UNDER_WAY = 2;

    /** In a cluster only queues of the same slot go together. */
    private static final int MAX_UNDER_WAY_IN_CLUSTER = 64;

    private static final int MAX_QUEUES = 64;

    /**
     * Operations on one queue.
     *
     * @param meta the queue's first key
     * @param fence its {@linkplain QueueKeys#fence fence}, which is that of all queues that go together
     * @param level the cluster's feature level
     * @param caller the store's name in hexadecimal digits, a space, and its turn
     * @param arguments of the operations
     * @param size of the arguments in bytes
     * @param grows whether there are enqueues
     * @param isVisible false if they only prepare a later call, whose wait for replicas and disks covers them
     */
    record Call(
            byte[] meta,
            byte[] fence,
            int level,
            long epoch,
            byte[] caller,
            List<byte[]> arguments,
            long size,
            boolean grows,
            boolean isVisible) {}

    private record Waiting(Call call, CompletableFuture<List<?>> answer) {}

    private final RedisChannel channel;
    private final Supplier<String> clock;
    private final int budget;
    private final long maxBytes;
    private final boolean isCluster;

    /** Guarded by itself, as the numbers below. */
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();

    private int outstanding;
    private int underWay;
    private boolean isScheduled;

    /**
     * The most queues of the next script call. It follows how many the budget has allowed lately, because Redis parses
     * the arguments of the others in vain, and they are sent again.
     */
    private int maxQueues = MAX_QUEUES;

    /** @param maxBytes how many bytes of arguments go into one script call, unless one queue's are more */
    QueueCalls(RedisChannel channel, RedisStores.Parts parts, long maxBytes, boolean isCluster) {
        this.channel = channel;
        this.clock = parts.clock();
        this.budget = parts.budget();
        this.isCluster = isCluster;
        this.maxBytes = maxBytes;
    }

    /** Returns one reply for each operation that was done, the first ones; fails with {@link StoreException} only. */
    CompletionStage<List<?>> run(Call call) {
        Waiting mine = new Waiting(call, new CompletableFuture<>());
        synchronized (waiting) {
            if (outstanding >= channel.maxOutstanding()) {
                return CompletableFuture.failedFuture(new StoreException(
                        outstanding + " calls are already waiting for Redis, which is the limit (maxOutstanding)",
                        false));
            }
            outstanding++;
            waiting.add(mine);
            schedule();
        }
        return mine.answer;
    }

    private void schedule() {
        if (!isScheduled && underWay < (isCluster ? MAX_UNDER_WAY_IN_CLUSTER : MAX_UNDER_WAY) && !waiting.isEmpty()) {
            isScheduled = true;
            channel.loop().execute(this::send);
        }
    }

    private void send() {
        List<Waiting> batch = new ArrayList<>();
        synchronized (waiting) {
            isScheduled = false;
            take(batch);
            if (batch.isEmpty()) {
                return;
            }
            underWay++;
            schedule();
        }
        int size = 5;
        boolean grows = false;
        boolean isVisible = false;
        for (Waiting each : batch) {
            size += 3 + each.call.arguments().size();
            grows |= each.call.grows();
            isVisible |= each.call.isVisible();
        }
        List<byte[]> keys = new ArrayList<>(batch.size());
        List<byte[]> arguments = new ArrayList<>(size);
        arguments.add(QueueArguments.ascii(clock.get()));
        arguments.add(QueueArguments.digits(budget));
        arguments.add(QueueArguments.digits(grows ? 1 : 0));
        arguments.add(QueueArguments.digits(batch.size()));
        arguments.add(QueueArguments.digits(batch.get(0).call.level()));
        for (Waiting each : batch) {
            keys.add(each.call.meta());
            arguments.add(QueueArguments.digits(each.call.epoch()));
            arguments.add(each.call.caller());
            arguments.add(QueueArguments.digits(each.call.arguments().size()));
            arguments.addAll(each.call.arguments());
        }
        keys.add(batch.get(0).call.fence());
        if (isCluster) { // or a call could find some of a queue's keys only, while their slot moves
            batch.forEach(each -> keys.addAll(QueueKeys.behind(each.call.meta())));
        }
        channel.runQueues(new RedisChannel.Call(Script.QUEUES, keys, arguments, isVisible), grows)
                .whenComplete((result, error) -> answered(batch, error == null ? byQueue(result) : List.of(), error));
    }

    /**
     * Cuts the script's result into one element for each queue: the list of its replies, a negative number if its turn
     * did not come, or the text of its error. Returns no elements for a malformed result.
     */
    static List<Object> byQueue(List<Object> result) {
        List<Object> queues = new ArrayList<>();
        for (int at = 0; at < result.size(); ) {
            Object head = result.get(at++);
            if (head instanceof byte[] || head instanceof Long size && size < 0) {
                queues.add(head);
            } else if (head instanceof Long size && size <= result.size() - at) {
                queues.add(result.subList(at, at + size.intValue()));
                at += size.intValue();
            } else {
                return List.of();
            }
        }
        return queues;
    }

    private void take(List<Waiting> batch) {
        long bytes = 0;
        int slot = -1;
        Iterator<Waiting> next = waiting.iterator();
        while (next.hasNext() && batch.size() < maxQueues) {
            Waiting each = next.next();
            int itsSlot = isCluster ? SlotHash.getSlot(each.call.meta()) : 0;
            if (slot >= 0 && itsSlot != slot) {
                continue;
            }
            slot = itsSlot;
            bytes += each.call.size();
            if (!batch.isEmpty() && bytes > maxBytes) {
                return;
            }
            next.remove();
            batch.add(each);
        }
    }

    private void answered(List<Waiting> batch, List<Object> replies, Throwable error) {
        List<Waiting> again = new ArrayList<>();
        if (error == null && replies.size() == batch.size()) {
            for (int i = 0; i < batch.size(); i++) {
                if (replies.get(i) instanceof Long) {
                    again.add(batch.get(i)); // the budget was spent before
                }
            }
        }
        synchronized (waiting) {
            underWay--;
            maxQueues =
                    again.isEmpty() ? Math.min(MAX_QUEUES, maxQueues + 1) : Math.max(1, batch.size() - again.size());
            outstanding -= batch.size() - again.size();
            for (int i = again.size() - 1; i >= 0; i--) {
                waiting.addFirst(again.get(i));
            }
            schedule();
        }
        for (int i = 0; i < batch.size(); i++) {
            CompletableFuture<List<?>> answer = batch.get(i).answer;
            if (error != null) {
                answer.completeExceptionally(StoreErrors.of(error));
            } else if (replies.size() != batch.size()) {
                answer.completeExceptionally(new StoreException(
                        StoreErrors.UNEXPECTED + "Redis answered for " + replies.size() + " of " + batch.size()
                                + " queues",
                        true));
            } else {
                complete(answer, replies.get(i));
            }
        }
    }

    private static void complete(CompletableFuture<List<?>> answer, Object reply) {
        if (reply instanceof byte[] problem) {
            answer.completeExceptionally(StoreErrors.answered(new String(problem, StandardCharsets.UTF_8)));
        } else if (reply instanceof List<?> done) {
            answer.complete(done);
        }
    }
}
