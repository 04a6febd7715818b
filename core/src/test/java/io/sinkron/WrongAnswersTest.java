package io.sinkron;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.queue.Message;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.contract.TableQueueStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A store of the application gives a malformed answer. The call fails, and the node keeps serving. */
@Timeout(120)
class WrongAnswersTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    enum Slip {
        TOO_FEW("answers to"),
        TOO_MANY("answers to"),
        NO_LIST("null instead of answers"),
        NULL_ANSWER("with null"),
        WRONG_KIND("wrong kind");

        final String text;

        Slip(String text) {
            this.text = text;
        }
    }

    private volatile Slip slip;

    /** Spoils the answer to the first operation of a type, if there is one. */
    private <A> CompletionStage<List<A>> spoiled(List<?> operations, List<A> answers, Class<?> type, A ofWrongKind) {
        Slip now = slip;
        int index = operations.stream().<Class<?>>map(Object::getClass).toList().indexOf(type);
        List<A> spoiled = new ArrayList<>(answers);
        if (now != null && index >= 0) {
            switch (now) {
                case TOO_FEW -> spoiled.remove(index);
                case TOO_MANY -> spoiled.add(answers.get(index));
                case NO_LIST -> spoiled = null;
                case NULL_ANSWER -> spoiled.set(index, null);
                case WRONG_KIND -> spoiled.set(index, ofWrongKind);
            }
        }
        return completedFuture(spoiled);
    }

    private final class Queues implements QueueStore {
        private final TableQueueStore table = new TableQueueStore();

        @Override
        public CompletionStage<List<QueueAnswer>> execute(String queue, long epoch, List<QueueOp> operations) {
            return table.execute(queue, epoch, operations)
                    .thenCompose(answers ->
                            spoiled(operations, answers, QueueOp.Enqueue.class, new QueueAnswer.Redriven(1, 1)));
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
        public CompletionStage<Void> belongsTo(long clusterId) {
            return table.belongsTo(clusterId);
        }

        @Override
        public int highestLevel() {
            return table.highestLevel();
        }

        @Override
        public void close() {}
    }

    private final class Memory implements MemoryStore {
        private final MemoryTable table = new MemoryTable();

        @Override
        public CompletionStage<List<MemoryAnswer>> execute(List<MemoryOp> operations) {
            List<MemoryAnswer> answers = operations.stream().map(table::apply).toList();
            return spoiled(operations, answers, MemoryOp.GetFenced.class, new MemoryAnswer.Stored(0));
        }

        @Override
        public CompletionStage<Page> keys(String cursor, int limit) {
            return completedFuture(table.keys(cursor, limit));
        }

        @Override
        public CompletionStage<Void> belongsTo(long clusterId) {
            return completedFuture(null);
        }

        @Override
        public void close() {}
    }

    @ParameterizedTest
    @EnumSource
    void ofAQueueStore(Slip wrong) throws IOException {
        assertSurvived(
                wrong,
                Queues.class,
                "Enqueue",
                node -> node.queue("mails", Codec.utf8())
                        .sendAsync(Message.of("secret"), CallOptions.DEFAULT.within(timeout())));
    }

    @ParameterizedTest
    @EnumSource
    void ofAMemoryStore(Slip wrong) throws IOException {
        assertSurvived(
                wrong,
                Memory.class,
                "GetFenced",
                node -> node.cache("prices", Codec.utf8(), Codec.utf8())
                        .getAsync("secret", CallOptions.DEFAULT.within(timeout())));
    }

    private Duration timeout() {
        return slip == null ? PATIENCE : Duration.ofMillis(100);
    }

    private void assertSurvived(
            Slip wrong, Class<?> store, String operation, Function<Sinkron, CompletableFuture<?>> call)
            throws IOException {
        try (TestLog log = new TestLog("io.sinkron.runtime.StoreCalls", Level.ERROR);
                Sinkron node = Sinkron.builder()
                        .node("n1")
                        .volatileLog()
                        .queueStore(new Queues())
                        .memoryStore(new Memory())
                        .start()) {
            node.awaitReady(PATIENCE);
            slip = wrong;
            while (log.events(store.getName()).isEmpty()) {
                assertThrows(RuntimeException.class, () -> call.apply(node).join());
                assertFalse(node.whenStopped().isDone(), "the node has stopped");
            }
            String line = log.events(store.getName()).get(0).getFormattedMessage();
            assertTrue(line.contains(wrong.text) && line.contains(operation) && !line.contains("secret"), line);
            node.locks().lock("unrelated", PATIENCE).close();

            slip = null;
            call.apply(node).join();
        }
    }
}
