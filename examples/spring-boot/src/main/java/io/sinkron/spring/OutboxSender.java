package io.sinkron.spring;

import io.sinkron.queue.Message;
import org.jspecify.annotations.NullMarked;

/**
 * Sends messages through a transactional outbox: a message is stored in your database with the transaction's other
 * changes, and a relay sends it afterwards. The starter provides this bean and runs the relay if the application has
 * the dependency {@code io.sinkron:sinkron-outbox} and a JDBC or JPA transaction manager.
 *
 * <p>{@link QueueSender} writes to the outbox too, but sends by itself where it can't. This bean refuses instead.
 *
 * <pre>
 * &#64;Transactional
 * public void pay(String id) {
 *     orders.findById(id).orElseThrow().setStatus("paid");
 *     outbox.send("statuses", Message.of("paid").group(id));
 * }
 * </pre>
 *
 * <p>A call encodes the value as {@link QueueSender} does, checks its limits, and captures the current trace. It doesn't
 * need the cluster. The messages are inserted just before the commit, after JPA's changes have been flushed. If two
 * transactions change the same row, their messages are therefore sent in the order of their commits. If the insert
 * fails, the transaction rolls back. Thread-safe.
 *
 * <h2>Transactions</h2>
 *
 * <ul>
 *   <li>The bean belongs to the primary transaction manager, or to the one that {@code sinkron.outbox.transaction-manager}
 *       names. It refuses the transactions of other managers. JTA and R2DBC are not supported.
 *   <li>{@code REQUIRES_NEW} works, and so does {@code NESTED} with JDBC. A rollback to a savepoint that you have set
 *       without Spring keeps the messages.
 *   <li>A {@code BEFORE_COMMIT} event listener can send. An {@code AFTER_COMMIT} listener needs {@code REQUIRES_NEW}.
 *   <li>A JPA entity callback can send, but its message may be out of order with those of concurrent transactions.
 *       Inject this bean into an entity listener with {@code @Lazy}.
 *   <li>If your data source chooses a database or schema for each tenant, the starter's relay sees only the default
 *       one. Call {@code Outbox.startRelay} for each of the others. The sender checks a sample of its commits, about
 *       one every ten seconds for each JDBC URL, and warns if no relay of this process reads their table. It doesn't
 *       warn if {@code sinkron.outbox.relay-enabled} is false.
 * </ul>
 */
@NullMarked
public interface OutboxSender {
    /**
     * Adds a value with the default options to the current transaction.
     *
     * @param queue the queue's name
     * @param value the content, or a whole {@link Message}
     * @see #send(String, Message)
     */
    default void send(String queue, Object value) {
        send(queue, value instanceof Message<?> message ? message : Message.of(value));
    }

    /**
     * Adds a message to the current transaction. It is sent if the transaction commits.
     *
     * @param queue the queue's name
     * @param message the content and its options, with at most 30 headers besides {@code idempotency-key}
     * @throws IllegalArgumentException if the value can't be encoded, or the message exceeds a limit
     * @throws IllegalStateException if there is no transaction, or it is read-only, has committed or belongs to another
     *     manager; or if it would have more than 100,000 messages or 256 MiB
     */
    void send(String queue, Message<?> message);
}
