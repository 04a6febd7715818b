package io.sinkron.transport.inmemory.promise;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.NoSuchQueueException;
import io.sinkron.queue.QueueService;
import io.sinkron.queue.QueueService.QueueStatus;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import io.sinkron.transport.inmemory.promise.Ledger.Sent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Sends to a queue and administers it, while {@link Handling} or {@link Receiving} takes its messages. */
final class Messaging implements Activity {
    /** The visibility timeout of the queue. */
    static final Duration VISIBILITY = Duration.ofSeconds(2);

    private final Run run;
    private final Ledger ledger;
    private final Takers takers;
    private boolean isConfigured;
    private boolean hasAdministrator;

    /** The side that takes the messages. */
    interface Takers {
        /** Starts taking messages in a new process. */
        void begin(Caller caller, MessageQueue<String> queue);

        /** Learns of an acknowledged message that any taker may have at once. */
        default void ready(Sent message) {}
    }

    Messaging(Run run, Ledger ledger, Takers takers) {
        this.run = run;
        this.ledger = ledger;
        this.takers = takers;
    }

    @Override
    public void begin(Caller caller) {
        MessageQueue<String> queue = caller.node().queue(ledger.queue, Codec.utf8());
        caller.start("configurer", () -> {
            while (!isConfigured && caller.pause(caller.about(20))) {
                isConfigured |= configure(caller.unrepeatable(), queue);
            }
            if (isConfigured) {
                takers.begin(caller, queue);
                caller.repeat("sender", 700, new Sender(caller, queue)::send);
                if (run.has(Habit.ADMINISTRATORS)) {
                    caller.repeat("queue-administrator", 4_000, () -> administer(caller.unrepeatable(), queue));
                }
            }
        });
    }

    private boolean configure(Caller caller, MessageQueue<String> queue) {
        QueueSettings settings = QueueSettings.defaults()
                .visibilityTimeout(VISIBILITY)
                .maxDeliveries(2)
                .deadLetterQueue(ledger.deadLetters);
        return caller.await(Duration.ZERO, () -> queue.configureAsync(settings, CallOptions.DEFAULT))
                .isDone();
    }

    /** One thread that sends, with a group of its own. */
    private final class Sender {
        private final Caller caller;
        private final MessageQueue<String> queue;
        private final String group = run.newName("group-");
        private Sent lastOfGroup;

        Sender(Caller caller, MessageQueue<String> queue) {
            this.caller = caller;
            this.queue = queue;
        }

        void send() {
            List<Sent> batch =
                    ledger.sending(caller.chance(0.2) ? caller.random().nextInt(2, 10) : 1);
            int kind = caller.random().nextInt(10);
            boolean hasIds = caller.chance(0.5);
            List<Message<String>> messages = new ArrayList<>();
            for (Sent sent : batch) {
                Message<String> message = message(sent, kind);
                messages.add(hasIds ? message.deduplicationId(sent.name) : message);
            }
            List<Ending<List<String>>> attempts = caller.chance(0.5)
                    ? sendWithKey(batch, messages)
                    : List.of(caller.block(Duration.ZERO, () -> queue.sendAll(messages)));
            ledger.sent(batch, attempts);
            if (batch.get(0).isAcknowledged && kind == 0) {
                lastOfGroup = batch.get(batch.size() - 1);
            } else if (batch.get(0).isAcknowledged && kind > 2) {
                batch.forEach(takers::ready);
            }
        }

        private List<Ending<List<String>>> sendWithKey(List<Sent> batch, List<Message<String>> messages) {
            int[] attempts = new int[1];
            return caller.withKey(Duration.ZERO, options -> {
                // Keys that reach a third of the budget are forgotten, the oldest first.
                boolean mayBeForgotten = attempts[0]++ > 0 && run.has(Habit.SMALL_BUDGET);
                batch.forEach(sent -> sent.mayBeDoubled |= mayBeForgotten);
                return queue.sendAllAsync(messages, options);
            });
        }

        private Message<String> message(Sent sent, int kind) {
            int padding = caller.does(Habit.SMALL_BUDGET, 0.6) ? caller.random().nextInt(2_000) : 0;
            Message<String> message = Message.of(sent.name + " ".repeat(padding));
            sent.predecessor = kind == 0 ? lastOfGroup : null;
            sent.mayVanish |= kind == 1;
            return switch (kind) {
                case 0 -> message.group(group);
                case 1 -> message.timeToLive(caller.about(500).plusMillis(1));
                case 2 -> {
                    sent.sentNanos = run.now();
                    sent.delay = Duration.ofMillis(caller.random().nextInt(1_000));
                    yield message.delay(sent.delay);
                }
                case 3 -> message.priority(9).header("trace", sent.name);
                default -> message;
            };
        }
    }

    /** One administrator works at a time. After its death the queue is left as it is. */
    private void administer(Caller caller, MessageQueue<String> queue) {
        if (hasAdministrator) {
            return;
        }
        hasAdministrator = true;
        QueueService queues = caller.node().queues();
        switch (caller.random().nextInt(8)) {
            case 0 -> remove(caller, false, () -> queues.purge(ledger.queue));
            case 1 -> {
                remove(caller, true, () -> queues.drop(ledger.queue));
                configure(caller, queue);
            }
            case 2, 3, 4 -> pause(caller, queues);
            default -> {
                ledger.redriving();
                ledger.redriven(
                        caller.patiently(Duration.ZERO, () -> queues.redrive(ledger.deadLetters, ledger.queue, 0)));
            }
        }
        hasAdministrator = false;
    }

    private void remove(Caller caller, boolean isDrop, Runnable removal) {
        ledger.removing(isDrop);
        ledger.removed(caller.patiently(Duration.ZERO, () -> {
            removal.run();
            return null;
        }));
    }

    private void pause(Caller caller, QueueService queues) {
        ledger.pausing();
        if (setPaused(caller, queues, true)) {
            ledger.paused();
        }
        caller.pause(caller.about(1_500));
        ledger.resuming();
        if (setPaused(caller, queues, false)) {
            ledger.resumed();
        }
    }

    private boolean setPaused(Caller caller, QueueService queues, boolean isPaused) {
        return caller.patiently(
                        Duration.ZERO,
                        () -> queues.pauseAsync(ledger.queue, isPaused, CallOptions.DEFAULT)
                                .get())
                .isDone();
    }

    /** Moves the dead letters back, takes every message, and checks that none is missing. */
    @Override
    public void clear(Caller caller) {
        QueueService queues = caller.node().queues();
        long began = run.now();
        List<QueueStatus> left = withMessages(caller);
        while (!left.isEmpty() && !run.hasPassed(began, Duration.ofMinutes(1))) {
            for (QueueStatus status : left) {
                caller.insist(Promise.FULL_CLUSTER_DRAINS, () -> {
                    queues.resume(status.queue());
                    return status.queue().equals(ledger.deadLetters)
                            ? queues.redrive(ledger.deadLetters, ledger.queue, 0)
                            : drain(caller.node().queue(ledger.queue, Codec.utf8()));
                });
            }
            caller.sleep(Duration.ofMillis(100));
            left = withMessages(caller);
        }
        List<QueueStatus> stuck = left;
        run.check(Promise.FULL_CLUSTER_DRAINS, stuck.isEmpty(), () -> "these can't be drained: " + stuck);
        ledger.checkComplete();
    }

    private long drain(MessageQueue<String> queue) {
        long count = 0;
        for (List<Delivery<String>> deliveries = queue.receive(1_000, Duration.ZERO);
                !deliveries.isEmpty();
                deliveries = queue.receive(1_000, Duration.ZERO)) {
            deliveries.forEach(ledger::found);
            deliveries.stream().map(Delivery::ackAsync).toList().forEach(ack -> ack.join());
            count += deliveries.size();
        }
        return count;
    }

    private List<QueueStatus> withMessages(Caller caller) {
        List<QueueStatus> found = new ArrayList<>();
        for (String queue : List.of(ledger.queue, ledger.deadLetters)) {
            caller.insist(Promise.FULL_CLUSTER_DRAINS, () -> status(caller, queue))
                    .filter(status -> {
                        QueueStats stats = status.stats();
                        return stats.ready() + stats.delayed() + stats.inFlight() + stats.leaving() > 0;
                    })
                    .ifPresent(found::add);
        }
        return found;
    }

    private static Optional<QueueStatus> status(Caller caller, String queue) {
        try {
            return Optional.of(caller.node().queues().status(queue));
        } catch (NoSuchQueueException dropped) {
            return Optional.empty();
        }
    }
}
