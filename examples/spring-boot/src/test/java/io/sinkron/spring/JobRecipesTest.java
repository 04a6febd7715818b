package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FindingCode;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.transport.inmemory.TestCluster;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.util.ReflectionUtils;

/** Runs the beans of jobs.md through the events that the page says they survive. */
@Tag("slow")
@Timeout(180)
class JobRecipesTest {
    private static final int ORDERS = 30;
    private static final Class<?> BILLING = Manual.load(Manual.block("docs/jobs.md", "class Billing")
            .replace(
                    "/* the loop of the long job above */ }",
                    "bill(lock, database); } @Autowired DataSource database; "
                            + Manual.block("docs/jobs.md", "static void bill(")));

    private final TestCluster cluster = TestCluster.start(1);
    private final LocalTime due = LocalTime.now(ZoneOffset.UTC).minusHours(1);
    private final List<ConfigurableApplicationContext> apps = new ArrayList<>();
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();
    private Postgres database;

    @EnableScheduling
    static class Scheduling {}

    @AfterEach
    void stop() {
        resumed.complete(null);
        apps.forEach(ConfigurableApplicationContext::close);
        cluster.close();
    }

    private static BeanFactoryPostProcessor loaderOf(Class<?> bean) {
        return beans -> beans.setBeanClassLoader(bean.getClassLoader());
    }

    private static void call(ConfigurableApplicationContext app, Class<?> bean, String method) {
        var found = ReflectionUtils.findMethod(bean, method);
        ReflectionUtils.makeAccessible(found);
        ReflectionUtils.invokeMethod(found, app.getBean(bean));
    }

    /** An instance whose job stands still before its fifth statement, until the test resumes it or it shuts down. */
    private final class Instance {
        final AtomicInteger steps = new AtomicInteger();
        final ConfigurableApplicationContext app;

        Instance(String name, boolean stalls) {
            DataSource withoutAutoCommit = new DriverManagerDataSource(database.url()) {
                @Override
                public Connection getConnection() throws SQLException {
                    if (steps.incrementAndGet() == 5 && stalls) {
                        Apps.await("the job may continue", () -> resumed.isDone() || isClosed());
                    }
                    Connection connection = super.getConnection();
                    connection.setAutoCommit(false);
                    return connection;
                }
            };
            String cron = "billing.cron=0 " + due.getMinute() + " " + due.getHour() + " * * *";
            app = Apps.start(
                    cluster.addClient(name),
                    withoutAutoCommit,
                    cron,
                    loaderOf(BILLING),
                    Scheduling.class,
                    ThreadPoolTaskScheduler.class,
                    BILLING);
            apps.add(app);
            AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
        }

        private boolean isClosed() {
            return app.isClosed();
        }

        /** Makes the call that Spring made an hour ago. */
        void tick() {
            var _ = app.getBean(TaskScheduler.class)
                    .schedule(() -> call(app, BILLING, "billOpenOrders"), Instant.now());
        }

        void awaitStall() {
            Apps.await("the fifth step", () -> steps.get() == 5);
        }
    }

    private Instance beginRun() {
        database = Postgres.database();
        database.execute("create table orders as select id, false billed from generate_series(1, " + ORDERS + ") id;"
                + " create table bills (order_id int)");
        Instance first = new Instance("first", true);
        first.tick();
        first.awaitStall();
        return first;
    }

    private void assertEachOrderIsBilledOnce() {
        Apps.await("all is billed", () -> database.number("select count(*) from orders where not billed") == 0);
        assertEquals(ORDERS, database.number("select count(*) from bills"));
        assertEquals(ORDERS, database.number("select count(distinct order_id) from bills"));
    }

    private boolean hasFailed(String instance) {
        return cluster.node(instance).cluster().findings().stream().anyMatch(FindingCode.JOB_FAILED::matches);
    }

    /** More instances hand over than the job has attempts. */
    @Test
    void billingSurvivesDeploymentsThatReplaceEveryInstance() {
        Instance running = beginRun();
        for (String name : List.of("second", "third", "fourth")) {
            Instance next = new Instance(name, true);
            running.app.close();
            next.awaitStall();
            running = next;
        }
        running.app.close();
        assertEquals(20, database.number("select count(*) from bills"));
        new Instance("last", false);
        assertEachOrderIsBilledOnce();
        assertTrue(cluster.clients().stream().noneMatch(this::hasFailed));
    }

    @Test
    void billingSurvivesAnInstanceThatIsCutOffAndPaused() {
        Instance first = beginRun();
        Instance second = new Instance("second", true);
        cluster.isolate("first");
        second.awaitStall();
        resumed.complete(null);
        assertEachOrderIsBilledOnce();
        Apps.await("the first run has stopped", () -> hasFailed("first"));
        assertEquals(5, first.steps.get());
        assertEachOrderIsBilledOnce();
    }

    static class Exports {
        @Autowired
        private Runnable work;

        @Scheduled(cron = "0 0 * * * *")
        @RunOnce("export")
        @WithLock(value = "export-files", maxWait = "10m")
        public void exportOnSchedule() {
            work.run();
        }

        @WithLock(value = "export-files", maxWait = "10m")
        public void exportOnDemand() {
            work.run();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "billing"})
    void aScheduledExportWaitsForAnExtraOne(String namespace) {
        List<String> events = new CopyOnWriteArrayList<>();
        Runnable work = () -> {
            events.add("began");
            resumed.join();
            events.add("ended");
        };
        Sinkron node = cluster.node("n1");
        var app = Apps.start(node, work, "sinkron.namespace=" + namespace, Exports.class);
        apps.add(app);
        CompletableFuture<?> extra = CompletableFuture.runAsync(
                app.getBean(Exports.class)::exportOnDemand, task -> new Thread(task).start());
        Apps.await("the extra run", () -> !events.isEmpty());
        CompletableFuture<?> scheduled = CompletableFuture.runAsync(
                app.getBean(Exports.class)::exportOnSchedule, task -> new Thread(task).start());
        BooleanSupplier waits = () ->
                !node.locks().administration().status("export-files").waiters().isEmpty();
        Apps.await("the scheduled run waits, or has not", () -> waits.getAsBoolean() || events.size() > 1);
        resumed.complete(null);
        CompletableFuture.allOf(extra, scheduled).join();
        assertEquals(List.of("began", "ended", "began", "ended"), events);
    }
}
