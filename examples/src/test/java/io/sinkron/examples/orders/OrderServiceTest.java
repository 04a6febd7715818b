package io.sinkron.examples.orders;

import static io.sinkron.examples.testkit.Eventually.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.examples.testkit.Program;
import io.sinkron.lock.Schedule;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The service of the manual's page on production does what the page says, as a process that is stopped and killed. */
@Tag("slow")
@Timeout(240)
class OrderServiceTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final String BEGUN = "invoicing ";

    @TempDir
    private Path folder;

    @Test
    void everyOrderGetsOneInvoiceThroughAStopAndAKill() throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron member = member(address, "n1")) {
            MessageQueue<String> orders = member.queue("orders", Codec.utf8());
            Map<String, String> invoices = new HashMap<>();
            for (int cents = 1; cents <= 40; cents++) {
                orders.send(order("o-" + cents, cents));
                invoices.put("o-" + cents, cents + " EUR");
            }
            orders.send("{\"id\":\"newer\",\"customer\":\"ben\",\"cents\":7,\"currency\":\"CHF\",\"voucher\":\"x\"}");
            invoices.put("newer", "7 CHF");
            Set<String> wrong =
                    Set.of("no JSON", order("free", 0), order("../o-1", 5), "{\"customer\":\"cleo\",\"cents\":5}");
            wrong.forEach(orders::send);

            try (Program stopped = start(address)) {
                stopped.awaitLine(line -> line.startsWith(BEGUN), PATIENCE);
                stopped.terminate();
                assertEquals(128 + 15, stopped.await(PATIENCE), stopped.err()::toString);
                List<String> begun = lines(stopped, BEGUN);
                assertEquals(new HashSet<>(begun), written().keySet(), "SIGTERM lets running handlers finish");
                assertEquals(begun.size(), orders.stats().acked());
                assertEquals(0, orders.stats().inFlight());
            }
            try (Program killed = start(address)) {
                killed.awaitLine(line -> line.startsWith(BEGUN), PATIENCE);
                killed.kill();
            }
            try (Program first = start(address);
                    Program second = start(address)) {
                MessageQueue<String> failed = member.queue("orders-failed", Codec.utf8());
                Set<String> dead = new HashSet<>();
                while (dead.size() < wrong.size() || orders.stats().acked() < invoices.size()) {
                    failed.receive(2, Duration.ofMillis(200)).forEach(letter -> dead.add(letter.value()));
                }
                assertEquals(wrong, dead);
                assertEquals(invoices, written());

                List<String> reports = Stream.of(first, second)
                        .flatMap(copy -> lines(copy, "report for ").stream())
                        .map(report -> report.substring(0, report.indexOf(": ")))
                        .toList();
                assertFalse(reports.isEmpty());
                assertEquals(reports.stream().distinct().toList(), reports, "one copy writes each report");
            }
        }
    }

    @Test
    void aRedrivenOrderGetsNoSecondInvoice() throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron member = member(address, "n1");
                Program service = start(address)) {
            MessageQueue<String> orders = member.queue("orders", Codec.utf8());
            orders.send(order("o-1", 5));
            await("the order is handled", () -> orders.stats().acked() == 1);
            // This is what remains of an order whose handler wrote the invoice and then failed.
            member.queue("orders-failed", Codec.utf8()).send(order("o-1", 5));
            member.queues().redrive("orders-failed", "orders", 0);
            await("the order is handled again", () -> orders.stats().acked() == 2);
            assertEquals(1, written().size(), service.out()::toString);
        }
    }

    @Test
    void theServiceOutlivesAnOutageAndExitsWhenItsClusterIsReplaced() throws Exception {
        String address = "127.0.0.1:" + FreePorts.next();
        try (Program service = start(address)) {
            for (String id : List.of("before", "after")) {
                try (Sinkron member = member(address, "n1")) {
                    member.queue("orders", Codec.utf8()).send(order(id, 5));
                    service.awaitLine((BEGUN + id)::equals, PATIENCE);
                }
            }
            try (Sinkron replacement = member(address, "another-disk")) {
                assertEquals(1, service.await(PATIENCE), replacement::toString);
                assertTrue(service.err().toString().contains("stopped unexpectedly"), service.err()::toString);
            }
        }
    }

    /** A service that has kept the hook of step 1 as well closes its node twice, concurrently. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sigtermClosesThePoolAfterTheRunningWorkAndReleasesTheLocks(boolean hasBothHooks) throws Exception {
        Postgres database = Postgres.database();
        database.execute("CREATE TABLE finished (work text)");
        String recipe = Manual.compile(Manual.block("docs/production.md", "static void closeOnExit("), folder);
        String classPath = System.getProperty("java.class.path") + File.pathSeparator + folder;
        List<String> code = List.of("-cp", classPath, ServiceWithAPool.class.getName());
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron member = member(address, "n1");
                Program service = Program.start(
                        List.of(), code, Map.of(), address, database.url(), recipe, Boolean.toString(hasBothHooks))) {
            MessageQueue<String> orders = member.queue("orders", Codec.utf8());
            orders.send("o-1");
            service.awaitLine("the handler runs"::equals, PATIENCE);
            service.awaitLine("the job runs"::equals, PATIENCE);
            orders.send("o-2");
            assertFalse(member.locks().administration().status("held").holders().isEmpty());

            service.terminate();
            assertEquals(128 + 15, service.await(PATIENCE), service.err()::toString);
            assertEquals(
                    List.of("job", "o-1"),
                    database.column("SELECT work FROM finished ORDER BY work"),
                    service.err()::toString);
            assertEquals(1, orders.stats().acked());
            assertEquals(1, orders.stats().ready());
            member.locks().lock("held", Duration.ZERO).close();
        }
    }

    /** Holds a lock, and has a handler and a job that need the database after the shutdown has begun. */
    static final class ServiceWithAPool {
        private ServiceWithAPool() {}

        public static void main(String[] args) throws Exception {
            // The session outlasts the test, so only a release frees the lock.
            Sinkron node = Sinkron.client()
                    .servers(args[0])
                    .lockTimeToLive(Duration.ofMinutes(5))
                    .start();
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(args[1]);
            pool.setMaximumPoolSize(2);
            pool.getConnection().close();
            if (Boolean.parseBoolean(args[3])) {
                Runtime.getRuntime().addShutdownHook(new Thread(node::close));
            }
            Manual.call(Class.forName(args[2]), "closeOnExit", node, pool);
            CountDownLatch closing = new CountDownLatch(1);

            node.awaitReady(PATIENCE);
            var unusedLock = node.locks().lock("held", PATIENCE);
            node.queue("orders", Codec.utf8()).subscribe(order -> {
                System.out.println("the handler runs");
                finishAfter(closing, pool, order.value());
            });
            node.locks().schedule("report", Schedule.every(Duration.ofSeconds(1)), (due, lock) -> {
                System.out.println("the job runs");
                await("the node closes", lock::isStopRequested);
                closing.countDown();
                finishAfter(closing, pool, "job");
            });
            node.whenStopped().get(4, TimeUnit.MINUTES);
        }

        private static void finishAfter(CountDownLatch closing, DataSource pool, String work)
                throws InterruptedException, SQLException {
            assertTrue(closing.await(3, TimeUnit.MINUTES));
            // A hook that doesn't wait for this work closes the pool in the meantime.
            Thread.sleep(1_000);
            try (Connection connection = pool.getConnection();
                    PreparedStatement insert = connection.prepareStatement("INSERT INTO finished VALUES (?)")) {
                insert.setString(1, work);
                insert.executeUpdate();
            }
        }
    }

    private Sinkron member(String address, String disk) throws IOException {
        Sinkron member = Sinkron.builder()
                .node("n1")
                .members("n1=" + address)
                .transport(NettyTransport.create())
                .dataDirectory(folder.resolve(disk))
                .start();
        member.awaitReady(PATIENCE);
        return member;
    }

    private static String order(String id, int cents) {
        return "{\"id\":\"" + id + "\",\"customer\":\"anna\",\"cents\":" + cents + "}";
    }

    private Program start(String address) throws IOException {
        List<String> code = List.of("-cp", System.getProperty("java.class.path"), OrderService.class.getName());
        return Program.start(List.of(), code, Map.of(), address, folder.toString(), "PT1S");
    }

    /** Returns the rest of each line that the service has printed with this beginning. */
    private static List<String> lines(Program service, String beginning) {
        return service.out().stream()
                .filter(line -> line.startsWith(beginning))
                .map(line -> line.substring(beginning.length()))
                .toList();
    }

    private Map<String, String> written() throws IOException {
        Map<String, String> written = new HashMap<>();
        try (Stream<Path> files = Files.list(folder.resolve("invoices"))) {
            for (Path file : files.toList()) {
                written.put(file.getFileName().toString(), Files.readString(file));
            }
        }
        return written;
    }
}
