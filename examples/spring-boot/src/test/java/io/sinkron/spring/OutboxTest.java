package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Manual;
import io.sinkron.Sinkron;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.netty.NettyTransport;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the manual's outbox, with the manual's properties, in a process that is killed. */
@Tag("slow")
@Timeout(300)
class OutboxTest {
    @EnableAutoConfiguration(
            excludeName = {
                "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
                "org.springframework.boot.autoconfigure.integration.IntegrationAutoConfiguration"
            })
    public static class Shop {
        private static final String DOOMED = "doomed";

        @Bean
        DataSource database() {
            return new DriverManagerDataSource(System.getProperty("url"));
        }

        /** Stops a thread after its send, and before the registry hears of that. */
        @Bean
        ObservationHandler<Observation.Context> afterSend() {
            return new ObservationHandler<>() {
                @Override
                public boolean supportsContext(Observation.Context context) {
                    return context.getName().equals("sinkron.queue.send") && Boolean.getBoolean(DOOMED);
                }

                @Override
                public void onStop(Observation.Context context) {
                    hang("sent");
                }
            };
        }

        private static void hang(String words) {
            System.out.println(words);
            new CompletableFuture<>().join();
        }

        private static void place(ConfigurableApplicationContext app, Object event, Runnable afterCommit) {
            app.getBean(TransactionTemplate.class).executeWithoutResult(status -> {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        afterCommit.run();
                    }
                });
                app.publishEvent(event);
            });
        }

        private static Object placed(String id) throws ReflectiveOperationException {
            return BeanUtils.instantiateClass(
                    Class.forName("docs.Outbox$Placed").getDeclaredConstructor(String.class), id);
        }

        public static void main(String[] arguments) throws Exception {
            var app = SpringApplication.run(new Class<?>[] {Shop.class, Class.forName("docs.Outbox")}, arguments);
            if (Boolean.getBoolean(DOOMED)) {
                Object declined = placed("declined");
                app.getBean(TransactionTemplate.class).executeWithoutResult(status -> {
                    app.publishEvent(declined);
                    status.setRollbackOnly();
                });
                Object sent = placed("sent");
                new Thread(() -> place(app, sent, () -> {})).start();
                place(app, placed("unsent"), () -> hang("committed"));
            }
            System.out.println("completed "
                    + app.getBean(JdbcTemplate.class)
                            .queryForObject("select count(completion_date) from event_publication", Long.class));
            app.close();
        }
    }

    private static Child shop(Path directory, String servers, boolean isDoomed) throws Exception {
        List<String> arguments = new ArrayList<>(List.of(
                "-cp",
                directory + File.pathSeparator + System.getProperty("java.class.path"),
                "-D" + NoDatabase.WANTED + "=true",
                "-D" + Shop.DOOMED + "=" + isDoomed,
                "-Durl=jdbc:h2:" + directory.resolve("shop") + ";WRITE_DELAY=0;DB_CLOSE_DELAY=-1",
                Shop.class.getName(),
                "--sinkron.servers=" + servers));
        Manual.block("docs/spring.md", "spring.modulith").lines().forEach(line -> arguments.add("--" + line));
        return Child.java(arguments.toArray(String[]::new));
    }

    @Test
    void eachCommittedEventIsSentOnceAlthoughTheProcessIsKilled(@TempDir Path directory) throws Exception {
        Manual.compile(Manual.block("docs/spring.md", "class Outbox"), directory);
        String address = "127.0.0.1:" + FreePorts.next();
        try (Sinkron server = Sinkron.builder()
                .node("n1")
                .members("n1=" + address)
                .transport(NettyTransport.create())
                .volatileLog()
                .start()) {
            MessageQueue<String> queue = server.queue("placed", Codec.utf8());
            try (Child killed = shop(directory, address, true)) {
                killed.await("committed");
                killed.await("sent");
            }
            assertEquals(1, queue.stats().ready());
            try (Child restarted = shop(directory, address, false)) {
                assertEquals("2", restarted.await("completed"));
            }
            assertEquals(
                    List.of("{\"orderId\":\"sent\"}", "{\"orderId\":\"unsent\"}"),
                    queue.receive(10, Duration.ZERO).stream()
                            .map(Delivery::value)
                            .toList());
        }
    }
}
