package io.sinkron.transport.inmemory.promise;

import io.sinkron.Codec;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.NoSuchQueueException;
import io.sinkron.queue.QueueStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Sends the changes of a few documents by {@code sendLatest}, from all processes, and receives them meanwhile. */
final class Debouncing implements Activity {
    private static final String QUEUE = "reindex";
    private static final List<String> KEYS = List.of("doc-1", "doc-2");
    private static final Duration VISIBILITY = Duration.ofSeconds(30);
    private static final long NEVER = Long.MAX_VALUE;

    private final Run run;

    /** A message's value is its index here. */
    private final List<Change> changes = new ArrayList<>();

    private static final class Change {
        final String key;
        final long beganNanos;
        final Duration quiet;
        long endedNanos = NEVER;

        /** Whether its call has returned the message's id. */
        boolean isDone;

        /** Whether nothing has disturbed any step of its call. */
        boolean isWhole;

        long receivedNanos = -1;

        Change(String key, long beganNanos, Duration quiet) {
            this.key = key;
            this.beganNanos = beganNanos;
            this.quiet = quiet;
        }
    }

    Debouncing(Run run) {
        this.run = run;
    }

    @Override
    public void begin(Caller caller) {
        MessageQueue<String> queue = caller.node().queue(QUEUE, Codec.utf8());
        caller.repeat("editor", 500, () -> send(caller, queue));
        caller.repeat("indexer", 700, () -> {
            Duration wait = Duration.ofMillis(300);
            Ending<List<Delivery<String>>> received = caller.patiently(wait, () -> queue.receive(10, wait));
            if (received.isDone()) {
                received.value().forEach(this::received);
                received.value().forEach(change -> caller.unrepeatable().patiently(Duration.ZERO, change::ack));
            }
        });
    }

    private void send(Caller caller, MessageQueue<String> queue) {
        Change change = new Change(caller.pick(KEYS), run.now(), Duration.ofMillis(caller.pick(List.of(0, 20, 1_000))));
        String value = Integer.toString(changes.size());
        changes.add(change);
        Ending<String> ending = caller.chance(0.5)
                ? caller.block(Duration.ZERO, () -> queue.sendLatest(change.key, value, change.quiet))
                : caller.await(
                        Duration.ZERO,
                        caller.options(),
                        options -> queue.sendLatestAsync(change.key, value, change.quiet, options));
        change.endedNanos = run.now();
        change.isDone = ending.isDone();
        change.isWhole = change.isDone && run.isCalm() && !run.has(Habit.GIVING_UP) && !run.has(Habit.SMALL_BUDGET);
    }

    private void received(Delivery<String> delivery) {
        Change change = changes.get(Integer.parseInt(delivery.value()));
        change.receivedNanos = run.now();
        // A message that is not due yet has surely been replaced by a call that ran wholly after its own.
        boolean isReplaced = change.isWhole
                && changes.stream()
                        .anyMatch(later -> later.isWhole
                                && later.key.equals(change.key)
                                && later.beganNanos > change.endedNanos
                                && later.endedNanos < change.beganNanos + change.quiet.toNanos() * 0.8);
        run.check(Promise.SEND_LATEST, !isReplaced, () -> "the change " + delivery.value() + " was not replaced");
    }

    /** Takes the remaining messages, and checks that each change was followed by a delivery of itself or a later one. */
    @Override
    public void clear(Caller caller) {
        MessageQueue<String> queue = caller.node().queue(QUEUE, Codec.utf8());
        long began = run.now();
        while (caller.insist(Promise.SEND_LATEST, () -> hasMessages(queue))
                && !run.hasPassed(began, VISIBILITY.multipliedBy(2))) {
            for (Delivery<String> left :
                    caller.insist(Promise.SEND_LATEST, () -> queue.receive(10, Duration.ofSeconds(1)))) {
                received(left);
                caller.insist(Promise.SEND_LATEST, left::ack);
            }
        }
        for (Change change : changes) {
            boolean isCovered = changes.stream()
                    .anyMatch(other -> other.key.equals(change.key)
                            && other.endedNanos >= change.beganNanos
                            && other.receivedNanos >= change.beganNanos);
            run.check(
                    Promise.SEND_LATEST,
                    isCovered || !change.isDone,
                    () -> "neither the change " + changes.indexOf(change) + " nor a later one was delivered");
        }
    }

    private static boolean hasMessages(MessageQueue<String> queue) {
        try {
            QueueStats stats = queue.stats();
            return stats.ready() + stats.delayed() + stats.inFlight() > 0;
        } catch (NoSuchQueueException _) {
            return false;
        }
    }
}
