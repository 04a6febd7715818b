package io.sinkron.transport.inmemory.sim;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.transport.inmemory.sim.workload.Environment;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedClient;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Passes the clients' calls to the cluster. G3: each call ends by its deadline, unless its node paused or died. */
final class ClientSide implements Environment {
    private static final long GRACE_NANOS = 1_500_000_000;

    private final World world;
    private final SeededRandom random;
    private final Map<NodeId, SimulatedNode> nodes = new TreeMap<>();
    private final List<NodeId> ids;
    private final List<SimulatedClient> clientNodes;
    private OptionalLong clusterMillis = OptionalLong.empty();

    ClientSide(World world, List<SimulatedNode> nodes, SeededRandom random) {
        this(world, nodes, List.of(), random);
    }

    ClientSide(World world, List<SimulatedNode> nodes, List<SimulatedClient> clientNodes, SeededRandom random) {
        this.clientNodes = clientNodes;
        this.world = world;
        this.random = random;
        nodes.forEach(node -> this.nodes.put(node.id(), node));
        this.ids = List.copyOf(this.nodes.keySet());
    }

    /** For scripts that cause their own faults. */
    World world() {
        return world;
    }

    /** For scripts that crash and start nodes. */
    List<SimulatedNode> simulatedNodes() {
        return List.copyOf(nodes.values());
    }

    @Override
    public double drift() {
        return nodes.values().stream()
                        .mapToInt(SimulatedNode::mostRatePpm)
                        .max()
                        .orElse(0)
                / 1e6;
    }

    @Override
    public long nowNanos() {
        return world.scheduler().nowNanos();
    }

    @Override
    public SeededRandom random() {
        return random;
    }

    @Override
    public List<NodeId> nodes() {
        return ids;
    }

    @Override
    public SimulatedNode node(NodeId id) {
        return nodes.get(id);
    }

    @Override
    public List<SimulatedClient> clientNodes() {
        return clientNodes;
    }

    @Override
    public void runFor(long nanos) {
        world.scheduler().runUntil(nowNanos() + nanos);
    }

    @Override
    public void after(long delayNanos, Runnable action) {
        world.scheduler().after(delayNanos, action);
    }

    @Override
    public Handle call(NodeId node, long timeoutNanos, Request request, Consumer<Answer> then) {
        SimulatedNode process = nodes.get(node);
        long call = process.call((id, now) -> request.at(id, now, now + timeoutNanos), then);
        Handle handle = new Handle(node, process.starts(), call);
        endsBy(handle, timeoutNanos + GRACE_NANOS);
        return handle;
    }

    private void endsBy(Handle handle, long nanos) {
        world.scheduler().after(nanos, () -> {
            SimulatedNode process = nodes.get(handle.node());
            if (!isOpen(handle)) {
                return;
            }
            // A paused node can't end calls.
            if (process.isPaused()
                    || process.pausedUntilNanos() > world.scheduler().nowNanos() - nanos) {
                endsBy(handle, nanos);
            } else {
                throw new Violation("G3 each call ends by its deadline", handle + " has no answer");
            }
        });
    }

    private boolean isOpen(Handle handle) {
        SimulatedNode process = nodes.get(handle.node());
        return process.starts() == handle.start() && process.isOpen(handle.call());
    }

    @Override
    public boolean cancel(Handle handle) {
        boolean open = isOpen(handle);
        if (open) {
            nodes.get(handle.node()).cancel(handle.call());
        }
        return open;
    }

    @Override
    public Optional<CacheAnswer.Value> readLocal(NodeId node, Bytes key) {
        SimulatedNode process = nodes.get(node);
        return process.isFrozen()
                ? Optional.empty()
                : process.machine().map(machine -> machine.lines().read(key, process.clock()));
    }

    @Override
    public boolean hasForgottenIds() {
        return nodes.values().stream()
                .flatMap(process -> process.machine().stream())
                .anyMatch(machine -> machine.status().state().contents().forgottenEarly() > 0);
    }

    @Override
    public OptionalLong clusterMillis() {
        nodes.values().stream()
                .flatMap(process -> process
                        .machine()
                        .map(machine -> machine.status())
                        .filter(status -> status.isLeaseValid(process.localNanos()))
                        .stream())
                .findFirst()
                .ifPresent(status -> clusterMillis = OptionalLong.of(status.clusterTimeMillis()));
        return clusterMillis;
    }

    @Override
    public void mark(String situation) {
        world.recorder().marks().reached(situation);
    }
}
