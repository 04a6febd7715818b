package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Bytes;
import io.sinkron.queue.MessageState;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueInfo;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.contract.TableQueueStore;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class AnswerCheckTest {
    private static final Bytes NONCE = Bytes.wrap(new byte[16]);
    private static final QueueOp SEND = new QueueOp.Enqueue(List.of(NewMessage.of(NONCE)), Optional.empty(), NONCE);
    private static final QueueOp RECEIVE = new QueueOp.Receive(1, 0, "", NONCE, QueueOp.Receive.Kind.PLAIN);
    private static final QueueOp TAKE = new QueueOp.TakeMoves("", 1);

    private static final List<QueueOp> OPERATIONS = List.of(
            new QueueOp.Claim(),
            new QueueOp.Configure(QueueSettings.defaults()),
            SEND,
            RECEIVE,
            new QueueOp.ReturnConsumer("c"),
            new QueueOp.Ack(List.of("x")),
            new QueueOp.Nack(List.of("x"), 0, false, ""),
            new QueueOp.Extend(List.of("x"), 1_000),
            new QueueOp.Sweep(1),
            new QueueOp.Peek(MessageState.IN_FLIGHT, Optional.empty(), 1),
            new QueueOp.Stats(),
            new QueueOp.Reschedule("x", 0),
            new QueueOp.DropIfEmpty(),
            new QueueOp.Purge(),
            new QueueOp.Pause(true),
            new QueueOp.Redrive("other", 0),
            TAKE,
            new QueueOp.ForgetMoves(List.of("x")),
            new QueueOp.Copy(List.of("other"), 1),
            new QueueOp.TakeCopies("other", 1),
            new QueueOp.ForgetCopies("other", List.of()),
            new QueueOp.ForgetIds(List.of("x")),
            new QueueOp.Settle(List.of(NONCE)),
            new QueueOp.Drop());

    private static void assertWrong(QueueOp operation, QueueAnswer answer) {
        assertThrows(
                WrongAnswerException.class,
                () -> AnswerCheck.ofQueue(1, List.of(operation), List.of(answer)),
                operation + " with " + answer);
    }

    @Test
    void anOperationTakesOnlyTheKindOfAnswerThatOurOwnStoreGives() {
        assertEquals(
                Set.of(QueueOp.class.getPermittedSubclasses()),
                OPERATIONS.stream().map(Object::getClass).collect(Collectors.toSet()));
        List<QueueAnswer> answers = new TableQueueStore()
                .execute("q", 1, OPERATIONS)
                .toCompletableFuture()
                .join();
        assertEquals(answers, AnswerCheck.ofQueue(1, OPERATIONS, answers));
        List<QueueAnswer> stale = Collections.nCopies(OPERATIONS.size(), new QueueAnswer.StaleEpoch(2));
        assertEquals(stale, AnswerCheck.ofQueue(1, OPERATIONS, stale));
        for (int i = 0; i < OPERATIONS.size(); i++) {
            for (QueueAnswer other : answers) {
                boolean dependsOnMessages = OPERATIONS.get(i) instanceof QueueOp.DropIfEmpty
                        && (other instanceof QueueAnswer.Counted || other instanceof QueueAnswer.Done);
                if (other.getClass() != answers.get(i).getClass() && !dependsOnMessages) {
                    assertWrong(OPERATIONS.get(i), other);
                }
            }
        }
    }

    @Test
    void aRefusalMustFitItsOperation() {
        assertWrong(new QueueOp.Claim(), new QueueAnswer.NoSuchQueue("q"));
        assertWrong(RECEIVE, new QueueAnswer.NoSuchQueue("q"));
        assertWrong(new QueueOp.Sweep(1), QueueAnswer.QueueFull.OUT_OF_MEMORY);
        assertWrong(TAKE, new QueueAnswer.IdempotencyMismatch("key"));
    }

    private static QueueAnswer received(int count, String receipt, Map<String, String> headers) {
        Delivery one = new Delivery("id", receipt, NONCE, headers, 4, Optional.empty(), 1, 0, 1, 2, false, 0);
        return new QueueAnswer.Received(Collections.nCopies(count, one), -1, false);
    }

    @Test
    void anAnswerOfTheRightKindMustBeComplete() {
        assertWrong(new QueueOp.Claim(), new QueueAnswer.Claimed(0));
        assertWrong(SEND, new QueueAnswer.Enqueued(List.of()));
        assertWrong(SEND, new QueueAnswer.Enqueued(List.of(new QueueAnswer.Enqueued.Item(null, false))));
        assertWrong(RECEIVE, received(2, "receipt", Map.of()));
        assertWrong(RECEIVE, received(1, null, Map.of()));
        assertWrong(RECEIVE, received(1, "receipt", null));
        assertWrong(RECEIVE, received(1, "receipt", Collections.singletonMap("name", null)));
        assertWrong(TAKE, new QueueAnswer.Moves(List.of(new QueueAnswer.Moves.Move("id", "to", null, true))));
        assertWrong(new QueueOp.Stats(), new QueueAnswer.Counted(0, 0, 0, 0, 0, 0, 0, 0, false, null));
    }

    @Test
    void soMustTheAnswersOfAMemoryStoreAndAllListings() {
        MemoryOp read = new MemoryOp.GetFenced(NONCE, 1);
        MemoryOp write = new MemoryOp.PutIfNewer(NONCE, 1, MemoryValue.absent(1));
        MemoryOp sweep = new MemoryOp.Sweep(NONCE, NONCE, "", 1);
        QueueInfo info =
                new QueueInfo("q", 1, new QueueAnswer.Counted(0, 0, 0, 0, 0, 0, 0, 0, false, QueueSettings.defaults()));
        for (Executable check : List.<Executable>of(
                () -> AnswerCheck.ofMemory(List.of(read), List.of(new MemoryAnswer.Fetched(null))),
                () -> AnswerCheck.ofMemory(List.of(write), List.of(new MemoryAnswer.Swept(0, ""))),
                () -> AnswerCheck.ofMemory(List.of(sweep), List.of(new MemoryAnswer.Swept(0, null))),
                () -> AnswerCheck.ofKeys(null),
                () -> AnswerCheck.ofKeys(new MemoryStore.Page(List.of(), null)),
                () -> AnswerCheck.ofList("queues", null),
                () -> AnswerCheck.ofList("queues", Arrays.asList("q", null)),
                () -> AnswerCheck.ofPage(1, List.of(info, info)),
                () -> AnswerCheck.ofPage(1, List.of(new QueueInfo("q", 1, null))))) {
            assertThrows(WrongAnswerException.class, check);
        }
    }
}
