package io.sinkron.outbox;

import io.sinkron.BadRequestException;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.common.Arguments;
import io.sinkron.queue.Message;
import io.sinkron.service.Clusters;
import io.sinkron.service.DeferredMessages;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;

/**
 * A transactional outbox: messages are inserted into a table in your transaction, and a relay sends them once that has
 * committed. It supports PostgreSQL, MySQL, MariaDB and H2. With Spring, use the starter's {@code OutboxSender}.
 *
 * <pre>{@code
 * OutboxRelay relay = Outbox.startRelay(node, dataSource);     // once in every instance
 *
 * try (Connection connection = dataSource.getConnection()) {
 *     connection.setAutoCommit(false);
 *     markAsPaid(connection, orderId);
 *     Outbox.add(connection, "statuses", Message.of("paid").group(orderId));
 *     connection.commit();
 * }
 * }</pre>
 *
 * <p>Every committed message is sent at least once, unless its time to live passes first or it is
 * {@linkplain #retryFailed set aside}. Its delay and its time to live count from the insert, by the database's clock.
 * Unless you set a deduplication id, the random UUID of its row is used. The message gets two headers:
 *
 * <ul>
 *   <li>{@code idempotency-key} is the business key, by which handlers recognize work that they have done. Unless you
 *       set this header, it is the row's UUID. It never changes.
 *   <li>{@code send-id} repeats the deduplication id, for consumers that copy the message to other queues. It changes
 *       with each {@link #resend}.
 * </ul>
 *
 * <p>The messages of one transaction reach each queue in order. So do those of two transactions that both lock a common
 * row before they add their messages. Messages for different queues have no order.
 *
 * <p>The methods that take a {@link DataSource} commit on connections of their own. Pass the connection pool of the
 * primary database, not a proxy that returns the current transaction's connection. The tables are found in the
 * connections' default schema. All methods are thread-safe.
 */
@NullMarked
public final class Outbox {
    private static final int TIMEOUT_SECONDS = 20;
    private static final Duration DEFAULT_RETENTION = Duration.ofDays(7);
    private static final Duration MAX_RETENTION = Duration.ofDays(3_650);
    private static final Instant MAX_TIME = Instant.parse("9999-12-31T00:00:00Z");
    private static final DateTimeFormatter SQL_TIME = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd HH:mm:ss.SSSSSS", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private Outbox() {}

    /**
     * Adds a text message, which is sent as UTF-8 if the transaction commits.
     *
     * @param transaction the connection on which you change your data, and which you commit afterwards
     * @param queue the queue's name
     * @param message the text and its options
     * @throws SQLException if the insert fails; roll the transaction back
     * @see #add(Connection, String, Message, Codec)
     */
    public static void add(Connection transaction, String queue, Message<String> message) throws SQLException {
        add(transaction, queue, message, Codec.utf8());
    }

    /**
     * Adds a message, which is sent if the transaction commits. The call doesn't need the cluster.
     *
     * <p>If you never commit the connection, the message is not sent, and no error is reported. In particular,
     * {@code dataSource.getConnection()} doesn't return the connection of a transaction that a framework manages. With
     * an ORM, flush before this call, so that your rows are locked when the message gets its place in the order.
     *
     * @param <T> the type of the content
     * @param transaction the connection on which you change your data, and which you commit afterwards
     * @param queue the queue's name
     * @param message the content and its options
     * @param codec encodes the content
     * @throws IllegalArgumentException if the content can't be encoded, or the message exceeds a
     *     {@linkplain OutboxMessage#OutboxMessage limit}
     * @throws IllegalStateException if the connection is in auto-commit mode
     * @throws SQLException if the insert fails; roll the transaction back
     */
    public static <T> void add(Connection transaction, String queue, Message<T> message, Codec<T> codec)
            throws SQLException {
        addAll(transaction, List.of(new OutboxMessage(queue, DeferredMessages.encode(queue, message, codec::encode))));
    }

    /**
     * Adds several messages in order, as a JDBC batch.
     *
     * @param transaction the connection on which you change your data, and which you commit afterwards
     * @param messages any number of messages
     * @throws IllegalStateException if the connection is in auto-commit mode
     * @throws SQLException if an insert fails; roll the transaction back
     */
    public static void addAll(Connection transaction, List<OutboxMessage> messages) throws SQLException {
        if (transaction.getAutoCommit()) {
            throw new IllegalStateException("The outbox needs a transaction, but the connection is in auto-commit mode."
                    + " Call setAutoCommit(false), or use OutboxSender with Spring");
        }
        OutboxTable.insert(transaction, messages);
    }

    /**
     * Starts a relay that keeps sent rows for seven days. Call this in every instance of your service. It returns
     * immediately, even if the database or the cluster is unavailable.
     *
     * @param node a member or a client
     * @param database a connection pool
     * @return the relay; close it before the pool
     */
    public static OutboxRelay startRelay(Sinkron node, DataSource database) {
        return startRelay(node, database, DEFAULT_RETENTION);
    }

    /**
     * Starts a relay that keeps sent rows for the given time. Use the same retention for all relays of a database.
     *
     * @param node a member or a client
     * @param database a connection pool
     * @param retention how long sent and expired rows are kept, from zero to 3,650 days. {@link #resend} reaches only
     *     that far back
     * @return the relay; close it before the pool
     * @throws BadRequestException if the retention is out of range
     */
    public static OutboxRelay startRelay(Sinkron node, DataSource database, Duration retention) {
        Objects.requireNonNull(database, "database");
        Arguments.millis("retention", retention, 0, MAX_RETENTION.toMillis());
        boolean isLone = node.cluster() instanceof Clusters cluster && cluster.isLoneAndVolatile();
        return OutboxRelay.start(node, new Database(database, TIMEOUT_SECONDS), retention, isLone, SentIds.DELAY);
    }

    /**
     * Creates the tables unless they exist, for development and tests. Several instances can call this at once (with
     * H2, only in one process). In production, copy the script {@code io/sinkron/outbox/schema-DATABASE.sql} from the jar into your migrations.
     *
     * @param database the database
     * @throws SQLException if a statement fails, or the database isn't supported
     */
    public static void createTables(DataSource database) throws SQLException {
        new Database(database, 0).runScript("schema", Dialect::oneAtATime);
    }

    /**
     * Counts the unsent messages. The cost grows with their number, but not with the number of sent rows.
     *
     * @param database the database
     * @return the current status
     * @throws SQLException if the query fails, or takes more than 20 seconds in a database other than H2
     */
    public static OutboxStatus status(DataSource database) throws SQLException {
        return new OutboxTable(new Database(database, TIMEOUT_SECONDS)).status();
    }

    /**
     * Lets the relay try the failed messages again. The relay sets a message aside if its queue can never accept it, for
     * example because it exceeds the queue's {@code maxBytes}. Later messages continue, even in the same group, so a
     * retried message arrives out of order.
     *
     * @param database the database
     * @return the number of failed messages that were reset to waiting
     * @throws SQLException if the statement fails, or takes more than 20 seconds in a database other than H2
     */
    public static long retryFailed(DataSource database) throws SQLException {
        return new OutboxTable(new Database(database, TIMEOUT_SECONDS)).retryFailed();
    }

    /**
     * Sends messages again after the cluster or the database was restored. The messages that were sent since the given
     * time, and all unsent ones, get new deduplication ids. They keep their business keys, so idempotent handlers skip
     * the work that they have done. It is safe to repeat the call.
     *
     * <p><b>Call this before any relay starts.</b> Otherwise a new message can be handled before a lost one of its
     * group. The script {@code io/sinkron/outbox/resend-DATABASE.sql} in the jar does the same. It is one {@code UPDATE}
     * without a timeout of its own. In MySQL and MariaDB, it blocks inserts into the outbox while it runs.
     *
     * <p>If you have given several of the resent messages the same deduplication id, only the first is delivered,
     * however far apart they were added. So if you set deduplication ids, use a new one for each event, and set it as
     * the business key too.
     *
     * <p>This is only one step of a restore; see "After a restore" in {@code docs/backup.md}. In particular, give the
     * queues a {@code maxBytes} first, because a large resend can fill the cluster.
     *
     * @param database the database
     * @param since the time of the backup, minus the longest time that a message spends in its queue
     * @return the number of messages that got new deduplication ids
     * @throws BadRequestException if the time is not between the years 1970 and 9999
     * @throws SQLException if the statement fails
     */
    public static long resend(DataSource database, Instant since) throws SQLException {
        if (since.isBefore(Instant.EPOCH) || since.isAfter(MAX_TIME)) {
            throw Arguments.bad(
                    "since", "since is " + since + ", but must be between " + Instant.EPOCH + " and " + MAX_TIME);
        }
        String literal = "'" + SQL_TIME.format(since) + "'";
        return new Database(database, 0).runScript("resend", (_, sql) -> sql.replace(":since", literal));
    }
}
