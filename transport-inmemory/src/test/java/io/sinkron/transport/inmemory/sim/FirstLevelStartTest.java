package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Codec;
import io.sinkron.Effort;
import io.sinkron.NodeId;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.common.CacheKeys;
import io.sinkron.common.FeatureLevel;
import io.sinkron.formats.FirstLevelLog;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.cache.CacheDescriptor;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.QueueSettings;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members start from a log of feature level 1, and crash around the entry that raises the level. */
class FirstLevelStartTest {
    private static final CacheConfig<String, String> PAGES =
            CacheConfig.builder("pages").build();
    private static final long VERSION = 1L << 32;
    private static final Bytes NONCE = Bytes.wrap(new byte[16]);

    @Test
    void allDataOpensDespiteCrashes() {
        sweep(0, 6);
    }

    @Test
    @Tag("slow")
    void allDataOpensWithManySeeds() {
        sweep(6, Effort.scale(40));
    }

    private static void sweep(int from, int count) {
        SeedSweep.run(LongStream.range(from, from + count).map(i -> Effort.firstSeed() + i), seed -> {
            Random random = new Random(new SeededRandom(seed).nextLong());
            try (SimulatedNodes nodes = SimulatedNodes.stopped(random.nextBoolean() ? 3 : 5, seed)) {
                long token = writeOldLog(nodes);
                for (int round = 0; round < 4 && !hasNewView(nodes); round++) {
                    nodes.machines().forEach(SimulatedNode::start);
                    nodes.pass(ofMillis(random.nextInt(200)));
                    awaitStep(nodes, random.nextInt(3));
                    // Two crashes in a view of this release may discard the loaded values, as at any other time.
                    nodes.machines().stream()
                            .filter(member -> random.nextInt(3) > 0)
                            .limit(hasNewView(nodes) ? 1 : Long.MAX_VALUE)
                            .forEach(member -> member.crash(random.nextBoolean()));
                }
                nodes.machines().forEach(SimulatedNode::start);
                check(nodes, random.nextInt(3), token);
                assertEquals(
                        Optional.of("loaded"),
                        nodes.call(0, () -> nodes.node(0).cache(PAGES).get("page")));
            }
        });
    }

    /** Runs until a leader is elected, the level is raised, or the first new view is prepared. */
    private static void awaitStep(SimulatedNodes nodes, int step) {
        nodes.until(() -> any(nodes, status -> switch (step) {
            case 0 -> status.leader().isPresent();
            case 1 -> status.level() == FeatureLevel.LOWEST_SERVED;
            default -> status.view().epoch() > 1;
        }));
        assertFalse(any(nodes, status -> status.view().epoch() > 1 && status.level() < FeatureLevel.LOWEST_SERVED));
    }

    private static boolean hasNewView(SimulatedNodes nodes) {
        return any(nodes, status -> status.view().epoch() > 1);
    }

    private static boolean any(SimulatedNodes nodes, Predicate<NodeStatus> condition) {
        return nodes.machines().stream()
                .flatMap(member -> member.machine().stream())
                .anyMatch(machine -> condition.test(machine.status()));
    }

    @Test
    void aMemberThatMissedTheRaiseFormsAMajorityWithOneThatSawIt() {
        try (SimulatedNodes nodes = SimulatedNodes.stopped(3, SimulatedNodes.SEED)) {
            long token = writeOldLog(nodes);
            List<SimulatedNode> first = nodes.machines().subList(0, 2);
            first.forEach(SimulatedNode::start);
            nodes.until(() -> nodes.node(0).cluster().isReady());
            first.forEach(member -> member.crash(true));
            nodes.machine(1).start();
            nodes.machine(2).start();
            check(nodes, 2, token);
        }
    }

    @Test
    void movesThatWaitedForEachOtherEndAndADestroyedCacheLeavesNothing() {
        try (SimulatedNodes nodes = SimulatedNodes.stopped(1, SimulatedNodes.SEED)) {
            FirstLevelLog log = emptyLog(nodes);
            QueueSettings narrow = QueueSettings.defaults().maxLength(1);
            log.execute("failed", new QueueOp.Configure(narrow));
            log.execute("failed", send("redriven"));
            log.execute("jobs", new QueueOp.Configure(narrow.deadLetterQueue("failed")));
            log.execute("jobs", send("rejected"));
            var received = (QueueAnswer.Received)
                    log.execute("jobs", new QueueOp.Receive(1, 0, "", NONCE, QueueOp.Receive.Kind.PLAIN));
            log.execute(
                    "jobs",
                    new QueueOp.Nack(List.of(received.deliveries().get(0).receipt()), 0, true, "broken"));
            log.execute("failed", new QueueOp.Redrive("jobs", 0));
            log.append(new MemoryCommand(
                    List.of(put(CacheKeys.generationKey("destroyed"), new CacheDescriptor(2, "").encode()))));
            assertTrue(log.state().memory().bytes() > 0);
            write(log, nodes);
            nodes.machine(0).start();
            nodes.awaitReady();

            Map.of("jobs", "redriven", "failed", "rejected")
                    .forEach((queue, body) -> assertEquals(
                            body,
                            nodes.call(
                                            0,
                                            () -> nodes.node(0)
                                                    .queue(queue, Codec.utf8())
                                                    .receive(1, ofSeconds(20)))
                                    .get(0)
                                    .value()));
            nodes.until(
                    () -> nodes.node(0).cluster().status().state().contents().caches() == 0);
        }
    }

    private static FirstLevelLog emptyLog(SimulatedNodes nodes) {
        return new FirstLevelLog(nodes.machine(0).options(), SimulatedNode.WALL_EPOCH_MILLIS - 10_000);
    }

    private static void write(FirstLevelLog log, SimulatedNodes nodes) {
        for (SimulatedNode member : nodes.machines()) {
            member.keepsRightClock();
            member.disk().write(log.hardState(member.id()), log.entries());
        }
    }

    private static QueueOp send(String body) {
        return new QueueOp.Enqueue(List.of(NewMessage.of(Bytes.utf8(body))), Optional.empty(), NONCE);
    }

    /** Gives every member the log of a cluster with a lock, a message and a loaded value. Returns the lock's token. */
    private static long writeOldLog(SimulatedNodes nodes) {
        FirstLevelLog log = emptyLog(nodes);
        log.append(new LockCommand.OpenSession("session", 3_600_000, "", NodeId.of("n1")));
        LockOwner owner = new LockOwner("session", "owner");
        LockAnswer.Granted grant = (LockAnswer.Granted) log.append(new LockCommand.Acquire(
                owner, "held", LockMode.EXCLUSIVE, 0, "", DeadlockPolicy.REJECT, Optional.empty()));
        log.execute("jobs", send("job"));
        Bytes loaded = Bytes.utf8((char) CacheKeys.LOADED + "loaded");
        log.append(new MemoryCommand(List.of(
                put(CacheKeys.generationKey("pages"), new CacheDescriptor(1, PAGES.format()).encode()),
                put(CacheKeys.named("pages", 1, Bytes.utf8("page")), loaded))));
        write(log, nodes);
        return grant.token();
    }

    private static MemoryOp put(Bytes key, Bytes value) {
        return new MemoryOp.PutIfNewer(key, 1, new MemoryValue(VERSION, false, value, 0, List.of()));
    }

    /** Its first call needs level 2, and doesn't wait until the node is ready. */
    private static void check(SimulatedNodes nodes, int at, long token) {
        nodes.until(() -> nodes.machine(at).process().isPresent());
        assertTrue(nodes.call(at, () -> nodes.node(at).locks().runOnce("report", 1, lock -> {})));
        assertFalse(nodes.call(at, () -> nodes.node(at).locks().runOnce("report", 1, lock -> {})));
        nodes.until(() -> nodes.node(at).cluster().isReady());
        nodes.run(at, () -> {
            assertEquals(
                    FeatureLevel.LOWEST_SERVED,
                    nodes.node(at).cluster().status().level());
            assertEquals(
                    token,
                    nodes.node(at)
                            .locks()
                            .administration()
                            .status("held")
                            .holders()
                            .get(0)
                            .token());
            List<Delivery<String>> jobs =
                    nodes.node(at).queue("jobs", Codec.utf8()).receive(2, ofSeconds(5));
            assertEquals(List.of("job"), jobs.stream().map(Delivery::value).toList());
        });
    }
}
