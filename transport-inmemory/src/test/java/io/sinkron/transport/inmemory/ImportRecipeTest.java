package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Codec;
import io.sinkron.Manual;
import io.sinkron.Sinkron;
import io.sinkron.queue.MessageQueue;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the manual's recipe for sending many messages. */
@Tag("slow")
@Timeout(300)
class ImportRecipeTest {
    @Test
    void theManualsImportSendsAMillionMessagesAndReportsAFailure() throws Exception {
        Class<?> recipe = Manual.load(Manual.block("docs/queues.md", "static void sendMany("));
        try (Sinkron node = Sinkron.inMemory()) {
            MessageQueue<String> queue = node.queue("q", Codec.utf8());
            // The purges stand for the consumers, so that the messages needn't fit the heap.
            Iterable<String> rows = () -> IntStream.rangeClosed(1, 1_000_000)
                    .mapToObj(
                            row -> row % 50_000 == 0 ? "purged " + node.queues().purge("q") : "m")
                    .iterator();
            Manual.call(recipe, "sendMany", queue, rows);
            assertEquals(1_000_000, queue.stats().enqueued());
            assertEquals(0, node.metrics().overloaded());
            node.halt();
            assertThrows(CompletionException.class, () -> Manual.call(recipe, "sendMany", queue, List.of("late")));
        }
    }
}
