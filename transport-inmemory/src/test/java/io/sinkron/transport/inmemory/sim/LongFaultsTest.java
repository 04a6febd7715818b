package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Effort;
import io.sinkron.NodeId;
import io.sinkron.cache.Durability;
import io.sinkron.cluster.Setting;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.queue.QueueRequest;
import io.sinkron.node.Call;
import io.sinkron.node.NodeOptions;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.fault.PlannedFault;
import io.sinkron.transport.inmemory.sim.fault.SeededCluster;
import io.sinkron.transport.inmemory.sim.invariant.FindingInvariants;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.World;
import io.sinkron.wal.FileLogOptions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Lets one fault last while three members and a client call all services, under {@link FindingInvariants}. The faults of
 * the other simulations mostly end before ten seconds are over.
 */
class LongFaultsTest {
    private static final long SECOND = 1_000_000_000;
    private static final long BEGINS_MILLIS = 5_000;
    private static final long LASTS_MILLIS = 25_000;
    private static final int NAMES = 4;

    /** These only delay some messages. For all other faults, a finding must name the cause. */
    private static final Set<FaultKind> DELAYS = Set.of(
            FaultKind.LATE, FaultKind.SLOW_LINK, FaultKind.SLOW_NODE, FaultKind.SLOW_MEMBER, FaultKind.LOSSY_MEMBER);

    @Test
    void aLeaderWhoseDiskHangs() {
        run(1, List.of(), (cluster, leader) -> leader.disk().stall(LASTS_MILLIS * 1_000_000));
    }

    @Test
    void aFirewallBetweenTwoFollowers() {
        run(1, List.of(), (cluster, leader) -> {
            List<NodeId> followers = cluster.members().stream()
                    .filter(member -> member != leader)
                    .map(SimulatedNode::id)
                    .toList();
            cluster.world().network().cut(followers.get(0), followers.get(1), true);
            cluster.world().network().cut(followers.get(1), followers.get(0), true);
        });
    }

    @Test
    void aLockTableAtItsLimit() {
        run(1, List.of(), (cluster, leader) -> {
            ClusterCommand limit = new ClusterCommand.ChangeSetting(Setting.MAX_SESSIONS, 1);
            leader.call((id, now) -> new Call.Replicate(id, now + SECOND, limit, 0), answer -> {});
            repeat(
                    cluster.world(),
                    leader,
                    (id, now) -> new Call.Replicate(
                            id, now + SECOND, new LockCommand.OpenSession("s" + id, 60_000, "", leader.id()), 0));
        });
    }

    @Tag("slow")
    @ParameterizedTest
    @EnumSource(FaultKind.class)
    void everyKindOfFault(FaultKind kind) {
        long first = Effort.firstSeed() + kind.label().length();
        SeedSweep.run(LongStream.range(first, first + Effort.scale(1)), seed -> {
            int node = kind == FaultKind.RESET ? PlannedFault.FIRST_CLIENT : 1 + (int) (seed % 3);
            PlannedFault fault = new PlannedFault(kind, node, BEGINS_MILLIS, LASTS_MILLIS, (int) (seed % 1_000));
            try {
                run(seed, List.of(fault), (cluster, leader) -> {});
            } catch (Violation | AssertionError failed) {
                throw new AssertionError("seed " + seed + ", " + fault + ": " + failed.getMessage(), failed);
            }
        });
    }

    private static void run(long seed, List<PlannedFault> planned, BiConsumer<SeededCluster, SimulatedNode> trouble) {
        boolean isDelay = planned.stream().anyMatch(fault -> DELAYS.contains(fault.kind()));
        SeededRandom random = new SeededRandom(seed);
        SeededCluster cluster = new SeededCluster(
                random,
                random,
                Faults.NONE,
                false,
                Optional.empty(),
                parts -> List.of(new FindingInvariants(parts.scheduler(), isDelay)));
        try (World world = cluster.world()) {
            FindingInvariants findings =
                    (FindingInvariants) world.observers().get(world.observers().size() - 1);
            List<NodeId> ids = Stream.of("n1", "n2", "n3").map(NodeId::of).toList();
            boolean isExternal = seed % 2 == 0
                    || planned.stream().anyMatch(fault -> fault.kind().label().startsWith("store"));
            for (NodeId id : ids) {
                NodeOptions options = SimulatedNodes.options(id, ids, isExternal);
                cluster.addMember(
                        isExternal ? SimulatedNodes.withExternalQueues(options) : options,
                        FileLogOptions.ofSegmentBytes(1 << 16));
            }
            cluster.addClient(NodeId.of("c1"));
            cluster.faults().start(planned);
            cluster.start();
            findings.watch(cluster.hosts());
            cluster.runFor((BEGINS_MILLIS - 1_000) * 1_000_000);
            assertEquals(Optional.empty(), findings.falseAlarm());
            cluster.hosts().forEach(host -> callAllServices(world, host));
            NodeId leader = cluster.members().get(0).status().leader().orElseThrow();
            trouble.accept(cluster, cluster.members().get(ids.indexOf(leader)));
            cluster.runFor((LASTS_MILLIS + 1_000) * 1_000_000);

            cluster.faults().stop();
            assertTrue(
                    cluster.runUntil(() -> findings.falseAlarm().isEmpty(), 15 * SECOND),
                    () -> "healed, but " + findings.falseAlarm().orElseThrow());
        }
    }

    private static void callAllServices(World world, SimulatedHost host) {
        LockCommand write = new LockCommand.CloseSession("none");
        LockCommand read = new LockCommand.ReadLock("none");
        repeat(world, host, (id, now) -> new Call.Replicate(id, now + 2 * SECOND, write, 0));
        repeat(world, host, (id, now) -> new Call.Replicate(id, now + 2 * SECOND, read, 0));
        for (int i = 0; i < NAMES; i++) {
            String name = "name-" + i;
            Bytes bytes = Bytes.utf8(name);
            CacheRequest put = new CacheRequest.Put(bytes, bytes, -1, 0, Durability.BACKED_UP, Optional.empty());
            QueueRequest send = new QueueRequest.Operate(
                    new QueueOp.Enqueue(List.of(NewMessage.of(bytes)), Optional.empty(), Bytes.wrap(new byte[16])));
            repeat(world, host, (id, now) -> new Call.Cache(id, now + 2 * SECOND, put));
            repeat(world, host, (id, now) -> new Call.Queue(id, now + 2 * SECOND, name, send));
        }
    }

    private static void repeat(World world, SimulatedHost host, SimulatedHost.CallFactory call) {
        host.call(call, answer -> world.scheduler().after(9 * SECOND / 10, () -> repeat(world, host, call)));
    }
}
