package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the manual's fencing for JPA with Hibernate and a real PostgreSQL. */
@Tag("slow")
@Timeout(120)
class JpaFencingRecipeTest {
    private static final String PAGE = "docs/fencing.md";

    private static Postgres database;
    private static Class<?> account;
    private static EntityManagerFactory entities;
    private static Sinkron node;
    private static ConfigurableApplicationContext app;
    private static Object accounts;

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    @BeforeAll
    static void start() throws Exception {
        database = Postgres.database();
        database.execute(Manual.block(PAGE, "CREATE TABLE account"));
        Class<?> recipe = Manual.load(Manual.block(PAGE, "class Accounts"));
        ClassLoader loader = recipe.getClassLoader();
        account = loader.loadClass(recipe.getName() + "$Account");

        entities = entitiesOf(new DriverManagerDataSource(database.url()), account);

        node = Sinkron.inMemory();
        BeanFactoryPostProcessor loading = beans -> beans.setBeanClassLoader(loader);
        app = Apps.start(node, loading, entities, JpaTransactionManager.class, Transactions.class, recipe);
        accounts = app.getBean(recipe);
    }

    /** Starts Hibernate with the class loader of the first entity. */
    static EntityManagerFactory entitiesOf(DataSource source, Class<?>... types) {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setResourceLoader(new DefaultResourceLoader(types[0].getClassLoader()));
        factory.setDataSource(source);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(
                PersistenceManagedTypes.of(Stream.of(types).map(Class::getName).toArray(String[]::new)));
        factory.afterPropertiesSet();
        return factory.getObject();
    }

    @AfterAll
    static void stop() {
        app.close();
        node.close();
        entities.close();
    }

    @BeforeEach
    void openAccount() {
        database.execute("DELETE FROM account; INSERT INTO account (id, balance) VALUES (7, 100)");
    }

    private static Object credit(long cents) {
        return ReflectionTestUtils.invokeMethod(accounts, "credit", 7L, cents);
    }

    private static long balance() {
        return database.number("SELECT balance FROM account");
    }

    private static void inTransaction(Runnable work) {
        new TransactionTemplate(app.getBean(JpaTransactionManager.class)).executeWithoutResult(status -> work.run());
    }

    /** Looks the account up, as for a check of rights, and credits it after another request has done so. */
    private static void lookUpAndCredit() {
        SharedEntityManagerCreator.createSharedEntityManager(entities).find(account, 7L);
        Apps.inThread(() -> credit(20)).join();
        credit(10);
    }

    @Test
    void anAccountThatTheCallersTransactionHasLoadedLosesNoCredit() {
        inTransaction(JpaFencingRecipeTest::lookUpAndCredit);
        assertEquals(130, balance());
    }

    /** Binds one entity manager to the thread, which is what {@code spring.jpa.open-in-view} does for a request. */
    @Test
    void anAccountThatTheRequestHasLoadedLosesNoCredit() {
        try (EntityManager ofRequest = entities.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
            lookUpAndCredit();
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }
        assertEquals(130, balance());
    }

    @Test
    void requestsTakeTheHoldersConnectionOnlyWithOpenInView() {
        Class<?> recipe = account.getEnclosingClass();
        BeanFactoryPostProcessor loading = beans -> beans.setBeanClassLoader(recipe.getClassLoader());
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(database.url());
        pool.setMaximumPoolSize(1);
        try (pool;
                EntityManagerFactory managers = entitiesOf(pool, account);
                var bank =
                        Apps.start(node, loading, managers, JpaTransactionManager.class, Transactions.class, recipe)) {
            EntityManager shared = SharedEntityManagerCreator.createSharedEntityManager(managers);
            Supplier<Object> credit = () -> ReflectionTestUtils.invokeMethod(bank.getBean(recipe), "credit", 7L, 1L);
            IntStream.range(0, 12)
                    .mapToObj(i ->
                            Apps.inThread(() -> i % 2 == 0 || shared.find(account, 7L) != null ? credit.get() : null))
                    .toList()
                    .forEach(CompletableFuture::join);
            assertEquals(112, balance());

            try (EntityManager ofOtherRequest = managers.createEntityManager()) {
                ofOtherRequest.find(account, 7L);
                assertEquals(1, pool.getHikariPoolMXBean().getActiveConnections(), "the request keeps the connection");
            }
        }
    }

    @Test
    void theRefreshKeepsAnEarlierCreditOfTheSameTransaction() {
        inTransaction(() -> {
            credit(20);
            credit(10);
        });
        assertEquals(130, balance());
    }

    @Test
    void aHolderWhoseSuccessorHasStoredItsTokenIsRejected() {
        credit(20);
        long token = database.number("SELECT lock_token FROM account");
        assertEquals(1, Long.signum(token), "the flush keeps the stored token");

        database.execute("UPDATE account SET lock_token = " + Long.MAX_VALUE);
        assertThrows(IllegalStateException.class, () -> credit(10));
        assertEquals(120, balance());
    }

    /** The page's entity gets a version, and a field that other code edits without the lock. */
    @Test
    void withAVersionAnEditWithoutTheLockWritesBackNeitherAnOldBalanceNorAnOldToken() throws Exception {
        Postgres versioned = Postgres.database();
        versioned.execute(Manual.block(PAGE, "CREATE TABLE account")
                + "ALTER TABLE account ADD owner text, ADD version bigint NOT NULL DEFAULT 0;"
                + "INSERT INTO account (id, balance) VALUES (7, 100)");
        Class<?> recipe = Manual.load(Manual.block(PAGE, "class Accounts")
                .replace("long balance;", "long balance; String owner; @Version long version;")
                .replaceFirst(
                        "update account [^\"]*",
                        Manual.block(PAGE, "update account a set a.token = :token,")
                                .strip()));
        ClassLoader loader = recipe.getClassLoader();
        Class<?> entity = loader.loadClass(recipe.getName() + "$Account");
        BeanFactoryPostProcessor loading = beans -> beans.setBeanClassLoader(loader);

        try (EntityManagerFactory managers = entitiesOf(new DriverManagerDataSource(versioned.url()), entity);
                var bank =
                        Apps.start(node, loading, managers, JpaTransactionManager.class, Transactions.class, recipe)) {
            EntityManager shared = SharedEntityManagerCreator.createSharedEntityManager(managers);
            TransactionTemplate transaction = new TransactionTemplate(bank.getBean(JpaTransactionManager.class));
            LongConsumer credit = cents -> ReflectionTestUtils.invokeMethod(bank.getBean(recipe), "credit", 7L, cents);
            LongFunction<Object> loadBeforeACredit = cents -> {
                Object loaded = shared.find(entity, 7L);
                Apps.inThread(() -> {
                            credit.accept(cents);
                            return null;
                        })
                        .orTimeout(Apps.PATIENCE.toSeconds(), TimeUnit.SECONDS)
                        .join();
                return loaded;
            };

            // A credit of 0 changes only the token.
            for (long cents : List.of(20L, 0L)) {
                assertThrows(
                        OptimisticLockingFailureException.class,
                        () -> transaction.executeWithoutResult(status ->
                                ReflectionTestUtils.setField(loadBeforeACredit.apply(cents), "owner", "anna")),
                        "an edit across a credit of " + cents);
                assertEquals(120, versioned.number("SELECT balance FROM account"));
            }

            // The holder of the lock is failed neither by a stale copy nor by its own earlier credit.
            transaction.executeWithoutResult(status -> {
                var _ = loadBeforeACredit.apply(20);
                credit.accept(10);
                credit.accept(5);
            });
            assertEquals(155, versioned.number("SELECT balance FROM account"));
        }
    }
}
