package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Counts the store's operations when many sessions end at an owner that has taken over many open deliveries. */
class ManySessionsEndTest {
    private static final NodeId SELF = NodeId.of("n1");
    private static final Bytes NONCE = Bytes.utf8("sixteen bytes ok");
    private static final int QUEUES = 600;
    private static final int SESSIONS = 100;

    private final QueueTables store = new QueueTables();
    private final Set<String> open = new HashSet<>(Set.of("survivor"));
    private QueueBroker broker;
    private long returns;
    private long mostAtOnce;

    @BeforeEach
    void deliverToTwoSessionsInEachQueue() {
        for (int i = 0; i < QUEUES; i++) {
            String session = "s" + i % SESSIONS;
            open.add(session);
            QueueOp send = new QueueOp.Enqueue(Collections.nCopies(2, NewMessage.of(NONCE)), Optional.empty(), NONCE);
            store.execute("q" + i, 1, List.of(new QueueOp.Claim(), send, receive(session), receive("survivor")), 0);
        }
    }

    private static QueueOp receive(String session) {
        return new QueueOp.Receive(1, 60_000, session, NONCE, QueueOp.Receive.Kind.PLAIN);
    }

    private void takeOver(QueueTables replica) {
        broker = new QueueBroker(QueueBrokerOptions.DEFAULT, SELF, 1, new SplittableRandom(5), () -> replica);
        broker.sessions(open::contains);
        View view = new View(2, List.of(new Member(SELF, 1, 1)));
        broker.viewActive(view, Ring.of(view, 0), 0);
        broker.lease(true, 0);
        broker.adopt(store.names(), 0);
        answerStore();
    }

    private void endSessions() {
        for (int i = 0; i < SESSIONS; i++) {
            open.remove("s" + i);
            broker.consumerEnded("s" + i, new Refusal.Cancelled(), 0);
        }
    }

    private void answerStore() {
        for (List<QueueEffect> turn = broker.effects(); !turn.isEmpty(); turn = broker.effects()) {
            long before = returns;
            for (QueueEffect effect : turn) {
                if (effect instanceof QueueEffect.Store call) {
                    returns += call.operations().stream()
                            .filter(QueueOp.ReturnConsumer.class::isInstance)
                            .count();
                    broker.stored(call.operation(), store.execute(call.queue(), call.epoch(), call.operations(), 0), 0);
                }
            }
            mostAtOnce = Math.max(mostAtOnce, returns - before);
        }
    }

    private void assertOnlyOpenSessionsHold() {
        List<String> holders = new ArrayList<>();
        store.names().forEach(queue -> holders.addAll(store.existing(queue).consumers()));
        assertEquals(open, Set.copyOf(holders));
        assertEquals(QUEUES + (open.size() - 1) * QUEUES / SESSIONS, holders.size());
        assertTrue(mostAtOnce <= DeliveryHolders.MAX_RETURNS, mostAtOnce + " operations in one turn");
    }

    @Test
    void theReplicaNamesTheQueuesOfEachSession() {
        takeOver(store);
        endSessions();
        answerStore();
        assertOnlyOpenSessionsHold();
        assertEquals(QUEUES, returns);
    }

    @Test
    void theReplicaAlsoNamesSessionsThatEndedBeforeTheTakeover() {
        open.retainAll(Set.of("survivor"));
        takeOver(store);
        assertOnlyOpenSessionsHold();
        assertEquals(QUEUES, returns);
    }

    @Test
    void anExternalStoreIsAskedInPortions() {
        takeOver(new QueueTables());
        endSessions();
        answerStore();
        assertOnlyOpenSessionsHold();
        assertEquals(QUEUES * SESSIONS, returns);
    }

    @Test
    void aSessionThatIsOpenedAgainMeanwhileKeepsItsDeliveries() {
        takeOver(new QueueTables());
        endSessions();
        open.add("s99");
        answerStore();
        assertOnlyOpenSessionsHold();
    }

    @Test
    void requestsThatTimeOutMakeRoomForTheNext() {
        takeOver(store);
        broker.lease(false, 0);
        endSessions();
        long later = 11_000_000_000L;
        broker.tick(later);
        broker.lease(true, later);
        answerStore();
        assertEquals(QUEUES - DeliveryHolders.MAX_RETURNS, returns);
    }
}
