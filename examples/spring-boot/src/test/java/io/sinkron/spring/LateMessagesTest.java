package io.sinkron.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.FullBudget;
import io.sinkron.NodeId;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.inmemory.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Committed messages that the cluster doesn't take at once, and the transactions that come after them. */
@Tag("slow")
@Timeout(120)
class LateMessagesTest {
    private final TestCluster cluster = TestCluster.start(1);
    private final Sinkron client = cluster.addClient("shop");
    private final ConfigurableApplicationContext app = Apps.start(client);
    private QueueSender sender = app.getBean(QueueSender.class);
    private final MessageQueue<String> orders = cluster.node("n1").queue("orders", Codec.utf8());
    private final Logs logs = new Logs();

    @AfterEach
    void stop() {
        app.close();
        logs.close();
        cluster.close();
    }

    private static void inTransaction(Runnable work) {
        new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> work.run());
    }

    private void commit(Object value) {
        inTransaction(() -> sender.send("orders", value));
    }

    private static CompletableFuture<?> inThread(Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task).start());
    }

    /** Replaces the sender with one that gives up sooner. */
    private void usePatience(Duration patience) {
        var admission =
                new SendAdmission(client, app.getBean(SinkronProperties.class), app.getBean(VolatileQueues.class));
        sender = new TransactionalSender(client, app.getBean(Codecs.class), admission, app, patience);
    }

    private void fillQueue() {
        orders.configure(QueueSettings.defaults().maxLength(1));
        commit("first");
    }

    private void awaitRetry() {
        Apps.await(
                "the message is retried", () -> !logs.with("WARN", "is retried").isEmpty());
    }

    private static List<String> valuesOf(UnsentMessagesException failure) {
        return failure.unsent().stream()
                .map(each ->
                        each.queue() + " " + new String(each.message().value().array(), UTF_8))
                .toList();
    }

    private void assertRefused(String reason) {
        String message = assertThrows(UnavailableException.class, () -> commit("refused"))
                .getMessage();
        assertTrue(message.contains("'orders'") && message.contains(reason), message);
    }

    private void cutOff() {
        cluster.isolate("shop");
        Apps.await("the queues are away", () -> !client.cluster().isReady(ServiceKind.QUEUES));
    }

    private void assertStored(List<String> values) {
        assertEquals(
                values,
                orders.receive(100, Duration.ZERO).stream().map(Delivery::value).toList());
    }

    /** Spring reports an unknown outcome for a transaction that joins one which has already completed. */
    @Test
    void aMessageFromAfterTheCompletionIsNotReportedAsUnsent() {
        var transaction =
                new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        transaction.executeWithoutResult(_ ->
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCompletion(int status) {
                        transaction.executeWithoutResult(_ -> sender.send("orders", "late"));
                    }
                }));
        assertStored(List.of("late"));
        assertEquals(List.of(), logs.with("ERROR", "are not sent"));
    }

    @Test
    void aMessageOutlastsAnOverloadAndAnInterrupt() {
        commit("placed");
        CompletableFuture<Boolean> full = new CompletableFuture<>();
        CompletableFuture<?> committed = inThread(() -> {
            full.join();
            Thread.currentThread().interrupt();
            commit("paid");
            assertTrue(Thread.interrupted());
        });
        FullBudget.during(client, () -> {
            long before = client.metrics().overloaded();
            full.complete(true);
            Apps.await("the send is repeated", () -> client.metrics().overloaded() >= before + 3);
        });
        committed.join();
        assertStored(List.of("placed", "paid"));
    }

    @Test
    void committedMessagesOutlastAnOutageInOrderAndLaterTransactionsRollBack() {
        List<String> values = IntStream.range(0, 50).mapToObj(i -> "m" + i).toList();
        orders.configure(QueueSettings.defaults());
        CompletableFuture<?> committed = inThread(() -> inTransaction(() -> {
            values.forEach(value -> sender.send("orders", value));
            cutOff();
        }));
        Apps.await("the queues are away", () -> !client.cluster().isReady(ServiceKind.QUEUES));
        // The sender reuses its last answer about the readiness for 20 ms.
        LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
        IntStream.range(0, 100).forEach(i -> assertRefused("not ready"));
        assertFalse(committed.isDone());
        cluster.heal();
        committed.join();
        assertStored(values);
    }

    @Test
    void aFullQueueFailsTheCallerWithItsMessagesAndRefusesTheNextTransactions() {
        usePatience(Duration.ofSeconds(7));
        fillQueue();
        var failure = assertThrows(
                UnsentMessagesException.class,
                () -> inTransaction(() -> {
                    sender.send("orders", "second");
                    sender.send("mails", "another queue is not affected");
                    sender.send("orders", "third");
                }));
        assertEquals(List.of("orders second", "orders third"), valuesOf(failure));
        assertInstanceOf(QueueFullException.class, failure.getCause());
        assertEquals(1, logs.with("ERROR", "has committed", "'orders'").size(), logs::toString);
        assertEquals(1, client.queue("mails", Codec.utf8()).stats().ready());
        assertRefused("has not accepted the earlier messages");
        LockSupport.parkNanos(Duration.ofMillis(1_500).toNanos());
        assertRefused("has not accepted the earlier messages");

        orders.configure(QueueSettings.defaults());
        inTransaction(() -> failure.unsent().forEach(each -> sender.send(each.queue(), each.message())));
        assertStored(List.of("first", "second", "third"));
    }

    @Test
    void theCallerWaitsForAsLongAsItsSendsMakeProgress() throws InterruptedException {
        usePatience(Duration.ofSeconds(4));
        orders.configure(QueueSettings.defaults().maxLength(1));
        CompletableFuture<?> committed =
                inThread(() -> inTransaction(() -> IntStream.range(0, 7).forEach(i -> sender.send("orders", "m" + i))));
        for (int i = 0; i < 7; i++) {
            Delivery<String> next = orders.receive(1, Duration.ofSeconds(30)).get(0);
            assertEquals("m" + i, next.value());
            Thread.sleep(700);
            next.ack();
        }
        committed.join();
    }

    @EnableScheduling
    static class Workers {
        static volatile Runnable work;

        @QueueListener("tasks")
        public void listen(String task) {
            work.run();
        }

        @RunOnce("nightly")
        @Scheduled(cron = "0 0 0 * * *")
        public void job() {
            work.run();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aListenerAndAJobKeepSendingUntilTheApplicationStops(boolean isListener) {
        usePatience(Duration.ofMillis(1));
        orders.configure(QueueSettings.defaults().maxLength(1));
        orders.send("first");
        Workers.work =
                () -> inTransaction(() -> List.of("second", "third").forEach(value -> sender.send("orders", value)));
        try (var workers = Apps.start(client, Workers.class)) {
            CompletableFuture<?> started = startWork(isListener, workers);
            awaitRetry();
            orders.configure(QueueSettings.defaults().maxLength(2));
            Apps.await("the second is stored", () -> orders.stats().ready() == 2);
            assertEquals(List.of(), logs.with("ERROR", "has committed"));
            assertTrue(isListener ? client.queue("tasks", Codec.utf8()).stats().inFlight() == 1 : !started.isDone());
            app.close();
            Apps.await(
                    "the loss is reported",
                    () -> !logs.with("ERROR", "has committed").isEmpty());
            if (!isListener) {
                Throwable failure =
                        assertThrows(CompletionException.class, started::join).getCause();
                assertEquals(List.of("orders third"), valuesOf((UnsentMessagesException) failure));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aListenerAndAJobWaitForRoomWithoutTheirTransactionAndKeepTheOrder(boolean isListener) throws Exception {
        usePatience(Duration.ofMillis(300));
        orders.configure(QueueSettings.defaults().maxLength(1));
        orders.send("first");
        Semaphore returned = new Semaphore(0);
        Workers.work = () -> {
            commit("second");
            returned.release();
            Apps.await("it is sent while the method runs", () -> orders.stats().ready() >= 2);
            commit("third");
            commit("fourth");
            returned.release();
            sender.send("orders", "fifth");
        };
        try (var workers = Apps.start(client, Workers.class)) {
            CompletableFuture<?> started = startWork(isListener, workers);
            try {
                assertTrue(returned.tryAcquire(20, TimeUnit.SECONDS));
                orders.configure(QueueSettings.defaults().maxLength(2));
                assertTrue(returned.tryAcquire(20, TimeUnit.SECONDS));
            } finally {
                orders.configure(QueueSettings.defaults());
            }
            Apps.await("all are stored", () -> orders.stats().ready() == 5);
            assertStored(List.of("first", "second", "third", "fourth", "fifth"));
            started.join();
        }
    }

    @EnableScheduling
    static class ReactiveWorkers {
        @QueueListener("tasks")
        public Mono<Void> listen(String task) {
            return job();
        }

        @RunOnce("nightly")
        @Scheduled(cron = "0 0 0 * * *")
        public Mono<Void> job() {
            return Mono.<Void>fromRunnable(Workers.work).subscribeOn(Schedulers.boundedElastic());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aListenerAndAJobSendWhatTheirOtherThreadHasGivenUp(boolean isListener) {
        usePatience(Duration.ofMillis(300));
        orders.configure(QueueSettings.defaults().maxLength(1));
        orders.send("first");
        AtomicBoolean isDone = new AtomicBoolean();
        Workers.work = () -> {
            if (!isDone.getAndSet(true)) {
                inTransaction(() -> List.of("second", "third").forEach(value -> sender.send("orders", value)));
            }
        };
        try (var workers = Apps.start(client, ReactiveWorkers.class)) {
            if (isListener) {
                sender.send("tasks", "task");
            } else {
                workers.getBean(ReactiveWorkers.class).job().onErrorComplete().subscribe();
            }
            Apps.await(
                    "the other thread has given up",
                    () -> !logs.with("ERROR", "has committed").isEmpty());
            orders.configure(QueueSettings.defaults());
            Apps.await("all are stored", () -> orders.stats().ready() == 3);
        }
        assertStored(List.of("first", "second", "third"));
        assertEquals(
                1,
                logs.with("WARN", "2 unsent messages, the first for the queue 'orders'")
                        .size());
    }

    /** Commits twice in parallel, so that its failure carries only one of the two exceptions. */
    static class ParallelWorkers {
        static volatile Consumer<String> work;

        @QueueListener("reactive")
        public Mono<Void> merge(String task) {
            return Flux.just("second", "third")
                    .flatMap(value ->
                            Mono.fromRunnable(() -> work.accept(value)).subscribeOn(Schedulers.boundedElastic()))
                    .then();
        }

        @QueueListener("blocking")
        public void join(String task) {
            CompletableFuture.allOf(inThread(() -> work.accept("second")), inThread(() -> work.accept("third")))
                    .join();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"reactive", "blocking"})
    void aListenerLosesNoMessageOfItsParallelTransactions(String queue) {
        usePatience(Duration.ofMillis(300));
        fillQueue();
        Set<String> done = ConcurrentHashMap.newKeySet();
        Phaser both = new Phaser(2);
        ParallelWorkers.work = value -> {
            if (done.add(value)) {
                inTransaction(() -> {
                    sender.send("orders", value);
                    both.arriveAndAwaitAdvance();
                });
            }
        };
        try (var _ = Apps.start(client, ParallelWorkers.class)) {
            sender.send(queue, "task");
            Apps.await(
                    "both threads have given up",
                    () -> logs.with("ERROR", "has committed").size() == 2);
            orders.configure(QueueSettings.defaults());
            Apps.await("all are stored", () -> orders.stats().ready() == 3);
        }
        assertEquals(
                List.of("first", "second", "third"),
                orders.receive(100, Duration.ZERO).stream()
                        .map(Delivery::value)
                        .sorted()
                        .toList());
    }

    @Test
    void aFailedJobLeavesTheMessagesAloneThatACallerHasAskedFor() {
        usePatience(Duration.ofMillis(300));
        fillQueue();
        Workers.work = () -> {
            inThread(() -> {
                        assertEquals(
                                1,
                                assertThrows(UnsentMessagesException.class, () -> commit("kept"))
                                        .unsent()
                                        .size());
                        assertThrows(UnsentMessagesException.class, () -> commit("dropped"));
                    })
                    .join();
            orders.configure(QueueSettings.defaults());
            throw new IllegalStateException("the job's own failure");
        };
        try (var workers = Apps.start(client, Workers.class)) {
            assertThrows(CompletionException.class, startWork(false, workers)::join);
            Apps.await("a message is taken over", () -> orders.stats().ready() > 1);
        }
        assertStored(List.of("first", "dropped"));
    }

    /** Runs a job whose first transaction leaves a message for the full queue. */
    private CompletableFuture<?> startLateJob(
            ConfigurableApplicationContext workers, Duration patience, Runnable rest) {
        usePatience(patience);
        fillQueue();
        Workers.work = () -> {
            commit("second");
            rest.run();
        };
        return startWork(false, workers);
    }

    @Test
    void aLateMessageHoldsUpOnlyItsOwnQueueAndADirectSendToItEndsByItsDeadline() throws Exception {
        CompletableFuture<Throwable> refusal = new CompletableFuture<>();
        try (var workers = Apps.start(client, Workers.class)) {
            CompletableFuture<?> job = startLateJob(workers, Duration.ofSeconds(1), () -> {
                inTransaction(() -> sender.send("mails", "committed"));
                sender.send("mails", "direct");
                refusal.complete(assertThrows(UnavailableException.class, () -> sender.send("orders", "refused")));
            });
            try {
                assertTrue(refusal.get(20, TimeUnit.SECONDS).getMessage().contains("'orders'"));
                assertEquals(
                        List.of("committed", "direct"),
                        client.queue("mails", Codec.utf8()).receive(10, Duration.ZERO).stream()
                                .map(Delivery::value)
                                .toList());
            } finally {
                orders.configure(QueueSettings.defaults());
            }
            job.join();
            assertStored(List.of("first", "second"));
        }
    }

    @Test
    void theShutdownWaitsForAllLateTransactionsOfAJob() throws Exception {
        CountDownLatch committed = new CountDownLatch(1);
        try (var workers = Apps.start(client, Workers.class)) {
            CompletableFuture<?> job = startLateJob(workers, Duration.ofSeconds(4), () -> {
                commit("third");
                committed.countDown();
            });
            committed.await();
            CompletableFuture<?> stopped = inThread(((TransactionalSender) sender)::destroy);
            try {
                assertThrows(TimeoutException.class, () -> stopped.get(500, TimeUnit.MILLISECONDS));
                orders.configure(QueueSettings.defaults().maxLength(2));
                Apps.await("the second is stored", () -> orders.stats().ready() == 2);
                assertThrows(TimeoutException.class, () -> stopped.get(1, TimeUnit.SECONDS));
            } finally {
                orders.configure(QueueSettings.defaults());
            }
            stopped.join();
            assertStored(List.of("first", "second", "third"));
            job.join();
        }
    }

    @Test
    void aLateMessageStaysInItsJobsTraceAndOffTheSharedThreads() {
        List<String> sends = new CopyOnWriteArrayList<>();
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(context -> {
            if (context.getName().equals("sinkron.queue.send")) {
                ObservationView parent = context.getParentObservation();
                sends.add(Thread.currentThread().getName() + " in "
                        + (parent == null ? "no trace" : parent.getContextView().getName()));
            }
            return true;
        });
        try (var workers = Apps.start(client, Workers.class, registry)) {
            startLateJob(workers, Duration.ofSeconds(1), () -> orders.configure(QueueSettings.defaults()))
                    .join();
        }
        assertEquals("sinkron-late-messages in sinkron.job", sends.getLast());
    }

    @Test
    void aJobsOwnFailureIsNotHiddenByItsUnsentMessages() {
        try (var workers = Apps.start(client, Workers.class)) {
            CompletableFuture<?> job = startLateJob(workers, Duration.ofSeconds(1), () -> {
                app.close();
                throw new ArithmeticException();
            });
            Throwable failure =
                    assertThrows(CompletionException.class, job::join).getCause();
            assertInstanceOf(ArithmeticException.class, failure);
            assertEquals(List.of("orders second"), valuesOf((UnsentMessagesException) failure.getSuppressed()[0]));
        }
    }

    private CompletableFuture<?> startWork(boolean isListener, ConfigurableApplicationContext workers) {
        return inThread(isListener ? () -> sender.send("tasks", "task") : workers.getBean(Workers.class)::job);
    }

    @Test
    void aMessageThatExceedsItsQueuesBoundIsRefusedBeforeTheCommit() {
        String large = "x".repeat(2_000);
        orders.configure(QueueSettings.defaults().maxBytes(2_000));
        assertFalse(assertThrows(QueueFullException.class, () -> commit(large)).isRetryable());
        commit("small");
        orders.configure(QueueSettings.defaults());
        commit(large);
        try (var limited = Apps.start(client, "sinkron.max-command-size=1KB")) {
            assertThrows(
                    BadRequestException.class,
                    () -> inTransaction(() -> limited.getBean(QueueSender.class).send("orders", large)));
        }
        assertStored(List.of("small", large));
    }

    @Test
    void aMessageWhoseAnswerIsLostIsStoredOnce() {
        commit("placed");
        CompletableFuture<?> committed = inThread(() -> inTransaction(() -> {
            sender.send("orders", "paid");
            cluster.network().cut(NodeId.of("n1"), NodeId.of("shop"));
        }));
        Apps.await("the client has noticed", () -> !client.cluster().isReady(ServiceKind.QUEUES));
        cluster.heal();
        committed.join();
        assertStored(List.of("placed", "paid"));
    }

    @Test
    void aMessageThatCanNeverBeStoredIsReportedAndNotRetried() {
        var admission =
                new SendAdmission(client, app.getBean(SinkronProperties.class), app.getBean(VolatileQueues.class));
        CommittedSends sends = new CommittedSends(admission);
        MessageQueue<Bytes> queue = client.queue("orders", Codec.sharedBytes());
        sends.add(queue, Message.of(Bytes.wrap(new byte[9 << 20])));
        sends.add(queue, Message.of(Bytes.utf8("small")));
        sends.run(Apps.PATIENCE, () -> true);
        assertEquals(1, sends.giveUp().unsent().size());
        assertEquals(List.of(), logs.with("is retried"));
        assertStored(List.of("small"));
    }

    @Test
    void aMembersCrashRefusesNoSend() {
        try (TestCluster three = TestCluster.start(3);
                var shop = Apps.start(three.addClient("till"))) {
            String crashing = three.memberOf("till");
            Sinkron other = three.node(crashing.equals("n1") ? "n2" : "n1");
            for (int i = 0; i < 60; i++) {
                if (i == 20) {
                    three.kill(crashing);
                }
                String queue = "q" + i % 10;
                inTransaction(() -> shop.getBean(QueueSender.class).send(queue, "order"));
            }
            for (int i = 0; i < 10; i++) {
                MessageQueue<String> queue = other.queue("q" + i, Codec.utf8());
                Apps.await("all are stored once", () -> queue.stats().ready() == 6);
            }
        }
    }

    @Test
    void theShutdownWaitsForACallerThatIsSending() {
        fillQueue();
        CompletableFuture<?> committed = inThread(() -> commit("second"));
        awaitRetry();
        CompletableFuture<?> closed = inThread(app::close);
        assertThrows(TimeoutException.class, () -> closed.get(1, TimeUnit.SECONDS));
        orders.configure(QueueSettings.defaults());
        closed.join();
        committed.join();
        assertStored(List.of("first", "second"));
    }

    @Test
    void anOutageOrAStoppedNodeFailsTheCallerWithAllItsMessages() {
        usePatience(Duration.ofMillis(500));
        for (Runnable end : List.<Runnable>of(this::cutOff, client::halt)) {
            cluster.heal();
            client.awaitReady(Apps.PATIENCE);
            var failure = assertThrows(
                    UnsentMessagesException.class,
                    () -> inTransaction(() -> {
                        List.of("placed", "paid").forEach(value -> sender.send("orders", value));
                        end.run();
                    }));
            assertEquals(List.of("orders placed", "orders paid"), valuesOf(failure));
        }
    }
}
