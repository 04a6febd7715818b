package io.sinkron.examples.docs;

import static io.sinkron.examples.docs.Pause.inThread;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.Codec;
import io.sinkron.Manual;
import io.sinkron.Postgres;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheLoader;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.transport.inmemory.TestCluster;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the manual's cache-aside and write-through recipes through their faults, with a real PostgreSQL. */
@Tag("slow")
@Timeout(120)
class CacheRecipesTest {
    private static final String PAGE = "docs/caches.md";
    private static final Class<?> ASIDE = Manual.load(Manual.block(PAGE, "static void changePrice("));
    private static final Class<?> TABLE = Manual.load(Manual.file("docs/examples/StockTable.java"));

    private final Postgres database = Postgres.database();
    private final HikariDataSource pool = new HikariDataSource();
    private final TestCluster cluster = TestCluster.start(1);
    private final Sinkron member = cluster.node("n1");
    private final Sinkron client = cluster.addClient("shop");
    private final CacheLoader<String, Long> query = product -> database.number("SELECT cents FROM price");

    CacheRecipesTest() throws ReflectiveOperationException {
        pool.setJdbcUrl(database.url());
        pool.setAutoCommit(false);
        pool.setMaximumPoolSize(4);
        database.execute("CREATE TABLE price (cents bigint); INSERT INTO price VALUES (500)");
        database.execute((String) TABLE.getField("TABLE").get(null));
    }

    @AfterEach
    void stop() {
        cluster.heal();
        cluster.close();
        pool.close();
    }

    // Cache-aside

    private static CoherentCache<String, Long> prices(Sinkron node) throws Exception {
        return Manual.call(ASIDE, "openPrices", node);
    }

    private static long price(Sinkron node, CacheLoader<String, Long> query) throws Exception {
        return Manual.<Long>call(ASIDE, "price", prices(node), "tea", query);
    }

    private static void changePrice(Sinkron node, Runnable transaction) throws Exception {
        Manual.call(ASIDE, "changePrice", prices(node), "tea", transaction);
    }

    @Test
    void aSlowQueryDoesNotBringTheOldPriceBack() throws Exception {
        Pause pause = new Pause();
        Future<Long> slow = inThread(() -> price(client, product -> pause.then(query.load(product))));
        pause.awaitReached();
        changePrice(member, () -> database.execute("UPDATE price SET cents = 600"));
        pause.end();
        slow.get();
        assertEquals(List.of(600L, 600L), List.of(price(member, query), price(client, query)));
    }

    @Test
    void aPriceThatWasLoadedInATransactionDoesNotOutliveItsRollback() throws Exception {
        Runnable transaction = () -> {
            try (Connection connection = pool.getConnection()) {
                connection.createStatement().execute("UPDATE price SET cents = 5");
                assertEquals(5, price(member, product -> cents(connection)));
                connection.rollback();
            } catch (Exception e) {
                throw new AssertionError(e);
            }
            throw new IllegalStateException("rolled back");
        };
        assertThrows(IllegalStateException.class, () -> changePrice(member, transaction));
        assertEquals(500, price(client, query));
    }

    private static long cents(Connection connection) throws SQLException {
        ResultSet row = connection.createStatement().executeQuery("SELECT cents FROM price");
        row.next();
        return row.getLong(1);
    }

    @Test
    void anOutageFailsNeitherCallAndTheOldPriceExpires() throws Exception {
        assertEquals(500, price(client, query));
        cluster.isolate("shop");
        changePrice(client, () -> database.execute("UPDATE price SET cents = 600"));
        assertEquals(600, price(client, query));

        assertEquals(500, price(member, query), "the removal was missed");
        assertNotEquals(0, prices(member).getEntry("tea").orElseThrow().expiresAtMillis());
    }

    // Write-through

    private Object table() throws ReflectiveOperationException {
        return TABLE.getConstructor(DataSource.class).newInstance(pool);
    }

    @SuppressWarnings("unchecked")
    private CoherentCache<String, Long> stock(Sinkron node, CacheConfig.Builder<String, Long> options)
            throws ReflectiveOperationException {
        Object table = table();
        return node.cache(options.loader((CacheLoader<String, Long>) table)
                .writer((CacheWriter<String, Long>) table)
                .build());
    }

    private CoherentCache<String, Long> stock(Sinkron node) throws ReflectiveOperationException {
        return stock(node, CacheConfig.builder("stock", Codec.utf8(), Codec.longs()));
    }

    private static void sell(CoherentCache<String, Long> stock, long pieces) {
        stock.merge("apples", -pieces, Long::sum);
    }

    private long storedPieces() {
        return database.number("SELECT pieces FROM stock WHERE id = 'apples'");
    }

    @Test
    void newChangedAndRemovedKeysComeBackFromTheDatabase() throws Exception {
        database.execute("INSERT INTO stock (id, pieces) VALUES ('old', 1), ('gone', 1)");
        CoherentCache<String, Long> stock = stock(client);
        stock.put("old", 2L);
        stock.put("new", 3L);
        stock.remove("gone");
        stock.invalidateAll();
        assertEquals(Optional.of(2L), stock.get("old"));
        assertEquals(Optional.of(3L), stock.get("new"));
        assertEquals(Optional.empty(), stock.get("gone"));
        assertEquals(Optional.empty(), stock.get("unknown"));
    }

    @Test
    void aDelayedCallOfTheWriterChangesNothing() throws Exception {
        Object table = table();
        Manual.call(table, "write", "apples", 20L, 2L);
        Manual.call(table, "write", "apples", 10L, 1L);
        Manual.call(table, "delete", "apples", 1L);
        assertEquals(20, storedPieces());

        Manual.call(table, "delete", "pears", 2L);
        Manual.call(table, "write", "pears", 10L, 1L);
        assertEquals(Optional.empty(), stock(member).get("pears"));
    }

    @Test
    void aSaleAfterAFailedWriteStartsFromTheDatabase() throws Exception {
        CoherentCache<String, Long> stock = stock(client);
        stock.put("apples", 100L);
        database.execute("ALTER TABLE stock RENAME TO unavailable");
        assertThrows(WriterFailedException.class, () -> sell(stock, 1));
        database.execute("ALTER TABLE unavailable RENAME TO stock");
        sell(stock, 3);
        assertEquals(97, storedPieces());
    }

    @Test
    void aSaleAfterAnExpiryStartsFromTheDatabase() throws Exception {
        CoherentCache<String, Long> stock = stock(member);
        stock.put("apples", 100L, Duration.ofMillis(50));
        while (stock.getIfLocal("apples").isPresent()) {
            Thread.sleep(10);
        }
        sell(stock, 3);
        assertEquals(97, storedPieces());
    }

    @Test
    void everyKindOfUpdateStartsFromTheDatabase() throws Exception {
        database.execute("INSERT INTO stock (id, pieces) VALUES ('apples', 100)");
        CoherentCache<String, Long> stock = stock(client);
        assertEquals(Optional.of(100L), stock.putIfAbsent("apples", 0L));
        stock.invalidateAll();
        stock.compute("apples", (key, pieces) -> pieces - 1);
        stock.invalidateAll();
        stock.computeIfPresent("apples", (key, pieces) -> pieces - 2);
        stock.invalidateAll();
        assertEquals(93, client.counters(stock).add("apples", -4));
        assertEquals(93, storedPieces());
        stock.remove("apples");
        sell(stock(member), 1);
        assertEquals(-1, storedPieces());
    }

    @Test
    void concurrentSalesAreAllCounted() throws Exception {
        database.execute("INSERT INTO stock (id, pieces) VALUES ('apples', 100)");
        List<Future<?>> sellers = new ArrayList<>();
        for (CoherentCache<String, Long> stock : List.of(stock(member), stock(client))) {
            sellers.add(inThread(() -> {
                for (int i = 0; i < 40; i++) {
                    sell(stock, 1);
                }
                return null;
            }));
        }
        for (Future<?> seller : sellers) {
            seller.get();
        }
        assertEquals(20, storedPieces());
    }

    /** The entry alone exceeds the bound, so each read and each update loads it. */
    @Test
    void aSaleIsMadeEvenIfTheCacheCannotKeepTheLoadedValue() throws Exception {
        database.execute("INSERT INTO stock (id, pieces) VALUES ('apples', 100)");
        Codec<Long> padded = Codec.of(
                "padded",
                pieces -> ByteBuffer.allocate(2_048).putLong(pieces).array(),
                bytes -> ByteBuffer.wrap(bytes).getLong());
        CoherentCache<String, Long> stock =
                stock(member, CacheConfig.builder("stock", Codec.utf8(), padded).maxStoredBytes(1_024));
        sell(stock, 3);
        assertEquals(97, storedPieces());
    }
}
