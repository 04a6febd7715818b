package io.sinkron.benchmarks.report;

import static io.sinkron.benchmarks.report.Goal.Kind.RATE;

import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * The same load for Sinkron and for a message broker: every message is confirmed to its sender, handled by one
 * subscriber, and acknowledged. Thread-safe.
 */
@NullMarked
public class Brokers implements Contender {
    private static final String PROMISE = "on the disks of a majority";
    private static final int SENDERS = 64;

    /** Bounds the messages in flight, and those that blocking senders may be ahead of the subscriber. */
    private static final int MOST_MESSAGES = 1_024;

    private static final int MOST_BYTES = 32 << 20;

    /** A queue with one subscriber. */
    public interface Subscribed extends Closeable {
        /** Sends a message. The result completes when the servers have confirmed it. */
        CompletionStage<?> send(byte[] body);
    }

    /** Creates a queue, and subscribes to it. */
    public interface Opener {
        /** Returns the queue, whose messages go to this handler. */
        Subscribed open(Consumer<byte[]> handler) throws Exception;
    }

    private final Handovers handovers = new Handovers();
    private final Subscribed queue;
    private final byte[] content;
    private final boolean isBlocking;
    private final Semaphore lead;

    /** @param isBlocking whether an operation ends with the confirmation, instead of waiting for the handler too */
    protected Brokers(Opener opener, int bytes, boolean isBlocking) throws Exception {
        this.queue = opener.open(handovers::handle);
        this.content = Workload.value(bytes);
        this.isBlocking = isBlocking;
        this.lead = new Semaphore(Math.max(SENDERS, mostInFlight(bytes)));
    }

    private static int mostInFlight(int bytes) {
        return Math.min(MOST_MESSAGES, MOST_BYTES / bytes);
    }

    static Contest contest() {
        List<Entry> entries = new ArrayList<>();
        List<Goal> goals = new ArrayList<>();
        for (int bytes : new int[] {100, 1_024, 8_192, 32_768, 262_144}) {
            String size = String.format(Locale.ROOT, ", %,d bytes", bytes);
            int most = mostInFlight(bytes);
            Entry ours =
                    Entry.of("Sinkron" + size, PROMISE, InFlight.class, 1, most).sized(bytes);
            Entry theirs = Entry.peer("RabbitMQ" + size, PROMISE, "RabbitQueues$InFlight", 1, most)
                    .sized(bytes);
            Entry ourSenders = Entry.of("Sinkron, blocking" + size, PROMISE, Senders.class, SENDERS)
                    .sized(bytes);
            Entry theirSenders = Entry.peer("RabbitMQ, blocking" + size, PROMISE, "RabbitQueues$Senders", SENDERS)
                    .sized(bytes);
            entries.addAll(List.of(ours, theirs, ourSenders, theirSenders));
            goals.add(new Goal("one sender" + size, ours, theirs, 1, RATE, 1));
            goals.add(new Goal(
                    "64 blocking senders" + size, ourSenders, theirSenders, SENDERS, RATE, bytes == 100 ? 2.5 : 1.2));
            goals.add(new Goal(most + " in flight" + size, ours, theirs, most, RATE, bytes == 100 ? 3 : 1.2));
        }
        return new Contest("brokers", "Confirmed messages to one subscriber", 300, entries, goals);
    }

    @Override
    public CompletionStage<?> operate(long number) throws Exception {
        CompletableFuture<Object> confirmed = new CompletableFuture<>();
        if (isBlocking) {
            lead.acquire();
        }
        CompletionStage<?> handled =
                handovers.send(number, content, body -> queue.send(body).thenAccept(_ -> confirmed.complete(number)));
        handled.whenComplete((_, error) -> {
            if (error != null) {
                confirmed.completeExceptionally(error);
            }
            if (isBlocking) {
                lead.release();
            }
        });
        if (isBlocking) {
            confirmed.get();
            return DONE;
        }
        return handled.thenCompose(_ -> confirmed);
    }

    @Override
    public boolean isBlocking() {
        return isBlocking;
    }

    @Override
    public void close() throws IOException {
        queue.close();
    }

    private static Subscribed sinkron(Consumer<byte[]> handler) throws IOException, InterruptedException {
        MessageQueue<byte[]> queue = Deployment.of(Deployment.Kind.PLAIN).newQueue();
        QueueConsumer consumer = queue.subscribe(delivery -> handler.accept(delivery.value()));
        return new Subscribed() {
            @Override
            public CompletionStage<?> send(byte[] body) {
                return queue.sendAsync(Message.of(body), OnCluster.PATIENT);
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    /** Sinkron, with operations that end when the message is confirmed and handled. */
    public static final class InFlight extends Brokers {
        /** Creates a queue for messages of this size. */
        public InFlight(int bytes) throws Exception {
            super(Brokers::sinkron, bytes, false);
        }
    }

    /** Sinkron, with threads that wait for their confirmations. */
    public static final class Senders extends Brokers {
        /** Creates a queue for messages of this size. */
        public Senders(int bytes) throws Exception {
            super(Brokers::sinkron, bytes, true);
        }
    }
}
