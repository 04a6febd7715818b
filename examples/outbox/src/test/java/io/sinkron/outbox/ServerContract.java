package io.sinkron.outbox;

import static io.sinkron.outbox.TestDatabase.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.Codec;
import io.sinkron.transport.inmemory.TestCluster;
import java.net.URI;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Adds the failures and the query plans of a database server. */
@Tag("slow")
abstract class ServerContract extends OutboxContract {
    ServerContract(Dialect dialect) {
        super(dialect);
    }

    /** Returns a table expression with so many rows. */
    abstract String series(int rows);

    abstract String analyze();

    /** Returns how many rows and index entries the pool's only connection has read. */
    abstract long rowsRead(Database session) throws SQLException;

    @Test
    void aStepReadsNeitherTheSentRowsNorTheWholeBacklog() throws Exception {
        database.execute("INSERT INTO sinkron_outbox (queue, body, state, finished_at) SELECT 'old', 'x', 'sent', "
                + database.dialect.now() + " FROM " + series(20_000));
        // The statistics say that no row is waiting, as they do when an outage begins.
        database.execute(analyze());
        try (HikariDataSource single = database.newPool("+00:00")) {
            single.setMaximumPoolSize(1);
            Database session = new Database(single, 0);
            long before = rowsRead(session);
            forwarder(single).step();
            table(single).prune(Duration.ofDays(7));
            Outbox.status(single);
            long idle = rowsRead(session) - before;
            assertTrue(idle < 100, idle + " reads without a backlog");

            database.execute("INSERT INTO sinkron_outbox (queue, body) SELECT 'backlog', 'x' FROM " + series(10_000));
            forwarder(single).step();
            table(single).prune(Duration.ofSeconds(-1));
            long busy = rowsRead(session) - before;
            assertTrue(busy > OutboxTable.PAGE && busy < 10 * OutboxTable.PAGE, busy + " reads with a backlog");
        }
    }

    @Test
    void aSuddenBacklogIsNotReadWithThePlansForASmallTable() throws Exception {
        try (HikariDataSource single = database.newPool("+00:00")) {
            single.setMaximumPoolSize(1);
            for (String body : bodies(20)) {
                database.add(name, body);
                forward(forwarder(single));
            }
            database.execute("INSERT INTO sinkron_outbox (queue, body) SELECT 'backlog', repeat('x', 1000)"
                    + (database.dialect == Dialect.POSTGRESQL ? "::bytea" : "") + " FROM " + series(20_000));
            Database session = new Database(single, 0);
            long before = rowsRead(session);
            forwarder(single).step();
            long reads = rowsRead(session) - before;
            assertTrue(reads < 10 * OutboxTable.PAGE, reads + " reads");
        }
    }

    @Test
    void theRelayContinuesAfterAnOutageOfTheDatabaseAndAfterAnError() throws Exception {
        database.add(name, "first");
        AtomicInteger moments = new AtomicInteger();
        DataSource failing = database.watched(() -> {
            if (moments.incrementAndGet() == 1) {
                Thread.currentThread().interrupt();
                throw new OutOfMemoryError("in the driver");
            }
            return null;
        });
        try (OutboxRelay relay = Outbox.startRelay(node, failing)) {
            database.awaitSent();
            database.execute("DROP TABLE sinkron_outbox_lease");
            await("the relay has failed", () -> !relay.isActive());
            database.add(name, "second");
            Outbox.createTables(database.pool);
            database.awaitSent();
        }
        assertEquals(List.of("first", "second"), drain(name));
    }

    /** The connection dies in the middle of a statement, where the pool's own checks can't notice it. */
    @Test
    void theRelayGivesUpAConnectionThatStopsAnswering() throws Exception {
        database.add(name, bodies(3));
        int port = URI.create(database.url.substring("jdbc:".length())).getPort();
        try (MutingProxy proxy = new MutingProxy(port, "SET state = 'sent'");
                HikariDataSource pool = database.newPool("+00:00")) {
            pool.setJdbcUrl(database.url.replace(":" + port, ":" + proxy.port()));
            try (OutboxRelay relay =
                    OutboxRelay.start(node, new Database(pool, 1), Duration.ofDays(1), false, SentIds.DELAY)) {
                await("an update gets no answer", () -> relay.isActive() && proxy.hasMuted());
                database.awaitSent();
            }
        }
        assertEquals(List.of(bodies(3)), drain(name));
    }

    @Test
    void anotherInstanceTakesOverFromOneThatHasLostTheCluster() throws Exception {
        try (TestCluster cluster = TestCluster.start(1);
                OutboxRelay first = Outbox.startRelay(cluster.addClient("first"), database.pool)) {
            await("the first relay is active", first::isActive);
            try (OutboxRelay second = Outbox.startRelay(cluster.addClient("second"), database.pool)) {
                cluster.isolate("first");
                database.add(name, "during the outage");
                await("the second relay has sent", () -> second.sent() == 1);

                cluster.heal();
                cluster.kill("second");
                await(
                        "the second relay has stopped with its node",
                        () -> second.status().isEmpty());
                database.add(name, "after the outage");
                database.awaitSent();
            }
            assertEquals(
                    2, cluster.node("first").queue(name, Codec.utf8()).stats().enqueued());
        }
    }

    @Test
    void twoDatabasesWithTheSameIdsShareAQueue() throws Exception {
        try (TestDatabase other = new TestDatabase(database.dialect)) {
            Outbox.createTables(other.pool);
            other.add(name, bodies(10));
            database.add(name, bodies(10));
            try (OutboxRelay one = Outbox.startRelay(node, database.pool);
                    OutboxRelay two = Outbox.startRelay(node, other.pool)) {
                await("both have sent", () -> one.sent() + two.sent() == 20);
            }
        }
        assertEquals(20, drain(name).size());
    }

    @Test
    void aSenderWarnsOfAnotherDatabaseButNotOfAnotherUrl() throws Exception {
        try (TestDatabase other = newDatabase();
                HikariDataSource alias = database.newPool("+00:00")) {
            Outbox.createTables(other.pool);
            assertEquals(1, warningsOfCommitsTo(other.pool).size());
            alias.setJdbcUrl(database.url + "&connectTimeout=50000");
            assertEquals(List.of(), warningsOfCommitsTo(alias));
        }
    }

    @Test
    void aCopyAfterTheDeduplicationWindowHasTheSameBusinessKey() throws Exception {
        queue(name).reconfigure(settings -> settings.deduplicationWindow(Duration.ofSeconds(1)));
        database.add(name, "paid");
        await("a copy is stored", () -> {
            database.execute("UPDATE sinkron_outbox SET state = 'waiting'");
            forward();
            return queue(name).stats().ready() == 2;
        });
        assertEquals(1, Set.copyOf(businessKeys()).size());
    }
}
