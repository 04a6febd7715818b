package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.EPOCH;
import static io.sinkron.redis.StoreCalls.await;
import static io.sinkron.redis.StoreCalls.bodies;
import static io.sinkron.redis.StoreCalls.enqueue;
import static io.sinkron.redis.StoreCalls.failureOf;
import static io.sinkron.redis.StoreCalls.receive;
import static io.sinkron.redis.StoreCalls.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.resolver.HostsFileEntriesProvider;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.StoreException;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

/** Redis gets another primary. Its name leads to the new one; connections to the old one stay open, and nobody tells the store. */
@Tag("slow")
class PrimaryMovesTest {
    private static final RedisOptions QUICK =
            RedisProcess.OPTIONS.withTimeouts(Duration.ofSeconds(2), Duration.ofMillis(500));
    private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final String QUEUE = "q";

    private RedisProcess old;
    private RedisProcess next;
    private TcpProxy name;

    /** The first connection of a JVM loads classes, for longer than {@link #QUICK} waits. */
    @BeforeAll
    static void loadClasses() throws IOException {
        RedisStores.connect(SharedRedis.uri(), RedisProcess.OPTIONS).close();
    }

    @BeforeEach
    void start() {
        old = RedisProcess.startWithDebug();
        next = RedisProcess.start();
        name = new TcpProxy(old);
    }

    @AfterEach
    void stop() throws IOException {
        name.close();
        next.close();
        old.close();
    }

    private RedisStores connect(RedisOptions options) throws Exception {
        RedisStores stores = RedisStores.connect(name.uri(), options);
        run(stores.queueStore(), QUEUE, new QueueOp.Claim());
        return stores;
    }

    /** Calls until Redis answers, as an owner does; what failed in between. */
    private static List<StoreException> untilItAnswers(QueueStore store, QueueOp... operations) throws Exception {
        List<StoreException> failures = new ArrayList<>();
        long end = System.nanoTime() + RECOVERY_NANOS;
        while (true) {
            try {
                run(store, QUEUE, operations);
                return failures;
            } catch (ExecutionException e) {
                failures.add(assertInstanceOf(StoreException.class, e.getCause()));
                assertTrue(System.nanoTime() < end, () -> "the store did not find the new primary: " + failures);
                TimeUnit.MILLISECONDS.sleep(5);
            }
        }
    }

    @Test
    void aDemotedPrimaryIsLeftAndNothingAcknowledgedIsLost() throws Exception {
        next.command("REPLICAOF", "127.0.0.1", old.port());
        next.awaitPrimary();
        // an answer means that the replica has it, so a fail-over loses none
        try (RedisStores stores = RedisStores.connect(
                name.uri(), QUICK.withAcknowledge(Acknowledge.replicated(1), Duration.ofMillis(100)))) {
            QueueStore store = stores.queueStore();
            untilItAnswers(store, new QueueOp.Claim());
            List<String> acknowledged = new ArrayList<>();
            List<String> refused = new ArrayList<>();
            long end = System.nanoTime() + RECOVERY_NANOS;
            boolean isBack = false;
            for (int i = 0; !isBack; i++) {
                if (i == 50) {
                    next.command("REPLICAOF", "NO", "ONE");
                    name.leadTo(next);
                } else if (i == 60) {
                    old.command("REPLICAOF", "127.0.0.1", next.port());
                }
                assertTrue(System.nanoTime() < end, "acknowledged " + acknowledged.size() + ", refused " + refused);
                try {
                    await(store.execute(QUEUE, EPOCH, List.of(enqueue("m" + i))));
                    acknowledged.add("m" + i);
                    isBack = i > 60;
                } catch (ExecutionException e) {
                    if (!((StoreException) e.getCause()).isMaybeApplied()) {
                        refused.add("m" + i);
                        TimeUnit.MILLISECONDS.sleep(5);
                    }
                }
            }
            List<String> stored = bodies(run(store, QUEUE, receive(1_000)).get(0));
            assertTrue(stored.containsAll(acknowledged), "lost of " + acknowledged + ": there are " + stored);
            assertTrue(refused.stream().noneMatch(stored::contains), "what surely wasn't done is done: " + refused);
            assertEquals(stored.size(), stored.stream().distinct().count(), "a call was done twice");
        }
    }

    @Test
    void aNewPrimaryGetsTheOwnerMark() throws Exception {
        try (RedisStores stores = connect(QUICK)) {
            await(stores.queueStore().belongsTo(0xabc));
            name.leadTo(next);
            old.kill();
            untilItAnswers(stores.queueStore(), new QueueOp.Claim());
            assertTrue(next.command("GET", "sinkron:cluster").contains("abc"));
        }
    }

    @Test
    void aNewPrimaryWithAnotherClustersKeysIsNotUsed() throws Exception {
        next.command("SET", "sinkron:cluster", "def 3");
        try (RedisStores stores = connect(QUICK)) {
            await(stores.queueStore().belongsTo(0xabc));
            name.leadTo(next);
            old.kill();
            long end = System.nanoTime() + RECOVERY_NANOS;
            String why = "";
            while (!why.contains("belong to the cluster def, this one is abc")) {
                assertTrue(System.nanoTime() < end, why);
                why = failureOf(stores.queueStore().execute(QUEUE, EPOCH, List.of(new QueueOp.Claim())))
                        .getMessage();
            }
        }
    }

    @Test
    void aServerThatRefusesWritesIsAbandoned() throws Exception {
        try (RedisStores stores = connect(RedisProcess.OPTIONS)) {
            QueueStore store = stores.queueStore();
            for (State state : State.values()) {
                state.begin(old);
                name.leadTo(next);
                List<StoreException> failures = untilItAnswers(store, new QueueOp.Claim());
                assertTrue(
                        failures.stream()
                                .anyMatch(failure -> !failure.isMaybeApplied()
                                        && failure.getMessage().matches(".*(" + state.name() + "|READONLY).*")),
                        state + ": " + failures);
                state.end(old);
                name.leadTo(old);
                next.command("REPLICAOF", "127.0.0.1", "1"); // and back again
                untilItAnswers(store, new QueueOp.Claim());
                next.command("REPLICAOF", "NO", "ONE");
            }
        }
    }

    /** Named as Redis does. */
    private enum State {
        READONLY {
            @Override
            void begin(RedisProcess redis) {
                redis.command("REPLICAOF", "127.0.0.1", "1");
            }
        },
        MASTERDOWN {
            @Override
            void begin(RedisProcess redis) {
                redis.command("CONFIG", "SET", "replica-serve-stale-data", "no");
                redis.command("REPLICAOF", "127.0.0.1", "1");
            }
        },
        NOREPLICAS {
            @Override
            void begin(RedisProcess redis) {
                redis.command("CONFIG", "SET", "min-replicas-to-write", "1");
            }
        },
        LOADING {
            @Override
            void begin(RedisProcess redis) {
                redis.command("DEBUG", "POPULATE", "200", "large", "100000"); // it answers every 2 MB
                redis.command("CONFIG", "SET", "rdbcompression", "no");
                redis.command("CONFIG", "SET", "key-load-delay", "5000");
                redis.tell("DEBUG", "RELOAD");
                redis.awaitReply("-LOADING", "GET", "any");
            }

            @Override
            void end(RedisProcess redis) {
                redis.kill();
                redis.restart();
            }
        },
        BUSY {
            @Override
            void begin(RedisProcess redis) {
                redis.command("CONFIG", "SET", "lua-time-limit", "1");
                redis.tell("EVAL", "while true do end", "0");
                redis.awaitReply("-BUSY", "GET", "any");
            }

            @Override
            void end(RedisProcess redis) {
                redis.command("SCRIPT", "KILL");
            }
        };

        abstract void begin(RedisProcess redis);

        void end(RedisProcess redis) {
            redis.command("REPLICAOF", "NO", "ONE");
            redis.command("CONFIG", "SET", "min-replicas-to-write", "0");
        }
    }

    @Test
    void aSilentConnectionIsClosed() throws Exception {
        try (RedisStores stores = connect(QUICK)) {
            name.muteOldConnections();
            name.leadTo(next);
            List<StoreException> failures = untilItAnswers(stores.queueStore(), new QueueOp.Claim(), enqueue("a"));
            assertTrue(failures.get(0).isMaybeApplied(), "nobody knows whether it was done");
            assertTrue(
                    failures.stream().skip(1).noneMatch(StoreException::isMaybeApplied),
                    "later calls aren't sent into the void: " + failures);
        }
    }

    @Test
    void anOwnerContinuesWithAPrimaryThatLostTheLastWrites() throws Exception {
        try (RedisStores stores = connect(QUICK)) {
            QueueStore store = stores.queueStore();
            next.command("REPLICAOF", "127.0.0.1", old.port());
            next.awaitPrimary();
            next.command("REPLICAOF", "NO", "ONE"); // it has the claim, and nothing of what follows
            run(store, QUEUE, enqueue("lost"));
            await(store.execute("claimed-later", EPOCH, List.of(new QueueOp.Claim(), enqueue("lost"))));
            name.leadTo(next);
            old.command("REPLICAOF", "127.0.0.1", next.port());

            untilItAnswers(store, enqueue("kept"));
            next.command("SCRIPT", "FLUSH");
            assertEquals(List.of("kept"), bodies(run(store, QUEUE, receive(10)).get(0)));
            assertEquals(
                    List.of(new QueueAnswer.StaleEpoch(0)),
                    await(store.execute("claimed-later", EPOCH, List.of(enqueue("refused")))),
                    "the owner is told to claim again");
            assertEquals(List.of(QUEUE), await(store.queues()), "a queue is listed anew where the list was lost");
        }
    }

    /** The old server goes on as if nothing had happened: only the name tells. */
    @Test
    void aNameThatLeadsElsewhereIsFollowed() throws Exception {
        AtomicReference<String> hosts = new AtomicReference<>("127.0.0.1 primary.test");
        FreshNames names = FreshNames.with(() -> hostsFile(hosts.get()));
        try (TcpProxy elsewhere = secondAddress(name.port());
                RedisServers servers = new RedisServers("redis://primary.test:" + name.port(), QUICK, names)) {
            RedisChannel channel = new RedisChannel(servers, await(servers.connect(Duration.ofSeconds(20))), QUICK);
            assertEquals(name.port(), elsewhere.port());
            Object first = channel.connection();
            channel.check();
            hosts.set("127.0.0.2 primary.test");
            long end = System.nanoTime() + RECOVERY_NANOS;
            while (channel.connection() == first || channel.connection() == null) {
                assertTrue(System.nanoTime() < end, "the name was not looked up anew");
                channel.check();
                TimeUnit.MILLISECONDS.sleep(5);
            }
            await(channel.run(new RedisChannel.Call(
                    Script.LIST,
                    List.of(QueueArguments.ascii("key")),
                    List.of(new byte[] {1}, QueueArguments.digits(1)))));
            assertEquals(":1\r\n", next.command("EXISTS", "key"));
            assertEquals(":0\r\n", old.command("EXISTS", "key"));
            channel.close();
        }
    }

    private static HostsFileEntriesProvider hostsFile(String text) {
        try {
            return HostsFileEntriesProvider.parser().parse(new StringReader(text));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The same port at another address of this machine; not every system has one. */
    private TcpProxy secondAddress(int port) throws IOException {
        try {
            return new TcpProxy(next, InetAddress.getByName("127.0.0.2"), port);
        } catch (UncheckedIOException e) {
            throw new TestAbortedException("there is no second loopback address", e);
        }
    }
}
