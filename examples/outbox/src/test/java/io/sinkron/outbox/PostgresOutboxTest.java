package io.sinkron.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.queue.Message;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;

class PostgresOutboxTest extends ServerContract {
    PostgresOutboxTest() {
        super(Dialect.POSTGRESQL);
    }

    @Test
    void theRelayAbortsNoSerializableTransactionOfItsPool() throws SQLException {
        database.execute("CREATE TABLE prices AS SELECT 1 AS cents");
        try (HikariDataSource strict = database.newPool("+00:00")) {
            strict.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
            for (String body : bodies(10)) {
                try (Connection order = strict.getConnection();
                        Connection other = strict.getConnection();
                        Statement read = order.createStatement();
                        Statement change = other.createStatement()) {
                    assertEquals(Connection.TRANSACTION_SERIALIZABLE, order.getTransactionIsolation());
                    assertEquals(Connection.TRANSACTION_SERIALIZABLE, other.getTransactionIsolation());
                    read.execute("SELECT cents FROM prices");
                    change.execute("UPDATE prices SET cents = cents + 1");
                    other.commit();
                    forward(forwarder(strict));
                    Outbox.add(order, name, Message.of(body));
                    order.commit();
                }
            }
        }
        forward();
        assertEquals(List.of(bodies(10)), drain(name));
    }

    @Test
    void tenantsCanShareAnOutboxThroughTheirSearchPaths() throws SQLException {
        database.execute("CREATE SCHEMA acme");
        try (HikariDataSource tenant = database.newPool("+00:00")) {
            tenant.setConnectionInitSql("SET search_path = acme, public");
            assertEquals(List.of(), warningsOfCommitsTo(tenant));
        }
        forward();
        assertEquals(2, drain(name).size());
    }

    @Override
    String series(int rows) {
        return "generate_series(1, " + rows + ")";
    }

    @Override
    String analyze() {
        return "ANALYZE sinkron_outbox";
    }

    @Override
    long rowsRead(Database session) throws SQLException {
        session.query(sql -> "SELECT pg_stat_force_next_flush()", row -> "");
        String query = "SELECT sum(pg_stat_get_tuples_returned(oid)) FROM pg_class WHERE relname LIKE 'sinkron%'";
        return session.query(sql -> query, row -> row.getLong(1)).get(0);
    }
}
