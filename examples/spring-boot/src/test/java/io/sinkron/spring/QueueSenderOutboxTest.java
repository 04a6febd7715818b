package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Codec;
import io.sinkron.InnoDbServer;
import io.sinkron.Postgres;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.outbox.Outbox;
import io.sinkron.outbox.OutboxRelay;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spring.OutboxSenderTest.WithOutbox;
import io.sinkron.transport.inmemory.TestCluster;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostCommitInsertEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.persister.entity.EntityPersister;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** When the {@link QueueSender} writes to the outbox, and when it sends by itself. */
@Timeout(300)
class QueueSenderOutboxTest {
    private static final String CREATE = "sinkron.outbox.create-tables=true";

    private final TestCluster cluster = TestCluster.start(1);
    private final Sinkron client = cluster.addClient("shop");
    private final MessageQueue<String> orders = cluster.node("n1").queue("orders", Codec.utf8());
    private final DataSource database = inMemory();
    private ConfigurableApplicationContext app;

    private static DataSource inMemory() {
        return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    private void start(DataSource source, Object... more) {
        app = Apps.start(Stream.concat(
                        Stream.of(client, source, new DataSourceTransactionManager(source), WithOutbox.class),
                        Stream.of(more))
                .toArray());
    }

    @AfterEach
    void stop() {
        if (app != null) {
            app.close();
        }
        cluster.close();
    }

    private TransactionTemplate transaction() {
        return new TransactionTemplate(app.getBean(PlatformTransactionManager.class));
    }

    private void send(String value) {
        app.getBean(QueueSender.class).send("orders", value);
    }

    private void commit(String value) {
        transaction().executeWithoutResult(status -> send(value));
    }

    private List<Delivery<String>> receive(int count) {
        List<Delivery<String>> received = new ArrayList<>();
        Apps.await(count + " messages have arrived", () -> {
            received.addAll(orders.receive(10, Duration.ZERO));
            return received.size() >= count;
        });
        received.forEach(Delivery::ack);
        return received;
    }

    /** Only a relay adds the header. */
    private void assertRelayed(boolean expected) {
        assertEquals(
                List.of(expected),
                receive(1).stream()
                        .map(each -> each.headers().containsKey("send-id"))
                        .toList());
    }

    @Test
    void aTransactionCommitsItsMessagesBehindAFullQueueAndDuringAnOutage() {
        orders.configure(QueueSettings.defaults().maxLength(1).maxBytes(2_000));
        start(database, CREATE);
        commit("first");
        commit("second");
        assertThrows(QueueFullException.class, () -> commit("x".repeat(2_000)));
        transaction().executeWithoutResult(status -> {
            send("undone");
            status.setRollbackOnly();
        });
        cluster.isolate("shop");
        Apps.await("the queues are away", () -> !client.cluster().isReady(ServiceKind.QUEUES));
        commit("third");
        cluster.heal();
        for (String value : List.of("first", "second", "third")) {
            assertEquals(value, receive(1).getFirst().value());
        }
    }

    @Test
    void anotherDatabaseATenantsSchemaAndAReadOnlyTransactionDoNotQualify() throws SQLException {
        start(database, CREATE);
        DataSource other = inMemory();
        Outbox.createTables(other);
        transaction().executeWithoutResult(outer -> {
            new TransactionTemplate(new DataSourceTransactionManager(other))
                    .executeWithoutResult(status -> send("other"));
            assertRelayed(false);
            send("own");
        });
        assertRelayed(true);

        JdbcTemplate sql = new JdbcTemplate(database);
        sql.execute("CREATE SCHEMA acme; CREATE TABLE acme.sinkron_outbox AS SELECT * FROM sinkron_outbox");
        transaction().executeWithoutResult(status -> {
            sql.execute("SET SCHEMA acme");
            send("tenant");
        });
        assertRelayed(false);

        TransactionTemplate readOnly = transaction();
        readOnly.setReadOnly(true);
        readOnly.executeWithoutResult(status -> send("read-only"));
        assertRelayed(false);
    }

    @Test
    void aGroupKeepsItsOrderWhenALaterMessageIsSentWithoutAWritingTransaction() throws SQLException {
        Outbox.createTables(database);
        try (OutboxRelay earlier = Outbox.startRelay(client, database)) {
            Apps.await("the relay is active", earlier::isActive);
        }
        start(database, "sinkron.outbox.relay-enabled=false");
        Consumer<String> send = value ->
                app.getBean(QueueSender.class).send("orders", Message.of(value).group("a"));
        transaction().executeWithoutResult(_ -> {
            send.accept("first");
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    send.accept("after the commit");
                }
            });
        });
        send.accept("outside");
        TransactionTemplate readOnly = transaction();
        readOnly.setReadOnly(true);
        readOnly.executeWithoutResult(_ -> send.accept("read-only"));
        readOnly.executeWithoutResult(status -> {
            send.accept("undone");
            status.setRollbackOnly();
        });
        app.getBean(QueueSender.class).send("orders", Message.of("other group").group("b"));
        assertRelayed(false);

        try (OutboxRelay _ = Outbox.startRelay(client, database)) {
            for (String value : List.of("first", "after the commit", "outside", "read-only")) {
                assertEquals(value, receive(1).getFirst().value());
            }
        }
        JdbcTemplate sql = new JdbcTemplate(database);
        assertEquals(4, sql.queryForObject("SELECT count(*) FROM sinkron_outbox", Integer.class));
        sql.execute("DROP TABLE sinkron_outbox CASCADE");
        send.accept("without the database");
        assertRelayed(false);
    }

    @Test
    void aDatabaseThatWasAwayAtTheStartQualifiesOnceTheRelayHasReachedIt() throws SQLException {
        Outbox.createTables(database);
        AtomicBoolean isAway = new AtomicBoolean(true);
        CompletableFuture<Void> refused = new CompletableFuture<>();
        start(new DelegatingDataSource(database) {
            @Override
            public Connection getConnection() throws SQLException {
                if (isAway.get()) {
                    refused.complete(null);
                    throw new SQLException("away");
                }
                return super.getConnection();
            }
        });
        refused.join();
        isAway.set(false);
        Apps.await("the relay is active", app.getBean(OutboxRelay.class)::isActive);
        commit("first");
        assertRelayed(true);
    }

    @Tag("slow")
    @Test
    void aTransactionThatStreamsRowsFromMySqlSendsAfterItsCommit() throws Exception {
        DataSource mysql = new DriverManagerDataSource(InnoDbServer.MYSQL.database());
        start(mysql, CREATE);
        JdbcTemplate streaming = new JdbcTemplate(mysql);
        streaming.setFetchSize(Integer.MIN_VALUE);
        transaction()
                .executeWithoutResult(
                        _ -> streaming.query("SELECT 'streamed'", (RowCallbackHandler) row -> send(row.getString(1))));
        assertRelayed(false);
        commit("plain");
        assertRelayed(true);
    }

    /** Spring may close the relay before a bean that finishes its work when it is closed. */
    @Test
    void aTransactionQualifiesAfterTheOwnRelayHasStopped() {
        start(database, CREATE);
        OutboxRelay own = app.getBean(OutboxRelay.class);
        Apps.await("the relay is active", own::isActive);
        own.close();
        commit("last");
        try (OutboxRelay _ = Outbox.startRelay(client, database)) {
            assertRelayed(true);
        }
    }

    @Entity(name = "sale")
    static class Sale {
        @Id
        long id;
    }

    @Test
    void aMessageFromHibernatesPostCommitListenerIsSentAfterTheCommit() {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(database);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Sale.class.getName()));
        factory.getJpaPropertyMap().put("hibernate.hbm2ddl.auto", "create");
        factory.afterPropertiesSet();
        try (EntityManagerFactory entities = factory.getObject()) {
            app = Apps.start(client, database, new JpaTransactionManager(entities), WithOutbox.class, CREATE);
            var events = entities.unwrap(SessionFactoryImplementor.class).getEventListenerRegistry();
            EntityManager shared = SharedEntityManagerCreator.createSharedEntityManager(entities);
            events.appendListeners(EventType.POST_INSERT, _ -> send("flushed"));
            events.appendListeners(EventType.POST_COMMIT_INSERT, new PostCommitInsertEventListener() {
                @Override
                public void onPostInsert(PostInsertEvent event) {
                    send("committed");
                }

                @Override
                public void onPostInsertCommitFailed(PostInsertEvent event) {}

                @Override
                public boolean requiresPostCommitHandling(EntityPersister persister) {
                    return true;
                }
            });
            transaction().executeWithoutResult(_ -> shared.persist(new Sale()));
            assertEquals(
                    Map.of("flushed", true, "committed", false),
                    receive(2).stream()
                            .collect(Collectors.toMap(
                                    Delivery::value, each -> each.headers().containsKey("send-id"))));
        }
    }

    @Test
    void thePropertyTurnsItOff() {
        start(database, CREATE, "sinkron.outbox.queue-sender=false");
        commit("direct");
        assertRelayed(false);
    }

    @Test
    void withoutTablesOrARelayTheSenderSendsByItself() throws SQLException {
        assertNeedsTablesAndARelay(database);
    }

    @Test
    @Tag("slow")
    void inPostgresLookingForTheTablesDoesNotAbortTheTransaction() throws SQLException {
        assertNeedsTablesAndARelay(
                new DriverManagerDataSource(Postgres.database().url()));
    }

    private void assertNeedsTablesAndARelay(DataSource source) throws SQLException {
        start(source);
        commit("no tables");
        assertRelayed(false);
        app.close();

        start(source, "sinkron.outbox.relay-enabled=false");
        commit("no tables");
        assertRelayed(false);
        Outbox.createTables(source);
        commit("no relay");
        assertRelayed(false);
        try (OutboxRelay elsewhere = Outbox.startRelay(client, source)) {
            Apps.await("the relay is active", elsewhere::isActive);
            commit("relayed");
            assertRelayed(true);
        }
    }

    /** Commits one message, and hangs before anything else happens. Its node is alone, so it can't relay the row. */
    static class Doomed {
        public static void main(String[] arguments) {
            DataSource source = new DriverManagerDataSource(arguments[0]);
            var manager = new DataSourceTransactionManager(source) {
                private static final long serialVersionUID = 1L;

                @Override
                protected void doCommit(DefaultTransactionStatus status) {
                    super.doCommit(status);
                    System.out.println("committed");
                    new CompletableFuture<>().join();
                }
            };
            QueueSender sender = Apps.start(source, manager, WithOutbox.class, "sinkron.volatile-log=true")
                    .getBean(QueueSender.class);
            new TransactionTemplate(manager).executeWithoutResult(status -> sender.send("orders", "paid"));
        }
    }

    @Test
    @Tag("slow")
    void aMessageArrivesAlthoughItsInstanceIsKilledBetweenTheCommitAndTheSend() throws Exception {
        Postgres shared = Postgres.database();
        DataSource source = new DriverManagerDataSource(shared.url());
        Outbox.createTables(source);
        shared.execute("INSERT INTO sinkron_outbox_lease VALUES (1, 'shop/1/cluster', now())");
        try (Child killed =
                Child.java("-cp", System.getProperty("java.class.path"), Doomed.class.getName(), shared.url())) {
            killed.await("committed");
        }
        assertEquals(0, shared.number("SELECT count(finished_at) FROM sinkron_outbox"));
        start(source);
        assertEquals("paid", receive(1).getFirst().value());
    }
}
