package io.sinkron.examples.testkit;

import io.sinkron.FreePorts;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.examples.http.HttpLimits;
import io.sinkron.examples.server.HostPort;
import io.sinkron.examples.server.NodeConfig;
import io.sinkron.examples.server.Security;
import io.sinkron.examples.server.ServerNode;
import io.sinkron.examples.server.StartException;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Three members as an application embeds them: over TCP, under a name of its own, and without an HTTP API. */
public final class EmbeddedCluster implements AutoCloseable {
    public static final String NAME = "shop";

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final Map<String, String> addresses = new TreeMap<>();
    private final List<Sinkron> members = new ArrayList<>();

    /** Starts the members {@code n1} to {@code n3}, and waits until they serve. */
    public EmbeddedCluster() throws IOException {
        for (String name : List.of("n1", "n2", "n3")) {
            addresses.put(name, "127.0.0.1:" + FreePorts.next());
        }
        for (String name : addresses.keySet()) {
            members.add(Sinkron.builder()
                    .cluster(NAME)
                    .node(name)
                    .members(addresses)
                    .transport(NettyTransport.create())
                    .volatileLog()
                    // Outlasts a pause of the tests' JVM.
                    .leaseDuration(Duration.ofSeconds(5))
                    .start());
        }
        members.forEach(member -> member.awaitReady(PATIENCE));
    }

    /** Returns the first member. */
    public Sinkron member() {
        return members.get(0);
    }

    /** Returns the first member's address. */
    public String address() {
        return addresses.get("n1");
    }

    /** Starts a server as a client, which the caller closes, and waits until it serves. */
    public ServerNode startServer() throws StartException {
        ServerNode server = ServerNode.start(new NodeConfig(
                NAME,
                NodeId.of("admin"),
                new NodeConfig.Client(List.of(HostPort.parse(address()))),
                new HostPort("127.0.0.1", 0),
                HttpLimits.DEFAULT,
                Set.of(),
                Security.NONE));
        server.sinkron().awaitReady(PATIENCE);
        return server;
    }

    @Override
    public void close() {
        members.forEach(Sinkron::halt);
    }
}
