package io.sinkron.outbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;

/**
 * Runs statements on connections that it borrows briefly. Each statement commits on its own, so a process that pauses
 * holds no lock in the database.
 *
 * @param timeoutSeconds the time after which the database cancels a query or update, except in H2; 0 keeps the
 *     connection's own timeouts. Otherwise, the connection's network timeout is also set, to 1.5 times this value
 */
@NullMarked
record Database(DataSource source, int timeoutSeconds) {
    private static final Object H2_SCRIPTS = new Object();

    interface Work<T> {
        T run(Connection connection, Dialect dialect) throws SQLException;
    }

    interface RowMapper<T> {
        T map(ResultSet row) throws SQLException;
    }

    private interface Undo extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }

    <T> List<T> query(Function<Dialect, String> sql, RowMapper<T> mapper, Object... arguments) throws SQLException {
        return borrow((connection, dialect) -> {
            try (PreparedStatement statement = connection.prepareStatement(dialect.prelude() + sql.apply(dialect))) {
                execute(statement, dialect, arguments);
                try (ResultSet rows = statement.getResultSet()) {
                    List<T> results = new ArrayList<>();
                    while (rows.next()) {
                        results.add(mapper.map(rows));
                    }
                    return results;
                }
            }
        });
    }

    int update(Function<Dialect, String> sql, Object... arguments) throws SQLException {
        return borrow((connection, dialect) -> {
            try (PreparedStatement statement = connection.prepareStatement(dialect.prelude() + sql.apply(dialect))) {
                execute(statement, dialect, arguments);
                return statement.getUpdateCount();
            }
        });
    }

    Location locate() throws SQLException {
        return borrow(Location::of);
    }

    /** Runs an SQL script that is bundled in the jar, and returns how many rows its last statement has changed. */
    long runScript(String name, BiFunction<Dialect, String, String> edit) throws SQLException {
        return borrow((connection, dialect) -> {
            try (Statement statement = connection.createStatement()) {
                long rows = 0;
                for (String sql : dialect.script(name)) {
                    // H2 has no lock that keeps two sessions from creating the same index.
                    synchronized (dialect == Dialect.H2 ? H2_SCRIPTS : statement) {
                        rows = statement.executeLargeUpdate(edit.apply(dialect, sql));
                    }
                }
                return rows;
            }
        });
    }

    private void execute(PreparedStatement statement, Dialect dialect, Object[] arguments) throws SQLException {
        bind(statement, dialect, arguments);
        statement.execute();
        if (!dialect.prelude().isEmpty()) {
            statement.getMoreResults();
        }
    }

    private void bind(PreparedStatement statement, Dialect dialect, Object[] arguments) throws SQLException {
        // Set no timeout in H2, which would keep it for all later users of the connection.
        if (timeoutSeconds > 0 && dialect != Dialect.H2) {
            statement.setQueryTimeout(timeoutSeconds);
        }
        if (dialect == Dialect.POSTGRESQL) {
            planEachTime(statement);
        }
        int index = 1;
        for (Object argument : arguments) {
            if (argument instanceof List<?> list && dialect.hasArrays()) {
                String type = list.get(0) instanceof Long ? "int8" : "text";
                statement.setArray(index++, statement.getConnection().createArrayOf(type, list.toArray()));
            } else {
                for (Object value : argument instanceof List<?> list ? list : List.of(argument)) {
                    statement.setObject(index++, value);
                }
            }
        }
    }

    /**
     * Keeps PostgreSQL from caching the statement's plan. A plan made while the table is small scans all rows, and
     * would stay in use during a sudden backlog, until the table is next analyzed. Standard JDBC has no such setting,
     * so this method calls the PostgreSQL driver by reflection.
     */
    private static void planEachTime(PreparedStatement statement) throws SQLException {
        try {
            Class<?> type = Class.forName("org.postgresql.PGStatement");
            if (statement.isWrapperFor(type)) {
                type.getMethod("setPrepareThreshold", int.class).invoke(statement.unwrap(type), 0);
            }
        } catch (ReflectiveOperationException anotherDriver) {
            // Another driver is in use. The setting is only an optimization, so the statement runs without it.
        }
    }

    @SuppressWarnings("try") // the resources restore the connection's settings, which not every pool does
    private <T> T borrow(Work<T> work) throws SQLException {
        try (Connection connection = source.getConnection();
                Undo timeout = limitSilence(connection);
                Undo autoCommit = enableAutoCommit(connection)) {
            Dialect dialect = Dialect.of(connection);
            try (Undo isolation = preventDirtyReads(connection, dialect)) {
                return work.run(connection, dialect);
            } catch (SQLException failed) {
                throw Location.isMissingTable(failed)
                        ? Location.explain(failed, Location.of(connection, dialect))
                        : failed;
            }
        }
    }

    private Undo limitSilence(Connection connection) throws SQLException {
        if (timeoutSeconds == 0) {
            return () -> {};
        }
        int before = connection.getNetworkTimeout();
        connection.setNetworkTimeout(Runnable::run, timeoutSeconds * 1_500);
        return () -> connection.setNetworkTimeout(Runnable::run, before);
    }

    private static Undo enableAutoCommit(Connection connection) throws SQLException {
        boolean before = connection.getAutoCommit();
        connection.setAutoCommit(true);
        return () -> connection.setAutoCommit(before);
    }

    /**
     * Raises the isolation level to READ COMMITTED if it is lower, because a dirty read could send the message of a
     * transaction that later rolls back. PostgreSQL never makes dirty reads.
     */
    private static Undo preventDirtyReads(Connection connection, Dialect dialect) throws SQLException {
        if (dialect == Dialect.POSTGRESQL
                || connection.getTransactionIsolation() != Connection.TRANSACTION_READ_UNCOMMITTED) {
            return () -> {};
        }
        connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
        return () -> connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
    }
}
