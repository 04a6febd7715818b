package io.sinkron.outbox;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.sinkron.InnoDbServer;
import io.sinkron.Postgres;
import io.sinkron.queue.Message;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import javax.sql.DataSource;

/** A database with a pool that has awkward settings: no auto-commit, and a time zone far from UTC. */
final class TestDatabase implements AutoCloseable {
    final Dialect dialect;
    final String url;
    final HikariDataSource pool;

    TestDatabase(Dialect dialect) throws IOException {
        this(
                dialect,
                switch (dialect) {
                    case POSTGRESQL -> Postgres.database().url();
                    case MARIADB -> InnoDbServer.MARIADB.database();
                    case MYSQL -> InnoDbServer.MYSQL.database();
                    case H2 -> "jdbc:h2:mem:" + UUID.randomUUID();
                });
    }

    TestDatabase(Dialect dialect, String url) {
        this.dialect = dialect;
        this.url = url;
        this.pool = newPool("+11:00");
    }

    HikariDataSource newPool(String zone) {
        HikariDataSource created = new HikariDataSource();
        created.setJdbcUrl(url);
        created.setMaximumPoolSize(3);
        created.setAutoCommit(false);
        created.setIsolateInternalQueries(true);
        created.setConnectionInitSql((dialect.isInnoDb() ? "SET time_zone = '" : "SET TIME ZONE '") + zone + "'");
        return created;
    }

    void add(String queue, List<Message<String>> messages) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            for (Message<String> message : messages) {
                Outbox.add(connection, queue, message);
            }
            connection.commit();
        }
    }

    void add(String queue, String... bodies) throws SQLException {
        add(queue, Stream.of(bodies).map(Message::of).toList());
    }

    void execute(String script) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            for (String sql : script.replaceAll("--.*", "").strip().split(";", 0)) {
                statement.execute(sql);
            }
            connection.commit();
        }
    }

    List<String> column(String query) throws SQLException {
        return new Database(pool, 0).query(sql -> query, row -> row.getString(1));
    }

    int count(String state) throws SQLException {
        return Integer.parseInt(column("SELECT count(*) FROM sinkron_outbox WHERE state = '" + state + "'")
                .get(0));
    }

    /** Moves all rows and the lease into the past. */
    void age(Duration time) throws SQLException {
        execute("""
                UPDATE sinkron_outbox SET created_at = created_at - :time, finished_at = finished_at - :time;
                UPDATE sinkron_outbox_lease SET expires_at = expires_at - :time""".replace(":time", "INTERVAL '" + time.toSeconds() + "' SECOND"));
    }

    void awaitSent() {
        await("no row is waiting", () -> count("waiting") == 0);
    }

    static void await(String what, Callable<Boolean> condition) {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!assertDoesNotThrow(condition::call)) {
            assertTrue(System.nanoTime() - end < 0, "waited in vain until " + what);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }

    /** Returns a data source that runs an action before and after each statement. */
    DataSource watched(Callable<?> action) {
        return watched(DataSource.class, pool, action);
    }

    private static <T> T watched(Class<T> type, Object target, Callable<?> action) {
        return type.cast(Proxy.newProxyInstance(
                TestDatabase.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Callable<?> around = method.getName().startsWith("execute") ? action : () -> null;
                    try {
                        around.call();
                        Object result = method.invoke(target, arguments);
                        around.call();
                        return List.of(Connection.class, PreparedStatement.class)
                                        .contains(method.getReturnType())
                                ? watched(method.getReturnType(), result, action)
                                : result;
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                }));
    }

    @Override
    public void close() {
        pool.close();
    }
}
