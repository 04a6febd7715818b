package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.spi.Message;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A topic's copies and redriven messages, whose target is full or loses them. */
class QueueTransfersTest implements WorldObserver {
    private static final byte[] BODY = new byte[10_000];

    private SimulatedNodes three;
    private long longestEntry;

    @AfterEach
    void stop() {
        three.close();
    }

    @Override
    public void sent(NodeId from, NodeId to, Message message) {
        if (message instanceof AppendEntries append) {
            append.entries()
                    .forEach(entry -> longestEntry =
                            Math.max(longestEntry, entry.payload().size()));
        }
    }

    private MessageQueue<byte[]> queue(String name) {
        return three.node(0).queue(name, Codec.bytes());
    }

    private long ready(String name) {
        return three.call(0, () -> queue(name).stats().ready());
    }

    private void transfer(boolean isTopic) {
        if (isTopic) {
            three.node(0).queues().bind("source", "target");
        } else {
            three.node(0).queues().redrive("source", "target", 0);
        }
    }

    private void assertNoBodyIsLogged() {
        three.pass(ofSeconds(3));
        longestEntry = 0;
        three.pass(ofSeconds(10));
        assertTrue(longestEntry < BODY.length, longestEntry + " bytes");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void whatAFullQueueRefusesStaysOutOfTheLog(boolean isTopic) {
        three = new SimulatedNodes(Memory.REPLICATED, options -> options, this);
        three.run(0, () -> {
            queue("target").reconfigure(settings -> settings.maxBytes(35_000));
            for (int i = 0; i < 10; i++) {
                queue("source").send(BODY);
            }
            transfer(isTopic);
        });
        assertNoBodyIsLogged();
        assertEquals(3, ready("target"));
        three.run(0, () -> queue("target").reconfigure(settings -> settings.maxBytes(0)));
        three.pass(ofSeconds(10));
        assertEquals(10, ready("target"));
    }

    @Test
    void copiesStayOutOfTheLogUntilACacheFreesTheBudget() {
        three = new SimulatedNodes(Memory.REPLICATED, options -> options, this);
        three.run(0, () -> {
            queue("target").reconfigure(settings -> settings.maxLength(3));
            transfer(true);
            for (int i = 0; i < 10; i++) {
                queue("source").send(BODY);
            }
        });
        three.fillBudget();
        three.run(0, () -> queue("target").reconfigure(settings -> settings.maxLength(0)));
        assertNoBodyIsLogged();
        assertEquals(3, ready("target"));
        three.run(
                0,
                () -> three.node(0).cache("ballast", Codec.utf8(), Codec.utf8()).invalidateAll());
        three.pass(ofSeconds(30));
        assertEquals(10, ready("target"));
    }

    @Test
    void copiesForManyIdleQueuesFillNeitherTheStateNorTheLog() {
        three = new SimulatedNodes(Memory.REPLICATED, options -> options, this);
        List<String> targets =
                IntStream.range(0, 100).mapToObj(i -> "tenant-" + i).toList();
        three.run(0, () -> {
            for (String target : targets) {
                queue(target).reconfigure(settings -> settings.maxBytes(1));
                three.node(0).queues().bind("source", target);
            }
            queue("source").send(new byte[30_000]);
        });
        three.fillBudget();
        long before = stateBytes();
        three.run(0, () -> targets.forEach(target -> queue(target).reconfigure(settings -> settings.maxBytes(0))));
        assertNoBodyIsLogged();
        long grown = stateBytes() - before;
        assertTrue(grown > 0 && grown < 1_200_000, grown + " bytes");
    }

    private long stateBytes() {
        return three.call(0, () -> three.node(0).cluster().status().state().bytes());
    }

    /** The owner fails at many moments of a transfer, and returns after its successor has moved later messages. */
    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "true, true", "false, true"})
    void aFormerOwnersCopiesNeverArriveBehindLaterOnes(boolean isPaused, boolean needsSnapshot) {
        three = new SimulatedNodes(
                Memory.REPLICATED, needsSnapshot ? SimulatedNodes::withShortLog : options -> options);
        List<String> targets = List.of("billing", "mail", "search", "audit", "stock");
        three.run(0, () -> targets.forEach(target -> three.node(0).queues().bind("source", target)));
        for (int step = 0; step < 20; step++) {
            int owner = three.index(
                    three.call(0, () -> three.node(0).queues().status("source").owner()));
            int other = (owner + 1) % 3;
            MessageQueue<String> source = three.node(other).queue("source", Codec.utf8());
            three.run(other, () -> source.send("old"));
            three.pass(Duration.ofNanos(step * 300_000L));
            if (isPaused) {
                three.host(owner).pause(ofSeconds(7).toNanos());
            } else {
                three.isolate(owner);
            }
            three.pass(ofSeconds(5));
            three.run(other, () -> source.send("new"));
            three.pass(ofSeconds(1));
            three.heal();
            three.pass(ofSeconds(15));
            for (String target : targets) {
                List<String> values = three.call(other, () -> {
                    var deliveries =
                            three.node(other).queue(target, Codec.utf8()).receive(100, Duration.ZERO);
                    deliveries.forEach(Delivery::ack);
                    return deliveries.stream().map(Delivery::value).toList();
                });
                assertEquals(
                        List.of("old", "new"),
                        List.of(values.getFirst(), values.getLast()),
                        values + " in step " + step);
            }
        }
    }

    /** Imitates a write that a replica lacks: the store confirms messages that vanish at once. */
    private static QueueOp lost(QueueOp.Enqueue enqueue) {
        List<NewMessage> fleeting = enqueue.messages().stream()
                .map(each -> new NewMessage(
                        each.body(), each.headers(), each.priority(), 0, 1, Optional.empty(), each.group()))
                .toList();
        return new QueueOp.Enqueue(fleeting, enqueue.remember(), enqueue.nonce(), enqueue.kind());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTransferIsRepeatedIfTheExternalStoreFailsBeforeItsSourceForgets(boolean isTopic) {
        three = new SimulatedNodes(Memory.EXTERNAL, SimulatedNodes::withExternalQueues);
        three.run(0, () -> queue("source").send(BODY));
        AtomicBoolean isLost = new AtomicBoolean();
        AtomicBoolean hasFailed = new AtomicBoolean();
        three.store().queueRulesOf(FeatureLevel.HIGHEST, operation -> {
            boolean forgets = operation instanceof QueueOp.ForgetCopies || operation instanceof QueueOp.ForgetMoves;
            if (forgets && !hasFailed.getAndSet(true)) {
                three.store().away(true);
            }
            return operation instanceof QueueOp.Enqueue enqueue && !isLost.getAndSet(true) ? lost(enqueue) : operation;
        });
        var begun = three.begin(0, () -> {
            transfer(isTopic);
            return true;
        });
        three.until(hasFailed::get);
        three.pass(ofMillis(200));
        three.store().away(false);
        three.await(begun);
        three.pass(ofSeconds(10));
        assertEquals(1, ready("target"));
        assertEquals(0, three.call(0, () -> queue("source").stats().leaving()));
    }

    @Test
    void aRepeatedTransferEndsAlthoughItHasFilledItsTarget() {
        three = new SimulatedNodes(Memory.EXTERNAL, SimulatedNodes::withExternalQueues);
        three.run(0, () -> {
            queue("target").reconfigure(settings -> settings.maxLength(2));
            queue("source").send(BODY);
            queue("source").send(BODY);
        });
        failAtTheRemoval(() -> {
            transfer(false);
            return true;
        });
        three.pass(ofSeconds(10));
        assertEquals(2, ready("target"));
        assertEquals(0, three.call(0, () -> queue("source").stats().leaving()));
    }

    /** Makes a call, during which the store is briefly away when a source is to forget the messages that have left. */
    private <T> T failAtTheRemoval(Supplier<T> call) {
        AtomicBoolean hasFailed = new AtomicBoolean();
        three.store().queueRulesOf(FeatureLevel.HIGHEST, operation -> {
            if (operation instanceof QueueOp.ForgetMoves && !hasFailed.getAndSet(true)) {
                three.store().away(true);
            }
            return operation;
        });
        var begun = three.begin(0, call::get);
        three.until(hasFailed::get);
        three.pass(ofMillis(200));
        three.store().away(false);
        return three.await(begun);
    }

    @Test
    void whatAPurgeHasDiscardedIsNotTransferredAfterTheExternalStoreFails() {
        three = new SimulatedNodes(Memory.EXTERNAL, SimulatedNodes::withExternalQueues);
        three.run(0, () -> {
            queue("target").reconfigure(settings -> settings.maxLength(1));
            queue("target").send(BODY);
            queue("source").reconfigure(settings -> settings.deadLetterQueue("target"));
            queue("source").send(BODY);
            queue("source").receive(1, ofSeconds(1)).getFirst().reject("broken");
        });
        three.pass(ofSeconds(3));
        assertEquals(1L, (long) failAtTheRemoval(() -> three.node(0).queues().purge("source")));
        three.run(0, () -> queue("target").reconfigure(settings -> settings.maxLength(0)));
        three.pass(ofSeconds(30));
        assertEquals(1, ready("target"));
        assertEquals(0, three.call(0, () -> queue("source").stats().leaving()));
    }
}
