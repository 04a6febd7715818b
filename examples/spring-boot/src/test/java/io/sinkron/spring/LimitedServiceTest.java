package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Sinkron;
import io.sinkron.TestAuthority;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.TlsOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** A Spring service whose certificate limits it to its own names, at a real member with TLS. */
@Tag("slow")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LimitedServiceTest {
    private static final String SHARED_LOCK = "stock/" + "x".repeat(200);
    private static final AtomicInteger JOBS = new AtomicInteger();
    private static final AtomicInteger HANDLED = new AtomicInteger();

    private static TestAuthority.Issued billing;
    private static String address;
    private static Sinkron member;

    @EnableCaching
    @EnableScheduling
    static class Billing {
        @Cacheable(cacheNames = "prices", key = "#p0", sync = true)
        public String price(String id, Supplier<String> source) {
            return source.get();
        }

        @CacheEvict("prices")
        public void evict(String id) {}

        @WithLock("billing:account")
        public boolean charge() {
            return CurrentLock.get().isValid();
        }

        @Scheduled(fixedRate = 500)
        @RunOnce(value = "renew", untilDone = true)
        public void renew() {
            JOBS.incrementAndGet();
        }

        @QueueListener("${inbox:billing:invoices}")
        public void invoice(String text) {
            HANDLED.incrementAndGet();
        }
    }

    static class Reactive {
        @WithLock(value = "#p0", maxWait = "60s")
        public Mono<String> locked(String name, Mono<String> work) {
            return work;
        }
    }

    record Work(Runnable step) {}

    static class Daily {
        private final Work work;

        Daily(Work work) {
            this.work = work;
        }

        @Scheduled(cron = "${at}", zone = "UTC")
        @RunOnce(value = "daily", untilDone = true)
        public void run() {
            work.step().run();
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority(directory);
        billing = authority.issue("billing", "service/billing", "send/orders", "use/" + SHARED_LOCK);
        TestAuthority.Issued files = authority.issue("member", "member");
        address = freeAddress();
        member = Sinkron.builder()
                .node("n1")
                .members("n1=" + address)
                .transport(NettyTransport.create(new TlsOptions(files.certificate(), files.key(), files.authority())))
                .volatileLog()
                .start();
        member.awaitReady(Apps.PATIENCE);
    }

    @AfterAll
    static void stop() {
        member.halt();
    }

    private static String freeAddress() throws IOException {
        return "127.0.0.1:" + FreePorts.next();
    }

    private static List<Object> parts(Object... more) {
        Stream<Object> usual = Stream.of(
                Billing.class,
                "sinkron.servers=" + address,
                "sinkron.namespace=billing",
                "sinkron.tls.certificate=" + billing.certificate(),
                "sinkron.tls.key=" + billing.key(),
                "sinkron.tls.authority=" + billing.authority());
        return Stream.concat(usual, Stream.of(more)).toList();
    }

    /** Sets a property whose name has a colon, which {@link Apps#start} would take for the end of the name. */
    private static BeanFactoryPostProcessor deadLetters(String queue, String target) {
        Map<String, Object> property = Map.of("sinkron.queues." + queue + ".dead-letter-queue", target);
        return beans -> beans.getBean(ConfigurableEnvironment.class)
                .getPropertySources()
                .addFirst(new MapPropertySource("queue", property));
    }

    @Test
    void settingsKeepADeadLetterQueueThatAnotherServiceHasNamed() {
        MessageQueue<String> refunds = member.queue("billing:refunds", Codec.utf8());
        refunds.reconfigure(settings -> settings.deadLetterQueue("support:failed"));
        BeanFactoryPostProcessor setting = beans -> beans.getBean(ConfigurableEnvironment.class)
                .getPropertySources()
                .addFirst(new MapPropertySource("queue", Map.of("sinkron.queues.billing:refunds.max-deliveries", 3)));
        try (ConfigurableApplicationContext app = Apps.start(parts(setting).toArray())) {
            QueueSettings expected = QueueSettings.defaults().maxDeliveries(3).deadLetterQueue("support:failed");
            assertEquals(expected, refunds.stats().settings());

            Sinkron limited = app.getBean(Sinkron.class);
            Map.of("billing:refunds", "support:other", "billing:new", "support:failed")
                    .forEach((queue, target) -> {
                        BadRequestException refused = assertThrows(
                                BadRequestException.class,
                                () -> limited.queue(queue, Codec.utf8()).configure(expected.deadLetterQueue(target)));
                        assertTrue(refused.getMessage().contains("send/support"), refused.getMessage());
                    });
            assertEquals(expected, refunds.stats().settings());
        }
    }

    @Test
    void theStartersFeaturesNeedNoFurtherRight() {
        Object[] parts =
                parts(deadLetters("billing:invoices", "billing:failed")).toArray();
        try (ConfigurableApplicationContext one = Apps.start(parts);
                ConfigurableApplicationContext two = Apps.start(parts)) {
            Billing first = one.getBean(Billing.class);
            Billing second = two.getBean(Billing.class);
            Supplier<String> locksOfLoads = () -> "locks: "
                    + member.locks()
                            .administration()
                            .locks("spring-cache/", "", 10)
                            .locks()
                            .size();
            assertEquals("locks: 1", first.price("1", locksOfLoads));
            assertEquals("locks: 1", second.price("1", () -> "loaded again"));
            first.evict("1");
            assertEquals("new", second.price("1", () -> "new"));
            assertTrue(first.charge());

            QueueSender sender = one.getBean(QueueSender.class);
            new TransactionTemplate(new FakeTransactions()).executeWithoutResult(status -> {
                sender.send("billing:invoices", "invoice");
                sender.send("orders", "order");
                assertThrows(BadRequestException.class, () -> sender.send("shop:orders", "order"));
            });
            assertEquals(1, member.queues().status("orders").stats().ready());
            Apps.await("the listener and the job have run", () -> HANDLED.get() == 1 && JOBS.get() >= 2);
        }
    }

    @Test
    void nestedReactiveCallsNeedOnlyTheRightToTheirLock() {
        try (ConfigurableApplicationContext app =
                Apps.start(parts(Reactive.class).toArray())) {
            Reactive bean = app.getBean(Reactive.class);
            for (String name : List.of("billing:account", "billing:" + "x".repeat(500), SHARED_LOCK)) {
                Mono<String> nested = bean.locked(name, bean.locked(name, Mono.just("done")));
                assertEquals("done", nested.block(Apps.PATIENCE));
            }
        }
    }

    @Test
    void aNewInstanceTakesOverAnUnfinishedTick() {
        LocalTime due = LocalTime.now(ZoneOffset.UTC).minusHours(1);
        String cron = "at=0 " + due.getMinute() + " " + due.getHour() + " * * *";
        AtomicInteger runs = new AtomicInteger();
        Work untilTheShutdown = new Work(() -> {
            runs.incrementAndGet();
            Apps.await("the shutdown", CurrentLock.get()::isStopRequested);
            throw new CancellationException();
        });
        try (ConfigurableApplicationContext old =
                Apps.start(parts(Daily.class, cron, untilTheShutdown).toArray())) {
            Daily job = old.getBean(Daily.class);
            var _ = CompletableFuture.runAsync(job::run, task -> new Thread(task).start());
            Apps.await("the tick has begun", () -> runs.get() == 1);
        }
        try (ConfigurableApplicationContext next = Apps.start(
                parts(Daily.class, cron, new Work(runs::incrementAndGet)).toArray())) {
            AvailabilityChangeEvent.publish(next, ReadinessState.ACCEPTING_TRAFFIC);
            Apps.await("the tick is taken over", () -> runs.get() == 2);
        }
    }

    @Test
    void aMissingRightFailsTheStart() {
        Apps.refused(parts("inbox=orders"), "use/orders");
        Apps.refused(parts("sinkron.namespace=biling"), "sinkron.namespace", "set it to 'billing'");
        Apps.refused(parts("sinkron.namespace="), "set it to 'billing'");
    }

    @Test
    void foreignSettingsFailTheStartEvenWhileTheClusterIsUnavailable() throws IOException {
        String nowhere = "sinkron.servers=" + freeAddress();
        Apps.refused(parts(nowhere, "sinkron.required=false", "sinkron.queues.orders.max-deliveries=1"), "use/orders");
        Apps.refused(parts(nowhere, "sinkron.required=false", deadLetters("billing:a", "failed")), "send/failed");
    }
}
