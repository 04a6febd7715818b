package io.sinkron.examples.docs;

import static io.sinkron.examples.testkit.Eventually.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.Codec;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.lock.LeaderElection;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.inmemory.TestCluster;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code OutboxRelay.java} and the code of its page through the failures that the page lists. */
@Tag("slow")
class OutboxRelayTest {
    private static final String PAGE = "docs/outbox.md";

    private static Class<?> relay;
    private static Class<?> usage;
    private static TestCluster cluster;
    private static Sinkron node;

    private final Deque<AutoCloseable> started = new ArrayDeque<>();

    @BeforeAll
    static void start() throws Exception {
        relay = Manual.load(Manual.file("docs/examples/OutboxRelay.java") + "class Usage {"
                + Manual.block(PAGE, "static void placeOrder(") + "}");
        usage = relay.getClassLoader().loadClass("docs.Usage");
        cluster = TestCluster.start(3);
        node = cluster.addClient("shop");
    }

    @AfterEach
    void stopRelays() throws Exception {
        cluster.heal();
        while (!started.isEmpty()) {
            started.pop().close();
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void onlyCommittedOrdersAreSentAlthoughThePoolHasAutoCommitOff() throws Exception {
        Postgres database = database();
        database.execute("CREATE TABLE orders (id text, UNIQUE (id) DEFERRABLE INITIALLY DEFERRED)");
        HikariDataSource pool = pool(database);
        pool.setAutoCommit(false);
        for (String order : bodies("order ", 150)) {
            Manual.call(usage, "placeOrder", pool, order);
        }
        assertThrows(SQLException.class, () -> Manual.call(usage, "placeOrder", pool, "order 1"));

        started.push(Manual.call(usage, "startRelay", node, pool));
        awaitEmpty(database);
        assertEquals(bodies("order ", 150), drain("orders-placed"));
    }

    @Test
    void aMessageOutsideOfATransactionIsRefused() throws Exception {
        try (Connection connection = database().connect()) {
            assertThrows(IllegalStateException.class, () -> Manual.call(relay, "add", connection, "q", "", "body"));
        }
    }

    /** The steps are the moments before and after the query, and before and after the deletion of a sent row. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void eachRowArrivesOnceAndInOrderAfterACrashAtAnyStep(int step) throws Exception {
        Postgres database = database();
        String name = "crash" + step;
        insert(database, name, "row ", 3);
        CompletableFuture<Void> reached = new CompletableFuture<>();
        CompletableFuture<Void> end = new CompletableFuture<>();
        AtomicInteger steps = new AtomicInteger();
        DataSource hanging = watched(DataSource.class, pool(database), () -> {
            if (steps.incrementAndGet() == step) {
                reached.complete(null);
                end.join();
            }
        });
        started.push(() -> end.cancel(false));
        Manual.call(relay, "start", cluster.addClient(name), name, hanging);
        reached.get(1, TimeUnit.MINUTES);
        cluster.kill(name);

        startRelay(name, database);
        awaitEmpty(database);
        assertEquals(bodies("row ", 3), drain(name));
    }

    @Test
    void theRelayContinuesAfterOutagesOfTheDatabaseAndTheCluster() throws Exception {
        Postgres database = database();
        LeaderElection election = startRelay("outages", database);
        insert(database, "outages", "first ", 1);
        awaitEmpty(database);

        cluster.isolate("shop");
        insert(database, "outages", "second ", 1);
        await("the relay has lost its election", () -> !election.isLeader());
        cluster.heal();
        awaitEmpty(database);

        database.execute("ALTER TABLE outbox RENAME TO hidden; SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                + " WHERE datname = current_database() AND pid <> pg_backend_pid()");
        await("the relay has failed", () -> !election.isLeader());
        database.execute("ALTER TABLE hidden RENAME TO outbox");
        insert(database, "outages", "third ", 1);
        awaitEmpty(database);
        assertEquals(List.of("first 1", "second 1", "third 1"), drain("outages"));
    }

    /** The connection dies in the middle of a statement, where the pool's own checks can't notice it. */
    @Test
    void theRelayGivesUpAConnectionThatStopsAnswering() throws Exception {
        String source = Manual.file("docs/examples/OutboxRelay.java");
        String timeout = "NETWORK_TIMEOUT_MILLIS = 30_000;";
        assertTrue(source.contains(timeout), "the page promises 30 seconds");
        Class<?> impatient = Manual.load(source.replace(timeout, "NETWORK_TIMEOUT_MILLIS = 2_000;"));
        Postgres database = database();
        insert(database, "muted", "row ", 3);
        int port = URI.create(database.url().substring("jdbc:".length())).getPort();

        try (MutingProxy proxy = new MutingProxy(port, "DELETE FROM outbox")) {
            HikariDataSource pool = pool(database);
            pool.setJdbcUrl(database.url().replace(":" + port, ":" + proxy.port()));
            started.push(Manual.call(impatient, "start", node, "muted", pool));
            await("a deletion gets no answer", proxy::hasMuted);
            awaitEmpty(database);
        }
        assertEquals(bodies("row ", 3), drain("muted"));
    }

    @Test
    void aFullQueueKeepsItsOrderAndHoldsUpNoOtherQueue() throws Exception {
        Postgres database = database();
        MessageQueue<String> full = queue("full");
        full.reconfigure(settings -> settings.maxBytes(20_000));
        // The second large row doesn't fit, but the small rows behind it would.
        String large = "x".repeat(12_000);
        insert(database, "free", "before ", 1);
        insert(database, "full", large, 2);
        insert(database, "full", "small ", 150);
        insert(database, "free", "behind ", 1);

        startRelay("full", database);
        await("the free queue's rows are gone", () -> database.number("SELECT count(*) FROM outbox") <= 151);
        assertEquals(List.of("before 1", "behind 1"), drain("free"));
        assertEquals(1, full.stats().enqueued());

        full.reconfigure(settings -> settings.maxBytes(0));
        awaitEmpty(database);
        List<String> expected = new ArrayList<>(bodies(large, 2));
        expected.addAll(bodies("small ", 150));
        assertEquals(expected, drain("full"));
    }

    @Test
    void badRowsAreSetAsideAndAreSentWhenTheyAreCorrected() throws Exception {
        Postgres database = database();
        queue("tiny").reconfigure(settings -> settings.maxBytes(1_000));
        database.execute("""
                INSERT INTO outbox (queue, message_group, body) VALUES ('bad', '', repeat('x', 7 << 20)),
                    ('', '', 'no queue'), ('bad', repeat('g', 200), 'a long group'), ('tiny', '', repeat('x', 2000))""");
        insert(database, "bad", "good ", 20);

        startRelay("bad", database);
        await("only the bad rows are left", () -> database.number("SELECT count(*) FROM outbox") == 4);
        assertEquals(bodies("good ", 20), drain("bad"));
        assertEquals(
                4, database.number("SELECT sum(count) FROM (" + Manual.block(PAGE, "SELECT queue, error") + ") a"));

        database.execute("UPDATE outbox SET queue = 'bad', message_group = '', body = 'mended ' || id");
        database.execute(Manual.block(PAGE, "SET error = NULL"));
        awaitEmpty(database);
        assertEquals(bodies("mended ", 4), drain("bad"));
    }

    @Test
    void twoDatabasesWithTheSameIdsShareAQueue() throws Exception {
        for (String name : List.of("sales", "billing")) {
            Postgres database = database();
            insert(database, "shared", name, 10);
            startRelay(name, database);
            awaitEmpty(database);
        }
        assertEquals(20, drain("shared").size());
    }

    @Test
    void aRestoredDatabaseRepeatsNoRowAndLosesNoneThatReusesAnId() throws Exception {
        Postgres database = database();
        insert(database, "restored", "in the backup ", 1);
        Postgres backup = database.copy();
        insert(database, "restored", "after the backup ", 1);
        LeaderElection first = startRelay("restored", database);
        awaitEmpty(database);
        first.close();

        insert(backup, "restored", "after the restore ", 1);
        startRelay("restored", backup);
        awaitEmpty(backup);
        assertEquals(List.of("in the backup 1", "after the backup 1", "after the restore 1"), drain("restored"));
    }

    @Test
    void aCopyAfterTheWindowHasTheSameIdempotencyKeyAndGroup() throws Exception {
        Postgres database = database();
        MessageQueue<String> queue = queue("late");
        queue.reconfigure(settings -> settings.deduplicationWindow(Duration.ofSeconds(1)));
        database.execute("INSERT INTO outbox (queue, message_group, body) VALUES ('late', 'order-7', 'paid');"
                + "CREATE RULE lost AS ON DELETE TO outbox DO INSTEAD NOTHING");
        String key = database.column("SELECT message_key FROM outbox").get(0);

        startRelay("late", database);
        for (int copy = 0; copy < 2; copy++) {
            Delivery<String> delivery = queue.receive(1, Duration.ofSeconds(30)).get(0);
            assertEquals(key, delivery.headers().get("idempotency-key"));
            assertEquals("order-7", delivery.group().orElseThrow());
            assertTrue(delivery.ack());
        }
    }

    @Test
    void aRowThatCommitsAfterAHigherIdIsSent() throws Exception {
        Postgres database = database();
        startRelay("slow", database);
        try (Connection slow = database.connect()) {
            slow.setAutoCommit(false);
            Manual.call(relay, "add", slow, "slow", "", "slow");
            insert(database, "slow", "quick ", 1);
            awaitEmpty(database);
            slow.commit();
        }
        awaitEmpty(database);
        assertEquals(List.of("quick 1", "slow"), drain("slow"));
    }

    private static Postgres database() throws ReflectiveOperationException {
        Postgres database = Postgres.database();
        database.execute((String) relay.getField("TABLE").get(null));
        return database;
    }

    private HikariDataSource pool(Postgres database) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(database.url());
        pool.setMaximumPoolSize(1);
        started.push(pool);
        return pool;
    }

    private LeaderElection startRelay(String name, Postgres database) throws Exception {
        LeaderElection election = Manual.call(relay, "start", node, name, pool(database));
        started.push(election);
        return election;
    }

    private static void insert(Postgres database, String queue, String prefix, int rows) {
        database.execute("INSERT INTO outbox (queue, body) SELECT '%s', '%s' || n FROM generate_series(1, %d) n"
                .formatted(queue, prefix, rows));
    }

    private static List<String> bodies(String prefix, int rows) {
        return IntStream.rangeClosed(1, rows).mapToObj(n -> prefix + n).toList();
    }

    private static void awaitEmpty(Postgres database) throws InterruptedException {
        await("the outbox is empty", () -> database.number("SELECT count(*) FROM outbox") == 0);
    }

    private static MessageQueue<String> queue(String name) {
        return node.queue(name, Codec.utf8());
    }

    private static List<String> drain(String name) {
        List<String> bodies = queue(name).receive(1_000, Duration.ZERO).stream()
                .map(Delivery::value)
                .toList();
        node.queues().purge(name);
        return bodies;
    }

    /** Returns a JDBC object that runs an action before and after each statement that is made through it. */
    private static <T> T watched(Class<T> type, Object target, Runnable step) {
        return type.cast(Proxy.newProxyInstance(
                OutboxRelayTest.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Runnable around = method.getName().startsWith("execute") ? step : () -> {};
                    try {
                        around.run();
                        Object result = method.invoke(target, arguments);
                        around.run();
                        return result instanceof Connection || result instanceof PreparedStatement
                                ? watched(method.getReturnType(), result, step)
                                : result;
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                }));
    }
}
