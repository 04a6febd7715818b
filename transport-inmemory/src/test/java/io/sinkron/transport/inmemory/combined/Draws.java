package io.sinkron.transport.inmemory.combined;

import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Message;
import io.sinkron.queue.QueueSettings;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadFactory;
import java.util.function.UnaryOperator;

/** Draws the options of queues, messages and consumers. Bounds and times are small, so that they are reached. */
final class Draws {
    /** No option makes a consumer take longer for a message, if its handler doesn't hang. */
    static final Duration SLOWEST_MESSAGE = Duration.ofMillis(200);

    static final Duration HANDLER_TIMEOUT = Duration.ofMillis(300);

    private final SplittableRandom random;

    Draws(long seed) {
        random = new SplittableRandom(seed);
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    int below(int bound) {
        return random.nextInt(bound);
    }

    <T> T pick(List<T> choices) {
        return choices.get(below(choices.size()));
    }

    Duration millis(int... choices) {
        return Duration.ofMillis(choices[below(choices.length)]);
    }

    private <T> T maybe(double probability, T options, UnaryOperator<T> change) {
        return chance(probability) ? change.apply(options) : options;
    }

    /** @param deadLetterQueue the queue that the settings will probably name; empty for none */
    QueueSettings settings(String deadLetterQueue) {
        QueueSettings settings = QueueSettings.defaults();
        settings = maybe(0.5, settings, s -> s.visibilityTimeout(millis(1_000, 2_000)));
        settings = maybe(0.8, settings, s -> s.maxDeliveries(pick(List.of(0, 1, 1, 2))));
        settings = maybe(deadLetterQueue.isEmpty() ? 0 : 0.9, settings, s -> s.deadLetterQueue(deadLetterQueue));
        settings = maybe(0.5, settings, s -> s.maxLength(pick(List.of(2, 4, 12))));
        settings = maybe(0.4, settings, s -> s.maxBytes(pick(List.of(1_500, 3_000, 9_000))));
        settings = maybe(0.15, settings, s -> s.retention(millis(500, 3_000)));
        return maybe(0.4, settings, s -> s.deduplicationWindow(millis(1_000, 60_000)));
    }

    Message<String> message(String value) {
        Message<String> message = Message.of(value);
        message = maybe(0.3, message, m -> m.header("trace", "t" + below(100)));
        message = maybe(0.35, message, m -> m.priority(pick(List.of(0, 5, 9))));
        message = maybe(0.15, message, m -> m.delay(millis(100, 1_000)));
        message = maybe(0.1, message, m -> m.timeToLive(millis(100, 2_000)));
        message = maybe(0.15, message, m -> m.deduplicationId("d" + below(3)));
        return maybe(0.4, message, m -> m.group(key()));
    }

    /** Returns a group, or a key of {@code sendLatest}. They share their names. */
    String key() {
        return "g" + below(3);
    }

    /** Leaves the session to the caller, who must open it. */
    ConsumerOptions consumer(ThreadFactory threads) {
        ConsumerOptions options = ConsumerOptions.defaults();
        options = maybe(0.4, options, o -> o.concurrency(2 + below(2)));
        options = maybe(0.4, options, o -> o.prefetch(pick(List.of(0, 1, 8))));
        options = options.retryDelay(millis(0, 100, 300), millis(300, 1_000));
        options = maybe(0.4, options, o -> o.closeTimeout(millis(0, 1_000)));
        options = maybe(0.4, options, o -> o.handlerTimeout(HANDLER_TIMEOUT));
        options = maybe(0.35, options, o -> o.rate(pick(List.of(10, 100)), Duration.ofSeconds(1)));
        return maybe(0.3, options, o -> o.threads(threads));
    }
}
