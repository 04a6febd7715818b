package io.sinkron.transport.inmemory.sim.fault;

import io.sinkron.NodeId;
import io.sinkron.lock.LockLimits;
import io.sinkron.node.NodeOptions;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.World;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Simulates mistakes of operators: nodes start with the options or the disk of another node or cluster, at other
 * addresses, or with a wrong wall clock. Each mistake is corrected later, and then the node must work again. Not
 * thread-safe.
 */
final class WrongStarts {
    private static final long MILLI = 1_000_000;
    private static final long DAY_MILLIS = 86_400_000;
    private static final int MOST_DAYS = 5;
    private static final NodeId STRANGER = NodeId.of("x1");
    private static final NodeId OTHER_STRANGER = NodeId.of("x2");

    private final World world;
    private final List<SimulatedNode> nodes;
    private final SeededRandom random;
    private int moves;
    private boolean isOver;

    /** @param random is only split */
    WrongStarts(World world, List<SimulatedNode> nodes, SeededRandom random) {
        this.world = world;
        this.nodes = nodes;
        this.random = random;
    }

    /** Corrects all mistakes and stops the nodes that ran with one. */
    void end() {
        isOver = true;
        nodes.forEach(this::putRight);
    }

    private void putRight(SimulatedNode node) {
        if (node.disk().isForeign()) {
            node.crash(true);
            node.disk().mountOwn();
        } else if (node.hasOtherOptions()) {
            node.crash(false);
        }
    }

    private void putRightAfter(SimulatedNode node, long nanos) {
        later(nanos, () -> {
            putRight(node);
            node.start();
        });
    }

    /** Starts a node with options that differ from its cluster's. */
    void withOtherOptions(SimulatedNode node, long nanos, SeededRandom source) {
        if (node.isUp()) {
            mark("started with other options");
            node.crash(source.nextBoolean());
            node.start(others(node.options(), source));
            putRightAfter(node, nanos);
        }
    }

    private NodeOptions others(NodeOptions own, SeededRandom source) {
        TreeSet<NodeId> peers = new TreeSet<>();
        peers.add(own.self());
        switch (source.nextInt(5)) {
            case 0 -> {}
            case 1 -> peers.add(nodes.get(source.nextInt(nodes.size())).id());
            case 2 -> {
                peers.addAll(own.seeds());
                peers.add(STRANGER);
            }
            case 3 -> peers.addAll(List.of(STRANGER, OTHER_STRANGER));
            default -> peers.addAll(own.seeds());
        }
        boolean isJoining = source.chance(0.2);
        SortedMap<NodeId, String> founders = new TreeMap<>();
        peers.forEach(peer -> founders.put(peer, ""));
        return new NodeOptions(
                own.self(),
                isJoining ? new TreeMap<>() : founders,
                peers,
                own.weight(),
                own.metadata(),
                own.externalQueues() ^ source.chance(0.1),
                own.externalMemory() ^ source.chance(0.1),
                own.ringSeed(),
                own.limits(),
                source.nextBoolean() ? own.raft() : own.raft().withTimes(3_000 * MILLI, 6_000 * MILLI, 300 * MILLI),
                source.nextBoolean() ? own.lease() : own.lease().withDuration(source.nextLong(500, 5_000) * MILLI),
                source.nextBoolean()
                        ? own.locks()
                        : LockLimits.of(100_000, 2_000_000, source.nextInt(1, 4), 200_000, 1_000_000),
                own.queues(),
                own.cache(),
                own.level(),
                own.upgradeDelayNanos());
    }

    /**
     * Starts a node on another node's disk, or on the disk of the node with the same name in another cluster. Only a
     * minority of the nodes does so at a time, because a majority of another cluster's disks would be that cluster, and
     * serve.
     */
    void onForeignDisk(SimulatedNode node, long nanos, boolean isOfAnotherCluster, SeededRandom source) {
        long foreign = nodes.stream().filter(one -> one.disk().isForeign()).count();
        // The other cluster has as many nodes as this one had at its founding.
        int size = Math.min(nodes.size(), node.options().seeds().size());
        if (!node.isUp() || node.disk().isForeign() || foreign >= (size - 1) / 2) {
            return;
        }
        SimulatedNode other = nodes.get(source.nextInt(nodes.size()));
        if (isOfAnotherCluster) {
            mark("started on a disk of another cluster");
            node.crash(true);
            node.disk().mountOfAnotherCluster(node.options().seeds());
        } else if (other != node && other.isUp()) {
            // The disk of a node that is down may be empty, and is then nobody's.
            mark("started on the disk of another node");
            node.crash(true);
            node.disk().mount(other.disk());
        } else {
            return;
        }
        node.start();
        putRightAfter(node, nanos);
    }

    /**
     * Restarts a node at another address, with the old addresses of the others. One node keeps its address, so that all
     * find the cluster. Before the founding, two moved nodes would never find each other.
     */
    void elsewhere(SimulatedNode node, long nanos, SeededRandom source) {
        if (areMembersChanging()
                || !isFounded()
                || node == nodes.get(random.split("stays").nextInt(nodes.size()))) {
            return;
        }
        mark("back at another address");
        node.crash(source.nextBoolean());
        move(node);
        startAfter(node, nanos);
    }

    /** Restarts all nodes at other addresses, which all of them know. */
    void allElsewhere(long nanos, SeededRandom source) {
        if (areMembersChanging()) {
            return;
        }
        mark("all back at other addresses");
        nodes.forEach(node -> node.crash(true));
        List<String> addresses = nodes.stream().map(this::move).toList();
        for (SimulatedNode node : nodes) {
            node.peers(addresses);
            startAfter(node, source.nextLong(nanos + 1));
        }
    }

    private String move(SimulatedNode node) {
        moves++;
        String address = node.id() + "@" + moves;
        node.moveTo(address);
        return address;
    }

    /** Restarts all nodes at about the same time, with the wall clocks of a minority wrong by days. */
    void withWrongClocks(long nanos, SeededRandom source) {
        if (areMembersChanging()) {
            return;
        }
        mark("cold start with wrong clocks");
        for (int i = 0; i < nodes.size(); i++) {
            SimulatedNode node = nodes.get(i);
            node.crash(true);
            if (i < (nodes.size() - 1) / 2) {
                long days = source.nextLong(DAY_MILLIS, MOST_DAYS * DAY_MILLIS);
                node.wallClockOff(source.nextBoolean() ? days : -days);
            }
            startAfter(node, source.nextLong(nanos + 1));
        }
    }

    /**
     * Whether addresses and clocks may change. An operator who adds and removes nodes knows their addresses and keeps a
     * majority of the clocks right; the simulated one doesn't.
     */
    private boolean areMembersChanging() {
        return nodes.stream().anyMatch(node -> node.options().isJoining());
    }

    private boolean isFounded() {
        return nodes.stream()
                .filter(node -> !node.disk().isForeign())
                .flatMap(node -> node.machine().stream())
                .anyMatch(machine -> machine.status().group().cluster() != 0);
    }

    private void startAfter(SimulatedNode node, long nanos) {
        later(nanos, () -> {
            if (!node.disk().isDamaged()) {
                node.start();
            }
        });
    }

    private void later(long nanos, Runnable action) {
        world.scheduler().after(nanos, () -> {
            if (!isOver) {
                action.run();
            }
        });
    }

    private void mark(String situation) {
        world.recorder().marks().reached(situation);
        world.recorder().trace("", () -> "--- " + situation);
    }
}
