package io.sinkron.examples.demo;

import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.lock.DeadlockException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.Schedule;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * A small shop that works on the demo's nodes after the tour, so that the dashboard has something to show: transfers lock two accounts each, orders go through a
 * queue, prices are cached, and a scheduled job takes stock. It needs a few percent of a core. A node that is killed, cut off or paused stops only the work that was begun there. Thread-safe.
 */
final class Shop implements AutoCloseable {
    private static final List<String> ACCOUNTS = List.of("alice", "bob", "carol", "dave", "erin");
    private static final List<String> GOODS = List.of("apples", "bread", "cheese", "dates", "eggs", "figs");
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final int CLERKS = 4;
    private static final int PACKERS = 3;
    private static final long PAUSE_AFTER_FAILURE_MILLIS = 1_000;
    private static final String ORDERS = "orders";
    private static final String FAILED_ORDERS = "orders-failed";

    private static final Schedule EVERY_TEN_SECONDS = Schedule.every(Duration.ofSeconds(10));

    private final DemoCluster cluster;
    private final List<Thread> threads = new ArrayList<>();

    /** The nodes that have a timer for the job, which ends with its node. Only one thread uses this map. */
    private final Map<NodeId, Sinkron> scheduled = new HashMap<>();

    private volatile boolean isOpen = true;
    private boolean isConfigured;

    private interface Work {
        void once(Sinkron node, SplittableRandom random);
    }

    private Shop(DemoCluster cluster) {
        this.cluster = cluster;
    }

    /** Opens the shop; work begins at once. */
    static Shop open(DemoCluster cluster) {
        Shop shop = new Shop(cluster);
        for (int i = 0; i < CLERKS; i++) {
            String clerk = "transfer-" + (i + 1);
            shop.start(clerk, i, (node, random) -> transfer(node, random, clerk));
        }
        for (int i = 0; i < PACKERS; i++) {
            shop.start("packer-" + (i + 1), CLERKS + i, Shop::pack);
        }
        shop.start("customers", CLERKS + PACKERS, shop::order);
        shop.start("prices", CLERKS + PACKERS + 1, Shop::price);
        shop.start("timers", CLERKS + PACKERS + 2, shop::schedule);
        return shop;
    }

    private void start(String name, int seed, Work work) {
        Thread thread = new Thread(() -> run(new SplittableRandom(seed), work), "shop-" + name);
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    private void run(SplittableRandom random, Work work) {
        while (isOpen) {
            try {
                Optional<Sinkron> node = anyNode(random);
                if (node.isPresent()) {
                    work.once(node.get(), random);
                } else {
                    Await.pause(PAUSE_AFTER_FAILURE_MILLIS);
                }
            } catch (RuntimeException e) {
                // A dead or isolated node can't answer: after a pause, continue at another node.
                if (!isOpen || Thread.currentThread().isInterrupted()) {
                    return;
                }
                quietly(PAUSE_AFTER_FAILURE_MILLIS);
            }
        }
    }

    private Optional<Sinkron> anyNode(SplittableRandom random) {
        List<NodeId> running = cluster.running();
        return running.isEmpty() ? Optional.empty() : cluster.runningNode(running.get(random.nextInt(running.size())));
    }

    private void quietly(long millis) {
        try {
            Await.pause(millis);
        } catch (IllegalStateException e) {
            isOpen = false;
        }
    }

    /** Takes the accounts in the order in which they come to mind: now and then that closes a cycle, which is refused. */
    private static void transfer(Sinkron node, SplittableRandom random, String clerk) {
        String from = ACCOUNTS.get(random.nextInt(ACCOUNTS.size()));
        String to = ACCOUNTS.get(random.nextInt(ACCOUNTS.size()));
        LockRequest request = LockRequest.exclusive("accounts/" + from)
                .owner(clerk)
                .label(from + " to " + to)
                .maxWait(PATIENCE);
        try (LockHandle first = node.locks().lock(request)) {
            Await.pause(random.nextInt(300, 1_500));
            try (LockHandle second = node.locks()
                    .lock(LockRequest.exclusive("accounts/" + to)
                            .owner(clerk)
                            .label(from + " to " + to)
                            .maxWait(PATIENCE))) {
                Await.pause(first.isValid() && second.isValid() ? random.nextInt(300, 2_500) : 0);
            }
        } catch (DeadlockException e) {
            // Both accounts are free again; the next transfer starts from the beginning.
            return;
        }
        Await.pause(random.nextInt(200, 2_000));
    }

    private void order(Sinkron node, SplittableRandom random) {
        MessageQueue<String> orders = node.queue(ORDERS, Codec.utf8());
        if (!isConfigured) {
            orders.configure(QueueSettings.defaults().maxDeliveries(3).deadLetterQueue(FAILED_ORDERS));
            isConfigured = true;
        }
        int count = 1 + random.nextInt(4);
        for (int i = 0; i < count; i++) {
            String text = (1 + random.nextInt(9)) + " " + GOODS.get(random.nextInt(GOODS.size())) + " for "
                    + ACCOUNTS.get(random.nextInt(ACCOUNTS.size()));
            Message<String> message = Message.of(text);
            orders.send(random.nextInt(6) == 0 ? message.delay(Duration.ofSeconds(random.nextInt(2, 20))) : message);
        }
        Await.pause(random.nextInt(200, 1_200));
    }

    private static void pack(Sinkron node, SplittableRandom random) {
        MessageQueue<String> orders = node.queue(ORDERS, Codec.utf8());
        for (Delivery<String> order : orders.receive(4, Duration.ofSeconds(2))) {
            Await.pause(random.nextInt(100, 500));
            if (order.value().startsWith("7 figs")) {
                order.retry(Duration.ofSeconds(1));
            } else {
                order.ack();
            }
        }
    }

    private static void price(Sinkron node, SplittableRandom random) {
        CoherentCache<String, Long> prices = node.cache("prices", Codec.utf8(), Codec.longs());
        String goods = GOODS.get(random.nextInt(GOODS.size()));
        if (random.nextInt(4) == 0) {
            prices.put(goods, random.nextLong(50, 900));
        } else {
            prices.get(goods);
        }
        Await.pause(random.nextInt(50, 400));
    }

    /** Gives each node a timer, and a new one after each restart. */
    private void schedule(Sinkron node, SplittableRandom random) {
        NodeId id = node.cluster().self();
        if (!node.equals(scheduled.get(id))) {
            node.locks().schedule("stocktaking", EVERY_TEN_SECONDS, (due, lock) -> takeStock(lock));
            scheduled.put(id, node);
        }
        Await.pause(random.nextInt(300, 700));
    }

    /** Lasts three seconds, so that the dashboard shows which node runs it. */
    private void takeStock(LockHandle lock) {
        for (int shelf = 0; shelf < 30 && isOpen && lock.isValid() && !lock.isStopRequested(); shelf++) {
            Await.pause(100);
        }
    }

    /** Stops all workers. Returns at once. */
    @Override
    public void close() {
        isOpen = false;
        threads.forEach(Thread::interrupt);
    }
}
