package io.sinkron.benchmarks.report;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.redis.RedisOptions;
import io.sinkron.redis.RedisStores;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Sinkron's queues. */
@NullMarked
public final class Queues {
    static final int QUEUES = 8;

    private Queues() {}

    /** Returns each node's handles of the queues. */
    static List<List<MessageQueue<byte[]>>> open(List<Sinkron> nodes, int count) {
        return nodes.stream()
                .map(node -> IntStream.range(0, count)
                        .mapToObj(i -> node.queue("queue-" + i, Codec.bytes()))
                        .toList())
                .toList();
    }

    /** Sends a message, receives one and acknowledges it. */
    static CompletionStage<?> cycle(MessageQueue<byte[]> queue) {
        return queue.sendAsync(Message.of(OnCluster.VALUE), OnCluster.PATIENT)
                .thenCompose(sent -> queue.receiveAsync(1, Duration.ofSeconds(10), OnCluster.PATIENT))
                .thenCompose(received -> received.get(0).ackAsync());
    }

    private abstract static class QueueCycles extends OnCluster {
        private final List<List<MessageQueue<byte[]>>> queues;

        QueueCycles(int count, Consumer<Sinkron.Builder> more) throws IOException {
            super(more);
            queues = open(nodes(), count);
        }

        @Override
        public CompletionStage<?> operate(long number) {
            int index = (int) (number % queues.get(0).size());
            return cycle(queues.get((int) (number % queues.size())).get(index));
        }
    }

    /** Queues in the cluster's own store. */
    public static final class Cycles extends QueueCycles {
        /** Starts the nodes. */
        public Cycles() throws IOException {
            super(QUEUES, builder -> {});
        }
    }

    /** Any number of queues in the cluster's own store. */
    public static final class ManyQueues extends QueueCycles {
        /** Starts the nodes and uses each queue once. */
        public ManyQueues(int count) throws IOException {
            super(count, builder -> {});
            Contender.forEach(count, this::operate);
        }
    }

    /**
     * Producers on all nodes, and one subscription with default options for each queue. An operation ends when the
     * handler has its message.
     */
    public static final class Subscriptions extends OnCluster {
        private final Handovers handovers = new Handovers();
        private final List<List<MessageQueue<byte[]>>> queues;
        private final List<QueueConsumer> consumers = new ArrayList<>();

        /** Starts the nodes, which subscribe in turn, beginning with a follower. */
        public Subscriptions(int count) throws IOException {
            super(builder -> {});
            queues = open(nodes(), count);
            for (int i = 0; i < count; i++) {
                MessageQueue<byte[]> queue = queues.get((i + 1) % queues.size()).get(i);
                consumers.add(queue.subscribe(delivery -> handovers.handle(delivery.value())));
            }
        }

        @Override
        public CompletionStage<?> operate(long number) {
            MessageQueue<byte[]> queue =
                    queues.get((int) (number % queues.size())).get((int) (number / queues.size() % consumers.size()));
            return handovers.send(number, value -> queue.sendAsync(Message.of(value), PATIENT));
        }

        @Override
        public void close() throws IOException {
            consumers.forEach(QueueConsumer::close);
            super.close();
        }
    }

    /** A key prefix belongs to one cluster, and a process has one such cluster. */
    private static void useRedis(Sinkron.Builder builder) {
        RedisOptions options = RedisOptions.DEFAULT.withPrefix(
                "benchmark-" + ProcessHandle.current().pid());
        try {
            builder.queueStore(RedisStores.connect(System.getProperty("sinkron.redis"), options)
                    .queueStore());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Queues in Redis. */
    public static final class InRedis extends QueueCycles {
        /** Starts the nodes. */
        public InRedis() throws IOException {
            super(QUEUES, Queues::useRedis);
        }
    }
}
