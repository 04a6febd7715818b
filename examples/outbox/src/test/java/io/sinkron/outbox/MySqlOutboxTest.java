package io.sinkron.outbox;

import java.sql.SQLException;

class MySqlOutboxTest extends ServerContract {
    MySqlOutboxTest() {
        super(Dialect.MYSQL);
    }

    @Override
    String series(int rows) {
        return "JSON_TABLE(concat('[1', repeat(',1', " + (rows - 1) + "), ']'), '$[*]' COLUMNS (n FOR ORDINALITY)) s";
    }

    @Override
    String analyze() {
        return "ANALYZE TABLE sinkron_outbox";
    }

    @Override
    long rowsRead(Database session) throws SQLException {
        return session.query(sql -> "SHOW SESSION STATUS LIKE 'Handler_read%'", row -> row.getLong(2)).stream()
                .mapToLong(Long::longValue)
                .sum();
    }
}
