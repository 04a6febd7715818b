package io.sinkron.benchmarks;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.wal.FileRetry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Nodes in this process, over TCP on loopback, each with its log on disk in a directory that is removed at the end. */
public final class LoopbackCluster implements AutoCloseable {
    private final List<Sinkron> nodes = new ArrayList<>();
    private final List<Integer> ports;
    private final Path directory;

    /** Starts the nodes and waits until they serve. The first one leads. */
    public LoopbackCluster(int size, Consumer<Sinkron.Builder> more) throws IOException {
        directory = Files.createTempDirectory("sinkron-benchmark");
        ports = freePorts(size);
        String members = members(ports);
        for (int i = 1; i <= size; i++) {
            Sinkron.Builder builder = Sinkron.builder()
                    .node("n" + i)
                    .members(members)
                    .transport(NettyTransport.create())
                    .dataDirectory(directory.resolve("n" + i));
            more.accept(builder);
            nodes.add(builder.start());
        }
        nodes.forEach(node -> node.whenReady().toCompletableFuture().join());
        // The same roles in every run: a queue's owner may lead or follow, which changes its figures.
        if (leader() != nodes.get(0)) {
            nodes.get(0).cluster().transferLeadership("n1");
        }
    }

    /** Returns the members n1, n2 and so on, with these ports. */
    public static String members(List<Integer> ports) {
        return IntStream.range(0, ports.size())
                .mapToObj(i -> "n" + (i + 1) + "=127.0.0.1:" + ports.get(i))
                .collect(Collectors.joining(","));
    }

    /** Returns different ports that are free on loopback. */
    public static List<Integer> freePorts(int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            held.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        }
        for (ServerSocket socket : held) {
            // A connection in TIME_WAIT keeps Linux from offering the port to a system that starts at the same time.
            try (socket;
                    var _ = new Socket(socket.getInetAddress(), socket.getLocalPort())) {
                socket.accept().close();
            }
        }
        return held.stream().map(ServerSocket::getLocalPort).toList();
    }

    /** The node that leads. */
    Sinkron leader() {
        return nodes.stream()
                .filter(node -> node.cluster()
                        .status()
                        .leader()
                        .equals(java.util.Optional.of(node.cluster().self())))
                .findFirst()
                .orElseGet(() -> nodes.get(0));
    }

    /** Returns a node that doesn't lead. */
    public Sinkron follower() {
        Sinkron leader = leader();
        return nodes.stream().filter(node -> node != leader).findFirst().orElseThrow();
    }

    /** Returns the nodes' addresses. */
    public List<String> addresses() {
        return ports.stream().map(port -> "127.0.0.1:" + port).toList();
    }

    /** Starts clients, each with a transport of its own, and waits until they serve. The caller closes them. */
    public List<Sinkron> clients(int count) throws IOException {
        List<Sinkron> clients = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            clients.add(Sinkron.client()
                    .servers(addresses())
                    .transport(NettyTransport.create())
                    .start());
        }
        clients.forEach(client -> client.whenReady().toCompletableFuture().join());
        return clients;
    }

    /**
     * Starts a client whose member is a follower, and waits until it serves. A client chooses its member at random, so
     * this may take several attempts. The caller closes it.
     */
    public Sinkron clientOfAFollower() throws IOException {
        while (true) {
            Sinkron client = clients(1).get(0);
            Set<NodeId> member = client.cluster().status().heard();
            if (!member.isEmpty() && !member.contains(leader().cluster().self())) {
                return client;
            }
            client.close();
        }
    }

    /** All nodes. */
    public List<Sinkron> nodes() {
        return nodes;
    }

    @Override
    public void close() throws IOException {
        nodes.forEach(Sinkron::halt);
        deleteTree(directory);
    }

    /** Deletes a directory with its contents. */
    public static void deleteTree(Path directory) throws IOException {
        FileRetry.upTo(FileRetry.PATIENCE).deleteTree(directory);
    }
}
