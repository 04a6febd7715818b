package io.sinkron.transport.inmemory.promise;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.queue.QueueFullException;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import io.sinkron.spi.NewMessage;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Fills a queue that is bounded in bytes, while its handlers postpone most messages. */
final class Postponing implements Activity {
    private static final String BODY = "x".repeat(600);
    private static final int ROOM = 6;
    private static final long MAX_BYTES =
            (ROOM + 1) * NewMessage.of(Bytes.utf8(BODY)).countedBytes() - 1;

    private final Run run;
    private final Map<String, Job> jobs = new HashMap<>();

    /** The postponed message of each group. */
    private final Map<String, Job> heads = new HashMap<>();

    private boolean isConfigured;

    private static final class Job {
        /** The deliveries that may have counted. */
        int attempts;

        long dueNanos;
    }

    Postponing(Run run) {
        this.run = run;
    }

    @Override
    public void begin(Caller caller) {
        MessageQueue<String> queue = caller.node().queue("payouts", Codec.utf8());
        QueueSettings settings = QueueSettings.defaults().maxDeliveries(1).maxBytes(MAX_BYTES);
        caller.start("postponer", () -> {
            while (!isConfigured && caller.pause(caller.about(200))) {
                isConfigured |= caller.unrepeatable()
                        .patiently(Duration.ZERO, () -> {
                            queue.configure(settings);
                            return settings;
                        })
                        .isDone();
            }
            if (isConfigured) {
                caller.repeat("payer", 400, () -> send(caller, queue));
                consume(caller, queue);
            }
        });
    }

    private void send(Caller caller, MessageQueue<String> queue) {
        Message<String> message = Message.of(BODY).group(caller.pick(List.of("", "", "a", "b")));
        Ending<String> sent = caller.block(Duration.ZERO, () -> queue.send(message));
        Ending<QueueStats> stats = caller.patiently(Duration.ZERO, queue::stats);
        if (stats.isDone() && (sent.isDone() || sent.failure() instanceof QueueFullException)) {
            QueueStats now = stats.value();
            run.check(
                    Promise.BYTE_BOUND,
                    now.ready() + now.delayed() + now.inFlight() <= ROOM,
                    () -> "a queue with room for " + ROOM + " messages has " + now);
            run.check(Promise.POSTPONED, now.dead() == 0 || !run.isOrderly(), () -> "a message has died: " + now);
        }
    }

    private void consume(Caller caller, MessageQueue<String> queue) {
        ConsumerOptions options = ConsumerOptions.defaults().closeTimeout(Duration.ofSeconds(1));
        Ending<QueueConsumer> consumer =
                caller.patiently(Duration.ZERO, () -> queue.subscribe(payout -> handle(caller, payout), options));
        caller.pause(Duration.ofHours(1));
        if (consumer.isDone() && !run.isClosing(caller.process())) {
            consumer.value().close();
        }
    }

    private void handle(Caller caller, Delivery<String> payout) {
        Job job = jobs.computeIfAbsent(payout.id(), id -> new Job());
        job.attempts++;
        Optional<Job> head = payout.group().map(heads::remove);
        run.check(Promise.POSTPONED, payout.failures() == 0, () -> payout + " has failed");
        if (run.isOrderly()) {
            run.check(
                    Promise.POSTPONED,
                    payout.attempt() <= job.attempts && run.now() >= job.dueNanos && head.orElse(job) == job,
                    () -> payout + " comes early, overtakes a postponed one, or has more than " + job.attempts
                            + " attempts");
        }
        if (caller.chance(0.85)) {
            postpone(caller, payout, job);
        }
    }

    private void postpone(Caller caller, Delivery<String> payout, Job job) {
        Duration delay = Duration.ofMillis(caller.random().nextInt(300));
        // The cluster's clock may be a tenth fast, and counts whole milliseconds.
        job.dueNanos = run.now() + delay.minusMillis(20).toNanos() * 9 / 10;
        payout.group().ifPresent(group -> heads.put(group, job));
        if (caller.tolerant()
                .patiently(Duration.ZERO, () -> payout.postponeAsync(delay).join())
                .is(true)) {
            job.attempts--;
        } else {
            job.dueNanos = 0;
            payout.group().ifPresent(group -> heads.remove(group, job));
        }
    }
}
