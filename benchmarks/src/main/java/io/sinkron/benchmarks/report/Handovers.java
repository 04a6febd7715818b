package io.sinkron.benchmarks.report;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Messages on their way from a producer to a handler. Each is an operation in flight, so a closed loop bounds the
 * backlog. Thread-safe.
 */
@NullMarked
public final class Handovers {
    private final Map<Long, CompletableFuture<Long>> open = new ConcurrentHashMap<>();

    /** Sends a message that carries its number. The result completes when a handler has it, or fails with the send. */
    public CompletionStage<?> send(long number, Function<byte[], CompletionStage<?>> send) {
        return send(number, OnCluster.VALUE, send);
    }

    /** As {@link #send(long, Function)}, for a message with this content behind its number. */
    public CompletionStage<?> send(long number, byte[] content, Function<byte[], CompletionStage<?>> send) {
        CompletableFuture<Long> handled = new CompletableFuture<>();
        open.put(number, handled);
        byte[] value = ByteBuffer.wrap(content.clone()).putLong(number).array();
        send.apply(value).whenComplete((sent, error) -> {
            if (error != null) {
                open.remove(number);
                handled.completeExceptionally(error);
            }
        });
        return handled;
    }

    /** Ends the operation of a message, unless an earlier delivery has ended it. */
    public void handle(byte[] value) {
        long number = ByteBuffer.wrap(value).getLong();
        CompletableFuture<Long> handled = open.remove(number);
        if (handled != null) {
            handled.complete(number);
        }
    }
}
