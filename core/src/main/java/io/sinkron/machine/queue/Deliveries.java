package io.sinkron.machine.queue;

import io.sinkron.machine.queue.QueueContents.MovingMessages;
import io.sinkron.machine.queue.QueueContents.MovingMessages.MovingMessage;
import io.sinkron.machine.queue.QueueContents.StoredMessage;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * The deliveries of one queue's messages and how they end: receipts, timeouts, failures and dead letters.
 * {@link QueueTable} has the rules.
 */
final class Deliveries {
    static final int RECEIVE_SWEEP_LIMIT = 256;
    static final long UNDELIVERED = -1;
    static final long INTERRUPTED = -2;
    private static final String MAX_DELIVERIES = "max-deliveries";
    private static final String CONSUMERS_LOST = "consumers-lost";
    private static final String REJECTED = "rejected";

    private final QueueContents contents;
    private final MovingMessages moving;
    private QueueSettings settings = QueueSettings.DEFAULT;

    /** The dead-letter queue that was set last; empty for none. */
    private String deadLetterQueue = "";

    private boolean paused;
    private long dead;
    private long acked;

    Deliveries(QueueContents contents, MovingMessages moving) {
        this.contents = contents;
        this.moving = moving;
    }

    QueueSettings settings() {
        return settings;
    }

    void configure(QueueSettings newSettings) {
        settings = newSettings;
        deadLetterQueue = newSettings.deadLetter().orElse(deadLetterQueue);
    }

    boolean isPaused() {
        return paused;
    }

    void pause(boolean nowPaused) {
        paused = nowPaused;
    }

    /** Returns how many messages became dead letters since the queue was created. */
    long dead() {
        return dead;
    }

    /** Returns how many messages were acknowledged since the queue was created. */
    long acked() {
        return acked;
    }

    /**
     * Returns the dead-letter queue that was set last; empty if none was ever set. Waiting dead letters go there, too.
     */
    String deadLetterQueue() {
        return deadLetterQueue;
    }

    /** Resets this to a queue that was never created; the caller resets the contents and moving. */
    void reset() {
        settings = QueueSettings.DEFAULT;
        deadLetterQueue = "";
        paused = false;
        dead = 0;
        acked = 0;
    }

    void restore(QueueSnapshot.Contents snapshot) {
        settings = snapshot.settings();
        paused = snapshot.paused();
        dead = snapshot.dead();
        acked = snapshot.acked();
        deadLetterQueue = snapshot.deadLetterQueue();
    }

    QueueAnswer sweep(long now, int limit) {
        touch(now, limit);
        return swept(now);
    }

    /** Returns the answer of a sweep that has no message left to touch. */
    QueueAnswer swept(long now) {
        return new QueueAnswer.Swept(paused ? 0 : contents.offeredCount(), nextDue(now), !moving.isEmpty());
    }

    QueueAnswer returnConsumer(String consumer, long now) {
        List<StoredMessage> deliveries = contents.ofConsumer(consumer);
        // planted: queue-02
        deliveries.forEach(message -> end(message, now, 0, false, "", ""));
        return new QueueAnswer.Returned(deliveries.size(), List.of(), !moving.isEmpty());
    }

    QueueAnswer receive(QueueOp.Receive op, long now) {
        touch(now, RECEIVE_SWEEP_LIMIT);
        List<Delivery> deliveries = new ArrayList<>(Math.max(0, Math.min(op.max(), contents.offeredCount())));
        String suffix = "." + HexFormat.of().formatHex(op.nonce().array());
        long until = now + (op.visibilityMillis() > 0 ? op.visibilityMillis() : settings.visibilityTimeoutMillis());
        while (!paused && deliveries.size() < op.max()) {
            StoredMessage next = contents.firstOffered();
            if (next == null || next.isExpired(now)) {
                break;
            }
            contents.countDelivery(next, 1);
            contents.toInFlight(next, until, next.id + suffix, op.consumer());
            deliveries.add(next.seenWith(next.receipt));
        }
        return new QueueAnswer.Received(deliveries, nextDue(now), !moving.isEmpty());
    }

    /** Whether a sweep would touch a message. */
    boolean isDue(long now) {
        StoredMessage expiring = contents.firstExpiring();
        StoredMessage delivered = contents.firstInFlight();
        StoredMessage delayed = contents.firstDelayed();
        return expiring != null && expiring.isExpired(now)
                || delivered != null && delivered.dueMillis <= now
                || delayed != null && delayed.dueMillis <= now;
    }

    private void touch(long now, int limit) {
        int touched = 0;
        StoredMessage next;
        while (touched < limit && (next = contents.firstExpiring()) != null && next.isExpired(now)) {
            contents.remove(next);
            touched++;
        }
        while (touched < limit && (next = contents.firstInFlight()) != null && next.dueMillis <= now) {
            contents.countFailure(next);
            end(next, now, 0, false, "", next.receipt);
            touched++;
        }
        while (touched < limit && (next = contents.firstDelayed()) != null && next.dueMillis <= now) {
            contents.toReady(next, "");
            touched++;
        }
    }

    private long nextDue(long now) {
        long due = StoredMessage.NEVER;
        StoredMessage first = contents.firstInFlight();
        due = first == null ? due : Math.min(due, first.dueMillis);
        first = contents.firstDelayed();
        due = first == null ? due : Math.min(due, first.dueMillis);
        first = contents.firstExpiring();
        due = first == null ? due : Math.min(due, first.expiresMillis);
        return due == StoredMessage.NEVER ? -1 : Math.max(0, due - now);
    }

    QueueAnswer ack(QueueOp.Ack op) {
        List<String> stale = new ArrayList<>(0);
        int count = 0;
        for (String receipt : op.receipts()) {
            StoredMessage message = delivered(receipt);
            if (message == null) {
                stale.add(receipt);
            } else {
                contents.remove(message);
                count++;
            }
        }
        acked += count;
        return new QueueAnswer.Acked(count, stale);
    }

    QueueAnswer nack(QueueOp.Nack op, long now) {
        List<String> stale = new ArrayList<>(0);
        int returned = 0;
        for (String receipt : op.receipts()) {
            StoredMessage message = open(receipt, now);
            if (message == null) {
                stale.add(receipt);
                continue;
            }
            returned++;
            if (op.delayMillis() == UNDELIVERED) {
                contents.countDelivery(message, -1);
                giveBack(message, now, 0, "");
            } else if (op.delayMillis() == INTERRUPTED) {
                end(message, now, 0, false, "", "");
            } else {
                contents.countFailure(message);
                end(message, now, op.delayMillis(), op.deadLetter(), op.reason(), "");
            }
        }
        return new QueueAnswer.Returned(returned, stale, !moving.isEmpty());
    }

    QueueAnswer extend(QueueOp.Extend op, long now) {
        List<String> stale = new ArrayList<>(0);
        int extended = 0;
        for (String receipt : op.receipts()) {
            StoredMessage message = open(receipt, now);
            if (message == null) {
                stale.add(receipt);
            } else {
                contents.toInFlight(message, now + op.visibilityMillis(), receipt, message.consumer);
                extended++;
            }
        }
        return new QueueAnswer.Extended(extended, stale);
    }

    QueueAnswer reschedule(QueueOp.Reschedule op, long now) {
        StoredMessage message = contents.get(op.id());
        // planted: queue-01
        if (message == null || message.state == MessageState.IN_FLIGHT) {
            return new QueueAnswer.Purged(0);
        }
        if (op.delayMillis() < 0) {
            contents.remove(message);
        } else if (op.delayMillis() > 0) {
            contents.toDelayed(message, now + op.delayMillis());
        } else {
            contents.toReady(message, "");
        }
        return new QueueAnswer.Purged(1);
    }

    /** @param lastSequence the sequence of the last stored message */
    QueueAnswer redrive(QueueOp.Redrive op, long lastSequence) {
        long through = op.through() == 0 ? lastSequence : op.through();
        List<StoredMessage> leaving =
                op.ids().isEmpty() ? contents.readyThrough(through, op.stepLimit()) : contents.readyOf(op.ids());
        for (StoredMessage message : leaving) {
            contents.remove(message);
            moving.add(new MovingMessage(message, op.to(), ""));
        }
        return new QueueAnswer.Redriven(leaving.size(), through);
    }

    /** Returns the message whose last delivery has this receipt, even if it timed out; null if there is none. */
    private StoredMessage delivered(String receipt) {
        int dot = receipt.indexOf('.');
        StoredMessage message = dot < 0 ? null : contents.get(receipt.substring(0, dot));
        return message != null && message.receipt.equals(receipt) ? message : null;
    }

    private StoredMessage open(String receipt, long now) {
        StoredMessage message = delivered(receipt);
        return message != null && message.state == MessageState.IN_FLIGHT && now < message.dueMillis ? message : null;
    }

    /** Ends a delivery without an acknowledgement. The caller has counted a failure already. */
    private void end(
            StoredMessage message, long now, long delayMillis, boolean deadLetter, String reason, String keptReceipt) {
        int max = settings.maxDeliveries();
        boolean hasFailed = max > 0 && message.failures >= max;
        // planted: queue-03
        boolean isPoison = max > 0 && message.deliveries >= max + QueueSettings.EXTRA_DELIVERIES;
        if (deadLetter || hasFailed || isPoison) {
            String cause = deadLetter ? REJECTED : hasFailed ? MAX_DELIVERIES : CONSUMERS_LOST;
            die(message, reason.isEmpty() ? cause : reason);
        } else {
            giveBack(message, now, delayMillis, keptReceipt);
        }
    }

    private void giveBack(StoredMessage message, long now, long delayMillis, String keptReceipt) {
        if (message.isExpired(now)) {
            contents.remove(message);
        } else if (delayMillis > 0) {
            contents.toDelayed(message, now + delayMillis);
        } else {
            contents.toReady(message, keptReceipt);
        }
    }

    private void die(StoredMessage message, String reason) {
        dead++;
        contents.remove(message);
        if (settings.deadLetter().isPresent()) {
            moving.add(new MovingMessage(message, "", reason));
        }
    }
}
