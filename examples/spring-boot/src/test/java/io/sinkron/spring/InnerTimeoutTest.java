package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.NotHolderException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.ResourceHolderSupport;
import reactor.core.publisher.Mono;

/**
 * A locked call gives up on an inner {@code REQUIRES_NEW} call, and the test chooses the order in which the transactions
 * end. {@code CoroutinesIT} has a real database.
 */
@Tag("slow")
class InnerTimeoutTest {
    private static final List<Connection> CONNECTIONS = new CopyOnWriteArrayList<>();
    private static final Manager MANAGER = new Manager();

    private static ConfigurableApplicationContext app;
    private static Sinkron node;
    private static Service service;

    private String lock;

    private static final class Connection extends ResourceHolderSupport {
        final CompletableFuture<String> asked = new CompletableFuture<>();
        final CompletableFuture<Void> answered = new CompletableFuture<>();

        Mono<Void> end(String how) {
            asked.complete(how);
            return Mono.fromFuture(answered);
        }
    }

    /** Binds its connections as {@code R2dbcTransactionManager} does. */
    private static final class Manager extends AbstractReactiveTransactionManager {
        private static final long serialVersionUID = 1L;

        volatile int poolSize;

        private static final class Handle {
            Connection connection;
        }

        @Override
        protected Object doGetTransaction(TransactionSynchronizationManager context) {
            Handle handle = new Handle();
            handle.connection = (Connection) context.getResource(this);
            return handle;
        }

        @Override
        protected boolean isExistingTransaction(Object handle) {
            return ((Handle) handle).connection != null;
        }

        @Override
        protected Mono<Void> doBegin(
                TransactionSynchronizationManager context, Object handle, TransactionDefinition definition) {
            if (CONNECTIONS.size() == poolSize) {
                return Mono.never();
            }
            Connection connection = new Connection();
            ((Handle) handle).connection = connection;
            CONNECTIONS.add(connection);
            return doResume(context, handle, connection);
        }

        @Override
        protected Mono<Object> doSuspend(TransactionSynchronizationManager context, Object handle) {
            return Mono.fromSupplier(() -> context.unbindResource(this));
        }

        @Override
        protected Mono<Void> doResume(TransactionSynchronizationManager context, Object handle, Object connection) {
            return Mono.fromRunnable(() -> context.bindResource(this, connection));
        }

        @Override
        protected Mono<Void> doCommit(TransactionSynchronizationManager context, GenericReactiveTransaction status) {
            return ((Handle) status.getTransaction()).connection.end("commit");
        }

        @Override
        protected Mono<Void> doRollback(TransactionSynchronizationManager context, GenericReactiveTransaction status) {
            return ((Handle) status.getTransaction()).connection.end("rollback");
        }

        @Override
        protected Mono<Void> doCleanupAfterCompletion(TransactionSynchronizationManager context, Object handle) {
            return doSuspend(context, handle).then();
        }
    }

    @EnableTransactionManagement
    static class Service {
        @WithLock("#p0")
        public Mono<Void> locked(String name, Mono<Void> work) {
            return work;
        }

        @Transactional
        public Mono<Void> required(Mono<Void> work) {
            return work;
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Mono<Void> requiresNew(Mono<Void> work) {
            return work;
        }
    }

    enum Layout {
        WITHIN_THE_LOCK,
        AROUND_THE_LOCK,
        INNER_OPERATOR,
        OUTER_OPERATOR,
        BOTH_OPERATORS;

        CompletableFuture<Void> call(String lock, Mono<Void> work) {
            Mono<Void> result = switch (this) {
                case WITHIN_THE_LOCK, INNER_OPERATOR -> service.locked(lock, service.required(work));
                case AROUND_THE_LOCK -> service.required(service.locked(lock, work));
                case OUTER_OPERATOR, BOTH_OPERATORS ->
                    TransactionalOperator.create(MANAGER).transactional(service.locked(lock, work));
            };
            return result.toFuture();
        }

        Mono<Void> timedOut() {
            Mono<Void> inner = this == INNER_OPERATOR || this == BOTH_OPERATORS
                    ? TransactionalOperator.create(MANAGER, new DefaultTransactionDefinition(PROPAGATION_REQUIRES_NEW))
                            .transactional(Mono.never())
                    : service.requiresNew(Mono.never());
            // Unlike a timer, this cancels the call only after it has come as far as it can.
            return Mono.firstWithSignal(inner, Mono.empty());
        }
    }

    @BeforeAll
    static void start() {
        BeanFactoryPostProcessor manager = beans -> ((BeanDefinitionRegistry) beans)
                .registerBeanDefinition("manager", new RootBeanDefinition(Manager.class, () -> MANAGER));
        app = Apps.start(Service.class, manager);
        node = app.getBean(Sinkron.class);
        service = app.getBean(Service.class);
    }

    @AfterAll
    static void stop() {
        app.close();
    }

    @BeforeEach
    void reset() {
        lock = UUID.randomUUID().toString();
        CONNECTIONS.clear();
        MANAGER.poolSize = 3;
    }

    @AfterEach
    void theLockIsReleased() {
        node.locks().lock(lock, Duration.ofSeconds(10)).close();
    }

    @ParameterizedTest
    @EnumSource
    void theOuterCommitEndsFirst(Layout layout) throws Exception {
        CompletableFuture<Void> call = layout.call(lock, layout.timedOut());
        assertHeldDuring(0, "commit");
        call.join();
    }

    @ParameterizedTest
    @EnumSource
    void theOuterRollbackEndsFirst(Layout layout) throws Exception {
        CompletableFuture<Void> call = layout.call(lock, layout.timedOut().then(Mono.error(new ArithmeticException())));
        assertHeldDuring(0, "rollback");
        assertInstanceOf(
                ArithmeticException.class,
                call.handle((none, failure) -> failure).join());
    }

    @ParameterizedTest
    @EnumSource
    void twoInnerAttemptsEndDuringACancelledOuterCommit(Layout layout) throws Exception {
        CompletableFuture<Void> call = layout.call(lock, layout.timedOut().then(layout.timedOut()));
        awaitRequest(0, "commit");
        call.cancel(false);
        assertHeldDuring(1, "rollback");
        assertHeldDuring(2, "rollback");
        assertHeldDuring(0, "commit");
    }

    /** Spring then fails without ending the outer transaction. */
    @ParameterizedTest
    @EnumSource
    void theInnerCallGetsNoConnection(Layout layout) {
        MANAGER.poolSize = 1;
        assertInstanceOf(
                IllegalStateException.class,
                layout.call(lock, layout.timedOut())
                        .handle((none, failure) -> failure)
                        .join());
        if (layout == Layout.OUTER_OPERATOR || layout == Layout.BOTH_OPERATORS) {
            Apps.await("the abandoned transaction is collected", () -> {
                System.gc();
                return !Apps.isHeld(node, lock);
            });
        }
    }

    @Test
    void aSuspendedTransactionDoesNotCommitAfterItsLockIsLost() {
        Layout layout = Layout.INNER_OPERATOR;
        CompletableFuture<LockHandle> held = new CompletableFuture<>();
        CompletableFuture<Void> lost = new CompletableFuture<>();
        CompletableFuture<Void> call = layout.call(
                lock,
                layout.timedOut()
                        .then(ReactiveCurrentLock.get())
                        .doOnNext(held::complete)
                        .then(Mono.fromFuture(lost)));
        LockHandle handle = held.join();
        node.locks().administration().forceRelease(lock);
        Apps.await("the lock is lost", () -> !handle.isValid());
        lost.complete(null);
        awaitRequest(0, "rollback").answered.complete(null);
        assertInstanceOf(
                NotHolderException.class,
                call.handle((none, failure) -> failure).join());
    }

    @Test
    void aTransactionOfAManagerThatIsNoBeanEndsWithinTheOuterOne() throws Exception {
        Layout layout = Layout.WITHIN_THE_LOCK;
        Mono<Void> inner = TransactionalOperator.create(new Manager()).transactional(service.required(Mono.empty()));
        CompletableFuture<Void> call = layout.call(lock, inner);
        assertHeldDuring(1, "commit");
        assertHeldDuring(0, "commit");
        call.join();
    }

    @ParameterizedTest
    @EnumSource
    void aFailedCommitIsReportedAfterTheRelease(Layout layout) {
        CompletableFuture<Boolean> isFree = layout.call(lock, service.requiresNew(Mono.empty()))
                .handle((none, failure) -> failure != null && !Apps.isHeld(node, lock));
        awaitRequest(1, "commit").answered.complete(null);
        Connection outer = awaitRequest(0, "commit");
        outer.answered.completeExceptionally(new TransactionSystemException("a deferred constraint"));
        assertTrue(isFree.join());
    }

    @ParameterizedTest
    @EnumSource
    void aFailedCommitIsReportedAfterTheReleaseWhileUnrelatedTransactionsRollBack(Layout layout) {
        MANAGER.poolSize = 5;
        CompletableFuture<Boolean> isFree = layout.call(lock, service.requiresNew(Mono.empty()))
                .handle((none, failure) -> failure != null && !Apps.isHeld(node, lock));
        awaitRequest(1, "commit").answered.complete(null);
        Connection outer = awaitRequest(0, "commit");
        Mono<Void> failing = Mono.error(new ArithmeticException());
        CompletableFuture<Void> unrelated = Mono.whenDelayError(
                        service.required(failing), service.required(service.requiresNew(failing)))
                .onErrorComplete()
                .toFuture();
        awaitRequest(2, "rollback");
        awaitRequest(4, "rollback");
        outer.answered.completeExceptionally(new TransactionSystemException("a deferred constraint"));
        assertTrue(isFree.join());
        CONNECTIONS.forEach(connection -> connection.answered.complete(null));
        unrelated.join();
    }

    @Test
    void aManagerMayHaveAnImmutableListOfListeners() {
        Manager manager = new Manager();
        TransactionExecutionListener own = new TransactionExecutionListener() {};
        manager.setTransactionExecutionListeners(List.of(own));
        app.getAutowireCapableBeanFactory().initializeBean(manager, "second");
        assertEquals(2, manager.getTransactionExecutionListeners().size());
        assertTrue(manager.getTransactionExecutionListeners().contains(own));
    }

    private static Connection awaitRequest(int index, String request) {
        Apps.await(
                request,
                () -> CONNECTIONS.size() > index && CONNECTIONS.get(index).asked.isDone());
        assertEquals(request, CONNECTIONS.get(index).asked.join());
        return CONNECTIONS.get(index);
    }

    private void assertHeldDuring(int index, String request) throws InterruptedException {
        Connection connection = awaitRequest(index, request);
        // A premature release needs some time to show.
        Thread.sleep(100);
        assertTrue(Apps.isHeld(node, lock));
        connection.answered.complete(null);
    }
}
