package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.queue.Message;
import io.sinkron.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs the application of {@code src/it/bank} as three members: WebFlux servers with R2DBC and PostgreSQL, whose
 * deposits are written with Reactor and whose withdrawals are Kotlin coroutines.
 */
@Tag("slow")
class BankIT {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Child[] INSTANCES = new Child[3];
    private static final List<Integer> PORTS = new ArrayList<>();
    private static final List<String> ADDRESSES = new ArrayList<>();

    @TempDir
    private static Path directory;

    private static Postgres database;
    private static Sinkron client;

    @BeforeAll
    static void start() throws IOException {
        database = Postgres.database();
        database.execute(Files.readString(Path.of("src/it/bank/src/main/resources/schema.sql")));
        for (int i = 0; i < INSTANCES.length; i++) {
            PORTS.add(FreePorts.next());
            ADDRESSES.add("127.0.0.1:" + FreePorts.next());
        }
        for (int i = 0; i < INSTANCES.length; i++) {
            startInstance(i);
        }
        List.of(INSTANCES).forEach(instance -> instance.await("READY"));
        client = Sinkron.client()
                .servers(ADDRESSES)
                .transport(NettyTransport.create())
                .start();
        client.awaitReady(Apps.PATIENCE);
    }

    private static String classPath() throws IOException {
        Path built = Path.of("target", "it", "bank", "target");
        return built.resolve("classes") + File.pathSeparator + Files.readString(built.resolve("classpath.txt"));
    }

    private static String r2dbcUrl() {
        return database.url().replaceFirst("jdbc(.*)\\?.*", "r2dbc$1");
    }

    private static void startInstance(int number) throws IOException {
        INSTANCES[number] = Child.java(
                "-cp",
                classPath(),
                "bank.Bank",
                "--server.address=127.0.0.1",
                "--server.port=" + PORTS.get(number),
                "--spring.r2dbc.url=" + r2dbcUrl(),
                "--spring.r2dbc.username=test",
                "--sinkron.node=n" + number,
                "--sinkron.members=n0=%s,n1=%s,n2=%s".formatted(ADDRESSES.toArray()),
                "--sinkron.data-directory=" + directory.resolve("n" + number),
                "--sinkron.ready-timeout=4m",
                "--sinkron.lock-time-to-live=15s");
    }

    @AfterAll
    static void stop() {
        if (client != null) {
            client.close();
        }
        for (Child instance : INSTANCES) {
            if (instance != null) {
                instance.close();
            }
        }
    }

    /** The result is the answer's status and body, or "none" if the client has hung up or lost its connection. */
    private static CompletableFuture<String> post(int instance, String path, Duration timeout) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + PORTS.get(instance) + path))
                .POST(HttpRequest.BodyPublishers.noBody())
                .timeout(timeout)
                .build();
        return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .handle((answer, failure) -> failure != null ? "none" : answer.statusCode() + " " + answer.body());
    }

    private static String post(int instance, String path) {
        return post(instance, path, Apps.PATIENCE).join();
    }

    private static void open(String account) {
        client.queue("new-accounts", Codec.utf8()).send(account);
        awaitRows("account WHERE id = '" + account + "'");
    }

    private static void awaitRows(String rows) {
        Apps.await("there are rows in " + rows, () -> database.number("SELECT count(*) FROM " + rows) > 0);
    }

    /** Returns a connection that holds the database's locks for a statement until it is closed. */
    private static Connection blocking(String sql) throws SQLException {
        Connection connection = database.connect();
        connection.setAutoCommit(false);
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
        return connection;
    }

    private static void awaitBlocked(String statement) {
        awaitRows("pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE '" + statement + "%'");
    }

    @Test
    void monosCoroutinesAndFlowsRunUnderTheirLocks() {
        String account = "/accounts/ann";
        open("ann");
        assertEquals("200 70", post(0, account + "/deposit/70"), INSTANCES[0]::toString);
        assertEquals("200 50", post(0, account + "/withdraw/20"), INSTANCES[0]::toString);
        assertEquals("200 account/ann", post(0, account + "/lock"));
        assertEquals("200 [70 under account/ann, -20 under account/ann]", post(0, account + "/history"));
        INSTANCES[0].assertNoStarterWarning();
    }

    @Test
    void withoutTheBridgeToReactorASuspendingFunctionFailsTheStart() throws Exception {
        String path = classPath().replace("kotlinx-coroutines-reactor", "absent");
        try (Child app = Child.java(
                "-cp",
                path,
                "bank.Bank",
                "--spring.main.web-application-type=none",
                "--spring.r2dbc.url=" + r2dbcUrl(),
                "--spring.r2dbc.username=test")) {
            assertEquals(1, app.exitStatus(), app::toString);
            // The bean also returns a Flow, and the JVM lists its methods in no fixed order.
            assertTrue(
                    app.toString().contains("suspending functions need kotlinx-coroutines-reactor")
                            || app.toString().contains("Withdrawals.history: a Flow needs kotlinx-coroutines-reactor"),
                    app::toString);
        }
    }

    /** Kotlin compiles a function that returns a {@code Flow} to a plain method, so Java can declare one too. */
    @Test
    void withoutTheBridgeToReactorAFlowFailsTheStart() throws Exception {
        Path source = Files.writeString(directory.resolve("Flows.java"), """
                import io.sinkron.spring.*;
                import kotlinx.coroutines.flow.*;
                import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
                import org.springframework.context.annotation.AnnotationConfigApplicationContext;
                import org.springframework.scheduling.annotation.Scheduled;

                public class Flows {
                    @ImportAutoConfiguration(SinkronAutoConfiguration.class)
                    public static class Starter {}

                    public static class Listener {
                        @QueueListener("orders")
                        public Flow<String> ship(String order) { return FlowKt.emptyFlow(); }
                    }

                    public static class Job {
                        @RunOnce @Scheduled(fixedRate = 60_000)
                        public Flow<String> report() { return FlowKt.emptyFlow(); }
                    }

                    public static class Locked {
                        @WithLock("history")
                        public Flow<String> history() { return FlowKt.emptyFlow(); }
                    }

                    public static void main(String[] arguments) {
                        Thread.currentThread().setContextClassLoader(Flows.class.getClassLoader());
                        for (Class<?> bean : new Class<?>[] {Listener.class, Job.class, Locked.class}) {
                            try (var app = new AnnotationConfigApplicationContext(bean, Starter.class)) {
                                System.out.println(bean.getSimpleName() + ": started");
                            } catch (RuntimeException refused) {
                                System.out.println(bean.getSimpleName() + ": " + refused.getMessage());
                            }
                        }
                    }
                }""");
        String path = classPath().replace("kotlinx-coroutines-reactor", "absent");
        try (Child app = Child.java("-cp", path, source.toString())) {
            assertEquals(0, app.exitStatus(), app::toString);
            String remedy = ": a Flow needs kotlinx-coroutines-reactor; add this library";
            assertTrue(app.await("Listener:").endsWith("Listener.ship" + remedy), app::toString);
            assertTrue(app.await("Job:").endsWith("Job.report" + remedy), app::toString);
            assertTrue(app.await("Locked:").endsWith("Locked.history" + remedy), app::toString);
        }
    }

    @Test
    void aSuspendingListenerThatThrowsGetsItsMessageAgain() {
        var gifts = client.queue("gifts", Codec.utf8());
        gifts.reconfigure(settings -> settings.maxDeliveries(0));
        gifts.send(Message.of("ben").header("cents", "5"));
        Apps.await(
                "a delivery has failed",
                () -> List.of(INSTANCES).toString().contains("EmptyResultDataAccessException"));
        open("ben");
        awaitRows("account WHERE id = 'ben' AND cents = 5");
    }

    @ParameterizedTest
    @CsvSource({"0, deposit", "0, withdraw", "1, deposit", "1, withdraw"})
    @SuppressWarnings("try") // the connection only holds a lock
    void aLockThatIsLostBeforeTheCommitRollsBack(int instance, String action) throws SQLException {
        String account = action + instance;
        open(account);
        CompletableFuture<String> answer;
        try (Connection row = blocking("SELECT * FROM account WHERE id = '" + account + "' FOR UPDATE")) {
            answer = post(instance, "/accounts/" + account + "/" + action + "/5", Apps.PATIENCE);
            awaitBlocked("UPDATE account");
            client.locks().administration().forceRelease("account/" + account);
            // The instance learns of the release before it gets a later grant.
            assertEquals("200 account/" + account, post(instance, "/accounts/" + account + "/lock"));
        }
        assertEquals("503 NotHolderException", answer.join(), INSTANCES[instance]::toString);
        assertEquals(0, database.number("SELECT cents FROM account WHERE id = '" + account + "'"));
    }

    @Test
    @SuppressWarnings("try") // the connection only holds a lock
    void noUpdateIsLostWhileClientsHangUpAndTheLeaderDiesAndItsJobsAreTakenOver() throws Exception {
        open("shared");
        AtomicBoolean isOver = new AtomicBoolean();
        AtomicIntegerArray served = new AtomicIntegerArray(INSTANCES.length);
        List<CompletableFuture<Void>> load = IntStream.range(0, 6)
                .mapToObj(seed -> Apps.<Void>inThread(() -> {
                    trade(seed % INSTANCES.length, new Random(seed), served, isOver);
                    return null;
                }))
                .toList();
        int leader;
        try {
            awaitServed(served, -1);
            leader = Integer.parseInt(
                    client.cluster().status().leader().orElseThrow().value().substring(1));
            try (Connection tables = blocking("LOCK TABLE statement, total")) {
                var unusedStatements = post(leader, "/statements", Apps.PATIENCE);
                var unusedTotals = post(leader, "/totals", Apps.PATIENCE);
                awaitBlocked("INSERT INTO statement");
                awaitBlocked("INSERT INTO total");
                INSTANCES[leader].close();
            }
            awaitServed(served, leader);
        } finally {
            isOver.set(true);
        }
        startInstance(leader);
        load.forEach(CompletableFuture::join);
        INSTANCES[leader].await("READY");
        awaitRows("statement");
        awaitRows("total");

        Apps.await("the account's lock is free", () -> !Apps.isHeld(client, "account/shared"));
        String entries = " FROM entry WHERE account = 'shared'";
        assertEquals(
                0,
                database.number("SELECT cents - (SELECT sum(cents)" + entries + ") FROM account WHERE id = 'shared'"));
        List<String> tokens = database.column("SELECT token" + entries + " ORDER BY id");
        assertEquals(database.column("SELECT DISTINCT token" + entries + " ORDER BY token"), tokens);
        assertTrue(tokens.size() >= served.get(0) + served.get(1) + served.get(2));
        for (Child instance : INSTANCES) {
            assertFalse(instance.toString().contains("onErrorDropped"), instance::toString);
        }
    }

    /** Deposits and withdraws. Every third request is given up at a random moment. */
    private static void trade(int instance, Random random, AtomicIntegerArray served, AtomicBoolean isOver) {
        while (!isOver.get()) {
            String path =
                    "/accounts/shared/" + (random.nextBoolean() ? "deposit/" : "withdraw/") + random.nextInt(1, 100);
            Duration timeout = random.nextInt(3) == 0 ? Duration.ofMillis(random.nextInt(1, 200)) : Apps.PATIENCE;
            if (post(instance, path, timeout).join().startsWith("200 ")) {
                served.incrementAndGet(instance);
            } else {
                LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
            }
        }
    }

    /** Waits until each instance but the dead one has served further requests. */
    private static void awaitServed(AtomicIntegerArray served, int dead) {
        int[] before = IntStream.range(0, served.length()).map(served::get).toArray();
        Apps.await(
                "the instances serve",
                () -> IntStream.range(0, before.length).allMatch(i -> i == dead || served.get(i) >= before[i] + 30));
    }
}
