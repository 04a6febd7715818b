package io.sinkron.spring;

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
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@Timeout(120)
class WithLockTest {
    private static ConfigurableApplicationContext app;
    private static Sinkron node;
    private static Accounts accounts;
    private final List<String> steps = new CopyOnWriteArrayList<>();

    interface Ledger {
        @WithLock("${ledger.lock:ledger}")
        String audit();
    }

    @EnableTransactionManagement(order = 0, proxyTargetClass = true)
    static class Accounts implements Ledger {
        @WithLock(value = "'account/' + #account", maxWait = "${wait}")
        @Transactional
        public void book(String account, Runnable work) {
            work.run();
        }

        @WithLock(value = "'account/' + #p0", maxWait = "0")
        public <T> T tryWith(String account, Callable<T> work) throws Exception {
            return work.call();
        }

        @WithLock(value = "account/7", mode = LockMode.SHARED, maxWait = "0")
        public <T> T read(Supplier<T> work) {
            return work.get();
        }

        @WithLock(value = "account/7", maxWait = "0")
        public CompletableFuture<String> later(Supplier<CompletableFuture<String>> work) {
            return work.get();
        }

        @WithLock("'#{'pay' + 'ment'}/' + #p0")
        public String nameOf(Object payment) {
            return CurrentLock.get().name();
        }

        @Override
        public String audit() {
            return CurrentLock.get().name();
        }
    }

    @BeforeAll
    static void start() {
        app = Apps.start(Accounts.class, FakeTransactions.class, "wait=60s");
        node = app.getBean(Sinkron.class);
        accounts = app.getBean(Accounts.class);
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @BeforeEach
    void noteSteps() {
        app.getBean(FakeTransactions.class).steps = step -> steps.add(step + (isHeld() ? " locked" : " unlocked"));
    }

    @AfterEach
    void nothingStaysHeld() {
        Apps.await("the lock is free", () -> !isHeld());
        assertThrows(IllegalStateException.class, CurrentLock::get);
    }

    private static boolean isHeld() {
        return Apps.isHeld(node, "account/7");
    }

    private static void lose(LockHandle lock) {
        node.locks().administration().forceRelease(lock.name());
        Apps.await("the holder knows", () -> !lock.isValid());
    }

    private static TransactionTemplate transaction() {
        return new TransactionTemplate(app.getBean(FakeTransactions.class));
    }

    @Test
    void aNameFromAnObjectWithoutATextIsRefused() {
        record Payment(Object id) {}
        for (Object nameless : List.of(new Object(), new Payment(new Object()), List.of(new Object()))) {
            String error = assertThrows(IllegalArgumentException.class, () -> accounts.nameOf(nameless))
                    .getMessage();
            assertTrue(error.contains("nameOf") && error.contains("toString()"), error);
        }
        assertEquals("payment/Payment[id=ann@cafe]", accounts.nameOf(new Payment("ann@cafe")));
        assertEquals("payment/7", accounts.nameOf(7));
    }

    @Test
    void theLockEnclosesTheTransaction() {
        accounts.book("7", () -> {});
        assertEquals(List.of("begin locked", "commit locked"), steps);
        assertFalse(isHeld());
    }

    @Test
    void theLockIsHeldUntilTheCallersTransactionEnds() {
        transaction().executeWithoutResult(status -> {
            accounts.book("7", () -> {});
            accounts.book("7", () -> {});
        });
        assertEquals(List.of("begin unlocked", "commit locked"), steps);
        assertFalse(isHeld());
    }

    @Test
    void aLostLockRollsBackEveryTransactionThatItGuards() {
        assertThrows(NotHolderException.class, () -> accounts.book("7", () -> lose(CurrentLock.get())));
        assertThrows(
                NotHolderException.class,
                () -> accounts.tryWith(
                        "7",
                        () -> transaction().execute(status -> {
                            lose(CurrentLock.get());
                            return null;
                        })));
        assertThrows(
                NotHolderException.class,
                () -> transaction().executeWithoutResult(status -> {
                    List<LockHandle> held = new ArrayList<>();
                    accounts.book("7", () -> held.add(CurrentLock.get()));
                    lose(held.get(0));
                }));
        assertEquals(
                3, steps.stream().filter(step -> step.startsWith("rollback")).count(), steps::toString);
        assertTrue(steps.stream().noneMatch(step -> step.startsWith("commit")), steps::toString);
    }

    @Test
    void aLossFailsTheCallUnlessItsWorkIsCommitted() throws Exception {
        assertThrows(
                NotHolderException.class,
                () -> accounts.tryWith("7", () -> {
                    lose(CurrentLock.get());
                    return "done";
                }));
        assertEquals("done", accounts.tryWith("7", () -> {
            transaction().executeWithoutResult(status -> {});
            lose(CurrentLock.get());
            return "done";
        }));
    }

    @Test
    void exclusiveMethodsExcludeOtherThreadsAndSharedOnesShare() {
        accounts.read(() -> Apps.inThread(() -> {
                    assertEquals("read", accounts.read(() -> "read"));
                    return assertThrows(LockTimeoutException.class, () -> accounts.tryWith("7", () -> "written"));
                })
                .join());
    }

    @Test
    void nestedMethodsHaveTheirOwnCurrentLockAndKeepTheirExceptions() throws Exception {
        String names = accounts.tryWith(
                "7",
                () -> accounts.audit() + " " + accounts.tryWith("7", () -> "again") + " "
                        + CurrentLock.get().name());
        assertEquals("ledger again account/7", names);
        assertThrows(
                IOException.class,
                () -> accounts.tryWith("7", () -> {
                    throw new IOException("checked");
                }));
    }

    @Test
    void aFutureHoldsTheLockUntilItCompletesAlsoAgainstItsOwnThread() {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> first = accounts.later(() -> {
            accounts.book("7", () -> {});
            return work;
        });
        CompletableFuture<String> second = accounts.later(() -> CompletableFuture.completedFuture("second"));
        assertInstanceOf(
                LockTimeoutException.class,
                assertThrows(CompletionException.class, second::join).getCause());

        first.cancel(true);
        assertTrue(isHeld());
        work.complete("done");
    }

    @Test
    void aFutureFailsIfItsLockWasLost() {
        CompletableFuture<String> work = new CompletableFuture<>();
        List<LockHandle> held = new ArrayList<>();
        CompletableFuture<String> result = accounts.later(() -> {
            held.add(CurrentLock.get());
            return work;
        });
        lose(held.get(0));
        work.complete("done");
        assertInstanceOf(
                NotHolderException.class,
                assertThrows(CompletionException.class, result::join).getCause());
    }

    @Test
    void springIntegrationsRegistryIsReentrantAndThrowsAfterALoss() throws Exception {
        LockRegistry<?> registry = app.getBean(LockRegistry.class);
        Lock lock = registry.obtain("account/7");
        assertTrue(lock.tryLock(60, TimeUnit.SECONDS));
        registry.executeLocked("account/7", () -> assertTrue(isHeld()));
        assertFalse(Apps.inThread(() -> registry.obtain("account/7").tryLock()).join());
        assertThrows(IllegalMonitorStateException.class, registry.obtain(UUID.randomUUID())::unlock);

        // The same owner's second handle shows when the loss is known here.
        try (LockHandle witness = node.locks().lock("account/7", Duration.ZERO)) {
            lose(witness);
        }
        assertThrows(ConcurrentModificationException.class, lock::unlock);
        registry.executeLocked("account/7", () -> assertTrue(isHeld()));
    }

    @Test
    void shedLocksProviderIsABeanAndNotReentrant() {
        LockProvider provider = app.getBean(LockProvider.class);
        LockConfiguration job = new LockConfiguration(Instant.now(), "account/7", Duration.ofHours(1), Duration.ZERO);
        SimpleLock lock = provider.lock(job).orElseThrow();
        assertEquals(Optional.empty(), provider.lock(job));
        lock.extend(Duration.ofHours(2), Duration.ZERO).orElseThrow().unlock();
        assertFalse(isHeld());
    }
}
