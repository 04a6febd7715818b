package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.spi.ForwardingTransport;
import io.sinkron.transport.inmemory.TestCluster;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;

/** What the starter itself does about a client's rights. In {@link LimitedServiceTest}, a member enforces them too. */
class LimitedStartTest {
    private static TestCluster cluster;
    private static Sinkron billing;

    @EnableCaching
    static class Caching {}

    @BeforeAll
    static void start() throws IOException {
        cluster = TestCluster.start(1);
        billing = Sinkron.client()
                .node("pod")
                .servers(cluster.names())
                .transport(new ForwardingTransport(cluster.network().transport(NodeId.of("pod"))) {
                    @Override
                    public List<String> rights(String name) {
                        return List.of("service/billing", "use/invoices", "send/orders");
                    }
                })
                .start();
        billing.awaitReady(Apps.PATIENCE);
    }

    @AfterAll
    static void stop() {
        billing.close();
        cluster.close();
    }

    @Test
    void theNamespaceMustBeTheService() {
        Apps.refused(List.of(billing, "sinkron.namespace=biling"), "set it to 'billing'");
    }

    @Test
    void settingsNeedTheRightsToTheQueueAndToItsDeadLetterQueue() {
        Apps.refused(
                List.of(billing, "sinkron.namespace=billing", "sinkron.queues.orders.max-deliveries=1"), "use/orders");
        Apps.refused(
                List.of(billing, "sinkron.namespace=billing", "sinkron.queues.invoices.dead-letter-queue=failed"),
                "send/failed");
    }

    @Test
    void cachesNeedNoFurtherRight() {
        try (var app = Apps.start(billing, "sinkron.namespace=billing", Caching.class, TwoInstances.Database.class)) {
            Cache prices = app.getBean(CacheManager.class).getCache("prices");
            prices.put("tea", "3");
            assertEquals("3", prices.get("tea", String.class));
        }
    }
}
