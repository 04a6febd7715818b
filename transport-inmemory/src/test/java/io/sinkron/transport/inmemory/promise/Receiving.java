package io.sinkron.transport.inmemory.promise;

import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.inmemory.promise.Ledger.Sent;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Receives from a queue and settles each message by its own calls, or forgets it. */
final class Receiving implements Messaging.Takers {
    private final Run run;
    private final Ledger ledger;
    /** For each unsettled message, a time before its delivery. */
    private final Map<Sent, Long> unsettledSince = new HashMap<>();

    private final Map<Sent, Long> removedAt = new HashMap<>();

    Receiving(Run run, Ledger ledger) {
        this.run = run;
        this.ledger = ledger;
    }

    @Override
    public void begin(Caller caller, MessageQueue<String> queue) {
        caller.repeat("receiver", run.has(Habit.SMALL_BUDGET) ? 3_000 : 400, () -> receive(caller, queue));
    }

    private void receive(Caller caller, MessageQueue<String> queue) {
        int most = caller.pick(List.of(1, 5, 1_000));
        Duration wait = Duration.ofMillis(caller.random().nextInt(1_000));
        long asked = run.now();
        Ending<List<Delivery<String>>> received = caller.chance(0.5)
                ? caller.block(wait, () -> queue.receive(most, wait))
                : caller.await(wait, caller.options(), options -> queue.receiveAsync(most, wait, options));
        if (received.isDone()) {
            received.value().forEach(delivery -> delivered(delivery, asked));
            received.value().forEach(delivery -> settle(caller, delivery, asked));
        }
    }

    private void delivered(Delivery<String> delivery, long asked) {
        Sent message = ledger.of(delivery);
        Long earlier = unsettledSince.put(message, asked);
        if (earlier != null) {
            ledger.failed(message);
        }
        // Cluster time follows the wall clocks when a majority has stopped, and those are seconds apart.
        if (earlier != null && run.isOrderly() && message.isPlain()) {
            run.check(
                    Promise.DELIVERIES_APART,
                    run.hasLasted(earlier, Messaging.VISIBILITY),
                    () -> message + " is delivered again within its visibility timeout");
        }
        if (removedAt.getOrDefault(message, Long.MAX_VALUE) < asked) {
            ledger.checkNotRemoved(message);
        }
        ledger.delivered(delivery);
    }

    private void settle(Caller caller, Delivery<String> delivery, long asked) {
        Sent message = ledger.of(delivery);
        // The visibility timeout may end first, and a call that is given up may never arrive.
        ledger.failed(message);
        if (caller.does(Habit.HANGING, 0.05)) {
            return;
        }
        unsettledSince.remove(message, asked);
        switch (caller.random().nextInt(8)) {
            case 0 -> caller.block(Duration.ZERO, () -> delivery.retry(Duration.ofMillis(100)));
            case 1 -> caller.await(Duration.ZERO, () -> delivery.rejectAsync("invalid"));
            default -> acknowledge(caller, message, delivery);
        }
    }

    /** A message whose {@code ack} is refused or stale is still in its queue, so it must come again. */
    private void acknowledge(Caller caller, Sent message, Delivery<String> delivery) {
        message.acks++;
        // A repeated ack can't tell a stale receipt from the effect of its first attempt.
        Caller acknowledger = caller.unrepeatable();
        Ending<Boolean> ack = caller.chance(0.5)
                ? acknowledger.block(Duration.ZERO, delivery::ack)
                : acknowledger.await(Duration.ZERO, delivery::ackAsync);
        if (ack.isRefused() || ack.is(false)) {
            message.acks--;
        }
        if (ack.is(true)) {
            message.isRemoved = true;
            removedAt.put(message, run.now());
        }
    }
}
