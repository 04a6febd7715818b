package io.sinkron.transport.inmemory.sim.fault;

import io.sinkron.NodeId;
import io.sinkron.transport.inmemory.sim.fault.PartitionShape.Cut;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedConnections;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Chooses which links between clients and members a fault affects. Not thread-safe. */
@NullMarked
final class ClientCuts {
    private final SimulatedConnections connections;
    private final List<? extends SimulatedHost> members;
    private final List<? extends SimulatedHost> clients;

    ClientCuts(
            SimulatedConnections connections,
            List<? extends SimulatedHost> members,
            List<? extends SimulatedHost> clients) {
        this.connections = connections;
        this.members = members;
        this.clients = clients;
    }

    /** Returns the link between a client and its member, in a randomly chosen direction. */
    Cut link(NodeId client, SeededRandom source) {
        NodeId member = memberOf(client, source);
        return source.nextBoolean() ? new Cut(client, member) : new Cut(member, client);
    }

    /**
     * Returns a random partition that separates a client from its own member or from all members, in one direction or
     * in both.
     */
    PartitionShape isolating(NodeId client, SeededRandom source) {
        List<NodeId> others = source.nextBoolean()
                ? List.of(memberOf(client, source))
                : members.stream().map(SimulatedHost::id).toList();
        List<Cut> cuts = new ArrayList<>();
        switch (source.nextInt(4)) {
            case 0 -> PartitionShape.oneWay(cuts, List.of(client), others);
            case 1 -> PartitionShape.oneWay(cuts, others, List.of(client));
            default -> PartitionShape.apart(cuts, List.of(client), others);
        }
        return new PartitionShape("client cut off", cuts);
    }

    /**
     * Returns the given partition of the members, extended to the clients. Each client either still reaches all
     * members, or is cut off in the same way as one randomly chosen member.
     */
    PartitionShape joining(PartitionShape shape, SeededRandom source) {
        List<Cut> cuts = new ArrayList<>(shape.cuts());
        for (SimulatedHost client : clients) {
            if (source.nextBoolean()) {
                NodeId neighbour = members.get(source.nextInt(members.size())).id();
                for (Cut cut : shape.cuts()) {
                    if (cut.from().equals(neighbour)) {
                        cuts.add(new Cut(client.id(), cut.to()));
                    } else if (cut.to().equals(neighbour)) {
                        cuts.add(new Cut(cut.from(), client.id()));
                    }
                }
            }
        }
        return new PartitionShape(shape.name(), cuts);
    }

    /** Returns the member to which a client is connected, or a random member if it isn't connected. */
    private NodeId memberOf(NodeId client, SeededRandom source) {
        List<NodeId> connected = connections.peersOf(client);
        return connected.isEmpty() ? members.get(source.nextInt(members.size())).id() : connected.get(0);
    }
}
