package io.sinkron.outbox;

import java.sql.SQLException;

class PostgresOutboxTest extends ServerContract {
    PostgresOutboxTest() {
        super(Dialect.POSTGRESQL);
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
