import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.lock.LeaderElection;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueueFullException;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;

/**
 * A transactional outbox for PostgreSQL 13 or newer. Copy this file into your project, create the {@link #TABLE}, call
 * {@link #start} in every instance of your service, and {@link #add} messages in your transactions.
 *
 * <p>The relay sends a row first and deletes it afterwards, so every committed row is sent at least once. The row's
 * random key is both the message's deduplication id and its header {@code idempotency-key}.
 */
public final class OutboxRelay {
    /** Put this into your schema migrations. */
    public static final String TABLE = """
            CREATE TABLE outbox (
                id            bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
                message_key   uuid NOT NULL DEFAULT gen_random_uuid(),
                queue         text NOT NULL,
                message_group text NOT NULL DEFAULT '',
                body          text NOT NULL,
                created_at    timestamptz NOT NULL DEFAULT now(),
                error         text
            )""";

    private static final System.Logger LOG = System.getLogger(OutboxRelay.class.getName());
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
    private static final int NETWORK_TIMEOUT_MILLIS = 30_000;

    private record Row(long id, String key, String queue, String group, String body) {}

    private final Sinkron node;
    private final DataSource database;
    private final LeaderElection.Term term;

    /** The queues that are full or unavailable, each with the {@code System.nanoTime()} of its next attempt. */
    private final Map<String, Long> waitingQueues = new HashMap<>();

    private OutboxRelay(Sinkron node, DataSource database, LeaderElection.Term term) {
        this.node = node;
        this.database = database;
        this.term = term;
    }

    /**
     * Adds a message to the caller's transaction. It is sent if the transaction commits.
     *
     * @param group the message's group, or "" for none
     */
    public static void add(Connection transaction, String queue, String group, String body) throws SQLException {
        if (transaction.getAutoCommit()) {
            throw new IllegalStateException("The outbox needs a transaction, but the connection has auto-commit on");
        }
        try (PreparedStatement insert =
                transaction.prepareStatement("INSERT INTO outbox (queue, message_group, body) VALUES (?, ?, ?)")) {
            insert.setString(1, queue);
            insert.setString(2, group);
            insert.setString(3, body);
            insert.executeUpdate();
        }
    }

    /**
     * Starts the relay. Of all instances that pass the same name, one relays at a time.
     *
     * @param databaseName a name that no other database has, such as "shop" or "shop:shard-2"
     * @return the relay; it stops when you close it or the node
     */
    public static LeaderElection start(Sinkron node, String databaseName, DataSource database) {
        // If the database fails, the election logs the exception and starts the relay again, here or elsewhere.
        return node.locks().elect(databaseName + ":outbox-relay", term -> new OutboxRelay(node, database, term).run());
    }

    private void run() throws SQLException, InterruptedException {
        boolean hasFoundRows = true;
        while (!term.awaitLoss(hasFoundRows ? Duration.ZERO : POLL_INTERVAL)) {
            try (Connection connection = database.getConnection()) {
                // A pool may have auto-commit off, and would then roll the deletions back.
                connection.setAutoCommit(true);
                // Without a timeout, a dead connection would block this relay while no other can take over.
                connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
                List<Row> rows = nextRows(connection);
                for (Row row : rows) {
                    if (term.isValid() && !waitingQueues.containsKey(row.queue())) {
                        relay(connection, row);
                    }
                }
                hasFoundRows = !rows.isEmpty();
            }
        }
    }

    /** Always reads from the start of the table, because a row with a low id may commit late. */
    private List<Row> nextRows(Connection connection) throws SQLException {
        waitingQueues.values().removeIf(nextAttempt -> System.nanoTime() - nextAttempt >= 0);
        try (PreparedStatement select = connection.prepareStatement("""
                SELECT id, message_key, queue, message_group, body FROM outbox
                WHERE error IS NULL AND queue <> ALL (?) ORDER BY id LIMIT 100""")) {
            select.setArray(1, connection.createArrayOf("text", waitingQueues.keySet().toArray()));
            List<Row> rows = new ArrayList<>();
            try (ResultSet found = select.executeQuery()) {
                while (found.next()) {
                    rows.add(new Row(
                            found.getLong("id"),
                            found.getString("message_key"),
                            found.getString("queue"),
                            found.getString("message_group"),
                            found.getString("body")));
                }
            }
            return rows;
        }
    }

    private void relay(Connection connection, Row row) throws SQLException {
        try {
            // The id won't do as a key: other databases have the same ids, and a restored database reuses them.
            node.queue(row.queue(), Codec.utf8())
                    .send(Message.of(row.body())
                            .group(row.group())
                            .deduplicationId(row.key())
                            .header("idempotency-key", row.key()));
        } catch (IllegalArgumentException invalid) {
            setAside(connection, row, invalid);
            return;
        } catch (SinkronException failed) {
            if (failed instanceof QueueFullException && !failed.isRetryable()) {
                // The row is too large even for an empty queue.
                setAside(connection, row, failed);
            } else {
                // All rows of this queue wait, so they keep their order. The other queues continue.
                LOG.log(Level.WARNING, "The outbox waits for the queue " + row.queue() + ": " + failed.getMessage());
                waitingQueues.put(row.queue(), System.nanoTime() + RETRY_DELAY.toNanos());
            }
            return;
        }
        try (PreparedStatement delete = connection.prepareStatement("DELETE FROM outbox WHERE id = ?")) {
            delete.setLong(1, row.id());
            delete.executeUpdate();
        }
    }

    /** Leaves a row in the table until an operator clears its error. */
    private static void setAside(Connection connection, Row row, RuntimeException reason) throws SQLException {
        LOG.log(Level.ERROR, "Row " + row.id() + " of the outbox can't be sent: " + reason.getMessage());
        try (PreparedStatement update = connection.prepareStatement("UPDATE outbox SET error = ? WHERE id = ?")) {
            update.setString(1, reason.toString());
            update.setLong(2, row.id());
            update.executeUpdate();
        }
    }
}
