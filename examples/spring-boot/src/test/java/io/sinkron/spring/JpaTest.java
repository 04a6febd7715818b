package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.NotHolderException;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.transport.inmemory.TestCluster;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.Inheritance;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.PersistenceContext;
import jakarta.persistence.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.Hibernate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Two instances of an application with Hibernate and its transaction manager, and one database. */
@Timeout(120)
class JpaTest {
    private static final AtomicLong IDS = new AtomicLong();
    private static final AtomicInteger LOADS = new AtomicInteger();
    private static final DataSource DATABASE =
            new DriverManagerDataSource("jdbc:h2:mem:bank;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000");
    private static final JdbcTemplate SQL = new JdbcTemplate(DATABASE);

    private static EntityManagerFactory entities;
    private static TestCluster cluster;
    private static Sinkron node;
    private static List<ConfigurableApplicationContext> apps;
    private static Bank first;
    private static Bank second;

    private final long id = IDS.incrementAndGet();

    @Entity(name = "account")
    @Inheritance
    public static class Account {
        @Id
        public long id;

        @Version
        public long revision;

        public long cents;
        public long token;

        @JsonIgnore
        public boolean blocked;
    }

    @Entity(name = "savings")
    public static class Savings extends Account {}

    @Entity(name = "customer")
    public static class Customer {
        @Id
        public long id;

        @OneToMany
        @JoinColumn(name = "owner")
        public List<Account> accounts = new ArrayList<>();

        @ManyToOne(fetch = FetchType.LAZY)
        public Customer advisor;
    }

    @EnableCaching
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Bank {
        @PersistenceContext
        private EntityManager database;

        @Cacheable("accounts")
        public Account account(long id) {
            LOADS.incrementAndGet();
            return database.find(Account.class, id);
        }

        @Cacheable(cacheNames = "accounts", sync = true)
        public Account accountOnce(long id) {
            return account(id);
        }

        @Cacheable("customers")
        public Customer customer(long id) {
            LOADS.incrementAndGet();
            return database.find(Customer.class, id);
        }

        public Account uncached(long id) {
            return database.find(Account.class, id);
        }

        @Transactional
        @CachePut(cacheNames = "accounts", key = "#p0.id")
        public Account save(Account account) {
            return database.merge(account);
        }

        @Transactional
        @CacheEvict(cacheNames = "accounts", key = "#p0")
        public void set(long id, long cents) {
            uncached(id).cents = cents;
        }

        @Transactional
        @CacheEvict(cacheNames = "accounts", allEntries = true)
        public void setAndClear(long id, long cents) {
            uncached(id).cents = cents;
        }

        @WithLock("'account/' + #p0")
        @Transactional
        public void change(long id, long cents, Runnable meanwhile) {
            uncached(id).cents = cents;
            meanwhile.run();
        }

        @WithLock("'account/' + #p0")
        public void locked(long id, Runnable work) {
            work.run();
        }

        /** The manual's fencing, with a token that the test chooses. */
        @Transactional
        public boolean fence(long id, long token) {
            return database.createQuery("update account a set a.token = :token where a.id = :id and a.token <= :token")
                            .setParameter("token", token)
                            .setParameter("id", id)
                            .executeUpdate()
                    == 1;
        }
    }

    @BeforeAll
    static void start() {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(DATABASE);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(
                PersistenceManagedTypes.of(Account.class.getName(), Savings.class.getName(), Customer.class.getName()));
        factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create"));
        factory.afterPropertiesSet();
        entities = factory.getObject();
        cluster = TestCluster.start(1);
        node = cluster.node("n1");
        apps = Stream.of(node, cluster.addClient("bank"))
                .map(at -> Apps.start(at, entities, JpaTransactionManager.class, Bank.class))
                .toList();
        first = apps.get(0).getBean(Bank.class);
        second = apps.get(1).getBean(Bank.class);
    }

    @AfterAll
    static void stop() {
        apps.forEach(ConfigurableApplicationContext::close);
        cluster.close();
        entities.close();
    }

    @BeforeEach
    void openAccount() {
        insert(id, "account", false);
        LOADS.set(0);
    }

    private static void insert(long id, String type, boolean isBlocked) {
        SQL.update(
                "insert into account (dtype, id, revision, cents, token, blocked) values (?, ?, 0, 1, 0, ?)",
                type,
                id,
                isBlocked);
    }

    private long cents() {
        return SQL.queryForObject("select cents from account where id = ?", Long.class, id);
    }

    private static TransactionTemplate transaction() {
        return new TransactionTemplate(apps.get(0).getBean(JpaTransactionManager.class));
    }

    private static void inTransaction(Consumer<TransactionStatus> work) {
        transaction().executeWithoutResult(work);
    }

    private static void elsewhere(Runnable work) {
        CompletableFuture.runAsync(work, task -> new Thread(task).start()).join();
    }

    private static void lose(LockHandle lock) {
        node.locks().administration().forceRelease(lock.name());
        Apps.await("the holder knows", () -> !lock.isValid());
    }

    // Values

    @Test
    void hitsHaveHiddenFieldsAndSubclasses() {
        insert(-id, "account", true);
        insert(id + 1_000, "savings", false);
        for (Bank at : List.of(first, first, second, second)) {
            assertTrue(at.account(-id).blocked);
            assertInstanceOf(Savings.class, at.account(id + 1_000));
            assertEquals(1, at.account(id).cents);
        }
        assertEquals(5, LOADS.get(), "only the plain account is shared");
    }

    @Test
    void cachingLoadsNoLazyAssociation() {
        SQL.update("insert into customer (id, advisor_id) values (?, null), (?, ?)", -id, id, -id);
        Customer miss = transaction().execute(status -> first.customer(id));
        assertSame(miss, first.customer(id));
        assertFalse(Hibernate.isInitialized(miss.accounts));
        assertFalse(Hibernate.isInitialized(miss.advisor));
    }

    // Caches in transactions

    @Test
    void whatATransactionLoadsIsCachedOnlyAfterItsCommit() {
        inTransaction(status -> {
            insert(-id, "account", false);
            assertEquals(1, first.account(-id).cents);
            assertEquals(1, first.accountOnce(-id).cents);
            elsewhere(() -> assertNull(second.account(-id)));
            status.setRollbackOnly();
        });
        assertNull(first.account(-id));
        assertNull(second.account(-id));

        LOADS.set(0);
        inTransaction(status -> assertSame(first.account(id), first.account(id)));
        assertEquals(1, second.account(id).cents);
        assertEquals(1, LOADS.get());
    }

    @Test
    void aPutEntityIsCachedAsItWasCommitted() {
        inTransaction(status -> {
            Account account = first.save(first.uncached(id));
            account.cents = 2;
        });
        Account cached = second.account(id);
        assertEquals(List.of(2L, 1L, 0), List.of(cached.cents, cached.revision, LOADS.get()));
        cached.cents = 3;
        second.save(cached);
        assertEquals(3, first.account(id).cents);
    }

    @Test
    void aValueFromASnapshotOlderThanAChangeIsNotStored() {
        List<Runnable> changes = List.of(
                () -> second.set(id, cents() + 1),
                () -> first.set(id, cents() + 1),
                () -> second.setAndClear(id, cents() + 1));
        List<Runnable> writes =
                List.of(() -> first.account(id), () -> first.accountOnce(id), () -> first.save(first.uncached(id)));
        for (Runnable change : changes) {
            for (Runnable write : writes) {
                inTransaction(status -> {
                    // From here on the persistence context answers with this entity.
                    first.uncached(id);
                    elsewhere(change);
                    write.run();
                });
                assertEquals(cents(), second.account(id).cents);
            }
        }
    }

    @Test
    void aTransactionThatBeginsAfterAnEvictionStoresItsValue() {
        first.set(id, 2);
        inTransaction(status -> first.account(id));
        assertEquals(2, second.account(id).cents);
        assertEquals(1, LOADS.get());
    }

    @Test
    void aTransactionReadsItsOwnChangeAlthoughOthersCacheTheOldValue() {
        inTransaction(status -> {
            first.set(id, 2);
            elsewhere(() -> assertEquals(1, second.account(id).cents));
            assertEquals(2, first.account(id).cents);
        });
        assertEquals(2, second.account(id).cents);
    }

    @Test
    void anInnerTransactionEndsByItself() {
        TransactionTemplate inner = transaction();
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        inTransaction(status -> {
            sender().send("inner-" + id, "outer");
            inner.executeWithoutResult(nested -> {
                first.account(id);
                sender().send("inner-" + id, "inner");
            });
            status.setRollbackOnly();
        });
        second.account(id);
        assertEquals(1, LOADS.get());
        assertEquals(List.of("inner"), received("inner-" + id));
    }

    // Sends

    private static QueueSender sender() {
        return apps.get(0).getBean(QueueSender.class);
    }

    private static List<String> received(String queue) {
        return node.queue(queue, Codec.utf8()).receive(10, Duration.ZERO).stream()
                .map(Delivery::value)
                .toList();
    }

    @Test
    void messagesLeaveAfterTheCommitAndNotAfterARollback() {
        String queue = "placed-" + id;
        inTransaction(status -> {
            sender().send(queue, "declined");
            status.setRollbackOnly();
        });
        inTransaction(status -> {
            sender().send(queue, Map.of("id", List.of(7)));
            sender().send(queue, Message.of("urgent").priority(9));
            node.queue(queue, Codec.utf8()).send("immediate");
            assertEquals(List.of("immediate"), received(queue));
        });
        assertEquals(List.of("urgent", "{\"id\":[7]}"), received(queue));
        sender().send(queue, "outside");
        assertEquals(List.of("outside"), received(queue));
    }

    @Test
    @Tag("slow")
    void aMessageThatTheQueueWouldRefuseFailsBeforeTheCommit() {
        Message<String> message = Message.of("order");
        List<IntFunction<Message<String>>> beyondLimit = List.of(
                more -> message.priority(9 + more),
                more -> message.delay(Duration.ofDays(30).plusMillis(more)),
                more -> message.timeToLive(Duration.ofDays(30).plusMillis(more)),
                more -> message.deduplicationId("x".repeat(128 + more)),
                more -> message.group("x".repeat(128 + more)),
                more -> message.header("x".repeat(128 + more), ""),
                more -> message.header("x", "x".repeat(1_024 + more)),
                more -> Message.of("x".repeat((6 << 20) + more)));
        String queue = "limits-" + id;
        for (IntFunction<Message<String>> limit : beyondLimit) {
            assertThrows(IllegalArgumentException.class, () -> sender().send(queue, limit.apply(1)));
            inTransaction(status -> {
                assertThrows(IllegalArgumentException.class, () -> sender().send(queue, limit.apply(1)));
                sender().send(queue, limit.apply(0));
            });
        }
        assertEquals(beyondLimit.size(), node.queues().status(queue).stats().enqueued());
    }

    @Test
    void aRollbackToASavepointDropsTheLaterMessagesAndValues() {
        DataSourceTransactionManager plain = new DataSourceTransactionManager(DATABASE);
        TransactionTemplate nested = new TransactionTemplate(plain);
        nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
        String queue = "nested-" + id;
        new TransactionTemplate(plain).executeWithoutResult(status -> {
            sender().send(queue, "before");
            nested.executeWithoutResult(savepoint -> {
                sender().send(queue, "undone");
                first.account(id);
                savepoint.setRollbackOnly();
            });
            sender().send(queue, "after");
        });
        assertEquals(List.of("before", "after"), received(queue));
        first.account(id);
        assertEquals(2, LOADS.get());
    }

    // Locks

    @Test
    void aLockThatIsLostDuringTheFlushRollsBack() {
        for (boolean isCallers : List.of(false, true)) {
            AtomicReference<LockHandle> held = new AtomicReference<>();
            Runnable change = () -> first.change(id, 2, () -> held.set(CurrentLock.get()));
            CompletableFuture<Void> call = transaction().execute(slowReport -> {
                SQL.queryForObject("select cents from account where id = ? for update", Long.class, id);
                CompletableFuture<Void> begun = CompletableFuture.runAsync(
                        isCallers ? () -> inTransaction(status -> change.run()) : change,
                        task -> new Thread(task).start());
                Apps.await(
                        "the update waits for the row",
                        () -> !SQL.queryForList(
                                        "select 1 from information_schema.sessions where executing_statement like 'update%'")
                                .isEmpty());
                lose(held.get());
                return begun;
            });
            assertInstanceOf(
                    NotHolderException.class,
                    assertThrows(CompletionException.class, call::join).getCause());
            assertEquals(1, cents());
        }
    }

    @Test
    void aReadOnlyTransactionDoesNotHideALaterLoss() {
        TransactionTemplate readOnly = transaction();
        readOnly.setReadOnly(true);
        assertThrows(
                NotHolderException.class,
                () -> first.locked(id, () -> {
                    readOnly.executeWithoutResult(status -> first.uncached(id));
                    lose(CurrentLock.get());
                }));
    }

    @Test
    void aFencingTokenRefusesAnEarlierHolder() {
        List<Long> tokens = new ArrayList<>();
        first.locked(id, () -> tokens.add(CurrentLock.get().fencingToken()));
        second.locked(id, () -> assertTrue(second.fence(id, CurrentLock.get().fencingToken())));
        assertFalse(first.fence(id, tokens.get(0)));
    }
}
