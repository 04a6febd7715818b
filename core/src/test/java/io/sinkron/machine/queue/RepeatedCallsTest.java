package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.machine.queue.BrokerCluster.Host;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueAnswer.Delivery;
import io.sinkron.spi.QueueOp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Calls whose answers are lost are repeated until their deadline. They take effect once, and their callers notice
 * nothing.
 */
class RepeatedCallsTest extends BrokerScenario {
    private int nonces;

    /** Returns an enqueue as the library makes it: the store remembers it until its caller has the answer. */
    private QueueRequest once(String body) {
        Bytes nonce = Bytes.utf8("nonce %10d".formatted(nonces++));
        return operate(new QueueOp.Enqueue(
                List.of(NewMessage.of(Bytes.utf8(body))), Optional.of(QueueOp.Remember.BY_NONCE), nonce));
    }

    private int unsettled(String queue) {
        return cluster.store.snapshot().queues().stream()
                .filter(each -> each.name().equals(queue))
                .mapToInt(each ->
                        each.contents().orElseThrow().memory().unsettled().size())
                .sum();
    }

    /** Lets the owner perform a call and crash before it sends the reply. */
    private Answer doneByAnOwnerThatCrashes(QueueRequest request) {
        boolean[] isDone = {false};
        cluster.witnesses.add((queue, op, answer) -> isDone[0] = true);
        long call = cluster.call(other, "q", request, 20_000);
        while (!isDone[0]) {
            cluster.runFor(1);
        }
        cluster.crash(owner);
        cluster.runFor(1_000);
        cluster.leave(owner);
        cluster.runFor(50);
        return other.ended.get(call);
    }

    @Test
    void anEnqueueAtACrashedOwnerIsStoredOnceAndAnswered() {
        cluster.await(other, "q", once("first"));
        QueueAnswer.Enqueued answer =
                assertInstanceOf(QueueAnswer.Enqueued.class, doneByAnOwnerThatCrashes(once("second")));
        assertEquals(false, answer.items().get(0).deduplicated());
        Host next = cluster.ownerOf("q");
        assertEquals(List.of("first", "second"), bodies(cluster.await(next, "q", dequeue(9, 0))));
    }

    private Delivery receiveOne() {
        QueueRequest dequeue = new QueueRequest.Dequeue(1, 0, 0, "", QueueOp.Receive.Kind.SUSPECTS_ALONE);
        return deliveries(cluster.await(other, "q", dequeue)).get(0);
    }

    /** Another consumer has removed the message, but the new owner can't tell that from an earlier attempt. */
    @Test
    void aRepeatedAckOfAMessageThatWasDeliveredTwiceIsIndeterminate() {
        cluster.await(other, "q", once("a"));
        Delivery first = receiveOne();
        cluster.await(other, "q", nack(first));
        cluster.await(other, "q", ack(receiveOne()));
        assertInstanceOf(Refusal.OutcomeUnknown.class, doneByAnOwnerThatCrashes(ack(first)));
    }

    @Test
    void anAckThatACrashedOwnerHasDoneIsNotStale() {
        cluster.await(other, "q", once("a"));
        assertEquals(new QueueAnswer.Acked(1, List.of()), doneByAnOwnerThatCrashes(ack(receiveOne())));
        QueueAnswer.Counted counted = assertInstanceOf(
                        QueueReply.Description.class,
                        cluster.await(cluster.ownerOf("q"), "q", new QueueRequest.Describe()))
                .counted();
        assertEquals(List.of(0L, 0L), List.of(counted.ready(), counted.inFlight()));
    }

    @Test
    void lostStoreAnswersCauseNoDuplicatesAndNoIndeterminateCalls() {
        cluster.faults = new BrokerCluster.Faults(0.1, 0.1, 0.1, 0.4, 10);
        List<Long> calls = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            calls.add(cluster.call(i % 2 == 0 ? other : owner, "q", once("m" + i), 60_000));
            cluster.runFor(20);
        }
        cluster.runFor(50_000);
        for (int i = 0; i < calls.size(); i++) {
            assertInstanceOf(
                    QueueAnswer.Enqueued.class, (i % 2 == 0 ? other : owner).ended.get(calls.get(i)), "call " + i);
        }
        cluster.faults = BrokerCluster.Faults.NONE;
        assertEquals(100, describe("q").counted().ready());
    }

    @Test
    void aCallIsRepeatedWhenTheOwnerHasForgottenItsReply() {
        cluster.await(other, "q", once("first"));
        long call = cluster.call(other, "q", once("second"), 120_000);
        cluster.runFor(1);
        cluster.faults = new BrokerCluster.Faults(1, 0, 0, 0, 1);
        cluster.runFor(40_000);
        cluster.faults = BrokerCluster.Faults.NONE;
        cluster.runFor(5_000);
        assertInstanceOf(QueueAnswer.Enqueued.class, other.ended.get(call));
        assertEquals(List.of("first", "second"), bodies(cluster.await(other, "q", dequeue(9, 0))));
    }

    @Test
    void theStoreForgetsSettledEnqueues() {
        for (int i = 0; i < 300; i++) {
            cluster.await(i % 2 == 0 ? other : owner, "q", once("m" + i));
        }
        assertTrue(unsettled("q") < 200, "remembered enqueues: " + unsettled("q"));
        cluster.runFor(200);
        cluster.await(owner, "q", once("last"));
        assertEquals(1, unsettled("q"));
    }

    @Test
    void aCallThatMayHaveTakenEffectIsRepeatedWhenTheOwnerIsOverloaded() {
        cluster.await(other, "q", once("first"));
        String[] rest = cluster.hosts.values().stream()
                .filter(host -> host != owner)
                .map(host -> host.id.value())
                .toArray(String[]::new);
        Host next = cluster.hosts.get(Ring.of(cluster.viewOf(2, rest), 0).owner("q"));
        Host caller = hostThat(host -> host != owner && host != next);
        long call = cluster.call(caller, "q", once("second"), 20_000);
        cluster.crash(owner);
        next.lease(false);
        cluster.leave(owner);
        for (int i = 0; i < QueueBrokerOptions.DEFAULT.maxPending(); i++) {
            next.broker.call(1_000_000 + i, "q", dequeue(1, 0), cluster.now + 100 * BrokerCluster.MS, cluster.now);
            cluster.open.put(1_000_000L + i, cluster.now + 100 * BrokerCluster.MS);
        }
        cluster.runFor(100);
        next.lease(true);
        cluster.runFor(2_000);
        assertInstanceOf(QueueAnswer.Enqueued.class, caller.ended.get(call));
    }

    @Test
    void aLimitedRedriveIsIndeterminateWhenItsOwnerCrashes() {
        cluster.await(other, "q", enqueue("a", "b"));
        assertInstanceOf(Refusal.OutcomeUnknown.class, doneByAnOwnerThatCrashes(operate(new QueueOp.Redrive("x", 1))));
    }
}
