package io.sinkron.benchmarks.report;

import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.NullMarked;

/** A contender that is put together from an operation and its preparations. Thread-safe once it is built. */
@NullMarked
public final class Workload implements Contender {
    /** Bounds what a round of large messages keeps in the servers' memory. */
    private static final int ROUND_BYTES = 16 << 20;

    private final Operation operation;
    private final boolean isBlocking;
    private final List<Runnable> preparations = new ArrayList<>();
    private final List<Closeable> parts = new ArrayList<>();
    private int round = ROUND;
    private int messages = 1;

    /** Does the work once, as {@link Contender#operate(long)} does. */
    @FunctionalInterface
    public interface Operation {
        /** Returns a stage that completes when the work is done. */
        CompletionStage<?> start(long number) throws Exception;
    }

    /** Does the work once, and returns when it is done. */
    @FunctionalInterface
    public interface BlockingOperation {
        /** Does the work. */
        void run(long number) throws Exception;
    }

    private Workload(Operation operation, boolean isBlocking) {
        this.operation = operation;
        this.isBlocking = isBlocking;
    }

    /** Returns a workload whose callers need no threads. */
    public static Workload async(Operation operation) {
        return new Workload(operation, false);
    }

    /** Returns a workload with a thread for each caller. */
    public static Workload blocking(BlockingOperation operation) {
        return new Workload(
                number -> {
                    operation.run(number);
                    return DONE;
                },
                true);
    }

    /** Returns a text of this length that needs no escaping in JSON, and that a database can't compress. */
    static String text(int bytes) {
        byte[] random = new byte[bytes];
        new Random(bytes).nextBytes(random);
        return Base64.getUrlEncoder().encodeToString(random).substring(0, bytes);
    }

    /** Returns the bytes of {@link #text}. */
    public static byte[] value(int bytes) {
        return text(bytes).getBytes(StandardCharsets.US_ASCII);
    }

    /** Runs a step before each round, while the clock is stopped. */
    Workload preparing(int bytes, Runnable step) {
        round = Math.min(round, ROUND_BYTES / bytes);
        preparations.add(step);
        return this;
    }

    /** Empties a queue before each round, and at the end. */
    public Workload purging(Deployment deployment, String queue, int bytes) {
        Runnable purge = () -> deployment.client().queues().purge(queue);
        return preparing(bytes, purge).closing(purge::run);
    }

    /** Fills a queue before each round, with a message for each operation and some for those in flight at its end. */
    Workload stocking(Deployment deployment, MessageQueue<byte[]> queue, int bytes) {
        int batch = 16;
        List<Message<byte[]>> more = Collections.nCopies(batch, Message.of(value(bytes)));
        Runnable fill = () -> Contender.forEach(
                (round - queue.stats().ready()) / batch + 5, i -> queue.sendAllAsync(more, OnCluster.PATIENT));
        return preparing(bytes, fill).closing(() -> deployment.client().queues().purge(queue.name()));
    }

    /** Says that each operation handles this many messages, and needs a preparation of its own if there is one. */
    public Workload inBulk(int count) {
        round = count;
        messages = count;
        return this;
    }

    /** Closes a part together with this workload. */
    public Workload closing(Closeable part) {
        parts.add(part);
        return this;
    }

    @Override
    public boolean prepare(long first) {
        preparations.forEach(Runnable::run);
        return !preparations.isEmpty();
    }

    @Override
    public int roundSize() {
        return round / messages;
    }

    @Override
    public int weight() {
        return messages;
    }

    @Override
    public CompletionStage<?> operate(long number) throws Exception {
        return operation.start(number);
    }

    @Override
    public boolean isBlocking() {
        return isBlocking;
    }

    @Override
    public void close() throws IOException {
        for (Closeable part : parts) {
            part.close();
        }
    }
}
