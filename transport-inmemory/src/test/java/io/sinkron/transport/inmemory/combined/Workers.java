package io.sinkron.transport.inmemory.combined;

import io.sinkron.lock.LockSession;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.runtime.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The consumers of a run. Each delivery is checked when its handler begins. */
final class Workers {
    private final Shop shop;
    private final Draws draws;
    private final List<Worker> workers = new ArrayList<>();

    /** The number of the last job that has begun, for each queue and group. */
    private final Map<String, Integer> lastOfGroups = new HashMap<>();

    /** The queues and groups whose handler is running, and hasn't been told to stop. */
    private final Set<String> busyGroups = new HashSet<>();

    /** The queue and the id of each message that has begun since {@link #forgetBegun}. */
    private final Set<String> begun = new HashSet<>();

    private record Worker(int node, String queue, QueueConsumer consumer, Optional<LockSession> session) {}

    Workers(Shop shop) {
        this.shop = shop;
        this.draws = shop.draws;
    }

    void subscribe(String queue) {
        int node = shop.anyNode();
        workers.add(shop.cluster.call(node, () -> {
            Optional<LockSession> session = draws.chance(0.3)
                    ? Optional.of(shop.cluster.node(node).locks().openSession(Duration.ofSeconds(10), "worker"))
                    : Optional.empty();
            Platform platform = shop.cluster.host(node).process().orElseThrow().platform();
            ConsumerOptions drawn = draws.consumer(code -> platform.thread("own", code));
            ConsumerOptions options = session.map(drawn::session).orElse(drawn);
            boolean isLimited = !options.handlerTimeout().isZero();
            QueueConsumer consumer =
                    shop.queue(node, queue).subscribe(delivery -> handle(node, queue, delivery, isLimited), options);
            return new Worker(node, queue, consumer, session);
        }));
    }

    /** Closes a consumer, and starts another one with other options, as a deployment does. */
    void redeploy() {
        Worker old = workers.remove(draws.below(workers.size()));
        shop.cluster.run(old.node, () -> {
            old.consumer.close();
            old.session.ifPresent(LockSession::close);
        });
        subscribe(old.queue);
    }

    /** Receives a message without a subscription, and handles it. */
    void receive() {
        int node = shop.anyNode();
        String queue = shop.anyWorkQueue();
        shop.cluster.run(node, () -> {
            for (Delivery<String> delivery : shop.queue(node, queue).receive(1, draws.millis(0, 100))) {
                Job job = check(queue, delivery);
                if (!settle(job, shop.watched(Delivery.class, delivery, node), true)) {
                    throw new AssertionError("nothing has settled " + job);
                }
            }
        });
    }

    void forgetBegun() {
        begun.clear();
    }

    boolean hasBegun(String queue, String id) {
        return begun.contains(queue + "/" + id);
    }

    private void handle(int node, String queue, Delivery<String> given, boolean isLimited) throws Exception {
        Delivery<String> delivery = shop.watched(Delivery.class, given, node);
        Job job = check(queue, given);
        String group = given.group().map(name -> queue + "/" + name).orElse("");
        busyGroups.add(group);
        try {
            boolean hangs = isLimited && shop.isFlaky && draws.chance(0.05);
            job.mayHaveMoved |= hangs;
            // A postponement without a delay would otherwise repeat without any time passing.
            boolean isSlow = shop.isSlow || (job.isThrottled && shop.isThrottling);
            Duration work = isSlow ? draws.millis(50, 100) : draws.millis(0, 0, 20);
            shop.cluster.sleep(node, hangs ? Draws.HANDLER_TIMEOUT.multipliedBy(2) : work);
        } finally {
            busyGroups.remove(group);
        }
        if (draws.chance(0.1)) {
            delivery.extend(Duration.ofSeconds(5));
        }
        if (shop.isFlaky && draws.chance(shop.isOutage ? 0.3 : 0.05)) {
            job.mayHaveMoved = true;
            throw new IllegalStateException("the database is down");
        }
        settle(job, delivery, false);
    }

    /** Returns false if it has left the acknowledgement to the subscription. */
    private boolean settle(Job job, Delivery<String> delivery, boolean mustSettle) {
        if (job.isThrottled && shop.isThrottling) {
            delivery.postpone(draws.millis(0, 50, 200));
        } else if (shop.isOutage || (shop.isFlaky && draws.chance(0.15))) {
            job.mayHaveMoved = true;
            if (draws.chance(0.7)) {
                delivery.reject("the database is down");
            } else {
                delivery.retry(draws.millis(100, 500));
            }
        } else {
            job.isDone = true;
            if (!mustSettle && draws.chance(0.7)) {
                return false;
            }
            job.isAcknowledged = delivery.ack();
        }
        return true;
    }

    /** Checks a delivery that begins, and returns its job. */
    private Job check(String queue, Delivery<String> delivery) {
        Job job = shop.jobOf(delivery);
        job.begins++;
        job.redrivenTo = "";
        begun.add(queue + "/" + delivery.id());
        shop.check(
                Rule.MESSAGES_ARRIVE_WHOLE,
                delivery.priority() == job.message.priority()
                        && delivery.group().orElse("").equals(job.message.group())
                        && delivery.headers()
                                .entrySet()
                                .containsAll(job.message.headers().entrySet()),
                () -> job + " has arrived as " + delivery);
        shop.check(Rule.NOTHING_BEGINS_WRONGLY, !job.isAcknowledged, () -> job + " begins after its ack");
        Duration paused = shop.pausedSince.get(queue);
        shop.check(
                Rule.NOTHING_BEGINS_WRONGLY,
                paused == null || !shop.hasPassed(paused, Shop.ON_THE_WAY),
                () -> job + " begins in a queue that was paused at " + paused);
        if (job.isOriginal(queue, delivery.id())) {
            checkOriginal(job);
        }
        return job;
    }

    private void checkOriginal(Job job) {
        // The cluster counts whole milliseconds, on a clock that may be a little fast.
        shop.check(
                Rule.NOTHING_BEGINS_WRONGLY,
                shop.now().plusMillis(20).compareTo(job.due) >= 0,
                () -> job + " begins before " + job.due);
        shop.check(
                job.forbiddenBy,
                job.forbiddenSince == null || !shop.hasPassed(job.forbiddenSince, Shop.ON_THE_WAY),
                () -> job + " begins, and was removed at " + job.forbiddenSince);
        // A purge frees a group although its handler still runs.
        if (!job.message.group().isEmpty() && !job.mayBeGone) {
            String group = job.queue + "/" + job.message.group();
            int last = lastOfGroups.merge(group, job.number, Math::max);
            shop.check(Rule.GROUPS_KEEP_THEIR_ORDER, last == job.number, () -> job + " begins after message " + last);
            shop.check(Rule.GROUPS_KEEP_THEIR_ORDER, !busyGroups.contains(group), () -> job + " begins beside another");
        }
    }

    /** Notes that a queue was emptied, so that a group's next message needn't wait for the running handler. */
    void emptied(String queue) {
        busyGroups.removeIf(group -> group.startsWith(queue + "/"));
    }
}
