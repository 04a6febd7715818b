package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.SenderContext;
import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.outbox.Outbox;
import io.sinkron.outbox.OutboxMessage;
import io.sinkron.outbox.OutboxRelay;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PostUpdate;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the {@link OutboxSender} and the manual's bean with Hibernate, PostgreSQL and a pool without auto-commit. */
@Tag("slow")
@Timeout(180)
class OutboxSenderTest {
    private static HikariDataSource pool;
    private static Postgres database;
    private static EntityManagerFactory entities;
    private static Sinkron node;
    private static ConfigurableApplicationContext app;
    private static Object purchases;
    private static OutboxSender outbox;
    private static PlatformTransactionManager jpa;

    @EnableTransactionManagement(proxyTargetClass = true)
    @ImportAutoConfiguration(OutboxAutoConfiguration.class)
    static class WithOutbox {}

    @Entity(name = "parcel")
    static class Parcel {
        @Id
        int id;

        int scans;

        @PostUpdate
        void announce() {
            send("callback");
        }
    }

    /** Stands for a tracer: the trace is the name of the sending thread. */
    static class Tracer implements ObservationHandler<SenderContext<Object>> {
        @Override
        public boolean supportsContext(Observation.Context context) {
            return context instanceof SenderContext;
        }

        @Override
        public void onStart(SenderContext<Object> context) {
            context.getSetter()
                    .set(context.getCarrier(), "trace", Thread.currentThread().getName());
        }
    }

    record Order(String id) {}

    @BeforeAll
    static void start() throws Exception {
        database = Postgres.database();
        database.execute("CREATE TABLE purchase AS SELECT n::text id, 'new' status FROM generate_series(1, 150) n;"
                + "CREATE TABLE parcel AS SELECT 1 id, 0 scans");
        pool = new HikariDataSource();
        pool.setJdbcUrl(database.url());
        pool.setAutoCommit(false);
        Class<?> recipe = Manual.load(Manual.block("docs/outbox.md", "class Purchases"));
        entities = JpaFencingRecipeTest.entitiesOf(
                pool, recipe.getClassLoader().loadClass(recipe.getName() + "$Purchase"), Parcel.class);
        ObservationRegistry observations = ObservationRegistry.create();
        observations.observationConfig().observationHandler(new Tracer());
        BeanFactoryPostProcessor loading = beans -> beans.setBeanClassLoader(recipe.getClassLoader());
        node = Sinkron.inMemory();
        app = Apps.start(
                node,
                loading,
                pool,
                entities,
                observations,
                JpaTransactionManager.class,
                WithOutbox.class,
                recipe,
                "sinkron.outbox.create-tables=true");
        purchases = app.getBean(recipe);
        outbox = app.getBean(OutboxSender.class);
        jpa = app.getBean(JpaTransactionManager.class);
    }

    @AfterAll
    static void stop() {
        if (app != null) {
            app.close();
            node.close();
            entities.close();
            pool.close();
        }
    }

    @BeforeEach
    void empty() {
        database.execute("DELETE FROM sinkron_outbox; UPDATE parcel SET scans = 0");
    }

    @Test
    void theLastMessageAgreesWithTheRowWhenTwoRequestsChangeOneEntity() {
        for (int i = 1; i <= 150; i++) {
            String id = Integer.toString(i);
            // The request that sends first commits last.
            inTransaction(() -> {
                ReflectionTestUtils.invokeMethod(purchases, "setStatus", id, "paid");
                Apps.inThread(() -> ReflectionTestUtils.invokeMethod(purchases, "setStatus", id, "cancelled"))
                        .join();
            });
        }
        Map<String, String> last = new ConcurrentHashMap<>();
        MessageQueue<String> statuses = node.queue("statuses", Codec.utf8());
        QueueConsumer consumer =
                statuses.subscribe(each -> last.put(each.group().orElseThrow(), each.value()));
        try (consumer) {
            Apps.await(
                    "all are handled",
                    () -> last.size() == 150 && statuses.stats().acked() == 300);
        }
        assertEquals(database.column("SELECT DISTINCT status FROM purchase"), List.copyOf(Set.copyOf(last.values())));
    }

    @Test
    void aMessageGetsItsIdOnlyWhenItsTransactionHasLockedTheEntity() throws Exception {
        try (Connection other = pool.getConnection();
                Statement statement = other.createStatement()) {
            statement.execute("UPDATE parcel SET scans = 7");
            CompletableFuture<?> request = Apps.inThread(() -> {
                inTransaction(() -> {
                    send("second");
                    scan();
                });
                return null;
            });
            Apps.await(
                    "the request waits", () -> database.number("SELECT count(*) FROM pg_locks WHERE NOT granted") > 0);
            Outbox.add(other, "events", Message.of("first"));
            other.commit();
            request.join();
        }
        assertRows("first", "second", "callback");
    }

    @Test
    void aMessageKeepsItsOptionsAndTheTraceOfItsCallIfThatFits() {
        Map<String, String> thirty = IntStream.range(0, 30).boxed().collect(Collectors.toMap(i -> "h" + i, i -> ""));
        inTransaction(() -> {
            outbox.send("traced", new Order("o-1"));
            outbox.send("traced", new Message<>("full", thirty, 9, Duration.ZERO, Duration.ZERO, "", ""));
            assertThrows(
                    IllegalArgumentException.class,
                    () -> outbox.send("traced", Message.of("").priority(10)));
        });
        Apps.await("both are sent", () -> database.number("SELECT count(finished_at) FROM sinkron_outbox") == 2);
        List<Delivery<String>> received = node.queue("traced", Codec.utf8()).receive(2, Duration.ZERO);
        assertEquals(
                List.of("full", "{\"id\":\"o-1\"}"),
                received.stream().map(Delivery::value).toList());
        assertEquals(Thread.currentThread().getName(), received.get(1).headers().get("trace"));
    }

    @Test
    void aSendWithoutAWritableTransactionOfItsManagerIsRefused() {
        assertRefused();
        TransactionTemplate readOnly = new TransactionTemplate(jpa);
        readOnly.setReadOnly(true);
        readOnly.executeWithoutResult(status -> assertRefused());
        var other = new DataSourceTransactionManager(new DriverManagerDataSource(database.url()));
        inTransaction(() -> {
            run(jpa, PROPAGATION_NOT_SUPPORTED, status -> assertRefused());
            run(other, PROPAGATION_REQUIRED, status -> assertRefused());
            send("resumed");
        });
        assertRows("resumed");
    }

    @Test
    void aNewTransactionHasItsOwnMessages() {
        run(jpa, PROPAGATION_REQUIRED, outer -> {
            send("outer");
            run(jpa, PROPAGATION_REQUIRES_NEW, inner -> send("inner"));
            outer.setRollbackOnly();
        });
        assertRows("inner");
    }

    @Test
    void sendsAroundTheCommitAreStoredOrRefusedButNeverLost() {
        inTransaction(OutboxSenderTest::scan);
        inTransaction(() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean isReadOnly) {
                send("before");
            }

            @Override
            public void afterCommit() {
                inTransaction(OutboxSenderTest::assertRefused);
                run(jpa, PROPAGATION_REQUIRES_NEW, status -> send("after"));
                assertRefused();
            }
        }));
        assertRows("callback", "before", "after");
    }

    @Test
    void aFailedInsertRollsTheChangeBack() {
        database.execute("ALTER TABLE sinkron_outbox ADD CHECK (queue <> 'forbidden')");
        assertThrows(
                DataAccessException.class,
                () -> inTransaction(() -> {
                    scan();
                    outbox.send("forbidden", "");
                }));
        assertEquals(0, database.number("SELECT scans FROM parcel"));
    }

    @Test
    void aTransactionsMessagesAreLimited() {
        run(jpa, PROPAGATION_REQUIRED, status -> {
            OutboxMessage large = new OutboxMessage("events", Message.of(Bytes.wrap(new byte[1 << 20])));
            OutboxTransactions transactions = app.getBean(OutboxTransactions.class);
            Collections.nCopies(255, large).forEach(transactions::add);
            assertThrows(IllegalStateException.class, () -> transactions.add(large));
            status.setRollbackOnly();
        });
    }

    @Test
    void aNamedJdbcManagerHonoursSavepointsAndCommitsNothingAfterATimeout() {
        DataSource source = new DriverManagerDataSource(database.url());
        var jdbc = new DataSourceTransactionManager(source);
        var other = new JpaTransactionManager(entities);
        Apps.refused(List.of(node, source, jdbc, other, WithOutbox.class), "sinkron.outbox.transaction-manager");
        try (var plain = Apps.start(
                node,
                source,
                jdbc,
                other,
                WithOutbox.class,
                "sinkron.outbox.transaction-manager=" + jdbc.getClass().getName())) {
            OutboxSender sender = plain.getBean(OutboxSender.class);
            run(jdbc, PROPAGATION_REQUIRED, status -> {
                sender.send("events", "a");
                run(jdbc, PROPAGATION_NESTED, nested -> {
                    sender.send("events", "b");
                    nested.setRollbackOnly();
                });
                run(jdbc, PROPAGATION_NESTED, nested -> sender.send("events", "c"));
            });
            assertThrows(
                    RuntimeException.class,
                    () -> run(jdbc, PROPAGATION_REQUIRED, status -> {
                        new JdbcTemplate(source).update("UPDATE parcel SET scans = 1");
                        sender.send("events", "late");
                        ((ConnectionHolder) TransactionSynchronizationManager.getResource(source))
                                .setTimeoutInMillis(-1);
                    }));
        }
        assertRows("a", "c");
        assertEquals(0, database.number("SELECT scans FROM parcel"));
    }

    @Test
    void theOutboxIsNoConditionOfReadinessAndCanBeSwitchedOff() {
        assertEquals(Set.of(ServiceKind.LOCKS), app.getBean(UsedServices.class).all(), "only for ShedLock");
        var manager = new DataSourceTransactionManager(pool);
        for (String off : List.of(
                "sinkron.outbox.enabled=false", "sinkron.enabled=false", "sinkron.outbox.relay-enabled=false")) {
            try (var without = Apps.start(node, pool, manager, WithOutbox.class, off)) {
                assertEquals(Map.of(), without.getBeansOfType(OutboxRelay.class));
                assertEquals(off.contains("relay"), without.containsBean("sinkronOutboxSender"));
                assertFalse(without.containsBean("sinkronOutboxMetrics"));
            }
        }
    }

    @Test
    void aLoneNodeLeavesAClustersRowsAloneEvenWithAllowSingleNode() throws Exception {
        Postgres shared = Postgres.database();
        DataSource source = new DriverManagerDataSource(shared.url());
        Outbox.createTables(source);
        shared.execute("INSERT INTO sinkron_outbox_lease VALUES (1, 'shop/1/cluster', now())");
        var jdbc = new DataSourceTransactionManager(source);
        try (Logs logs = new Logs("io.sinkron.outbox");
                var batch = Apps.start(source, jdbc, WithOutbox.class, "sinkron.allow-single-node=true")) {
            run(
                    jdbc,
                    PROPAGATION_REQUIRED,
                    status -> batch.getBean(OutboxSender.class).send("events", "a"));
            Apps.await("the relay has run", () -> !logs.with("stays inactive").isEmpty());
        }
        assertEquals(0, shared.number("SELECT count(finished_at) FROM sinkron_outbox"));
    }

    @Test
    void aCommitNamesASchemaWithoutTablesAndWarnsOfOneWithoutARelay() throws Exception {
        database.execute("CREATE SCHEMA acme");
        var jdbc = new DataSourceTransactionManager(pool);
        try (var tenants = Apps.start(node, pool, jdbc, WithOutbox.class);
                Logs logs = new Logs("io.sinkron.outbox")) {
            Consumer<TransactionStatus> order = status -> {
                new JdbcTemplate(pool).execute("SET LOCAL search_path = acme");
                tenants.getBean(OutboxSender.class).send("events", "a");
            };
            var failure = assertThrows(BadSqlGrammarException.class, () -> run(jdbc, PROPAGATION_REQUIRED, order));
            assertTrue(failure.getMostSpecificCause().getMessage().contains("the schema 'acme'"));

            Outbox.createTables(new DriverManagerDataSource(database.url() + "&currentSchema=acme"));
            run(jdbc, PROPAGATION_REQUIRED, order);
            Apps.await(
                    "the sender warns",
                    () -> logs.with("WARN No relay", "'acme'").size() == 1);
        }
    }

    private static void send(String body) {
        outbox.send("events", body);
    }

    private static void scan() {
        SharedEntityManagerCreator.createSharedEntityManager(entities).find(Parcel.class, 1).scans++;
    }

    private static void assertRefused() {
        assertThrows(IllegalStateException.class, () -> send("refused"));
    }

    private static void assertRows(String... bodies) {
        assertEquals(
                List.of(bodies), database.column("SELECT convert_from(body, 'UTF8') FROM sinkron_outbox ORDER BY id"));
    }

    private static void inTransaction(Runnable work) {
        run(jpa, PROPAGATION_REQUIRED, status -> work.run());
    }

    private static void run(PlatformTransactionManager manager, int propagation, Consumer<TransactionStatus> work) {
        new TransactionTemplate(manager, new DefaultTransactionDefinition(propagation)).executeWithoutResult(work);
    }
}
