package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cluster.Role;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares delays, times to live, visibility timeouts and minimum holds with true time, under clocks that differ. */
class TimePromisesTest {
    private static final Duration LENGTH = Duration.ofSeconds(4);
    private static final Duration STEP = Duration.ofMillis(100);

    /** In this time a clock gains or loses about half of {@link #LENGTH}. */
    private static final Duration DRIFTING = Duration.ofSeconds(40);

    private SimulatedNodes three;
    private int leader;
    private int follower;

    @AfterEach
    void stop() {
        three.close();
    }

    private void start(SimulatedNodes started) {
        three = started;
        leader = three.leader();
        follower = (leader + 1) % 3;
    }

    /** Restarts a node until its clock is at least 4 % fast, or slow. */
    private void drift(int node, boolean isFast) {
        SimulatedHost host = three.host(node);
        host.quality(new NodeQuality(NodeQuality.MOST_RATE_PPM, 20_000, 100_000, 0, 0));
        for (long gain = 0; (isFast ? gain : -gain) < 40_000; ) {
            host.crash(false);
            host.start();
            long before = host.localNanos();
            three.pass(Duration.ofMillis(1));
            gain = host.localNanos() - before - 1_000_000;
        }
        three.until(() -> three.node(node).cluster().isReady());
    }

    private CoherentCache<String, String> cache(int node) {
        // The end of an idle entry is computed by its writer, and that of any other by the member.
        return three.node(node)
                .cache(CacheConfig.builder("prices")
                        .maxIdle(Duration.ofSeconds(3))
                        .build());
    }

    private MessageQueue<String> queue(int node, String name) {
        return three.node(node).queue(name, Codec.utf8());
    }

    /** Begins one of each kind of duration at a node, lets an event happen, and times their ends at another node. */
    private void assertLengths(int writer, int reader, Runnable event) {
        three.run(writer, () -> {
            QueueSettings settings = QueueSettings.defaults().visibilityTimeout(LENGTH);
            queue(writer, "taken").configureAsync(settings, CallOptions.DEFAULT).get();
            queue(writer, "taken").send("m");
        });
        Duration began = three.now();
        three.run(writer, () -> {
            cache(writer).put("key", "value", LENGTH);
            queue(writer, "delayed").send(Message.of("m").delay(LENGTH));
            queue(writer, "expiring").send(Message.of("m").timeToLive(LENGTH));
            assertEquals(1, queue(writer, "taken").receive(1, Duration.ZERO).size());
            three.node(writer)
                    .locks()
                    .lock(LockRequest.exclusive("job").holdAtLeast(LENGTH))
                    .close();
        });
        event.run();
        Map<String, Callable<Boolean>> running = new LinkedHashMap<>();
        running.put("the entry", () -> cache(reader).get("key").isEmpty());
        running.put("the delay", () -> ready(reader, "delayed") == 1);
        running.put("the message", () -> ready(reader, "expiring") == 0);
        running.put("the visibility", () -> ready(reader, "taken") == 1);
        running.put("the hold", () -> three.node(reader).locks().tryLock("job").isPresent());
        for (; !running.isEmpty(); three.pass(STEP)) {
            running.entrySet().removeIf(each -> {
                boolean hasEnded = three.call(reader, each.getValue());
                double part = (double) three.now().minus(began).toMillis() / LENGTH.toMillis();
                assertTrue(hasEnded ? part > 0.9 : part < 1.2, each.getKey() + " at " + part + " of its length");
                return hasEnded;
            });
        }
    }

    private long ready(int node, String queue) {
        return three.node(node).queues().status(queue).stats().ready();
    }

    private void handOver() {
        three.run(
                leader,
                () -> three.node(leader)
                        .cluster()
                        .transferLeadership(three.machine(follower).id().value()));
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void durationsKeepTheirLengthAtAMemberThatHasDrifted(boolean isFast) {
        start(new SimulatedNodes(Memory.REPLICATED));
        drift(follower, isFast);
        three.pass(DRIFTING);
        assertLengths(isFast ? leader : follower, follower, isFast ? this::handOver : () -> {});
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void durationsKeepTheirLengthAtAClientThatHasDrifted(boolean isFast) {
        start(new SimulatedNodes(Memory.REPLICATED));
        int client = three.addClient();
        drift(client, isFast);
        three.run(client, () -> cache(client).put("first", "value"));
        three.pass(DRIFTING);
        assertLengths(client, client, () -> {});
    }

    /** The voter has gained seconds while it was cut off, and returns in time for an election. */
    @Test
    void aVoterThatWasCutOffDoesNotAdvanceTheTime() {
        start(new SimulatedNodes(Memory.REPLICATED));
        drift(follower, true);
        three.isolate(follower);
        three.pass(DRIFTING);
        int other = (leader + 2) % 3;
        long before = three.node(other).cluster().status().clusterTimeMillis();
        Duration began = three.now();
        three.machine(leader).crash(false);
        three.heal();
        three.run(other, () -> three.node(other).locks().lock("after", DRIFTING).close());
        Duration passed = three.now().minus(began);
        long after = three.node(other).cluster().status().clusterTimeMillis();
        assertBetween(passed.minus(STEP), passed.plus(STEP.multipliedBy(2)), Duration.ofMillis(after - before));
    }

    /** In most runs, the restarted voters have no lease yet, and know the time only from the log. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aSecondElectionAmongRestartedVotersDoesNotLoseTheIdleTime(int run) {
        start(new SimulatedNodes(3, SimulatedNodes.SEED + run));
        long before;
        Duration began;
        do {
            three.awaitReady();
            leader = three.leader();
            three.pass(LENGTH);
            before = three.node(leader).cluster().status().clusterTimeMillis();
            began = three.now();
            restartFollowersAndAwaitElection();
        } while (three.machine(leader).status().role() != Role.LEADER);
        three.pass(Duration.ofMillis(20));
        three.machine(leader).crash(false);
        int other = (leader + 1) % 3;
        three.run(other, () -> three.node(other).locks().lock("after", DRIFTING).close());
        Duration passed = three.now().minus(began);
        long after = three.node(other).cluster().status().clusterTimeMillis();
        assertBetween(passed.minus(STEP), passed.plus(STEP.multipliedBy(2)), Duration.ofMillis(after - before));
    }

    private void restartFollowersAndAwaitElection() {
        List<SimulatedNode> followers = List.of(three.machine((leader + 1) % 3), three.machine((leader + 2) % 3));
        followers.forEach(each -> each.crash(false));
        three.until(() -> three.machine(leader).status().role() != Role.LEADER);
        followers.forEach(SimulatedNode::start);
        three.until(
                () -> three.machines().stream().anyMatch(each -> each.status().role() == Role.LEADER));
    }

    @Test
    void theTimeOfAFastMemberNeverGoesBack() {
        start(new SimulatedNodes(Memory.REPLICATED));
        drift(follower, true);
        SimulatedHost host = three.host(follower);
        long[] last = new long[1];
        Duration end = three.now().plus(LENGTH);
        three.until(() -> {
            long time = three.machine(follower).machine().orElseThrow().lines().clusterMillis(host.localNanos());
            assertTrue(time >= last[0], "an entry that has expired would return");
            last[0] = time;
            return three.now().compareTo(end) > 0;
        });
    }

    @Tag("slow")
    @ParameterizedTest
    @ValueSource(ints = {-400, 400})
    void durationsKeepTheirLengthInAStoreWhoseClockIsOff(int days) {
        start(new SimulatedNodes(
                Memory.EXTERNAL,
                options -> SimulatedNodes.withCacheLines(SimulatedNodes.withExternalQueues(options), 1)));
        three.store().clockOff(Duration.ofDays(days).toMillis());
        assertLengths(leader, follower, () -> {
            three.pass(Duration.ofSeconds(2));
            three.run(leader, () -> cache(leader).put("takes the line", "value"));
            three.pass(STEP);
            assertEquals(
                    Optional.of("value"),
                    three.call(follower, () -> cache(follower).get("key")));
        });
    }
}
