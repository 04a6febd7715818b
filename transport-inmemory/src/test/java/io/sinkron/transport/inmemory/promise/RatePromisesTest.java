package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Codec;
import io.sinkron.common.FeatureLevel;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueConsumer;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rate that changes, the order of messages under a rate, and consumers that must reach theirs. */
@Tag("slow")
class RatePromisesTest {
    private static final ConsumerOptions USUAL = ConsumerOptions.defaults();
    private static final ConsumerOptions HOURLY = USUAL.rate(1, ofHours(1));
    private static final ConsumerOptions QUICK = USUAL.rate(20, ofSeconds(1));

    private final List<String> begun = new ArrayList<>();
    private SimulatedNodes three;

    @AfterEach
    void stop() {
        three.close();
    }

    private void start(boolean isExternal) {
        three = new SimulatedNodes(
                Memory.REPLICATED, options -> isExternal ? SimulatedNodes.withExternalQueues(options) : options);
    }

    private MessageQueue<String> queue(int node) {
        return three.node(node).queue("q", Codec.utf8());
    }

    private void send(int count) {
        three.run(
                0,
                () -> queue(0).sendAll(IntStream.range(0, count)
                        .mapToObj(i -> Message.of("m" + i))
                        .toList()));
    }

    private QueueConsumer subscribe(int node, ConsumerOptions options) {
        return three.call(node, () -> queue(node).subscribe(job -> begun.add(job.value()), options));
    }

    private Duration timeUntil(int count) {
        Duration before = three.now();
        three.until(() -> begun.size() >= count);
        return three.now().minus(before);
    }

    // A rate that changes

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRaisedRateAppliesSoonAfterTheSlowerConsumerHasClosed(boolean overlaps) {
        start(false);
        int client = three.addClient();
        send(21);
        QueueConsumer slower = subscribe(client, HOURLY);
        three.until(() -> begun.size() == 1);
        if (overlaps) {
            subscribe(1, QUICK);
            three.pass(ofSeconds(6));
            assertEquals(1, begun.size());
        }
        three.run(client, slower::close);
        subscribe(2, QUICK);
        assertBetween(ofMillis(950), ofSeconds(4), timeUntil(21));
    }

    @Test
    void aSuccessorWithTheSameRateWaitsForTheTurnOfItsPredecessor() {
        start(false);
        send(2);
        ConsumerOptions options = USUAL.rate(1, ofSeconds(10));
        QueueConsumer first = subscribe(1, options);
        three.until(() -> begun.size() == 1);
        three.run(1, first::close);
        subscribe(2, options);
        assertBetween(ofMillis(9_900), ofMillis(10_100), timeUntil(2));
    }

    @Test
    void aRaisedRateKeepsItsOwnIntervalAfterTheLastMessageOfTheSlowerOne() {
        start(false);
        send(2);
        QueueConsumer slower = subscribe(1, HOURLY);
        three.until(() -> begun.size() == 1);
        three.run(1, slower::close);
        subscribe(2, USUAL.rate(1, ofSeconds(5)));
        assertBetween(ofSeconds(5), ofSeconds(7), timeUntil(2));
    }

    @Test
    void theTurnOfASlowerConsumerStaysWhileItsOnlyHandlerRuns() {
        start(false);
        send(5);
        three.run(
                1,
                () -> queue(1).subscribe(
                                job -> {
                                    begun.add(job.value());
                                    three.sleep(1, ofSeconds(5));
                                },
                                HOURLY));
        three.until(() -> begun.size() == 1);
        subscribe(2, QUICK);
        three.pass(ofSeconds(8));
        assertEquals(List.of("m0"), begun);
    }

    // The order

    /** The consumer that has waited longest is far away, so the other one is always quicker at the rate's lock. */
    private void subscribeFarAndNear() {
        int far = three.addClient();
        for (int member = 0; member < 3; member++) {
            three.network().slow(three.host(member).id(), three.host(far).id(), 20_000_000);
        }
        for (int node : List.of(far, 1)) {
            subscribe(node, USUAL.rate(1, ofMillis(500)));
            three.pass(ofMillis(300));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void idleConsumersBeginWithTheFirstMessageAndAnUrgentOneIsTheNext(boolean isExternal) {
        start(isExternal);
        subscribeFarAndNear();
        send(4);
        three.until(() -> begun.size() == 2);
        three.run(0, () -> queue(0).send(Message.of("urgent").priority(9)));
        three.until(() -> begun.size() == 5);
        assertEquals(List.of("m0", "m1", "urgent", "m2", "m3"), begun);
    }

    @Test
    void consumersThatAreIdleSinceBeforeTheRiseOfTheLevelKeepTheOrderToo() {
        three = new SimulatedNodes(Memory.REPLICATED, options -> options.withLevel(FeatureLevel.LOWEST_SERVED));
        for (SimulatedNode member : three.machines()) {
            member.crash(false);
            member.start(member.options().withLevel(FeatureLevel.HIGHEST));
            three.awaitReady();
        }
        subscribeFarAndNear();
        send(1);
        three.until(() -> begun.size() == 1);
        assertEquals(
                FeatureLevel.LOWEST_SERVED, three.node(0).cluster().status().level());
        three.run(0, () -> three.node(0).cluster().upgrade());
        three.pass(ofSeconds(22));
        begun.clear();
        send(3);
        three.until(() -> begun.size() == 3);
        assertEquals(List.of("m0", "m1", "m2"), begun);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anIdleConsumerWakesForADelayAndAResumption(boolean isExternal) {
        start(isExternal);
        subscribe(1, QUICK);
        three.run(0, () -> queue(0).send(Message.of("later").delay(ofSeconds(1))));
        assertBetween(ofMillis(950), ofMillis(1_100), timeUntil(1));
        three.run(0, () -> three.node(0).queues().pause("q"));
        send(1);
        three.pass(ofSeconds(1));
        three.run(0, () -> three.node(0).queues().resume("q"));
        assertBetween(Duration.ZERO, ofMillis(100), timeUntil(2));
    }

    // Reaching the rate

    @ParameterizedTest
    @ValueSource(ints = {100, 400})
    void consumersWithAPrefetchOfOneReachTheirRate(int perSecond) {
        start(false);
        send(2 * perSecond);
        for (int node : List.of(0, 1, three.addClient())) {
            subscribe(node, USUAL.prefetch(1).rate(perSecond, ofSeconds(1)));
        }
        assertBetween(ofMillis(1_800), ofMillis(2_300), timeUntil(2 * perSecond));
    }

    @Test
    void consumersWithSlowHandlersLeaveNoPermitsUnused() {
        start(false);
        send(200);
        for (int node = 0; node < 3; node++) {
            int at = node;
            three.run(
                    at,
                    () -> queue(at)
                            .subscribe(
                                    job -> {
                                        begun.add(job.value());
                                        three.sleep(at, ofMillis(15));
                                    },
                                    USUAL.prefetch(1).rate(100, ofSeconds(1))));
        }
        assertBetween(ofMillis(1_800), ofMillis(2_400), timeUntil(200));
    }
}
