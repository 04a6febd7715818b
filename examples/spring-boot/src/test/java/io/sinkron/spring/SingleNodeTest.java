package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockRequest;
import io.sinkron.outbox.OutboxRelay;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.SpringProperties;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An application without a cluster. On a thread without the test framework, it counts as being in development, or in
 * production if it names a cloud platform. {@link ShopIT} starts a real jar.
 */
@Timeout(120)
class SingleNodeTest {
    private static final String DEVELOPMENT = "spring.main.cloud-platform=none";
    private static final String PRODUCTION = "spring.main.cloud-platform=heroku";
    private static final String SINGLE = "sinkron.allow-single-node=true";
    private static final String VOLATILE = "sinkron.volatile-log=true";

    @TempDir
    private Path directory;

    record Sender(QueueSender sender) {}

    record NodeUser(Sinkron node) {}

    static class Listener {
        @QueueListener("orders")
        void take(String order) {}
    }

    @ImportAutoConfiguration(OutboxAutoConfiguration.class)
    static class WithOutbox {}

    private static ConfigurableApplicationContext start(Object... parts) {
        return Apps.inThread(() -> Apps.start(parts)).join();
    }

    private static void assertRefused(List<Object> parts, String... texts) {
        Throwable failure = assertThrows(
                CompletionException.class, () -> start(parts.toArray()).close());
        String message = NestedExceptionUtils.getMostSpecificCause(failure).getMessage();
        Stream.of(texts).forEach(text -> assertTrue(message.contains(text), message));
    }

    private static List<Object> withOutbox(String url, Object... parts) {
        var database = new DriverManagerDataSource("jdbc:h2:" + url);
        return Stream.concat(
                        Stream.of(
                                database,
                                new DataSourceTransactionManager(database),
                                WithOutbox.class,
                                "sinkron.outbox.create-tables=true"),
                        Stream.of(parts))
                .toList();
    }

    @Test
    void onlyTestsAndDevelopmentNeedNoProperty() {
        Apps.start(Listener.class, "spring.main.cloud-platform=kubernetes").close();
        start(Listener.class, DEVELOPMENT).close();
        assertRefused(List.of(PRODUCTION), "\nsinkron.servers=", "\nsinkron.members=", "\n" + SINGLE);
    }

    @Test
    void queuesNeedADirectoryOrAnExplicitVolatileLog() {
        for (Object use : List.of(Sender.class, Listener.class, "sinkron.queues.orders.max-length=5")) {
            assertRefused(List.of(PRODUCTION, SINGLE, use), "sinkron.data-directory", VOLATILE);
        }
        start(PRODUCTION, SINGLE, VOLATILE, Sender.class).close();
        for (int run = 1; run <= 2; run++) {
            try (var app = start(PRODUCTION, SINGLE, "sinkron.data-directory=" + directory, Sender.class)) {
                app.getBean(QueueSender.class).send("orders", "tea");
                assertEquals(
                        run,
                        app.getBean(Sinkron.class)
                                .queue("orders", Codec.utf8())
                                .stats()
                                .ready());
            }
        }
    }

    @Test
    void locksNeedOnlyTheOnePropertyAndAnUndeclaredSendIsRefused() {
        try (var app = start(PRODUCTION, SINGLE, NodeUser.class)) {
            Sinkron node = app.getBean(Sinkron.class);
            node.locks().lock(LockRequest.exclusive("stock")).close();
            for (Runnable send : List.<Runnable>of(
                    () -> node.queue("orders", Codec.utf8()).send("tea"),
                    () -> new TransactionTemplate(new FakeTransactions())
                            .executeWithoutResult(
                                    status -> app.getBean(QueueSender.class).send("orders", "tea")))) {
                String message =
                        assertThrows(IllegalStateException.class, send::run).getMessage();
                assertTrue(message.contains("sinkron.data-directory"), message);
            }
        }
    }

    @Test
    void aNodeInMemoryRelaysADurableOutboxOnlyInATestOrOnPurpose() {
        String durable = directory.resolve("shop").toString();
        assertRefused(withOutbox(durable, DEVELOPMENT), "outbox's relay", "sinkron.data-directory", VOLATILE);
        assertRefused(withOutbox("mem:", PRODUCTION, SINGLE), "outbox's relay");
        Apps.start(withOutbox(durable).toArray()).close();
        for (List<Object> parts : List.of(
                withOutbox("mem:single;DB_CLOSE_DELAY=-1", DEVELOPMENT),
                withOutbox(durable, DEVELOPMENT, VOLATILE),
                withOutbox(durable, DEVELOPMENT, "sinkron.outbox.relay-enabled=false"),
                withOutbox(durable, PRODUCTION, SINGLE, "sinkron.data-directory=" + directory.resolve("node")))) {
            start(parts.toArray()).close();
        }
    }

    @Test
    void aTrainingRunStartsAndRelaysNothing() throws InterruptedException {
        // Spring reads the property once, at the first start. It would otherwise end this JVM.
        Apps.start().close();
        SpringProperties.setProperty("spring.context.exit", "onRefresh");
        List<Object> parts = withOutbox("mem:training;DB_CLOSE_DELAY=-1", PRODUCTION, SINGLE, Sender.class);
        try (var app = start(parts.toArray())) {
            new TransactionTemplate(app.getBean(DataSourceTransactionManager.class))
                    .executeWithoutResult(
                            status -> app.getBean(OutboxSender.class).send("orders", "tea"));
            Thread.sleep(500);
            assertEquals(0, app.getBean(OutboxRelay.class).sent());
        } finally {
            SpringProperties.setProperty("spring.context.exit", null);
        }
    }
}
