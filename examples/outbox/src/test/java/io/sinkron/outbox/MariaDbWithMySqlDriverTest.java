package io.sinkron.outbox;

import io.sinkron.InnoDbServer;
import java.io.IOException;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class MariaDbWithMySqlDriverTest extends OutboxContract {
    MariaDbWithMySqlDriverTest() {
        super(Dialect.MARIADB);
    }

    @Override
    TestDatabase newDatabase() throws IOException {
        return new TestDatabase(Dialect.MARIADB, InnoDbServer.MARIADB.database().replace("jdbc:mariadb", "jdbc:mysql"));
    }
}
