package io.sinkron.spring;

import static java.util.concurrent.CompletableFuture.allOf;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.lock.NotHolderException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The lock of a method that returns a future lasts until that future and its caller's transaction have ended. */
@Timeout(120)
class FutureLockInTransactionTest {
    private final DriverManagerDataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate sql = new JdbcTemplate(database);
    private final DataSourceTransactionManager manager = new DataSourceTransactionManager(database);
    private final TransactionTemplate caller = new TransactionTemplate(manager);
    private final ConfigurableApplicationContext app = Apps.start(manager, Accounts.class);
    private final Accounts accounts = app.getBean(Accounts.class);
    private final AtomicInteger running = new AtomicInteger();

    interface Work extends Supplier<CompletableFuture<?>> {}

    @EnableTransactionManagement
    static class Accounts {
        @WithLock(value = "account", maxWait = "60s")
        public CompletableFuture<?> plain(Work work) {
            return work.get();
        }

        @WithLock(value = "account", maxWait = "60s")
        @Transactional
        public CompletableFuture<?> joining(Work work) {
            return work.get();
        }

        @WithLock(value = "account", maxWait = "60s")
        @Transactional(propagation = Propagation.REQUIRES_NEW, timeoutString = "${timeout:60}")
        public CompletableFuture<?> inANewTransaction(Work work) {
            return work.get();
        }

        @WithLock(value = "account", maxWait = "60s")
        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public CompletableFuture<?> outside(Work work) {
            return work.get();
        }

        @WithLock(value = "account", maxWait = "60s", mode = LockMode.SHARED)
        public CompletableFuture<?> shared(Work work) {
            return work.get();
        }

        @WithLock(value = "account", maxWait = "0")
        public CompletableFuture<?> ifFree() {
            return completedFuture(null);
        }

        @WithLock(value = "#p0", maxWait = "100ms")
        public CompletableFuture<?> named(String lock) {
            return completedFuture(null);
        }

        @WithLock(value = "#p0", maxWait = "60s")
        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public CompletableFuture<?> namedOutside(String lock) {
            return completedFuture(null);
        }

        @WithLock(value = "#p0", maxWait = "60s")
        public void blocking(String lock, Runnable work) {
            work.run();
        }
    }

    @AfterEach
    void nothingStaysHeld() {
        try (app) {
            Apps.await("the release", () -> !isHeld());
        } finally {
            sql.execute("SHUTDOWN");
        }
    }

    private boolean isHeld() {
        return Apps.isHeld(app.getBean(Sinkron.class), "account");
    }

    private void inTransaction(Runnable work) {
        caller.executeWithoutResult(status -> work.run());
    }

    private CompletableFuture<?> nothing() {
        return completedFuture(null);
    }

    /** Returns work that fails if it overlaps with other such work. */
    private CompletableFuture<?> alone() {
        assertEquals(1, running.incrementAndGet());
        return CompletableFuture.runAsync(
                running::decrementAndGet, CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS));
    }

    private static Throwable failure(CompletableFuture<?> call) {
        return call.handle((value, failed) -> failed).join();
    }

    @Test
    void noCreditIsLost() {
        sql.execute("CREATE TABLE account (cents bigint); INSERT INTO account VALUES (0)");
        Work credit = () -> completedFuture(sql.update(
                "UPDATE account SET cents = ?", sql.queryForObject("SELECT cents FROM account", Long.class) + 1));
        assertEquals(40, afterFortyCalls(() -> accounts.joining(credit).join()));
        assertEquals(40, afterFortyCalls(() -> accounts.plain(credit).join()));
        assertEquals(
                40, afterFortyCalls(() -> accounts.inANewTransaction(credit).join()));
        assertEquals(
                80,
                afterFortyCalls(() ->
                        allOf(accounts.joining(credit), accounts.plain(credit)).join()));
    }

    /** Each caller does a little more work before its commit, during which another one could read the old row. */
    private long afterFortyCalls(Runnable credit) {
        sql.update("UPDATE account SET cents = 0");
        Stream.generate(() -> Apps.inThread(() -> {
                    for (int i = 0; i < 10; i++) {
                        inTransaction(() -> {
                            credit.run();
                            LockSupport.parkNanos(5_000_000);
                        });
                    }
                    return true;
                }))
                .limit(4)
                .toList()
                .forEach(CompletableFuture::join);
        return sql.queryForObject("SELECT cents FROM account", Long.class);
    }

    @Test
    void theCallersLaterCallsReenterTheLockInTurn() {
        TransactionTemplate inner = new TransactionTemplate(manager);
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        Runnable blocking = () -> accounts.blocking("account", () -> alone().join());
        inTransaction(() -> {
            List<CompletableFuture<?>> calls = List.of(
                    accounts.shared(this::alone),
                    accounts.plain(this::alone),
                    accounts.shared(this::alone),
                    inner.execute(status -> accounts.joining(this::alone)),
                    accounts.outside(this::alone));
            blocking.run();
            calls.forEach(CompletableFuture::join);
        });
        inTransaction(() -> {
            blocking.run();
            var _ = accounts.plain(this::alone);
        });
        blocking.run();
    }

    @Test
    void aCallThatReentersAKeptLockStillReentersTheLocksAroundIt() {
        accounts.blocking(
                "bank",
                () -> inTransaction(() -> {
                    accounts.plain(this::nothing).join();
                    accounts.blocking(
                            "account", () -> accounts.blocking("bank", () -> accounts.blocking("account", () -> {})));
                }));
    }

    @Test
    void sharedCallsRunTogetherAndAnExclusiveOneTimesOutBehindThem() {
        inTransaction(() -> {
            CompletableFuture<Void> gate = new CompletableFuture<>();
            CompletableFuture<?> first = accounts.shared(() -> gate);
            accounts.shared(this::nothing).join();
            assertInstanceOf(LockTimeoutException.class, failure(accounts.ifFree()));
            gate.complete(null);
            first.join();
            accounts.ifFree().join();
        });
    }

    @Test
    void theLockOutlastsAFailureACancelAndTheTransactionButNotTheFuture() {
        CompletableFuture<Void> gate = new CompletableFuture<>();
        caller.executeWithoutResult(status -> {
            assertThrows(ArithmeticException.class, () -> accounts.plain(() -> completedFuture(Math.floorDiv(1, 0))));
            assertTrue(isHeld());
            failure(accounts.plain(() -> CompletableFuture.failedFuture(new ArithmeticException())));
            accounts.plain(() -> gate).cancel(true);
            status.setRollbackOnly();
        });
        assertInstanceOf(LockTimeoutException.class, failure(accounts.ifFree()));
        gate.complete(null);
    }

    @Test
    void anotherThreadCannotTakeTheLockBeforeTheCommit() {
        inTransaction(() -> assertInstanceOf(
                LockTimeoutException.class,
                failure(accounts.plain(this::nothing).thenComposeAsync(done -> accounts.ifFree()))
                        .getCause()));
    }

    @Test
    void locksInOppositeOrdersTimeOutUnlessTheMethodIsOutsideTheTransaction() {
        assertEquals(2, timeoutsInOppositeOrders(accounts::named));
        assertEquals(0, timeoutsInOppositeOrders(accounts::namedOutside));
    }

    private long timeoutsInOppositeOrders(Function<String, CompletableFuture<?>> call) {
        Phaser both = new Phaser(2);
        return Stream.of(0, 1)
                .map(i -> Apps.inThread(() -> caller.execute(status -> {
                    call.apply("lock" + i).join();
                    both.arriveAndAwaitAdvance();
                    Throwable failed = failure(call.apply("lock" + (1 - i)));
                    both.arriveAndAwaitAdvance();
                    return failed;
                })))
                .toList()
                .stream()
                .filter(transaction -> transaction.join() instanceof LockTimeoutException)
                .count();
    }

    @Test
    void aReadOnlyCallerAndAMethodOutsideItsTransactionReleaseEarly() {
        inTransaction(() -> {
            accounts.outside(this::nothing).join();
            accounts.inANewTransaction(this::nothing).join();
            Apps.await("the release", () -> !isHeld());
        });
        caller.setReadOnly(true);
        inTransaction(() -> {
            accounts.joining(this::nothing).join();
            Apps.await("the release", () -> !isHeld());
        });
    }

    @Test
    void aLockThatIsLostAfterItsFutureRollsTheTransactionBack() {
        assertThrows(
                NotHolderException.class,
                () -> inTransaction(() -> {
                    LockHandle lock = (LockHandle) accounts.plain(() -> completedFuture(CurrentLock.get()))
                            .join();
                    app.getBean(Sinkron.class).locks().administration().forceRelease("account");
                    Apps.await("the holder knows", () -> !lock.isValid());
                }));
        assertFalse(isHeld());
    }
}
