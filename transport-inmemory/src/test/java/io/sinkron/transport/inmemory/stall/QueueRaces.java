package io.sinkron.transport.inmemory.stall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.transport.inmemory.stall.Race.Story;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The races of sends, deliveries and settings. */
final class QueueRaces {
    private static final Duration VISIBILITY = Duration.ofSeconds(1);
    private static final Duration LONG = Duration.ofMinutes(10);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofSeconds(60));

    private QueueRaces() {}

    static List<Story> all() {
        return List.of(
                new Story("send with an idempotency key", race -> sendingAgain(race, false)),
                new Story("send with a deduplication id", race -> sendingAgain(race, true)),
                new Story("sendLatest against a consumer", race -> sendingLatest(race, Duration.ZERO)),
                new Story("sendLatest in its quiet time", race -> sendingLatest(race, LONG)),
                new Story("sendLatest that is given up", QueueRaces::givingUpLatest),
                new Story("ack", race -> settling(race, Delivery::ack)),
                new Story("retry", race -> settling(race, delivery -> delivery.retry(LONG))),
                new Story("postpone", race -> settling(race, delivery -> delivery.postpone(LONG))),
                new Story("reject", race -> settling(race, delivery -> delivery.reject("no"))),
                new Story(
                        "extend and ack",
                        race -> settling(race, delivery -> delivery.extend(VISIBILITY) && delivery.ack())),
                new Story("subscribe", race -> consuming(race, ConsumerOptions.defaults())),
                new Story(
                        "subscribe with a rate",
                        race -> consuming(race, ConsumerOptions.defaults().rate(10, VISIBILITY))),
                new Story("reconfigure", QueueRaces::reconfiguring));
    }

    private static MessageQueue<String> queue(Race race, Sinkron node) {
        return node.queue(race.name, Codec.utf8());
    }

    private static void configure(Race race, Sinkron node, Duration visibility) {
        queue(race, node)
                .configure(
                        QueueSettings.defaults().visibilityTimeout(visibility).deadLetterQueue(race.name + "-dead"));
    }

    /** Handles the messages that are ready, and returns their values. */
    private static List<String> drain(MessageQueue<String> queue) {
        List<String> handled = new ArrayList<>();
        for (List<Delivery<String>> next = queue.receive(1, Duration.ZERO);
                !next.isEmpty();
                next = queue.receive(1, Duration.ZERO)) {
            handled.add(next.get(0).value());
            assertTrue(next.get(0).ack());
        }
        return handled;
    }

    private static long stored(MessageQueue<String> queue) {
        QueueStats stats = queue.stats();
        return stats.ready() + stats.delayed() + stats.inFlight() + stats.leaving();
    }

    /** The rival handles the message, so only the queue's memory of the send can tell its repetition. */
    private static void sendingAgain(Race race, boolean isById) {
        Message<String> message = isById ? Message.of("order").deduplicationId("7") : Message.of("order");
        CallOptions options = isById ? CallOptions.DEFAULT : CallOptions.DEFAULT.idempotent(race.name);
        List<String> handled = new ArrayList<>();
        race.prepare = node -> configure(race, node, LONG);
        race.call = node -> {
            queue(race, node).sendAsync(message, options).get();
            queue(race, node).sendAsync(message, options).get();
        };
        race.rival = node -> {
            queue(race, node).sendAsync(Message.of("other"), PATIENT).get();
            handled.addAll(drain(queue(race, node)));
        };
        race.check = node -> {
            queue(race, node).sendAsync(message, options).get();
            handled.addAll(drain(queue(race, node)));
            assertEquals(List.of("order", "other"), handled.stream().sorted().toList());
        };
    }

    /**
     * The rival handles what is due, and then sends its own version. The call may replace that only with a message that
     * the rival has not seen in the queue.
     */
    private static void sendingLatest(Race race, Duration quiet) {
        List<String> seen = new ArrayList<>();
        race.prepare = node -> {
            configure(race, node, LONG);
            queue(race, node).sendLatest("key", "first", quiet);
        };
        race.call = node -> queue(race, node)
                .sendLatestAsync("key", "stalled", quiet, PATIENT)
                .get();
        race.rival = node -> {
            queue(race, node).statsAsync(PATIENT).get();
            seen.addAll(drain(queue(race, node)));
            seen.addAll(waiting(queue(race, node)));
            queue(race, node).sendLatestAsync("key", "rival", LONG, PATIENT).get();
        };
        race.check = node -> {
            List<String> left = waiting(queue(race, node));
            boolean mayBeLast = left.contains("stalled") && !seen.contains("stalled");
            assertTrue(left.contains("rival") || mayBeLast, "the last version is gone; left are " + left);
            assertFalse(left.contains("first") && !race.isProcessStalled, "the first version has stayed: " + left);
        };
    }

    /** The call is cancelled before the rival's begins. A step of it may still reach the store afterwards. */
    private static void givingUpLatest(Race race) {
        List<CompletableFuture<String>> begun = new ArrayList<>();
        AtomicBoolean isRivalLater = new AtomicBoolean();
        race.prepare = node -> configure(race, node, LONG);
        race.call = node -> {
            begun.add(queue(race, node).sendLatestAsync("key", "given up", LONG, PATIENT));
            race.await(begun.get(0));
        };
        race.rival = node -> {
            begun.forEach(call -> call.cancel(false));
            isRivalLater.set(!begun.isEmpty());
            queue(race, node).statsAsync(PATIENT).get();
            queue(race, node).sendLatestAsync("key", "rival", LONG, PATIENT).get();
        };
        race.check = node -> {
            List<String> left = waiting(queue(race, node));
            assertTrue(
                    isRivalLater.get() ? left.contains("rival") : !left.isEmpty(),
                    "the last version is gone; left are " + left);
        };
    }

    private static List<String> waiting(MessageQueue<String> queue) {
        return Stream.of(MessageState.READY, MessageState.DELAYED)
                .flatMap(state -> queue.peek(state, "", 10).messages().stream())
                .map(QueuedMessage::value)
                .toList();
    }

    /** The rival gets the message when its visibility is over, and keeps it. The call's receipt must not act on that. */
    private static void settling(Race race, Predicate<Delivery<String>> settle) {
        AtomicBoolean isSettled = new AtomicBoolean();
        AtomicBoolean isRivals = new AtomicBoolean();
        race.prepare = node -> {
            configure(race, node, VISIBILITY);
            node.queue(race.name + "-dead", Codec.utf8()).configure(QueueSettings.defaults());
            queue(race, node).send("order");
        };
        race.call = node -> {
            for (Delivery<String> delivery : queue(race, node).receive(1, Duration.ZERO)) {
                race.step("in the handler");
                isSettled.set(settle.test(delivery));
            }
        };
        race.rival = node -> {
            for (Delivery<String> delivery : queue(race, node)
                    .receiveAsync(1, VISIBILITY.multipliedBy(2), PATIENT)
                    .get()) {
                boolean isExtended = delivery.extend(LONG);
                race.rivalAwaitsCall();
                race.sleep(VISIBILITY);
                // A stalled leader may outlast the rival's visibility too. Its ack counts if nobody had the message
                // since.
                isRivals.set(delivery.ack());
                assertTrue(isRivals.get() || !isExtended, "the rival has lost the message that it had extended");
            }
        };
        race.check = node -> {
            assertFalse(isSettled.get() && isRivals.get(), "both have settled the message");
            QueueStats stats = queue(race, node).stats();
            long dead = stored(node.queue(race.name + "-dead", Codec.utf8()));
            assertEquals(1, stored(queue(race, node)) + stats.acked() + dead, () -> stats + ", dead " + dead);
        };
    }

    /** A handler is interrupted before its message goes to the rival, unless its process stands still. */
    private static void consuming(Race race, ConsumerOptions options) {
        CompletableFuture<Void> handled = new CompletableFuture<>();
        AtomicReference<Thread> handler = new AtomicReference<>();
        AtomicReference<QueueConsumer> consumer = new AtomicReference<>();
        race.prepare = node -> {
            configure(race, node, VISIBILITY);
            queue(race, node).send("order");
        };
        race.call = node -> {
            consumer.set(queue(race, node)
                    .subscribe(
                            message -> {
                                handler.set(Thread.currentThread());
                                race.step("in the handler");
                                handler.set(null);
                                handled.complete(null);
                            },
                            options));
            race.await(handled);
            consumer.get().close();
        };
        race.rival = node -> {
            for (Delivery<String> delivery : queue(race, node)
                    .receiveAsync(1, VISIBILITY.multipliedBy(2), PATIENT)
                    .get()) {
                Thread running = handler.get();
                assertTrue(
                        running == null || running.isInterrupted() || race.isProcessStalled,
                        "the rival has the message of a running handler");
                if (delivery.ack()) {
                    handled.complete(null);
                }
            }
        };
        race.check = node -> {
            race.sleep(VISIBILITY);
            drain(queue(race, node));
            assertEquals(1, queue(race, node).stats().acked());
            assertEquals(0, stored(queue(race, node)));
        };
    }

    private static void reconfiguring(Race race) {
        race.prepare = node -> configure(race, node, LONG);
        race.call = node -> queue(race, node).reconfigure(settings -> {
            race.step("in the change");
            return settings.maxDeliveries(3);
        });
        race.rival = node -> {
            for (boolean isDone = false; !isDone; ) {
                try {
                    queue(race, node).reconfigure(settings -> settings.maxLength(7));
                    isDone = true;
                } catch (LockTimeoutException held) {
                    // The call holds the lock of the settings.
                }
            }
        };
        race.check = node -> {
            QueueSettings settings = queue(race, node).stats().settings();
            boolean isUnknown = !race.isCallDone() && !race.isCallRefused();
            assertTrue(settings.maxLength() == 7 || isUnknown || race.isProcessStalled, "the rival's change is undone");
            assertTrue(settings.maxDeliveries() == 3 || !race.isCallDone(), "the call's change is undone");
            assertTrue(settings.maxDeliveries() != 3 || !race.isCallRefused(), "a refused change was made");
            assertEquals(LONG.toMillis(), settings.visibilityTimeoutMillis());
        };
    }
}
