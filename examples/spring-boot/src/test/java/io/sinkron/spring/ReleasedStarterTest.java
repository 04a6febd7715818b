package io.sinkron.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.sinkron.Sinkron;
import io.sinkron.release.Archives;
import io.sinkron.release.Baselines;
import io.sinkron.release.JavaApi;
import io.sinkron.release.Surface;
import io.sinkron.spring.StoredOrders.Order;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.ResolvableType;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.ClassUtils;

/** Lists the starter's types, annotations and properties, and reads what every release stored. */
@Timeout(120)
class ReleasedStarterTest {
    @TempDir
    private Path folder;

    @Test
    void surfaceListsTheTypes() throws Exception {
        Surface.assertListed(JavaApi.ofPackage("io.sinkron.spring"));
    }

    @Test
    void surfaceListsTheProperties() throws Exception {
        SortedSet<String> lines = new TreeSet<>();
        String prefix = SinkronProperties.class
                .getAnnotation(ConfigurationProperties.class)
                .prefix();
        addProperty(prefix, ResolvableType.forClass(SinkronProperties.class), lines);
        Surface.assertListed("properties.txt", lines);
    }

    /** Follows the records as Spring binds them. Its metadata would lack the properties of named caches and queues. */
    private static void addProperty(String name, ResolvableType type, SortedSet<String> lines) {
        Class<?> raw = type.toClass();
        if (raw.isRecord()) {
            for (RecordComponent part : raw.getRecordComponents()) {
                addProperty(
                        name + "." + DataObjectPropertyName.toDashedForm(part.getName()),
                        ResolvableType.forType(part.getGenericType()),
                        lines);
            }
        } else if (raw == Map.class) {
            addProperty(name + ".*", type.getGeneric(1), lines);
        } else if (raw.isEnum()) {
            for (Object constant : raw.getEnumConstants()) {
                lines.add(name + " = " + constant);
            }
        } else {
            lines.add(
                    name + " is " + ClassUtils.resolvePrimitiveIfNecessary(raw).getSimpleName());
        }
    }

    @Test
    void storedEntriesAreHits() throws Exception {
        Baselines.checkEach(StoredEntries.ARCHIVE, archive -> {
            Path directory = folder.resolve(archive.getParent().getFileName());
            Archives.unpack(archive, directory);
            try (ConfigurableApplicationContext app = StoredEntries.start(directory)) {
                StoredEntries.Catalog catalog = app.getBean(StoredEntries.Catalog.class);
                StoredEntries.readAll(catalog);
                assertEquals(List.of(), catalog.loads(), archive::toString);
                catalog.evict("apple");
                StoredEntries.readAll(catalog);
                assertEquals(List.of("product apple"), catalog.loads(), archive::toString);
                // The object behind a stored token has ended with its process, so it is loaded once.
                assertEquals("hello anna", catalog.greeting("anna").get());
                assertEquals("hello anna", catalog.greeting("anna").get());
                assertEquals(List.of("product apple", "greeting"), catalog.loads(), archive::toString);
                if (archive.getParent().getFileName().toString().compareTo("0.4.0") >= 0) {
                    assertEquals(1, catalog.tenant(new StoredEntries.Account("anna", 1)));
                    assertEquals(2, catalog.tenant(new StoredEntries.Account("anna", 2)));
                    assertEquals(List.of("product apple", "greeting", "tenant 2"), catalog.loads(), archive::toString);
                }
                if (archive.getParent().getFileName().toString().compareTo("0.5.0") >= 0) {
                    assertEquals("apple", catalog.versioned("apple").id());
                    assertEquals(List.of("product apple", "greeting", "tenant 2"), catalog.loads(), archive::toString);
                }
            }
        });
    }

    /** Has lost one property of {@link StoredOrders.Refund}, has made one a primitive, and has gained two. */
    public static class Refund {
        public String id;
        public int cents;
        public int attempts;
        public String method = "card";

        public Refund() {}

        public Refund(String id, int cents, int attempts, String method) {
            this.id = id;
            this.cents = cents;
            this.attempts = attempts;
            this.method = method;
        }
    }

    static class Inbox {
        private final List<Order> orders = new CopyOnWriteArrayList<>();
        private final List<String> refunds = new CopyOnWriteArrayList<>();

        @QueueListener("${queue}")
        void ship(Order order) {
            orders.add(order);
        }

        @QueueListener("${queue}-refunds")
        void pay(Refund refund) {
            refunds.add(refund.id + " " + refund.cents + " " + refund.attempts + " " + refund.method);
        }
    }

    @Test
    void storedMessagesRowsAndValuesAreReadWhole() throws Exception {
        Baselines.checkEach(StoredOrders.ARCHIVE, archive -> {
            Path directory = folder.resolve(archive.getParent().getFileName());
            Archives.unpack(archive, directory);
            DataSource database = StoredOrders.database();
            new JdbcTemplate(database).execute(Files.readString(directory.resolve(StoredOrders.ROWS)));
            try (Sinkron node = StoredOrders.startNode(directory)) {
                readOrders(node, database, StoredOrders.BOOT, JacksonAutoConfiguration.class);
                readOrders(node, database, StoredOrders.PLAIN, new Object());
            }
        });
    }

    private static void readOrders(Sinkron node, DataSource database, String mapper, Object configuration) {
        Order order = StoredOrders.order();
        try (var app = StoredOrders.start(node, database, configuration, Inbox.class, "queue=" + mapper)) {
            StoredOrders.Key key = StoredOrders.key(mapper);
            assertEquals(order, app.getBean(StoredOrders.Orders.class).find(key, () -> fail("a miss of " + key)));
            assertEquals(
                    order, app.getBean(CacheManager.class).getCache("direct").get(key, Order.class));

            Inbox inbox = app.getBean(Inbox.class);
            Apps.await("the messages and the row have arrived", () -> inbox.orders.size() + inbox.refunds.size() >= 3);
            assertEquals(List.of(order, order), inbox.orders);
            assertEquals(List.of("r-1 0 0 card"), inbox.refunds);
        }
    }
}
