package io.sinkron.benchmarks.hops;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockLimits;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.machine.cluster.LeaseOptions;
import io.sinkron.machine.queue.QueueBrokerOptions;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.NodeOptions;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.fault.SeededCluster;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import io.sinkron.wal.FileLogOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Three simulated members with one client each, in which every hop and every sync takes an exact time. The first member
 * leads. Time passes only inside these methods. Not thread-safe.
 */
@NullMarked
final class TimedCluster implements WorldObserver, AutoCloseable {
    static final Duration PATIENCE = Duration.ofSeconds(30);

    /** Long enough for dirty lines to be written back, and for the answers under way to arrive. */
    static final Duration SETTLING = Duration.ofMillis(1_600);

    private static final List<NodeId> IDS = List.of(NodeId.of("n1"), NodeId.of("n2"), NodeId.of("n3"));
    private static final long STEP_NANOS = 10_000_000;

    private final SeededCluster cluster;
    private final List<Caller> members = new ArrayList<>();
    private final List<Caller> clients = new ArrayList<>();
    private long lastSendNanos;
    private long sendsInThisInstant;
    private long names;

    /** A member or a client, on whose threads code can run. */
    final class Caller {
        private final SimulatedProcess process;

        private Caller(SimulatedHost host) {
            host.application(started -> {}, PATIENCE);
            host.start();
            cluster.runUntil(() -> host.process().isPresent(), PATIENCE.toNanos());
            process = host.process().orElseThrow();
            process.refuseWithoutDelay();
        }

        Sinkron node() {
            return process.sinkron();
        }

        /** Starts code on a new thread. */
        <T> CompletableFuture<T> begin(Supplier<T> code) {
            return CompletableFuture.supplyAsync(code, task -> process.start("caller", task));
        }

        /** Runs code to its end. */
        <T> T get(Supplier<T> code) {
            return await(begin(code));
        }

        /** Runs code to its end, and returns how many nanoseconds it took. */
        long time(Runnable code) {
            return get(() -> {
                long began = nanos();
                code.run();
                return nanos() - began;
            });
        }
    }

    /** @param isExternal whether queues and caches use an external store, which is one hop from every member */
    TimedCluster(boolean isExternal) {
        SeededRandom seed = new SeededRandom(1);
        cluster = new SeededCluster(seed, seed, Faults.NONE, false, Optional.empty(), parts -> List.of(this));
        cluster.world().store().quality(new StoreQuality(0, 0, 0, 0, 0));
        for (NodeId id : IDS) {
            SimulatedNode member = cluster.addMember(options(id, isExternal), FileLogOptions.ofSegmentBytes(1 << 20));
            member.staysMember();
            member.disk().quality(new DiskQuality(0, 0, 0, 0, 0, 0, 0, 0));
            members.add(new Caller(member));
        }
        members.forEach(member -> member.time(() -> member.node().awaitReady(PATIENCE)));
        Caller first = members.get(0);
        first.time(() -> first.node().cluster().transferLeadership(IDS.get(0).value()));
        pass(SETTLING);
        IDS.forEach(id -> clients.add(clientOf(id)));
    }

    private static NodeOptions options(NodeId id, boolean isExternal) {
        SortedMap<NodeId, String> founders = new TreeMap<>();
        IDS.forEach(founder -> founders.put(founder, ""));
        return new NodeOptions(
                id,
                founders,
                new TreeSet<>(IDS),
                1,
                Map.of(),
                isExternal,
                isExternal,
                0,
                NodeLimits.DEFAULT,
                RaftOptions.DEFAULT,
                LeaseOptions.DEFAULT,
                LockLimits.DEFAULT,
                QueueBrokerOptions.DEFAULT,
                CacheOptions.DEFAULT);
    }

    /** A client chooses its member itself, so this starts clients until one has chosen the wanted member. */
    private Caller clientOf(NodeId member) {
        for (int tries = 0; tries < 50; tries++) {
            Caller client = new Caller(
                    cluster.addClient(NodeId.of("c" + cluster.clients().size())));
            client.time(() -> client.node().awaitReady(PATIENCE));
            pass(SETTLING);
            if (client.node().cluster().status().heard().contains(member)) {
                return client;
            }
            client.time(client.node()::close);
        }
        throw new IllegalStateException("none of 50 clients has connected to " + member);
    }

    List<Caller> members() {
        return members;
    }

    List<Caller> clients() {
        return clients;
    }

    /** Sets how long each hop and each sync takes. */
    void delays(Duration hop, Duration sync) {
        cluster.world().network().quality(new LinkQuality(hop.toNanos() + 1_000, 0, 0, 0, 0, 0, 0));
        cluster.world().store().distance(hop.toNanos());
        cluster.members().forEach(member -> member.disk().slowSyncs(sync.toNanos()));
        pass(SETTLING);
    }

    /** Keeps the messages of one instant in their order, as TCP does. The simulator would shuffle them. */
    @Override
    public void sent(NodeId from, NodeId to, Message message) {
        sendsInThisInstant = lastSendNanos == nanos() ? sendsInThisInstant + 1 : 0;
        lastSendNanos = nanos();
        cluster.world().network().slow(from, to, sendsInThisInstant);
    }

    /** Returns a name that was not used before. */
    String newName() {
        return "k" + ++names;
    }

    long nanos() {
        return cluster.world().scheduler().nowNanos();
    }

    void pass(Duration time) {
        cluster.runFor(time.toNanos());
    }

    <T> T await(CompletableFuture<T> future) {
        long end = nanos() + 2 * PATIENCE.toNanos();
        while (!future.isDone()) {
            if (nanos() > end) {
                throw new IllegalStateException("a call has not ended within " + PATIENCE.multipliedBy(2));
            }
            cluster.runFor(STEP_NANOS);
        }
        return future.join();
    }

    @Override
    public void close() {
        cluster.world().close();
    }
}
