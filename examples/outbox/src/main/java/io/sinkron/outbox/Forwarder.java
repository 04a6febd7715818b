package io.sinkron.outbox;

import io.sinkron.BadRequestException;
import io.sinkron.Bytes;
import io.sinkron.IndeterminateException;
import io.sinkron.common.Rights;
import io.sinkron.logging.Log;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueueFullException;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Blocking;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Sends the waiting rows of the outbox table to their queues. A <i>pass</i> visits the queues in the order of their
 * names, and sends at most one batch to each, so a full or busy queue doesn't hold up the others. A <i>step</i> is the
 * part of a pass that handles at most one page of rows. No database connection is held during a call to the cluster.
 * All steps run on the thread of the {@link OutboxRelay}.
 */
@NullMarked
final class Forwarder {
    private static final Log LOG = Log.of(Forwarder.class);
    private static final int MAX_BATCH_BYTES = 1 << 20;
    private static final int MAX_STEP_BYTES = 4 << 20;
    private static final int MAX_STEP_QUEUES = 32;
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    /** Sends a batch to a queue, which stores either all of the messages or none. */
    interface Sender {
        CompletableFuture<?> send(String queue, List<Message<Bytes>> messages);
    }

    /** Decides whether the rows that a step has just found may be sent, and learns what has become of them. */
    interface Permit {
        boolean isGranted() throws SQLException;

        /** Reports rows that their queues have stored, and that this step has then marked as sent. */
        default void onMarked(List<Row> rows) {}

        /** Reports that a send has failed, but may still take effect. */
        default void onDoubt() {}
    }

    private record Batch(List<Row> rows, List<Message<Bytes>> messages) {}

    /**
     * Limits the batch size and the retry rate of a queue after a send to it has failed. The throttle is dropped when
     * the queue has no waiting rows.
     */
    private static final class Throttle {
        final Timer nextAttempt = new Timer();
        final Timer nextWarning = new Timer();
        int maxRows = OutboxTable.PAGE;
        long lastPass;
    }

    private final OutboxTable table;
    private final Sender sender;
    private final Duration retryDelay;
    private final Map<String, Throttle> throttles = new HashMap<>();
    private final Timer nextExpiryWarning = new Timer();
    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong expired = new AtomicLong();

    private long pass;

    /** The last queue that this pass has visited; empty between passes. */
    private String cursor = "";

    /** Whether this pass may have left unsent rows, which the next pass should send without a pause. */
    private boolean hasLeftRows;

    private long pollNanos;

    Forwarder(OutboxTable table, Sender sender, Duration retryDelay) {
        this.table = table;
        this.sender = sender;
        this.retryDelay = retryDelay;
    }

    long sent() {
        return sent.get();
    }

    long expired() {
        return expired.get();
    }

    /** Makes the next step begin a new pass, which then sees every row that has been committed so far. */
    void rewind() {
        cursor = "";
    }

    boolean step() throws SQLException {
        return step(() -> true);
    }

    /** Runs one step, and returns whether the next step should follow without a pause. */
    boolean step(Permit permit) throws SQLException {
        if (cursor.isEmpty()) {
            throttles.values().removeIf(throttle -> throttle.lastPass != pass);
            pass++;
            hasLeftRows = false;
        }
        long began = System.nanoTime();
        List<RowRef> page = table.waiting(cursor);
        pollNanos = System.nanoTime() - began;
        List<RowRef> chosen = choose(page);
        if (!chosen.isEmpty() && !permit.isGranted()) {
            return false;
        }
        send(toBatches(table.load(chosen)), permit);
        return !cursor.isEmpty() || hasLeftRows;
    }

    /** Returns how long the last query for waiting rows has taken. */
    long pollNanos() {
        return pollNanos;
    }

    /** Chooses the rows of this step, and moves the cursor past their queues. */
    private List<RowRef> choose(List<RowRef> page) {
        Map<String, List<RowRef>> byQueue =
                page.stream().collect(Collectors.groupingBy(RowRef::queue, LinkedHashMap::new, Collectors.toList()));
        boolean isLastPage = page.size() < OutboxTable.PAGE;
        if (!isLastPage && byQueue.size() > 1) {
            // The page may contain only some rows of its last queue. Leave that queue to the next step, which can then
            // send it a whole batch.
            byQueue.remove(page.get(page.size() - 1).queue());
        }
        List<RowRef> chosen = new ArrayList<>();
        int queues = 0;
        for (Map.Entry<String, List<RowRef>> queue : byQueue.entrySet()) {
            if (queues == MAX_STEP_QUEUES
                    || chosen.stream().mapToLong(RowRef::sizeBytes).sum() >= MAX_STEP_BYTES) {
                return chosen;
            }
            cursor = queue.getKey();
            if (chosen.addAll(nextBatch(queue.getKey(), queue.getValue()))) {
                queues++;
            }
        }
        if (isLastPage) {
            cursor = "";
        }
        return chosen;
    }

    private List<RowRef> nextBatch(String queue, List<RowRef> waiting) {
        int maxRows = waiting.size();
        Throttle throttle = throttles.get(queue);
        if (throttle != null) {
            throttle.lastPass = pass;
            if (!throttle.nextAttempt.isDue()) {
                return List.of();
            }
            maxRows = Math.min(maxRows, throttle.maxRows);
        }
        int rows = 1;
        long bytes = waiting.get(0).sizeBytes();
        while (rows < maxRows && bytes + waiting.get(rows).sizeBytes() <= MAX_BATCH_BYTES) {
            bytes += waiting.get(rows++).sizeBytes();
        }
        hasLeftRows |= rows < waiting.size() || rows == OutboxTable.PAGE;
        return waiting.subList(0, rows);
    }

    private Map<String, Batch> toBatches(List<Row> rows) throws SQLException {
        Map<String, Batch> batches = new LinkedHashMap<>();
        List<RowRef> tooOld = new ArrayList<>();
        for (Row row : rows) {
            if (row.hasExpired()) {
                tooOld.add(row.ref());
                continue;
            }
            try {
                Message<Bytes> message = row.toMessage();
                Batch batch = batches.computeIfAbsent(
                        row.ref().queue(), queue -> new Batch(new ArrayList<>(), new ArrayList<>()));
                batch.rows().add(row);
                batch.messages().add(message);
            } catch (IllegalArgumentException malformed) {
                setAside(row.ref(), malformed);
            }
        }
        expired.addAndGet(table.markExpired(tooOld));
        if (!tooOld.isEmpty() && nextExpiryWarning.tryRestart(WARNING_INTERVAL)) {
            LOG.warn("The outbox skips messages whose time to live has passed. See the rows with the state 'expired'");
        }
        return batches;
    }

    private void send(Map<String, Batch> batches, Permit permit) throws SQLException {
        Map<String, CompletableFuture<?>> calls = new HashMap<>();
        batches.forEach((queue, batch) -> calls.put(queue, sender.send(queue, batch.messages())));
        List<Row> stored = new ArrayList<>();
        for (Map.Entry<String, Batch> batch : batches.entrySet()) {
            String queue = batch.getKey();
            try {
                await(Objects.requireNonNull(calls.get(queue)));
                stored.addAll(batch.getValue().rows());
                Throttle throttle = throttles.get(queue);
                if (throttle != null) {
                    throttle.maxRows = Math.min(OutboxTable.PAGE, 2 * throttle.maxRows);
                }
            } catch (RuntimeException failure) {
                if (failure instanceof IndeterminateException) {
                    permit.onDoubt();
                }
                onFailure(queue, batch.getValue().rows(), failure);
            }
        }
        int marked = table.markSent(stored.stream().map(Row::ref).toList());
        sent.addAndGet(marked);
        if (marked == stored.size()) {
            permit.onMarked(stored);
        }
    }

    private static <T> void await(CompletableFuture<T> call) {
        Blocking.join(() -> call);
    }

    private void onFailure(String queue, List<Row> batch, RuntimeException failure) throws SQLException {
        Throttle throttle = throttles.computeIfAbsent(queue, name -> new Throttle());
        throttle.lastPass = pass;
        // Halve the batch, because one bad row fails its whole batch, and a batch may be too large for the queue's
        // bounds or for a slow link. Overload is the exception: an overloaded node limits the number of calls and not
        // their size, so smaller batches would only reduce the throughput.
        if (!Failures.isOverload(failure)) {
            throttle.maxRows = Math.max(1, batch.size() / 2);
        }
        if (batch.size() > 1 && (isInvalid(failure) || failure instanceof QueueFullException)) {
            hasLeftRows = true;
        } else if (isInvalid(failure)) {
            setAside(batch.get(0).ref(), failure);
        } else {
            throttle.nextAttempt.set(retryDelay);
            if (throttle.nextWarning.tryRestart(WARNING_INTERVAL)) {
                LOG.warn(
                        "The outbox keeps its messages for the queue '{}', and retries: {}",
                        queue,
                        failure.getMessage());
            }
        }
    }

    /**
     * Returns whether a send has failed because of the messages themselves. A missing access right doesn't count: it
     * affects all rows of the queue alike, so they keep waiting in their order, and are not marked as failed.
     */
    private static boolean isInvalid(RuntimeException failure) {
        return (failure instanceof BadRequestException bad && !bad.field().equals(Rights.FIELD))
                || (failure instanceof QueueFullException full && !full.isRetryable());
    }

    private void setAside(RowRef ref, RuntimeException failure) throws SQLException {
        String reason = String.valueOf(failure.getMessage());
        table.markFailed(ref, reason);
        LOG.error(
                "Row {} of sinkron_outbox can't be sent to the queue '{}': {}. Remove the cause, and set the row's"
                        + " state to 'waiting'",
                ref.id(),
                ref.queue(),
                reason);
    }
}
