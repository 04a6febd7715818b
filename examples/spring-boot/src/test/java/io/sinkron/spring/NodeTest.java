package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FreePorts;
import io.sinkron.Keytool;
import io.sinkron.LeftThreads;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.transport.inmemory.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.mock.env.MockEnvironment;

@Timeout(120)
class NodeTest {
    private static final String MEMBERS = "members=a=127.0.0.1:1,b=127.0.0.1:2";

    private static SinkronProperties properties(String... pairs) {
        Map<String, String> source = new HashMap<>();
        for (String pair : pairs) {
            source.put("sinkron." + pair.split("=", 2)[0], pair.split("=", 2)[1]);
        }
        return new Binder(new MapConfigurationPropertySource(source)).bindOrCreate("sinkron", SinkronProperties.class);
    }

    private static Sinkron start(String... pairs) throws IOException {
        return new NodeStarter(properties(pairs)).start(List.of(), new StandardEnvironment());
    }

    private static void refused(String error, String... pairs) {
        String message = assertThrows(
                        IllegalStateException.class, () -> start(pairs).close())
                .getMessage();
        assertTrue(message.startsWith("Property sinkron." + error), message);
        assertFalse(message.contains("secret"), message);
    }

    @Test
    void aWrongPropertyIsNamed() {
        refused("node: a member needs its name", MEMBERS);
        refused("node: 'c' is not among", MEMBERS, "node=c");
        refused("node:", "node=no spaces");
        refused("data-directory:", MEMBERS, "node=a");
        refused("servers:", MEMBERS, "servers=127.0.0.1:1");
        refused("servers: 'localhost' is not of the form host:port", "servers=localhost");
        refused("members:", "members=a=localhost", "node=a");
        refused("members:", "client-if-not-member=true");
        refused("bind:", MEMBERS, "node=a", "volatile-log=true", "bind=7400");
        refused("tls.certificate:", "servers=127.0.0.1:1", "tls.key=key.pem");
        refused("lock-time-to-live:", "lock-time-to-live=5ms");
        refused("max-command-size:", "max-command-size=3GB");
        refused("cache-capacity: set both", "cache-capacity.entries=5");
        refused("redis.uri:", "redis.prefix=shop");
        refused("redis.uri:", "redis.uri=http://user:secret@localhost");
        refused("redis.prefix:", "redis.uri=redis://localhost", "redis.prefix={}");
    }

    @Test
    void aClientsLocksShowItsApplicationAndItsHost() throws IOException {
        String address = "127.0.0.1:" + FreePorts.next();
        Map<List<String>, String> names = Map.of(
                List.of("Billing API", "web_3.example.org"), "Billing-API.web-3",
                List.of("shop", "shop-7d9f8-x2x4z"), "shop.7d9f8-x2x4z",
                List.of("a".repeat(60), "h".repeat(60) + "9"), "a".repeat(28) + "." + "h".repeat(17) + "9");
        try (Sinkron member = start("node=a", "volatile-log=true", "members=a=" + address)) {
            for (var each : names.entrySet()) {
                var environment = new MockEnvironment()
                        .withProperty("spring.application.name", each.getKey().get(0))
                        .withProperty("HOSTNAME", each.getKey().get(1));
                try (Sinkron client = new NodeStarter(properties("servers=" + address)).start(List.of(), environment);
                        LockHandle lock = client.locks().lock("a", Apps.PATIENCE)) {
                    var holder = member.locks()
                            .administration()
                            .status(lock.name())
                            .holders()
                            .getFirst();
                    assertTrue(holder.label().matches(each.getValue() + "[.][0-9a-f]{16}/.+"), holder.label());
                }
            }
        }
    }

    @Test
    void aMemberOutsideLoopbackNeedsTlsUnlessItIsInsecure() throws IOException {
        int port = FreePorts.next();
        String members = "members=a=127.0.0.1:" + port;
        String bind = "bind=0.0.0.0:" + port;
        String message = assertThrows(
                        IOException.class,
                        () -> start("node=a", "volatile-log=true", members, bind)
                                .close())
                .getMessage();
        assertTrue(message.contains("sinkron.tls") && message.contains("sinkron.insecure=true"), message);
        try (Sinkron member = start("node=a", "volatile-log=true", members, bind, "insecure=true");
                Sinkron client = start("servers=127.0.0.1:" + port);
                LockHandle lock = client.locks().lock("a", Apps.PATIENCE)) {
            assertTrue(member.locks().tryLock(lock.name()).isEmpty());
        }
    }

    @EnableCaching
    static class Caching {}

    @Test
    void misspeltAndWrongPropertiesOfQueuesAndCachesFailTheStart() {
        try (Sinkron node = Sinkron.inMemory()) {
            Apps.refused(List.of(node, "sinkron.queues.orders.max-delivery=5"), "sinkron.queues.orders.max-delivery");
            Apps.refused(List.of(node, "sinkron.queues.orders.retention=99d"), "sinkron.queues.orders.retention:");
            Apps.refused(
                    List.of(node, Caching.class, "sinkron.caches.a.time-to-live=99d"),
                    "sinkron.caches.a.time-to-live:");
        }
    }

    @Test
    void thePropertiesOfAQueueChangeOnlyWhatTheyName() {
        try (TestCluster cluster = TestCluster.start(1)) {
            Apps.start(cluster.addClient("shop"), "sinkron.queues.orders.max-length=10")
                    .close();
            Apps.start(cluster.addClient("billing"), "sinkron.queues.orders.max-deliveries=3")
                    .close();
            var settings = cluster.node("n1").queues().status("orders").stats().settings();
            assertEquals(10, settings.maxLength());
            assertEquals(3, settings.maxDeliveries());
        }
    }

    @Tag("slow")
    @Test
    void startupWaitsForAnInstanceThatIsSlowWithTheSameQueue() {
        try (TestCluster cluster = TestCluster.start(1)) {
            var held = new CompletableFuture<Void>();
            var released = new CompletableFuture<Void>();
            var orders = cluster.node("n1").queue("orders", Codec.utf8());
            var slow = Apps.inThread(() -> orders.reconfigure(settings -> {
                held.complete(null);
                released.join();
                return settings.maxLength(10);
            }));
            held.join();
            String property = "sinkron.queues.orders.max-deliveries=3";
            Sinkron patient = cluster.addClient("patient");
            var start = Apps.inThread(() -> Apps.start(patient, property));
            try {
                // This start gives up after two waits for the lock, so the other one has outlasted its first.
                Apps.refused(List.of(cluster.addClient("hasty"), property, "sinkron.ready-timeout=6s"), "stayed busy");
            } finally {
                released.complete(null);
            }
            slow.join();
            start.join().close();
            assertEquals(10, orders.stats().settings().maxLength());
            assertEquals(3, orders.stats().settings().maxDeliveries());
        }
    }

    @Test
    void aRefusedSingleNodeLeavesNoThread() throws Exception {
        StandardEnvironment pod = new StandardEnvironment();
        TestPropertyValues.of("spring.main.cloud-platform=kubernetes").applyTo(pod);
        LeftThreads.assertNone(() -> {
            FutureTask<Sinkron> start = new FutureTask<>(() -> new NodeStarter(properties()).start(List.of(), pod));
            Thread outsideTheTest = new Thread(start);
            outsideTheTest.start();
            outsideTheTest.join();
            String message = assertThrows(ExecutionException.class, start::get).getMessage();
            assertTrue(message.contains("hold every lock"), message);
            return null;
        });
    }

    @Test
    void theStarterCanBeSwitchedOff() {
        try (var app = Apps.start(Locked.class, "sinkron.enabled=false", "sinkron.servers=nowhere")) {
            assertEquals(Map.of(), app.getBeansOfType(Sinkron.class));
            assertEquals(Locked.class, app.getBean(Locked.class).getClass());
        }
    }

    @Test
    void aTrainingRunTouchesNoClusterAndNoDirectory(@TempDir Path data) throws IOException {
        SpringProperties.setProperty("spring.context.exit", "onRefresh");
        try (Sinkron node = start("node=a", MEMBERS, "data-directory=" + data.resolve("log"))) {
            assertTrue(node.locks().tryLock("a").isPresent());
            assertFalse(Files.exists(data.resolve("log")));
        } finally {
            SpringProperties.setProperty("spring.context.exit", null);
        }
    }

    @Test
    void aMemberWithoutAMajorityFailsTheStartWithItsReasonAndFreesItsPort() throws IOException {
        String members = "members=a=127.0.0.1:" + FreePorts.next() + ",b=127.0.0.1:" + FreePorts.next();
        for (int i = 0; i < 2; i++) {
            refused("ready-timeout: ", members, "node=a", "volatile-log=true", "ready-timeout=10ms");
        }
    }

    @Test
    @Tag("slow")
    void theSamePropertiesStartAMemberAndAClient(@TempDir Path data) throws IOException {
        String address = "127.0.0.1:" + FreePorts.next();
        String members = "members=a=" + address;
        String directory = "data-directory=" + data;
        try (Sinkron member = start(
                        "node=a",
                        members,
                        "client-if-not-member=true",
                        directory,
                        "bind=" + address,
                        "metadata.zone=eu",
                        "early-elections=false",
                        "lock-limits.max-sessions=77");
                Sinkron extra = start("node=b", members, "client-if-not-member=true", directory);
                Sinkron client = start("servers=" + address);
                LockHandle lock = client.locks().lock("a", Apps.PATIENCE)) {
            assertEquals(List.of(false, true, true), List.of(member.isClient(), extra.isClient(), client.isClient()));
            assertTrue(extra.locks().tryLock(lock.name()).isEmpty());
            assertEquals("eu", member.cluster().members().get(0).metadata().get("zone"));
            assertTrue(member.cluster().settings().toString().contains("77"));
        }
    }

    @Test
    @Tag("slow")
    void aMemberJoinsAndAClientConnectsUnderTls(@TempDir Path directory) throws Exception {
        Keytool keytool = new Keytool(directory);
        keytool.authority("ca");
        keytool.node("all", "CN=all", "ca", "-ext", "san=uri:sinkron://sinkron/member");
        List<Path> files = keytool.files("all", "ca");
        String first = "127.0.0.1:" + FreePorts.next();
        String members = "members=a=" + first;
        String second = "127.0.0.1:" + FreePorts.next();
        String[] tls = {"tls.certificate=" + files.get(0), "tls.key=" + files.get(1), "tls.authority=" + files.get(2)};
        try (Sinkron founder = start(tls[0], tls[1], tls[2], "node=a", "volatile-log=true", members)) {
            FutureTask<Sinkron> joining = new FutureTask<>(() -> start(
                    tls[0], tls[1], tls[2], "node=b", "volatile-log=true", members + ",b=" + second, "join=true"));
            new Thread(joining).start();
            founder.cluster().addVoter("b", second);
            try (Sinkron joiner = joining.get();
                    Sinkron client = start(tls[0], tls[1], tls[2], "servers=" + first);
                    LockHandle lock = client.locks().lock("a", Apps.PATIENCE)) {
                assertTrue(joiner.locks().tryLock(lock.name()).isEmpty());
                refused("ready-timeout: ", "servers=" + first, "ready-timeout=1s");
            }
        }
    }

    static final List<String> STEPS = new CopyOnWriteArrayList<>();

    static class Locked {
        @WithLock("a")
        public void step(String step) {
            STEPS.add(step);
        }
    }

    /** Is created before the node, and doesn't depend on it. */
    static class Worker implements DisposableBean {
        private final Locked locked;

        Worker(Locked locked) {
            this.locked = locked;
        }

        @QueueListener("work")
        void work(String message) {
            STEPS.add("handler began");
            Apps.await(
                    "the listeners stop",
                    () -> Thread.getAllStackTraces().keySet().stream()
                            .anyMatch(thread -> thread.getName().equals("sinkron-listener-stop")));
            STEPS.add("handler ended");
        }

        @Override
        public void destroy() {
            locked.step("bean destroyed");
        }
    }

    @Test
    @Tag("slow")
    void listenersStopFirstThenBeansThenTheNodeAndARestartFindsNothingLeft(@TempDir Path data) throws Exception {
        SinkronCustomizer customizer = builder -> builder.node("custom");
        LeftThreads.assertNone(() -> {
            for (int start = 1; start <= 2; start++) {
                STEPS.clear();
                try (var app = Apps.start(Worker.class, Locked.class, customizer, "sinkron.data-directory=" + data)) {
                    Sinkron node = app.getBean(Sinkron.class);
                    assertEquals(NodeId.of("custom"), node.cluster().self());
                    node.queue("work", Codec.utf8()).send("job");
                    Apps.await("the handler runs", () -> !STEPS.isEmpty());
                    assertEquals(start - 1, node.queues().status("work").stats().acked());
                }
                assertEquals(List.of("handler began", "handler ended", "bean destroyed"), STEPS);
            }
            return null;
        });
    }

    @Test
    void theApplicationChoosesItsCacheManager() {
        CacheManager own = new ConcurrentMapCacheManager();
        try (Sinkron node = Sinkron.inMemory();
                var without = Apps.start(node);
                var other = Apps.start(node, Caching.class, own)) {
            assertEquals(Map.of(), without.getBeansOfType(CacheManager.class));
            assertSame(own, other.getBean(CacheManager.class));
        }
    }
}
