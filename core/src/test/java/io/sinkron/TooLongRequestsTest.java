package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.queue.Message;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A request that never fits into the log is refused at once, and nothing else notices it. */
@Timeout(30)
class TooLongRequestsTest {
    private static final Bytes TWO_MIB = Bytes.wrap(new byte[2 << 20]);

    @TempDir
    private Path directory;

    @Test
    void aValueOrMessageLongerThanASegmentOfTheLogIsRefusedAtOnce() throws Exception {
        try (Sinkron node = Sinkron.builder()
                .node("n1")
                .dataDirectory(directory)
                .logSegmentBytes(1 << 20)
                .start()) {
            node.whenReady().toCompletableFuture().get(10, TimeUnit.SECONDS);
            for (Durability durability : Durability.values()) {
                refused(node.cache()
                        .putAsync(
                                Bytes.utf8("k"), TWO_MIB, PutOptions.DEFAULT.durable(durability), CallOptions.DEFAULT));
            }
            refused(enqueue(node, TWO_MIB));
            enqueue(node, Bytes.utf8("short")).toCompletableFuture().get(20, TimeUnit.SECONDS);
            assertFalse(node.whenStopped().toCompletableFuture().isDone());
        }
    }

    private static CompletionStage<?> enqueue(Sinkron node, Bytes body) {
        return node.internals().clientQueues().enqueueAsync("q", List.of(Message.of(body)), CallOptions.DEFAULT);
    }

    private static void refused(CompletionStage<?> call) {
        ExecutionException refused = assertThrows(
                ExecutionException.class, () -> call.toCompletableFuture().get(20, TimeUnit.SECONDS));
        BadRequestException reason = assertInstanceOf(BadRequestException.class, refused.getCause());
        assertTrue(
                reason.getMessage().matches(".*, but (must have between|maxCommandBytes allows only) .*"),
                reason.getMessage());
    }
}
