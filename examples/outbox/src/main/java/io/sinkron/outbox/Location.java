package io.sinkron.outbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLSyntaxErrorException;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Where a connection looks for the outbox's tables.
 *
 * @param url the connection's URL, which may contain a password
 * @param server identifies the running server
 * @param table identifies the outbox within that server
 * @param description names the database and the schemas that are searched
 */
@NullMarked
record Location(String url, String server, String table, String description) {
    /**
     * The SQL states for a missing table: 42P01 in PostgreSQL, 42S02 in MySQL and MariaDB, and 42S02 to 42S04 in H2.
     */
    private static final Set<String> MISSING_TABLE = Set.of("42P01", "42S02", "42S03", "42S04");

    /**
     * Asks the database for a connection's location. This takes one round trip, which reads no table and works even if
     * the outbox doesn't exist.
     */
    static Location of(Connection connection, Dialect dialect) throws SQLException {
        String query = switch (dialect) {
            // The table is identified by its oid, because different search paths can lead to the same table.
            case POSTGRESQL -> """
                    SELECT extract(epoch FROM pg_postmaster_start_time()), current_database(),
                        to_regclass('sinkron_outbox')::oid, array_to_string(current_schemas(false), ', ')""";
            case MARIADB, MYSQL -> "SELECT concat(@@hostname, ':', @@port), database(), '', NULL";
            case H2 -> "SELECT database_path(), current_catalog, current_schema, current_schema";
        };
        // The alias lets a tracer's sampler recognize this statement, like the outbox's others, by the table's name.
        try (PreparedStatement statement = connection.prepareStatement(query + " AS sinkron_outbox");
                ResultSet row = statement.executeQuery()) {
            row.next();
            String database = row.getString(2);
            String schemas = row.getString(4);
            return new Location(
                    urlOf(connection),
                    Objects.toString(row.getString(1)),
                    database + "/" + row.getString(3),
                    (schemas == null ? "" : "the schema '" + schemas + "' of ") + "the database '" + database + "'");
        }
    }

    static String urlOf(Connection connection) throws SQLException {
        return Objects.toString(connection.getMetaData().getURL());
    }

    /**
     * Whether both locations refer to the same table. Besides {@code table}, either the URL or the server must match.
     * The URLs may differ because one server can be reached through several URLs. The servers may differ because a
     * proxy can pass a query to a read replica.
     */
    boolean isSameOutbox(@Nullable Location other) {
        return other != null && table.equals(other.table) && (url.equals(other.url) || server.equals(other.server));
    }

    /** False if PostgreSQL has found no table. There, a query of a missing table would abort the transaction. */
    boolean mayHaveTables() {
        return !table.endsWith("/null");
    }

    static boolean isMissingTable(SQLException failure) {
        return MISSING_TABLE.contains(String.valueOf(failure.getSQLState()));
    }

    /**
     * Returns an exception that says how to fix a missing table. The driver's error is attached as a suppressed
     * exception instead of the cause, because many logs show only the root cause.
     */
    static SQLException explain(SQLException missingTable, @Nullable Location searched) {
        SQLException explained = new SQLSyntaxErrorException(
                "The outbox's tables are missing from " + Objects.toString(searched, "the connection's default schema")
                        + ". Create them there, or select their schema with spring.datasource.hikari.schema (in MySQL"
                        + " and MariaDB, with the JDBC URL). Hibernate's default_schema doesn't apply to the outbox",
                missingTable.getSQLState(),
                missingTable.getErrorCode());
        explained.addSuppressed(missingTable);
        return explained;
    }

    @Override
    public String toString() {
        return description;
    }
}
