package io.sinkron.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.lock.FencingGuard;
import io.sinkron.lock.LockHandle;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Programs of users with mistakes that only a dying cluster shows, and the same programs without them: transfers
 * between accounts, and a consumer of orders. The page {@code docs/simulation.md} explains them. The mistakes'
 * stories are printed.
 */
class TransfersSimulationTest {
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final List<String> NAMES = List.of("ann", "ben", "cleo", "dan");

    /** A bank's database. Each row may have the greatest fencing token that it was used with. */
    private static final class Accounts {
        private final Map<String, Long> balances = new TreeMap<>();
        private final Map<String, FencingGuard> guards = new TreeMap<>();
        private final Remote database;

        Accounts(World world) {
            database = world.remote("database");
            for (String name : NAMES) {
                balances.put(name, 250L);
                guards.put(name, new FencingGuard());
            }
        }

        long balance(String account) {
            return database.call("read " + account, () -> balances.get(account));
        }

        /** {@code UPDATE account SET token = ? WHERE id = ? AND token <= ? RETURNING balance}. */
        long balance(String account, long token) {
            return database.call("read " + account + " with token " + token, () -> {
                admit(account, token);
                return balances.get(account);
            });
        }

        void update(String from, long newFrom, String to, long newTo) {
            database.run("write " + from + "=" + newFrom + ", " + to + "=" + newTo, () -> {
                balances.put(from, newFrom);
                balances.put(to, newTo);
            });
        }

        /**
         * In one transaction for both rows {@code UPDATE account SET balance = ?, token = ? WHERE id = ? AND token <=
         * ?}.
         */
        void update(String from, long newFrom, String to, long newTo, long token) {
            String what = "write " + from + "=" + newFrom + ", " + to + "=" + newTo + " with token " + token;
            database.run(what, () -> {
                admit(from, token);
                admit(to, token);
                balances.put(from, newFrom);
                balances.put(to, newTo);
            });
        }

        private void admit(String account, long token) {
            if (!guards.get(account).admits(token)) {
                throw new IllegalStateException("a later holder of the lock has used the row");
            }
        }

        long total() {
            return balances.values().stream().mapToLong(Long::longValue).sum();
        }

        @Override
        public String toString() {
            return balances + ", " + total() + " in all";
        }
    }

    /** How a transfer uses the fencing token of its locks. */
    private enum Fencing {
        NONE,
        WRITES,
        READS_AND_WRITES
    }

    /** Moves money under the locks of both accounts. */
    private static final class Transfers implements Runnable {
        private final Sinkron node;
        private final Accounts accounts;
        private final RandomGenerator random;
        private final Fencing fencing;
        private final Runnable fraudCheck;

        Transfers(Sinkron node, Accounts accounts, RandomGenerator random, Fencing fencing, Runnable fraudCheck) {
            this.node = node;
            this.accounts = accounts;
            this.random = random;
            this.fencing = fencing;
            this.fraudCheck = fraudCheck;
        }

        @Override
        public void run() {
            int first = random.nextInt(4);
            transfer(NAMES.get(first), NAMES.get((first + 1 + random.nextInt(3)) % 4), random.nextInt(1, 50));
        }

        private void transfer(String from, String to, long amount) {
            try (LockHandle lock = node.locks().lockAll(List.of("account/" + from, "account/" + to), PATIENCE)) {
                long token = lock.fencingToken();
                boolean isRead = fencing == Fencing.READS_AND_WRITES;
                long left = (isRead ? accounts.balance(from, token) : accounts.balance(from)) - amount;
                long more = (isRead ? accounts.balance(to, token) : accounts.balance(to)) + amount;
                fraudCheck.run();
                if (fencing == Fencing.NONE) {
                    accounts.update(from, left, to, more);
                } else {
                    accounts.update(from, left, to, more, token);
                }
            }
        }
    }

    private static Simulation.Builder transfers(int clients, Fencing fencing) {
        return Simulation.builder()
                .nodes(3)
                .clients(
                        clients,
                        world -> new Transfers(
                                world.node(),
                                world.state(Accounts.class),
                                world.random(),
                                fencing,
                                () -> world.sleep(Duration.ofMillis(100))))
                .allow(IllegalStateException.class)
                .invariant(
                        "no money appears or vanishes",
                        world -> world.state(Accounts.class).total() == 1_000);
    }

    @Test
    @Tag("slow")
    void aTransferWithoutFencingTokensLosesMoneyAndTheStoryIsShort() {
        assertBroken("no money appears or vanishes", transfers(5, Fencing.NONE));
    }

    /** A late write of a former holder comes between the next holder's read and write. */
    @Tag("long")
    @Test
    void aTransferThatReadsWithoutTheTokenLosesMoney() {
        assertBroken(
                "no money appears or vanishes", transfers(5, Fencing.WRITES).faults(Fault.NETWORK));
    }

    @Tag("long")
    @SimulationTest(seeds = 25)
    void aTransferThatReadsAndWritesWithTheTokenKeepsAllMoney(Seeds seeds) {
        assertBusy(transfers(5, Fencing.READS_AND_WRITES)
                .duration(Duration.ofMinutes(3))
                .run(seeds));
    }

    private static void assertBroken(String invariant, Simulation.Builder simulation) {
        long began = System.nanoTime();
        SimulationFailure failure = assertThrows(SimulationFailure.class, () -> simulation.run(Seeds.first(1_000)));
        System.out.println(failure.getMessage());
        System.out.printf("Found and told in %.1f s.%n%n", (System.nanoTime() - began) / 1e9);
        assertEquals(invariant, failure.invariant());
        long lines = failure.story().text().lines().count();
        assertTrue(lines < 80, "the story has " + lines + " lines");
    }

    private static void assertBusy(SimulationReport report) {
        System.out.println(report);
        assertTrue(report.refused() < report.steps() / 5, report.toString());
    }

    /** A payment provider. It takes the money once for all requests with the same key. */
    private static final class Payments {
        private final Map<String, String> orders = new TreeMap<>();
        private final Remote provider;
        private long ordered;

        Payments(World world) {
            provider = world.remote("payment provider");
        }

        void pay(String order, String key) {
            provider.run("pay " + order, () -> orders.putIfAbsent(key, order));
        }

        /** {@return the orders that were paid more than once} */
        List<String> paidTwice() {
            return orders.values().stream()
                    .filter(order ->
                            orders.values().stream().filter(order::equals).count() > 1)
                    .distinct()
                    .toList();
        }

        boolean isAllPaid() {
            return orders.size() == ordered;
        }

        @Override
        public String toString() {
            return ordered + " orders, paid more than once: " + paidTwice();
        }
    }

    private static Simulation.Builder orders(boolean isIdempotent) {
        return Simulation.builder()
                .nodes(3)
                .duration(Duration.ofMinutes(2))
                .clients(2, world -> {
                    MessageQueue<String> orders = world.node().queue("orders", Codec.utf8());
                    Payments payments = world.state(Payments.class);
                    return () -> orders.send("order-" + ++payments.ordered);
                })
                .clients(3, world -> {
                    MessageQueue<String> orders = world.node().queue("orders", Codec.utf8());
                    Payments payments = world.state(Payments.class);
                    return () -> {
                        for (Delivery<String> order : orders.receive(10, Duration.ofSeconds(1))) {
                            String key = isIdempotent
                                    ? order.value()
                                    : order.value() + "/" + world.random().nextLong();
                            payments.pay(order.value(), key);
                            order.ack();
                        }
                    };
                })
                .invariant(
                        "no order is paid twice",
                        world -> world.state(Payments.class).paidTwice().isEmpty());
    }

    @Test
    @Tag("slow")
    void aConsumerThatIsNotIdempotentPaysTwice() {
        assertBroken("no order is paid twice", orders(false));
    }

    @Tag("slow")
    @SimulationTest(seeds = 25)
    void anIdempotentConsumerPaysOnce(Seeds seeds) {
        assertBusy(orders(true).run(seeds));
    }
}
