package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.spring.cache.SinkronCacheManager;
import io.sinkron.transport.inmemory.TestCluster;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.MDC;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import tools.jackson.databind.json.JsonMapper;

/** An application with all of Spring Boot's own configuration. */
@Timeout(120)
class ActuatorTest {
    private static final BlockingQueue<String> TRACES = new LinkedBlockingQueue<>();
    private static TestCluster cluster;
    private static ConfigurableApplicationContext app;

    record Order(String orderId) {}

    @EnableAutoConfiguration
    @EnableCaching
    static class Shop {
        @Bean
        static Tracer tracer() {
            return new Tracer();
        }
    }

    static class Shipping {
        @QueueListener("orders")
        @WithLock("shipping")
        public void ship(Order order) {}

        @QueueListener(value = "returns", retryDelay = "1h", maxRetryDelay = "1h")
        public void refund(String order) {
            throw new IllegalStateException("the bank is closed");
        }

        @Cacheable("prices")
        public int price(int id) {
            return id;
        }
    }

    /** Does with headers what a tracer's handlers do. */
    static class Tracer implements ObservationHandler<Observation.Context> {
        @Override
        public boolean supportsContext(Observation.Context context) {
            return context.getName().startsWith("sinkron.");
        }

        @Override
        public void onStart(Observation.Context context) {
            if (context instanceof SenderContext<?> sender) {
                inject(sender);
            } else if (context instanceof ReceiverContext<?> receiver) {
                TRACES.add(context.getName() + " continues " + extract(receiver));
            } else {
                TRACES.add(context.getName() + " within "
                        + context.getParentObservation().getContextView().getName());
            }
        }

        @Override
        public void onScopeOpened(Observation.Context context) {
            MDC.put("traceId", context.getName());
        }

        @Override
        public void onScopeClosed(Observation.Context context) {
            MDC.remove("traceId");
        }

        private static <C> void inject(SenderContext<C> send) {
            send.getSetter()
                    .set(
                            send.getCarrier(),
                            "traceparent",
                            send.getParentObservation().getContextView().getName());
        }

        private static <C> String extract(ReceiverContext<C> handler) {
            return handler.getGetter().get(handler.getCarrier(), "traceparent");
        }
    }

    @BeforeAll
    static void start() {
        cluster = TestCluster.start(3);
        app = Apps.start(
                cluster.node("n1"),
                Shop.class,
                Shipping.class,
                "spring.jackson.property-naming-strategy=SNAKE_CASE",
                "management.metrics.tags.application=shop",
                "management.endpoints.web.exposure.include=*",
                "management.endpoint.health.probes.enabled=true");
        AvailabilityChangeEvent.publish(app, LivenessState.CORRECT);
        AvailabilityChangeEvent.publish(app, ReadinessState.ACCEPTING_TRAFFIC);
    }

    @AfterAll
    static void stop() {
        app.close();
        cluster.close();
    }

    private static String health(String path) {
        return new JsonMapper()
                .writeValueAsString(app.getBean(HealthEndpoint.class).healthForPath(path));
    }

    private static boolean is(String status, String path) {
        return health(path).contains("\"status\":\"" + status + "\"");
    }

    /** One test, because it ends with the node's death. */
    @Test
    void tracesMetersAndHealthFollowTheNode() throws Exception {
        assertInstanceOf(SinkronCacheManager.class, app.getBean(CacheManager.class));
        Codec<Order> orders = app.getBean(Codecs.class).json(Order.class);
        assertEquals("{\"order_id\":\"1\"}", new String(orders.encode(new Order("1")), StandardCharsets.UTF_8));

        Observation.createNotStarted("request", app.getBean(ObservationRegistry.class))
                .observe(
                        () -> app.getBean(Sinkron.class).queue("orders", orders).send(new Order("1")));
        assertEquals("sinkron.queue.process continues request", TRACES.take());
        assertEquals("sinkron.lock.acquire within sinkron.queue.process", TRACES.take());

        List.of(1, 1, 1, 2).forEach(app.getBean(Shipping.class)::price);
        String prices = "{application=\"shop\",cache=\"prices\",cache_manager=\"cacheManager\",name=\"prices\"";
        for (String series : List.of(
                "cache_gets_total" + prices + ",result=\"hit\"} 2.0",
                "cache_gets_total" + prices + ",result=\"miss\"} 2.0",
                "cache_puts_total" + prices + "} 2.0",
                "cache_size" + prices + "} 2.0",
                "sinkron_ready{application=\"shop\"} 1.0",
                "sinkron_lock_wait_seconds_bucket{application=\"shop\",le=\"+Inf\"} 1",
                "sinkron_state_kind_bytes{application=\"shop\",kind=",
                "sinkron_queue_send_seconds_count{application=\"shop\",error=\"none\"} 1",
                "sinkron_queue_process_seconds_count{application=\"shop\",error=\"none\",queue=\"orders\"} 1")) {
            Apps.await(
                    series,
                    () -> app.getBean(PrometheusMeterRegistry.class).scrape().contains(series));
        }

        try (Logs logs = new Logs("io.sinkron.service.queue")) {
            Observation.createNotStarted("request", app.getBean(ObservationRegistry.class))
                    .observe(() -> app.getBean(QueueSender.class).send("returns", "1"));
            Apps.await("the failure is logged", () -> !logs.with("failed").isEmpty());
            assertEquals(logs.with("failed"), logs.with("traceId=sinkron.queue.process"));
        }

        Apps.await("it is up", () -> is("UP", "sinkron") && is("UP", "readiness") && is("UP", "liveness"));
        cluster.isolate("n1");
        Apps.await("it is not ready", () -> is("OUT_OF_SERVICE", "sinkron") && is("OUT_OF_SERVICE", "readiness"));
        assertTrue(health("sinkron").contains("\"reasons\":[\""), health("sinkron"));
        assertTrue(health("sinkron").contains("\"severity\":\"critical\""), health("sinkron"));
        assertTrue(is("UP", "liveness"));

        cluster.kill("n1");
        Apps.await("it is broken", () -> is("DOWN", "sinkron") && is("DOWN", "liveness"));
    }
}
