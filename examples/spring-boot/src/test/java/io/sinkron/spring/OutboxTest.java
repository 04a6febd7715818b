package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the manual's outbox for Spring Modulith, with the manual's properties and Boot's default pool, in a process. */
@Tag("slow")
@Timeout(300)
class OutboxTest {
    private static final String PAGE = "docs/outbox.md";

    /** Three times the size of the pool. */
    private static final int RUSH = 30;

    @TempDir
    private Path directory;

    private final Postgres database = Postgres.database();
    private String address;
    private Sinkron server;

    enum Story {
        IDLE,
        DOOMED,
        RUSH,
        ONE_ORDER,
        QUEUE_SENDER
    }

    @EnableAutoConfiguration(
            exclude = {HibernateJpaAutoConfiguration.class, DataJpaRepositoriesAutoConfiguration.class})
    public static class Shop {
        private static final Story STORY = Story.valueOf(System.getProperty("story"));
        private static final CountDownLatch RUSH_IS_OVER = new CountDownLatch(STORY == Story.RUSH ? RUSH : 0);

        /** Holds up a thread after its send, and before the registry hears of that. */
        @Bean
        ObservationHandler<Observation.Context> afterSend() {
            return new ObservationHandler<>() {
                @Override
                public boolean supportsContext(Observation.Context context) {
                    return "sinkron.queue.send".equals(context.getName());
                }

                @Override
                public void onStop(Observation.Context context) {
                    if (STORY == Story.DOOMED) {
                        hang("sent");
                    }
                    Apps.await("the rush is over", () -> RUSH_IS_OVER.getCount() == 0);
                }
            };
        }

        private static void hang(String words) {
            System.out.println(words);
            new CompletableFuture<>().join();
        }

        private static void place(ConfigurableApplicationContext app, String id, Runnable afterCommit) {
            app.getBean(TransactionTemplate.class).executeWithoutResult(status -> {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        afterCommit.run();
                    }
                });
                app.publishEvent(placed(id));
            });
        }

        private static Object placed(String id) {
            try {
                return BeanUtils.instantiateClass(
                        Class.forName("docs.Outbox$Placed").getDeclaredConstructor(String.class), id);
            } catch (ReflectiveOperationException e) {
                throw new LinkageError(e.getMessage(), e);
            }
        }

        public static void main(String[] arguments) throws Exception {
            var app = SpringApplication.run(new Class<?>[] {Shop.class, Class.forName("docs.Outbox")}, arguments);
            TransactionTemplate transaction = app.getBean(TransactionTemplate.class);
            switch (STORY) {
                case IDLE -> {}
                case DOOMED -> {
                    transaction.executeWithoutResult(status -> {
                        app.publishEvent(placed("declined"));
                        status.setRollbackOnly();
                    });
                    new Thread(() -> place(app, "sent", () -> {})).start();
                    place(app, "unsent", () -> hang("committed"));
                }
                case RUSH ->
                    IntStream.range(0, RUSH)
                            .forEach(order -> new Thread(() -> {
                                        place(app, "order " + order, () -> {});
                                        RUSH_IS_OVER.countDown();
                                    })
                                    .start());
                case ONE_ORDER -> place(app, "order 7", () -> {});
                case QUEUE_SENDER ->
                    transaction.executeWithoutResult(
                            status -> app.getBean(QueueSender.class).send("placed", "order 7"));
            }
            RUSH_IS_OVER.await();
            hang("running");
        }
    }

    @BeforeEach
    void start() throws IOException {
        Manual.compile(Manual.block(PAGE, "class Outbox"), directory);
        address = "127.0.0.1:" + FreePorts.next();
        server = Sinkron.builder()
                .node("n1")
                .members("n1=" + address)
                .transport(NettyTransport.create())
                .volatileLog()
                .start();
        server.awaitReady(Apps.PATIENCE);
    }

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Test
    void eachCommittedEventIsSentOnceAlthoughTheProcessIsKilled() throws Exception {
        try (Child killed = shop(Story.DOOMED)) {
            killed.await("committed");
            killed.await("sent");
        }
        assertEquals(1, queue().stats().ready());
        ageEvents();
        try (Child restarted = shop(Story.IDLE)) {
            restarted.await("running");
            awaitEmptyRegistry(restarted);
        }
        assertEquals(List.of("{\"orderId\":\"sent\"}", "{\"orderId\":\"unsent\"}"), received());
    }

    @Test
    void ordersAreTakenWhileNoSendReturns() throws Exception {
        try (Child shop = shop(Story.RUSH)) {
            Apps.await("all orders are taken", () -> !shop.said("running").isEmpty());
            awaitEmptyRegistry(shop);
        }
        assertEquals(RUSH, received().size());
    }

    @Test
    void anEventThatAFullQueueHasRefusedIsSentWithoutARestart() throws Exception {
        queue().reconfigure(settings -> settings.maxLength(1));
        String backlog = queue().send("backlog");
        try (Child shop = shop(Story.ONE_ORDER)) {
            awaitLog(shop, "QueueFullException");
            queue().cancel(backlog);
            ageEvents();
            awaitEmptyRegistry(shop);
        }
        Delivery<String> sent = queue().receive(1, Duration.ZERO).get(0);
        assertEquals("placed/order 7", sent.headers().get("idempotency-key"));
    }

    @Test
    void aQueueSenderRetriesAMessageThatAFullQueueHasRefused() throws Exception {
        queue().reconfigure(settings -> settings.maxLength(1));
        queue().send("backlog");
        try (Child shop = shop(Story.QUEUE_SENDER)) {
            awaitLog(shop, "is retried");
            queue().reconfigure(settings -> settings.maxLength(2));
            Apps.await("the message is stored", () -> queue().stats().ready() == 2);
        }
        assertEquals(List.of("backlog", "order 7"), received());
    }

    private Child shop(Story story) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "-cp",
                directory + File.pathSeparator + System.getProperty("java.class.path"),
                "-D" + NoDatabase.WANTED + "=true",
                "-Dstory=" + story,
                Shop.class.getName(),
                "--spring.datasource.url=" + database.url(),
                "--sinkron.outbox.enabled=false",
                "--logging.level.io.sinkron.spring=warn",
                "--sinkron.servers=" + address));
        Manual.block(PAGE, "spring.modulith").lines().forEach(line -> arguments.add("--" + line));
        return Child.java(arguments.toArray(String[]::new));
    }

    /** Spares the test the wait until an event is old enough for a retry. */
    private void ageEvents() {
        database.execute("UPDATE event_publication SET publication_date = publication_date - interval '10 seconds'");
    }

    private static void awaitLog(Child shop, String text) {
        Apps.await("the log says " + text, () -> shop.toString().contains(text));
    }

    private void awaitEmptyRegistry(Child shop) throws InterruptedException {
        long end = System.nanoTime() + Apps.PATIENCE.toNanos();
        while (database.number("SELECT count(*) FROM event_publication") > 0) {
            assertTrue(System.nanoTime() - end < 0, () -> "events are left in the registry:\n" + shop);
            Thread.sleep(100);
        }
    }

    private MessageQueue<String> queue() {
        return server.queue("placed", Codec.utf8());
    }

    private List<String> received() {
        return queue().receive(100, Duration.ZERO).stream().map(Delivery::value).toList();
    }
}
