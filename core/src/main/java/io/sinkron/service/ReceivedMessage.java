package io.sinkron.service;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.CodecException;
import io.sinkron.Refusal;
import io.sinkron.queue.Delivery;
import io.sinkron.service.Calls.Blocking;
import io.sinkron.spi.QueueAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A delivery with the codec of its queue. */
final class ReceivedMessage<T> implements Delivery<T> {
    private final String queue;
    private final Codec<T> codec;
    private final Queues queues;
    private final QueueAnswer.Delivery received;
    private volatile boolean isSettled;

    ReceivedMessage(String queue, Codec<T> codec, Queues queues, QueueAnswer.Delivery received) {
        this.queue = queue;
        this.codec = codec;
        this.queues = queues;
        this.received = received;
    }

    /** The codec of a queue failed on a message. */
    private record CodecFailed(String queue, String codec, String message, String reason) implements Refusal {
        @Override
        public String code() {
            return "codec-failed";
        }

        @Override
        public String detail() {
            return "The codec '" + codec + "' of the queue '" + queue + "' failed on " + message + ": " + reason;
        }
    }

    static CodecException codecFailed(String queue, Codec<?> codec, String message, Exception thrown) {
        return new CodecException(new CodecFailed(queue, codec.id(), message, thrown.toString()), thrown);
    }

    /** Returns the receipt, which settles the delivery. */
    String receipt() {
        return received.receipt();
    }

    /** Whether the application has started to settle the delivery. */
    boolean isSettled() {
        return isSettled;
    }

    @Override
    public T value() {
        try {
            return Objects.requireNonNull(codec.decode(received.body().array()), "the codec returned null");
        } catch (Exception failed) {
            throw codecFailed(queue, codec, "the message " + id(), failed);
        }
    }

    @Override
    public String id() {
        return received.id();
    }

    @Override
    public Map<String, String> headers() {
        return received.headers();
    }

    @Override
    public int priority() {
        return received.priority();
    }

    @Override
    public Optional<String> group() {
        return received.group();
    }

    @Override
    public int attempt() {
        return received.deliveries();
    }

    @Override
    public int failures() {
        return received.failures();
    }

    @Override
    public Instant sentAt() {
        return Instant.ofEpochMilli(received.enqueuedAtMillis());
    }

    @Override
    public CompletableFuture<Boolean> ackAsync() {
        isSettled = true;
        return queues.ackAsync(queue, List.of(receipt()), CallOptions.DEFAULT)
                .thenApply(acked -> acked.count() == 1)
                .toCompletableFuture();
    }

    @Override
    public CompletableFuture<Boolean> retryAsync(Duration delay) {
        return giveBack(delay, false, "");
    }

    @Override
    public CompletableFuture<Boolean> rejectAsync(String reason) {
        return giveBack(Duration.ZERO, true, Objects.requireNonNull(reason, "reason"));
    }

    private CompletableFuture<Boolean> giveBack(Duration delay, boolean isDead, String reason) {
        isSettled = true;
        return queues.nackAsync(queue, List.of(receipt()), delay, isDead, reason, CallOptions.DEFAULT)
                .thenApply(returned -> returned.count() == 1)
                .toCompletableFuture();
    }

    @Override
    public CompletableFuture<Boolean> extendAsync(Duration visibility) {
        return queues.extendAsync(queue, List.of(receipt()), visibility, CallOptions.DEFAULT)
                .thenApply(extended -> extended.count() == 1)
                .toCompletableFuture();
    }

    @Override
    public String toString() {
        return "message " + id() + " of the queue '" + queue + "', attempt " + attempt();
    }

    // Blocking forms

    @Override
    public boolean ack() {
        return Blocking.join(this::ackAsync);
    }

    @Override
    public boolean retry(Duration delay) {
        return Blocking.join(() -> retryAsync(delay));
    }

    @Override
    public boolean reject(String reason) {
        return Blocking.join(() -> rejectAsync(reason));
    }

    @Override
    public boolean extend(Duration visibility) {
        return Blocking.join(() -> extendAsync(visibility));
    }
}
