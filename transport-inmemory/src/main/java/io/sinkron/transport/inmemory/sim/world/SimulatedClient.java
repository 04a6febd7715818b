package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.machine.client.ClientIds;
import io.sinkron.node.ClientDriver;
import io.sinkron.node.Machine;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.client.ClientNode;
import io.sinkron.node.client.ClientOptions;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.LocalNode;
import io.sinkron.runtime.StatusFindings;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A client: the production {@link ClientNode} on a {@link SimulatedHost}. It has no disk, so each start is a new client
 * for the cluster. Not thread-safe.
 */
@NullMarked
@SuppressWarnings("NullAway.Init") // each start sets the options and the state machine
public final class SimulatedClient extends SimulatedHost {
    private final NodeOptions members;
    private final ClientDriver driver = new CommonEffects();
    private List<String> servers;
    private ClientOptions options;
    private ClientNode node;

    /**
     * Creates a client that is down.
     *
     * @param members the options of a member, which give the client its servers and its limits
     */
    public SimulatedClient(NodeId name, NodeOptions members, World world, SeededRandom random) {
        super(name, world, random);
        this.members = members;
        this.servers = members.founders().keySet().stream().map(NodeId::value).toList();
    }

    /** Returns the simulated network's connections between all clients and members. */
    public SimulatedConnections connections() {
        return world.network().connections();
    }

    /**
     * Sets the addresses that the client uses from its next start, such as a load balancer's. The default is the
     * addresses of the cluster's founding members.
     */
    public void servers(List<String> addresses) {
        servers = addresses;
    }

    /** Makes each message to and from this client take longer, as for a client in another zone. */
    public void distance(Duration oneWay) {
        world.network().access().distance(id(), oneWay);
    }

    @Override
    public void start() {
        if (isUp()) {
            return;
        }
        boot();
        options = new ClientOptions(
                ClientIds.of(id(), random.nextLong()), servers, members.limits().maxCommandBytes(), members.cache());
        node = new ClientNode(options, random.split("node" + starts()), localNanos());
        world.recorder().trace(id().value(), () -> "starts as " + options.self());
        world.observers().forEach(observer -> observer.clientStarted(id()));
        launch();
    }

    @Override
    Machine lastMachine() {
        return node;
    }

    @Override
    List<Finding> presentFindings() {
        return StatusFindings.ofClient(node, localNanos());
    }

    @Override
    Sinkron services(LocalNode port, Callbacks callbacks, Duration lockTimeToLive) {
        return Sinkron.over(port, options.forServices(), callbacks, lockTimeToLive);
    }

    @Override
    void ended(boolean withMachine) {
        world.observers().forEach(observer -> observer.clientStopped(id()));
    }

    @Override
    ClientDriver driver() {
        return driver;
    }

    @Override
    void published(NodeEvent event) {
        world.observers().forEach(observer -> observer.clientPublished(id(), event));
    }
}
