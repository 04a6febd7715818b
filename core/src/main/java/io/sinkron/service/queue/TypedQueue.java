package io.sinkron.service.queue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.common.Arguments;
import io.sinkron.common.Limits;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageHandler;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.queue.QueueService.QueueStatus;
import io.sinkron.queue.QueueSettings;
import io.sinkron.queue.QueueStats;
import io.sinkron.queue.QueuedMessage;
import io.sinkron.service.Blocking;
import io.sinkron.service.Calls;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Enqueued.Item;
import io.sinkron.spi.QueueOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** A queue with a codec, over the queue service. Thread-safe. */
public final class TypedQueue<T> implements MessageQueue<T> {

    private final String name;
    private final Codec<T> codec;
    private final Queues queues;
    private final QueueConsumers consumers;

    public TypedQueue(String name, Codec<T> codec, Queues queues, QueueConsumers consumers) {
        Arguments.queueName("name", name);
        this.name = name;
        this.codec = Objects.requireNonNull(codec, "codec");
        this.queues = queues;
        this.consumers = consumers;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public CompletableFuture<String> sendAsync(Message<T> message, CallOptions options) {
        ObservedSend send = queues.beginSend(name);
        return send.follow(sendOne(send, message, options));
    }

    /**
     * Returns a send that can be tried again after an unknown outcome. Its attempts share one nonce, so the store
     * recognizes a repetition for an hour. Unlike an idempotency key, the nonce takes no room once an attempt has
     * succeeded. A member's send that goes directly into the log leaves no nonce, but has an unknown outcome only if its
     * timeout expires or the member must rejoin.
     */
    public Supplier<CompletableFuture<?>> repeatableSend(Message<T> message, CallOptions options) {
        Bytes nonce = queues.newNonce();
        return () -> {
            ObservedSend send = queues.beginSend(name);
            return send.follow(Calls.checked(() ->
                    queues.enqueue(name, List.of(encoded(send, message, options)), nonce, options, items -> items)));
        };
    }

    @Override
    public CompletableFuture<List<String>> sendAllAsync(List<Message<T>> messages, CallOptions options) {
        ObservedSend send = queues.beginSend(name);
        return send.follow(sendMany(send, messages, options));
    }

    private CompletableFuture<String> sendOne(ObservedSend send, Message<T> message, CallOptions options) {
        return Calls.checked(() -> queues.enqueue(
                name,
                List.of(encoded(send, message, options)),
                options,
                items -> items.get(0).id()));
    }

    private CompletableFuture<List<String>> sendMany(
            ObservedSend send, List<Message<T>> messages, CallOptions options) {
        return Calls.checked(() -> queues.enqueue(
                name,
                messages.stream()
                        .map(message -> encoded(send, message, options))
                        .toList(),
                options,
                items -> items.stream().map(Item::id).toList()));
    }

    @Override
    public CompletableFuture<String> sendLatestAsync(String key, T value, Duration quiet, CallOptions options) {
        ObservedSend send = queues.beginSend(name);
        return send.follow(sendLatest(send, key, value, quiet, options));
    }

    private CompletableFuture<String> sendLatest(
            ObservedSend send, String key, T value, Duration quiet, CallOptions options) {
        return Calls.checked(() -> {
            Arguments.bytes("key", key, 1, Limits.MAX_ID_BYTES);
            Arguments.millis("quiet", quiet, 0, QueueSettings.MAX_DELAY_MILLIS);
            Message<T> message = Message.of(value).group(key).delay(quiet);
            return queues.sendLatest(name, encoded(send, message, CallOptions.DEFAULT), options.timeout());
        });
    }

    private NewMessage encoded(ObservedSend send, Message<T> message, CallOptions options) {
        byte[] body;
        try {
            body = Objects.requireNonNull(codec.encode(message.value()), "the queue's codec returned null");
        } catch (Exception failed) {
            throw ReceivedMessage.codecFailed(name, codec, "a message to be sent", failed);
        }
        // The headers are part of the fingerprint that an idempotency key is compared by.
        return Queues.encoded(options.idempotencyKey().isPresent() ? message : send.stamped(message), Bytes.wrap(body));
    }

    @Override
    public CompletableFuture<List<Delivery<T>>> receiveAsync(int max, Duration maxWait, CallOptions options) {
        return queues.receive(
                name,
                max,
                maxWait,
                Duration.ZERO,
                "",
                options,
                this::received,
                delivery -> ((ReceivedMessage<T>) delivery).receipt());
    }

    @Override
    public QueueConsumer subscribe(MessageHandler<T> handler, ConsumerOptions options) {
        Objects.requireNonNull(handler, "handler");
        return consumers.start(
                queues,
                name,
                delivery -> new ReceivedMessage<>(name, codec, queues, delivery, HeldMessage.VISIBILITY),
                handler,
                options);
    }

    private ReceivedMessage<T> received(QueueAnswer.Delivery delivery) {
        return new ReceivedMessage<>(name, codec, queues, delivery, Duration.ZERO);
    }

    @Override
    public CompletableFuture<Void> configureAsync(QueueSettings settings, CallOptions options) {
        return queues.configureAsync(name, settings, options).thenAccept(configured -> {});
    }

    @Override
    public CompletableFuture<Boolean> cancelAsync(String id, CallOptions options) {
        return queues.cancelAsync(name, id, options);
    }

    @Override
    public CompletableFuture<Boolean> rescheduleAsync(String id, Duration delay, CallOptions options) {
        return queues.rescheduleAsync(name, id, delay, options);
    }

    @Override
    public CompletableFuture<Page<T>> peekAsync(MessageState state, String after, int limit, CallOptions options) {
        return queues.peek(name, state, after, limit, options).thenApply(page -> {
            List<QueuedMessage<T>> messages = new ArrayList<>();
            page.messages().forEach(message -> messages.add(received(message)));
            return new Page<>(messages, page.next().map(QueueOp.Place::toString));
        });
    }

    @Override
    public CompletableFuture<QueueStats> statsAsync(CallOptions options) {
        return queues.statusAsync(name, options).thenApply(QueueStatus::stats);
    }

    @Override
    public String toString() {
        return "queue '" + name + "'";
    }

    // Blocking forms

    @Override
    public String send(Message<T> message) {
        ObservedSend send = queues.beginSend(name);
        return send.join(() -> sendOne(send, message, CallOptions.DEFAULT));
    }

    @Override
    public List<String> sendAll(List<Message<T>> messages) {
        ObservedSend send = queues.beginSend(name);
        return send.join(() -> sendMany(send, messages, CallOptions.DEFAULT));
    }

    @Override
    public String sendLatest(String key, T value, Duration quiet) {
        ObservedSend send = queues.beginSend(name);
        return send.join(() -> sendLatest(send, key, value, quiet, CallOptions.DEFAULT));
    }

    @Override
    public List<Delivery<T>> receive(int max, Duration maxWait) {
        return Blocking.join(() -> receiveAsync(max, maxWait, CallOptions.DEFAULT));
    }

    @Override
    public boolean cancel(String id) {
        return Blocking.join(() -> cancelAsync(id, CallOptions.DEFAULT));
    }

    @Override
    public boolean reschedule(String id, Duration delay) {
        return Blocking.join(() -> rescheduleAsync(id, delay, CallOptions.DEFAULT));
    }

    @Override
    public Page<T> peek(MessageState state, String after, int limit) {
        return Blocking.join(() -> peekAsync(state, after, limit, CallOptions.DEFAULT));
    }

    @Override
    public QueueConsumer subscribe(MessageHandler<T> handler) {
        return subscribe(handler, ConsumerOptions.defaults());
    }

    @Override
    public void configure(QueueSettings settings) {
        Blocking.join(() -> configureAsync(settings, CallOptions.DEFAULT));
    }

    @Override
    @SuppressWarnings("try") // the lock is only held
    public QueueSettings reconfigure(UnaryOperator<QueueSettings> change) {
        Objects.requireNonNull(change, "change");
        LockRequest request =
                LockRequest.exclusive(OwnNames.lock("settings", name)).maxWait(CallOptions.DEFAULT.timeout());
        try (LockHandle alone = consumers.sessions().lock(request)) {
            return queues.change(name, change);
        }
    }

    @Override
    public QueueStats stats() {
        return Blocking.join(() -> statsAsync(CallOptions.DEFAULT));
    }
}
