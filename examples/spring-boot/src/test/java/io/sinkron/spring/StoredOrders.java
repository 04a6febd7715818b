package io.sinkron.spring;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.sinkron.Sinkron;
import io.sinkron.release.Archives;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.Year;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.DeferredImportSelector;
import org.springframework.context.annotation.Import;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An application whose messages, outbox rows and cache values have the types that versions of Jackson treat
 * differently. Run it like {@link StoredEntries}; the second argument names the class that configures Spring Boot's
 * mapper. The sample of release 2.0.0 was written with Java 17, Spring Boot 3.5.16 and Jackson 2.21.
 */
final class StoredOrders {
    static final String ARCHIVE = "orders.zip";
    static final String ROWS = "outbox.sql";

    /** The names of the queues and keys for what is written with Spring Boot's mapper, and without a mapper bean. */
    static final String BOOT = "boot";

    static final String PLAIN = "plain";

    private static final Instant TIME = Instant.parse("2026-03-04T05:06:07.008009010Z");

    private StoredOrders() {}

    enum Status {
        OPEN,
        PAID;

        @Override
        public String toString() {
            return "is " + name().toLowerCase(Locale.ROOT);
        }
    }

    record Key(String mapper, Status status, LocalDate day, Date date, BigDecimal amount) {}

    record Times(
            Instant instant,
            LocalDate day,
            LocalDateTime local,
            OffsetDateTime offset,
            Date date,
            Duration duration,
            Period period,
            Month month,
            Year year) {}

    record Order(
            Times times,
            Status status,
            Map<Status, BigDecimal> amounts,
            Optional<String> note,
            Locale locale,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) int discount,
            Parcel parcel) {}

    /** Has accessors whose names differ between the versions, a final field, and a list with only a getter. */
    public static final class Parcel {
        private final List<String> items = new ArrayList<>();
        private final List<String> labels = new ArrayList<>();
        private String url = "";
        private String eTag = "";
        private int xSize;

        public List<String> getItems() {
            return items;
        }

        public List<String> getTags() {
            return labels;
        }

        public String getURL() {
            return url;
        }

        public String geteTag() {
            return eTag;
        }

        public int getXSize() {
            return xSize;
        }

        public void setXSize(int xSize) {
            this.xSize = xSize;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Parcel && toString().equals(other.toString());
        }

        @Override
        public int hashCode() {
            return toString().hashCode();
        }

        @Override
        public String toString() {
            return List.of(items, labels, url, eTag, xSize).toString();
        }
    }

    /** The version of a message's class that is sent. The listener has another. */
    record Refund(String id, String removed, Integer cents) {}

    @EnableCaching
    static class Orders {
        @Cacheable(cacheNames = "orders", key = "#p0")
        public Order find(Key key, Supplier<Order> database) {
            return database.get();
        }
    }

    @Import(OutboxImports.class)
    static class WithOutbox {}

    static class OutboxImports implements DeferredImportSelector {
        @Override
        public String[] selectImports(AnnotationMetadata importer) {
            return new String[] {OutboxAutoConfiguration.class.getName()};
        }
    }

    static Key key(String mapper) {
        return new Key(mapper, Status.PAID, LocalDate.of(2026, 3, 4), Date.from(TIME), new BigDecimal("1.10"));
    }

    static Order order() {
        Parcel parcel = new Parcel();
        parcel.items.add("tea");
        parcel.labels.add("fragile");
        parcel.url = "/parcels/7";
        parcel.eTag = "v2";
        parcel.xSize = 30;
        OffsetDateTime time = TIME.atOffset(ZoneOffset.UTC);
        Times times = new Times(
                TIME,
                time.toLocalDate(),
                time.toLocalDateTime(),
                time,
                Date.from(TIME),
                Duration.ofMillis(1500),
                Period.of(1, 2, 3),
                Month.MARCH,
                Year.of(2026));
        Map<Status, BigDecimal> amounts = Map.of(Status.OPEN, new BigDecimal("12345678901234567890.10"));
        return new Order(times, Status.PAID, amounts, Optional.of("ring twice"), Locale.GERMANY, 0, parcel);
    }

    static Sinkron startNode(Path directory) throws IOException {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .dataDirectory(directory.resolve("node"))
                .logSegmentBytes(1 << 20)
                .start();
        node.awaitReady(Apps.PATIENCE);
        return node;
    }

    static DataSource database() {
        return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    static ConfigurableApplicationContext start(Sinkron node, DataSource database, Object... parts) {
        Stream<Object> common =
                Stream.of(node, database, new DataSourceTransactionManager(database), Orders.class, WithOutbox.class);
        return Apps.start(Stream.concat(common, Stream.of(parts)).toArray());
    }

    private static void write(Sinkron node, DataSource database, String mapper, Object configuration) {
        try (var app = start(
                node,
                database,
                configuration,
                StoredEntries.FOR_EVER,
                "sinkron.outbox.relay-enabled=false",
                "sinkron.outbox.create-tables=true")) {
            app.getBean(QueueSender.class).send(mapper, order());
            app.getBean(QueueSender.class).send(mapper + "-refunds", new Refund("r-1", "by phone", null));
            new TransactionTemplate(app.getBean(DataSourceTransactionManager.class))
                    .executeWithoutResult(
                            status -> app.getBean(OutboxSender.class).send(mapper, order()));
            app.getBean(Orders.class).find(key(mapper), StoredOrders::order);
            app.getBean(CacheManager.class).getCache("direct").put(key(mapper), order());
        }
    }

    public static void main(String[] arguments) throws Exception {
        Path directory = Files.createTempDirectory("archive");
        DataSource database = database();
        try (Sinkron node = startNode(directory)) {
            write(node, database, BOOT, Class.forName(arguments[1]));
            write(node, database, PLAIN, new Object());
        }
        new JdbcTemplate(database).execute("SCRIPT NOPASSWORDS NOSETTINGS TO '" + directory.resolve(ROWS) + "'");
        Archives.pack(directory, Path.of(arguments[0], ARCHIVE));
    }
}
