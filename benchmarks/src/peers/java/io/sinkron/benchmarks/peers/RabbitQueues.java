package io.sinkron.benchmarks.peers;

import java.util.List;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.sinkron.benchmarks.report.Brokers;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * A quorum queue of RabbitMQ, with persistent messages and publisher confirms. As with Sinkron, the first server leads
 * the queue, all calls go to the second, and the subscriber prefetches 512 messages and acknowledges several at once.
 */
@NullMarked
public final class RabbitQueues implements Brokers.Subscribed {
    private static final int PREFETCH = 512;

    private final String name = "queue-" + UUID.randomUUID();
    private final NavigableMap<Long, CompletableFuture<Long>> unconfirmed = new ConcurrentSkipListMap<>();
    private final ExecutorService acknowledger = Executors.newSingleThreadExecutor();

    /** A completion may send the next message, which must not block the thread that reads the connection. */
    private final ExecutorService confirmer = Executors.newSingleThreadExecutor();

    /** The tag of the last handled message; 0 if it is acknowledged. */
    private final AtomicLong handledTag = new AtomicLong();

    private final Channel publisher;
    private final Channel subscriber;

    private RabbitQueues(Consumer<byte[]> handler) throws Exception {
        RabbitMembers servers = RabbitMembers.shared();
        try (Connection leader = servers.connect(0)) {
            leader.createChannel().queueDeclare(name, true, false, false, Map.of("x-queue-type", "quorum"));
        }
        publisher = servers.connect(1).createChannel();
        publisher.confirmSelect();
        publisher.addConfirmListener(
                (tag, isMultiple) -> settle(tag, isMultiple, result -> result.complete(tag)),
                (tag, isMultiple) -> settle(tag, isMultiple, result -> result.completeExceptionally(new IOException("RabbitMQ refused a message"))));
        subscriber = servers.connect(1).createChannel();
        subscriber.basicQos(PREFETCH);
        subscriber.basicConsume(
                name,
                false,
                (_, delivery) -> {
                    handler.accept(delivery.getBody());
                    if (handledTag.getAndSet(delivery.getEnvelope().getDeliveryTag()) == 0) {
                        var _ = acknowledger.submit(this::acknowledge);
                    }
                },
                _ -> {});
    }

    private boolean acknowledge() throws IOException {
        subscriber.basicAck(handledTag.getAndSet(0), true);
        return true;
    }

    private void settle(long tag, boolean isMultiple, Consumer<CompletableFuture<Long>> end) {
        Map<Long, CompletableFuture<Long>> settled = unconfirmed.subMap(isMultiple ? 0 : tag, true, tag, true);
        List<CompletableFuture<Long>> results = List.copyOf(settled.values());
        settled.clear();
        confirmer.execute(() -> results.forEach(end));
    }

    @Override
    public synchronized CompletionStage<?> send(byte[] body) {
        CompletableFuture<Long> confirmed = new CompletableFuture<>();
        unconfirmed.put(publisher.getNextPublishSeqNo(), confirmed);
        try {
            publisher.basicPublish("", name, MessageProperties.MINIMAL_PERSISTENT_BASIC, body);
        } catch (IOException e) {
            confirmed.completeExceptionally(e);
        }
        return confirmed;
    }

    @Override
    public void close() throws IOException {
        subscriber.getConnection().close();
        acknowledger.close();
        publisher.getConnection().close();
        confirmer.close();
    }

    /** Operations that end when the message is confirmed and handled. */
    public static final class InFlight extends Brokers {
        /** Creates a queue for messages of this size. */
        public InFlight(int bytes) throws Exception {
            super(RabbitQueues::new, bytes, false);
        }
    }

    /** Threads that wait for their confirmations. */
    public static final class Senders extends Brokers {
        /** Creates a queue for messages of this size. */
        public Senders(int bytes) throws Exception {
            super(RabbitQueues::new, bytes, true);
        }
    }
}
