package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Refusal;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Purges and drops of a queue whose messages wait for full targets. */
class RemovalTest extends BrokerScenario {
    private static final QueueRequest DROP = operate(new QueueOp.Drop());
    private static final QueueRequest DISCARD = new QueueRequest.PurgeWithRedriven();
    private static final QueueRequest REDRIVE = operate(new QueueOp.Redrive("full", 0));

    @BeforeEach
    void fillTheTargets() {
        for (String target : List.of("full", "full too")) {
            configure(target, QueueSettings.defaults().maxLength(1));
            cluster.await(other, target, enqueue("first"));
        }
        configure("q", QueueSettings.defaults().maxDeliveries(1).deadLetterQueue("full"));
    }

    private void configure(String queue, QueueSettings settings) {
        cluster.await(other, queue, operate(new QueueOp.Configure(settings)));
    }

    private Answer ask(QueueRequest request) {
        return cluster.await(other, "q", request);
    }

    private Answer askPatiently(QueueRequest request) {
        long call = cluster.call(other, "q", request, 60_000);
        while (!other.ended.containsKey(call)) {
            cluster.runFor(100);
        }
        return other.ended.get(call);
    }

    private void redrive(int count, String to) {
        ask(enqueue(Collections.nCopies(count, "job").toArray(String[]::new)));
        ask(operate(new QueueOp.Redrive(to, 0)));
    }

    private void addADeadLetter() {
        ask(enqueue("dead"));
        ask(nack(deliveries(ask(dequeue(1, 0))).get(0)));
    }

    @Test
    void aPurgeRemovesStuckDeadLettersAndSparesRedrivenMessages() {
        redrive(100, "full");
        addADeadLetter();
        ask(enqueue("ready"));
        assertEquals(new QueueAnswer.Purged(2), ask(operate(new QueueOp.Purge())));
        configure("full", QueueSettings.defaults());
        cluster.runFor(10_000);
        assertEquals(101, describe("full").counted().ready());
    }

    @Test
    void stuckDeadLettersDoNotPreventADrop() {
        addADeadLetter();
        assertEquals(new QueueAnswer.Done(), ask(DROP));
        assertEquals(new QueueAnswer.NoSuchQueue("q"), ask(DROP));
        assertEquals(new QueueAnswer.NoSuchQueue("q"), ask(DISCARD));
    }

    @Test
    void aDropAndARedriveNeverBothSucceed() {
        for (int lead = -4; lead <= 4; lead++) {
            ask(enqueue("job"));
            long first = cluster.call(other, "q", lead < 0 ? REDRIVE : DROP, 5_000);
            cluster.runFor(lead < 0 ? -lead - 1 : lead);
            long second = cluster.call(other, "q", lead < 0 ? DROP : REDRIVE, 5_000);
            cluster.runFor(2_000);
            assertInstanceOf(QueueAnswer.class, other.ended.get(first));
            assertEquals(
                    lead < 0 ? Refusal.BadRequest.class : QueueAnswer.NoSuchQueue.class,
                    other.ended.get(second).getClass());
            assertEquals(lead < 0 ? new QueueAnswer.Purged(1) : new QueueAnswer.NoSuchQueue("q"), ask(DISCARD));
        }
    }

    @Test
    void theOptionDiscardsAllPagesForAllTargetsAndEndsTheirReport() {
        redrive(700, "full");
        redrive(3, "full too");
        addADeadLetter();
        ask(enqueue("ready"));
        cluster.runFor(10_000);
        long purge = cluster.call(other, "q", DISCARD, 5_000);
        ask(enqueue("sent after the purge"));
        cluster.runFor(2_000);
        assertEquals(new QueueAnswer.Purged(705), other.ended.get(purge));
        assertEquals("", cluster.obstacles.get("q"));
        assertEquals(List.of("sent after the purge"), bodies(ask(dequeue(10, 0))));
        assertEquals(new QueueAnswer.Done(), ask(DROP));
    }

    @Test
    void lostAnswersNeitherLetADropThroughNorCutADiscardShort() {
        for (int round = 0; round < 50; round++) {
            redrive(2, "full");
            redrive(2, "full too");
            cluster.faults = new BrokerCluster.Faults(0.1, 0.1, 0.2, 0.2, 10);
            Refusal refusal = assertInstanceOf(Refusal.BadRequest.class, askPatiently(DROP));
            assertTrue(refusal.detail().contains("for 'full'"), refusal.detail());
            assertInstanceOf(QueueAnswer.Purged.class, askPatiently(DISCARD));
            cluster.faults = BrokerCluster.Faults.NONE;
            assertEquals(0, describe("q").counted().moving());
        }
    }
}
