package io.sinkron.examples.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FindingCode;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.lock.JobTimer;
import io.sinkron.lock.Schedule;
import io.sinkron.transport.inmemory.TestCluster;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the long job of jobs.md against PostgreSQL. One instance begins its daily tick, and another must finish it. */
@Tag("slow")
@Timeout(180)
class JobRecipeTest {
    private static final int ORDERS = 40;
    private static final Class<?> RECIPE =
            Manual.load(Manual.block("docs/jobs.md", "static JobTimer scheduleBilling("));

    private final Postgres database = Postgres.database();
    private final TestCluster cluster = TestCluster.start(1);
    private final AtomicInteger oldSteps = new AtomicInteger();
    private final CompletableFuture<Void> oldResumes = new CompletableFuture<>();
    private Schedule daily;
    private JobTimer old;

    /** The old instance bills four orders, and stands still between its check of the lock and its fifth statement. */
    @BeforeEach
    void beginRun() throws Exception {
        database.execute("create table orders as select id, false billed from generate_series(1, " + ORDERS + ") id;"
                + " create table bills (order_id int)");
        cluster.node("n1").locks().runOnce("billing", 1, longAgo -> {});
        Sinkron first = cluster.addClient("old");
        daily = Schedule.dailyAt(LocalTime.now(ZoneOffset.UTC).plusSeconds(2).withNano(0), ZoneOffset.UTC);
        old = start(first, () -> {
            if (oldSteps.incrementAndGet() == 5) {
                oldResumes.join();
            }
        });
        await(() -> oldSteps.get() == 5);
    }

    @AfterEach
    void stop() {
        oldResumes.complete(null);
        cluster.close();
    }

    private JobTimer start(Sinkron instance, Runnable beforeStep) throws Exception {
        Object source = Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    beforeStep.run();
                    // As a pool without auto-commit does.
                    Connection connection = database.connect();
                    connection.setAutoCommit(false);
                    return connection;
                });
        return Manual.call(RECIPE, "scheduleBilling", instance, daily, source);
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + Duration.ofSeconds(100).toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "waited in vain");
            Thread.sleep(20);
        }
    }

    private void assertEachOrderIsBilledOnce() throws InterruptedException {
        await(() -> database.number("select count(*) from orders where not billed") == 0);
        assertEquals(ORDERS, database.number("select count(*) from bills"));
        assertEquals(ORDERS, database.number("select count(distinct order_id) from bills"));
    }

    @Test
    void aRunThatIsCutOffAndPausedAfterItsCheckBillsNothingTwiceAndStops() throws Exception {
        cluster.isolate("old");
        AtomicInteger newSteps = new AtomicInteger();
        start(cluster.addClient("new"), () -> {
            if (newSteps.incrementAndGet() == 3) {
                oldResumes.complete(null);
            }
        });
        assertEachOrderIsBilledOnce();
        // Closing would end the run too, so its failure must be listed first.
        await(() -> cluster.node("old").cluster().findings().stream().anyMatch(FindingCode.JOB_FAILED::matches));
        assertEquals(5, oldSteps.get());
        assertEachOrderIsBilledOnce();
    }

    @Test
    void aDeploymentHandsTheRunOverWithoutAFailure() throws Exception {
        Thread closing = new Thread(old::close);
        closing.start();
        await(() -> closing.getState() == Thread.State.TIMED_WAITING);
        oldResumes.complete(null);
        closing.join();
        assertEquals(List.of("5"), database.column("select count(*) from bills"));
        assertFalse(cluster.node("old").cluster().findings().stream().anyMatch(FindingCode.JOB_FAILED::matches));
        cluster.removeClient("old");

        start(cluster.addClient("new"), () -> {});
        assertEachOrderIsBilledOnce();
    }
}
