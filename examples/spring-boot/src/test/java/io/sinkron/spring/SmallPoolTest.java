package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.Postgres;
import io.sinkron.outbox.Outbox;
import io.sinkron.outbox.OutboxRelay;
import io.sinkron.queue.Message;
import io.sinkron.spring.OutboxSenderTest.WithOutbox;
import io.sinkron.transport.inmemory.TestCluster;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.SQLException;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A message that follows its group through the outbox must not wait for a second connection of the pool. */
@Tag("slow")
@Timeout(120)
class SmallPoolTest {
    private final DataSource database =
            new DriverManagerDataSource(Postgres.database().url());
    private final HikariDataSource pool = new HikariDataSource();
    private final TestCluster cluster = TestCluster.start(1);
    private ConfigurableApplicationContext app;

    @BeforeEach
    void createOutbox() throws SQLException {
        pool.setDataSource(database);
        pool.setMaximumPoolSize(1);
        pool.setConnectionTimeout(10_000);
        Outbox.createTables(database);
        try (OutboxRelay earlier = Outbox.startRelay(cluster.node("n1"), database)) {
            Apps.await("the relay is active", earlier::isActive);
        }
    }

    @AfterEach
    void stop() {
        app.close();
        pool.close();
        cluster.close();
    }

    private void start(PlatformTransactionManager manager) {
        app = Apps.start(cluster.node("n1"), pool, manager, WithOutbox.class, "sinkron.outbox.relay-enabled=false");
    }

    private void send() {
        app.getBean(QueueSender.class).send("orders", Message.of("order").group("a"));
    }

    private void inTransaction(boolean isReadOnly, Runnable work) {
        TransactionTemplate transaction = new TransactionTemplate(app.getBean(PlatformTransactionManager.class));
        transaction.setReadOnly(isReadOnly);
        transaction.executeWithoutResult(_ -> work.run());
    }

    private void sendFourInEveryWay() {
        inTransaction(false, () -> {
            send();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    send();
                }
            });
        });
        inTransaction(true, this::send);
        send();
    }

    private void assertInOutbox(int count) {
        assertEquals(
                count, new JdbcTemplate(database).queryForObject("SELECT count(*) FROM sinkron_outbox", Integer.class));
    }

    @Test
    void withJdbc() {
        start(new DataSourceTransactionManager(pool));
        sendFourInEveryWay();
        assertInOutbox(4);
    }

    @ParameterizedTest
    @EnumSource(names = {"SUPPORTS", "NOT_SUPPORTED"})
    void afterAQueryWithoutATransaction(Propagation propagation) {
        start(new DataSourceTransactionManager(pool));
        inTransaction(false, this::send);
        TransactionTemplate scope = new TransactionTemplate(app.getBean(PlatformTransactionManager.class));
        scope.setPropagationBehavior(propagation.value());
        scope.executeWithoutResult(_ -> {
            new JdbcTemplate(pool).execute("SELECT 1");
            send();
            inTransaction(false, this::send);
            send();
        });
        assertInOutbox(4);
    }

    @Test
    void withJpaAlsoInAnOpenView() {
        try (EntityManagerFactory entities = entities()) {
            start(new JpaTransactionManager(entities));
            sendFourInEveryWay();
            try (EntityManager view = entities.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(view));
                sendFourInEveryWay();
                inTransaction(false, this::send);
            } finally {
                TransactionSynchronizationManager.unbindResource(entities);
            }
            assertInOutbox(9);
        }
    }

    @Test
    void anOpenTransactionIsNotCommittedByTheSendOfAnotherDatabase() {
        pool.setMaximumPoolSize(2);
        var other =
                new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        JdbcTemplate sql = new JdbcTemplate(pool);
        sql.execute("CREATE TABLE drafts (id int)");
        Consumer<PlatformTransactionManager> rollBack = manager -> {
            start(manager);
            inTransaction(false, this::send);
            new TransactionTemplate(manager).executeWithoutResult(outer -> {
                sql.update("INSERT INTO drafts VALUES (1)");
                other.executeWithoutResult(_ -> send());
                outer.setRollbackOnly();
            });
            app.close();
        };
        rollBack.accept(new DataSourceTransactionManager(pool));
        try (EntityManagerFactory entities = entities()) {
            rollBack.accept(new JpaTransactionManager(entities));
        }
        assertEquals(0, sql.queryForObject("SELECT count(*) FROM drafts", Integer.class));
        assertInOutbox(4);
    }

    private EntityManagerFactory entities() {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of());
        factory.afterPropertiesSet();
        return factory.getObject();
    }
}
