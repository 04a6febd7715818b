package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.lock.LockRequest;
import io.sinkron.queue.MessageQueue;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.contract.TableQueueStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls that come faster than the node's loop takes them. The simulator has no mailbox with a limit. */
@Tag("slow")
class MailboxShareTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(LONG);

    private final CompletableFuture<Void> isHeld = new CompletableFuture<>();
    private final CompletableFuture<Void> mayGoOn = new CompletableFuture<>();

    /** Holds the loop, which calls the store, at the first operation. */
    private final class HoldingStore implements QueueStore {
        private final TableQueueStore table = new TableQueueStore();

        @Override
        public CompletionStage<List<QueueAnswer>> execute(String queue, long epoch, List<QueueOp> operations) {
            isHeld.complete(null);
            mayGoOn.join();
            return table.execute(queue, epoch, operations);
        }

        @Override
        public CompletionStage<List<String>> queues() {
            return table.queues();
        }

        @Override
        public CompletionStage<List<QueueInfo>> list(String after, int limit) {
            return table.list(after, limit);
        }

        @Override
        public void close() {}

        @Override
        public CompletionStage<Void> belongsTo(long clusterId) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public int highestLevel() {
            return 2;
        }
    }

    @Test
    void aFloodOfOneServiceLeavesRoomForTheOthers() throws Exception {
        try (Sinkron node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .queueStore(new HoldingStore())
                .start()) {
            node.awaitReady(LONG);
            node.locks().lock("opens the session", LONG).close();
            var cache = node.cache("c", Codec.utf8(), Codec.utf8());
            cache.put("opens the cache", "v");
            MessageQueue<String> queue = node.queue("q", Codec.utf8());
            CompletableFuture<?> call = queue.statsAsync(PATIENT);
            isHeld.get(1, TimeUnit.MINUTES);
            CompletableFuture<?> lock;
            CompletableFuture<?> read;
            try {
                for (int calls = 0; !call.isDone(); calls++) {
                    assertTrue(calls < 1_000_000, "no call is refused");
                    call = queue.statsAsync(PATIENT);
                }
                String refusal =
                        assertThrows(ExecutionException.class, call::get).getMessage();
                assertTrue(refusal.contains("mailbox"), refusal);
                assertTrue(node.cluster().findings().stream().anyMatch(FindingCode.OVERLOADED::matches));
                lock = node.locks().lockAsync(LockRequest.exclusive("l").maxWait(LONG));
                read = cache.getAsync("absent", PATIENT);
                assertFalse(lock.isDone() || read.isDone(), "they wait for their turn");
            } finally {
                mayGoOn.complete(null);
            }
            CompletableFuture.allOf(lock, read).get(1, TimeUnit.MINUTES);
        }
    }
}
