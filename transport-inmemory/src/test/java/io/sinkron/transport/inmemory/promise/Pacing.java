package io.sinkron.transport.inmemory.promise;

import io.sinkron.Codec;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Consumes a queue at a shared rate. Its senders have bursts and pauses, so the consumers are idle at times. */
final class Pacing implements Activity {
    private static final String QUEUE = "partner-calls";
    private static final Duration PERIOD = Duration.ofSeconds(1);

    /** How long after its permit a handler may begin: the permit's validity, a slow link, and the wait for a thread. */
    private static final Duration LATENESS = Duration.ofMillis(400);

    private final Run run;
    private final int rate;
    private final List<Begin> begins = new ArrayList<>();
    private final Map<String, Integer> deliveries = new HashMap<>();

    private record Begin(long nanos, Caller caller) {}

    Pacing(Run run) {
        this.run = run;
        this.rate = List.of(1, 3, 10, 30)
                .get(run.environment().random().split("rate").nextInt(4));
    }

    @Override
    public void begin(Caller caller) {
        MessageQueue<String> queue = caller.node().queue(QUEUE, Codec.utf8());
        caller.repeat("burst-sender", 3_000, () -> {
            List<Message<String>> burst =
                    Collections.nCopies(caller.random().nextInt(1, 2 * rate + 1), Message.of("call"));
            caller.block(Duration.ZERO, () -> queue.sendAll(burst));
        });
        caller.repeat("paced-subscriber", 50, () -> {
            ConsumerOptions options = ConsumerOptions.defaults()
                    .concurrency(caller.pick(List.of(1, 4)))
                    .closeTimeout(Duration.ofSeconds(1))
                    .rate(rate, PERIOD);
            Ending<QueueConsumer> consumer =
                    caller.patiently(Duration.ZERO, () -> queue.subscribe(call -> handle(caller, call), options));
            caller.pause(run.has(Habit.CLOSING_PARTS) ? caller.about(3_000) : Duration.ofHours(1));
            if (consumer.isDone() && !run.isClosing(caller.process())) {
                consumer.value().close();
            }
        });
    }

    private void handle(Caller caller, Delivery<String> call) {
        int seen = deliveries.merge(call.id(), 1, Integer::sum);
        run.check(
                Promise.RATE_WAITS,
                call.failures() == 0 && (call.attempt() <= seen || !run.isOrderly()),
                () -> call + " has " + call.failures() + " failures after " + seen + " deliveries");
        begins.add(new Begin(run.now(), caller));
        // A fault may hold each process up between its permit and its handlers.
        int batch = Math.max(1, rate / 10);
        int heldUp = run.isOrderly()
                ? 0
                : batch
                        * (run.environment().nodes().size()
                                + run.environment().clientNodes().size());
        Map<SimulatedProcess, Integer> atBadLinks = new HashMap<>();
        int behindLinks = 0;
        for (int from = begins.size() - 1; from >= 0; from--) {
            Caller begun = begins.get(from).caller();
            if (mayWaitForItsLink(begun) && atBadLinks.merge(begun.process(), 1, Integer::sum) <= batch) {
                behindLinks++;
            }
            int late = Math.max(heldUp, behindLinks);
            int count = begins.size() - from;
            Duration span = Duration.ofNanos(run.now() - begins.get(from).nanos());
            double earned = (double) rate * span.plus(LATENESS).toNanos() / PERIOD.toNanos();
            // The cluster's time may run a tenth faster than the true time, and jumps when a majority has stopped.
            double most = batch + late + earned * 1.1 + (run.has(Habit.ALL_FAULTS) ? rate : 0);
            if (count > most || from == 0) {
                run.check(
                        Promise.SHARED_RATE,
                        count <= most,
                        () -> count + " handlers have begun within " + span + " at a rate of " + rate + " a second");
            }
        }
    }

    /** A link that breaks or is full stands still, so the permits of one turn of its client may be used late. */
    private boolean mayWaitForItsLink(Caller caller) {
        return caller.isClient() && (run.has(Habit.BROKEN_CONNECTIONS) || run.has(Habit.SLOW_LINKS));
    }
}
