package io.sinkron.transport.inmemory.service;

import static io.sinkron.transport.inmemory.service.InterceptedNode.assertGaps;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FullBudget;
import io.sinkron.UnavailableException;
import io.sinkron.lock.LeaderElection;
import io.sinkron.lock.LockService;
import io.sinkron.lock.Schedule;
import io.sinkron.machine.lock.LockCommand.Acquire;
import io.sinkron.machine.lock.LockCommand.OpenSession;
import io.sinkron.machine.queue.QueueRequest.Dequeue;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import io.sinkron.spi.QueueOp.Ack;
import io.sinkron.transport.inmemory.service.InterceptedNode.Rule;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers, candidates and timers whose calls are refused as overloaded. */
class OverloadedCallersTest {
    @RegisterExtension
    private final InterceptedNode node = new InterceptedNode();

    private final LockService locks = node.sinkron.locks();
    private final MessageQueue<String> queue = node.sinkron.queue("q", Codec.utf8());

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConsumerBacksOffAtEachStepAndHandlesItsMessageOnce(boolean isImmediate) {
        queue.send("m");
        List<Class<?>> steps = List.of(OpenSession.class, Dequeue.class, Acquire.class, Ack.class);
        List<Rule> overloads =
                steps.stream().map(step -> node.overload(step, isImmediate)).toList();
        List<Integer> attempts = new ArrayList<>();
        queue.subscribe(
                message -> {
                    attempts.add(message.attempt());
                    var _ = message.ackAsync();
                },
                ConsumerOptions.defaults().rate(100, ofSeconds(1)));
        for (int i = 0; i < steps.size(); i++) {
            overloads.get(i).awaitUse();
            node.pass(250);
            List<Long> times = node.times(steps.get(i));
            assertTrue(times.size() <= 4, steps.get(i) + " at " + times);
            overloads.get(i).end();
        }
        node.until(() -> queue.stats().acked() == 1);
        assertEquals(List.of(1), attempts);
        assertEquals(0, node.warnings(""));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCandidateAsksEverySecondAndWarnsOnce(boolean isImmediate) {
        Rule overload = node.overload(Acquire.class, isImmediate);
        LeaderElection election = locks.elect("e", LeaderElection.Term::awaitLoss);
        node.pass(2_500);
        overload.end();
        node.until(election::isLeader);
        assertGaps(node.times(Acquire.class), 1_000, 1_000, 1_000);
        assertEquals(1, node.warnings(""));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTimerRepeatsARefusedTick(boolean isImmediate) {
        Instant tick = Instant.ofEpochMilli(node.platform.wallMillis() + 100);
        List<Instant> runs = new ArrayList<>();
        Rule overload = node.overload(Acquire.class, isImmediate);
        locks.schedule("job", new TreeSet<>(List.of(tick))::higher, (due, lock) -> runs.add(due));
        overload.awaitUse();
        node.pass(500);
        overload.end();
        node.pass(500);
        assertEquals(List.of(tick), runs);
        assertGaps(node.times(Acquire.class), 200, 200, 200);
    }

    @Test
    void jobsAndConsumersGetTheirSessionDuringAFlood() {
        queue.send("m");
        List<Instant> runs = new ArrayList<>();
        FullBudget.during(node.sinkron, () -> {
            assertThrows(UnavailableException.class, locks::openSession);
            node.pass(1_500 - node.platform.wallMillis() % 1_000);
            locks.schedule("once", Schedule.every(ofSeconds(1)), (due, lock) -> runs.add(due));
            locks.scheduleUntilDone("until done", Schedule.every(ofSeconds(1)), (due, lock) -> runs.add(due));
            queue.subscribe(Delivery::ack);
            node.pass(3_000);
            assertEquals(6, runs.size(), runs::toString);
            assertEquals(1, queue.stats().acked());
        });
    }
}
