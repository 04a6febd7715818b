import io.sinkron.cache.CacheLoader;
import io.sinkron.cache.CacheWriter;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import javax.sql.DataSource;

/**
 * The loader and the writer of a write-through cache, for a table in PostgreSQL. Pass one object to both {@code loader}
 * and {@code writer} of the cache's configuration.
 */
public class StockTable implements CacheLoader<String, Long>, CacheWriter<String, Long> {
    /** A row whose pieces are null stands for a removed key. */
    public static final String TABLE =
            "CREATE TABLE stock (id text PRIMARY KEY, pieces bigint, version bigint NOT NULL DEFAULT 0)";

    /** Calls can be repeated and can arrive out of order, so the statement ignores an older version. */
    private static final String UPSERT = """
            INSERT INTO stock (id, pieces, version) VALUES (?, ?, ?)
            ON CONFLICT (id) DO UPDATE SET pieces = excluded.pieces, version = excluded.version
            WHERE stock.version < excluded.version
            """;

    private final DataSource database;

    public StockTable(DataSource database) {
        this.database = database;
    }

    @Override
    public Long load(String id) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement select = connection.prepareStatement("SELECT pieces FROM stock WHERE id = ?")) {
            select.setString(1, id);
            ResultSet row = select.executeQuery();
            return row.next() ? row.getObject(1, Long.class) : null;
        }
    }

    @Override
    public void write(String id, Long pieces, long version) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement upsert = connection.prepareStatement(UPSERT)) {
            // A pool with auto-commit turned off would roll the statement back.
            connection.setAutoCommit(true);
            upsert.setString(1, id);
            upsert.setObject(2, pieces, Types.BIGINT);
            upsert.setLong(3, version);
            upsert.executeUpdate();
        }
    }

    /** Keeps the row with its version, so that a delayed write can't bring the key back. */
    @Override
    public void delete(String id, long version) throws SQLException {
        write(id, null, version);
    }
}
