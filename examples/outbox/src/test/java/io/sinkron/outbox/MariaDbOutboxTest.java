package io.sinkron.outbox;

import java.sql.SQLException;

class MariaDbOutboxTest extends ServerContract {
    MariaDbOutboxTest() {
        super(Dialect.MARIADB);
    }

    @Override
    String series(int rows) {
        return "seq_1_to_" + rows;
    }

    @Override
    String analyze() {
        return "ANALYZE TABLE sinkron_outbox";
    }

    @Override
    long rowsRead(Database session) throws SQLException {
        return session.query(sql -> "SHOW SESSION STATUS LIKE 'Rows_read'", row -> row.getLong(2))
                .get(0);
    }
}
