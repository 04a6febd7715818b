package io.sinkron.spi.contract;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The part of the contract for a store whose {@link io.sinkron.spi.QueueStore#highestLevel} is 9 or more. */
@Duty(
        must = "A store whose highestLevel() is 9 or more must know the operations that this method lists for level 9.",
        otherwise = "dead letters are lost with their queue, or dropped queues leave empty ones behind.")
public abstract class QueueStoreLevelNineContract extends QueueStoreFixture {
    @BeforeEach
    void beginAtLevelNine() {
        assertTrue(store().highestLevel() >= 9);
        store().featureLevel(9);
    }

    private boolean isListed() {
        return store().queues().toCompletableFuture().join().contains(queue);
    }

    private void assertStays() {
        QueueAnswer answer = run(new QueueOp.DropIfEmpty());
        assertEquals(stats(), answer);
        assertTrue(isListed());
    }

    @Test
    void aMessageInAnyStateKeepsItsQueue() {
        enqueue("plain");
        assertStays();
        QueueAnswer.Delivery delivery = receiveOne(30_000);
        assertStays();
        nack(1_000, delivery);
        assertStays();
        advance(1_000);
        sweep();
        run(new QueueOp.Redrive("elsewhere", 0));
        assertStays();
        run(new QueueOp.ForgetMoves(List.of(delivery.id())));
        assertEquals(new QueueAnswer.Done(), run(new QueueOp.DropIfEmpty()));
    }

    @Test
    void onlyTheNamedIdsOfSendersAreForgotten() {
        assertEquals(new QueueAnswer.NoSuchQueue(queue), run(new QueueOp.ForgetIds(List.of("b"))));
        List<String> ids = List.of("a", "b", "c", "move:1-1-00");
        ids.forEach(id -> enqueue(deduplicated("first", id)));
        assertEquals(new QueueAnswer.Done(), run(new QueueOp.ForgetIds(List.of("b", "b", "unknown", "move:1-1-00"))));
        assertEquals(new QueueAnswer.Done(), run(new QueueOp.ForgetIds(List.of())));
        for (String id : ids) {
            assertEquals(
                    !id.equals("b"), enqueue(deduplicated("again", id)).get(0).deduplicated(), id);
        }
        assertTrue(enqueue(deduplicated("third", "b")).get(0).deduplicated());
    }

    @Test
    void anEmptyQueueIsDroppedWithItsIds() {
        enqueue(deduplicated("first", "id"));
        ack(receiveOne(30_000));
        assertEquals(new QueueAnswer.Done(), run(new QueueOp.DropIfEmpty()));
        assertFalse(isListed());
        assertEquals(new QueueAnswer.NoSuchQueue(queue), run(new QueueOp.DropIfEmpty()));
        assertFalse(enqueue(deduplicated("again", "id")).get(0).deduplicated());
    }
}
