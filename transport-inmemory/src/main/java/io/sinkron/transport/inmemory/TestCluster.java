package io.sinkron.transport.inmemory;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cluster.Configuration;
import io.sinkron.transport.inmemory.sim.disk.SimulatedDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A cluster of whole nodes inside a test: without sockets and files, with faults on demand.
 *
 * <pre>{@code
 * try (TestCluster cluster = TestCluster.start(3)) {
 *     LockHandle lock = cluster.node("n1").locks().lock("job", Duration.ofSeconds(5));
 *     cluster.isolate("n1");
 *     // another node gets the lock after two seconds
 * }
 * }</pre>
 *
 * <p>The nodes are called {@code n1}, {@code n2} and so on. Their timing is shorter than in production, so that tests don't wait: a new leader is elected in about half a second, and the locks
 * of a node that crashed or is cut off are free after 2 s. Each node keeps its log on a simulated disk, which survives {@link #kill}. {@link TestClusterExtension} shares a cluster between the
 * tests of a class. {@link #addClient} adds a process that is no member; all faults apply to it, too. Thread-safe.
 */
public final class TestCluster implements AutoCloseable {
    private static final Duration LOCK_TIME_TO_LIVE = Duration.ofSeconds(2);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(5);
    private static final int SEGMENT_BYTES = 16 << 20;
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(300);

    private final InMemoryNetwork network = new InMemoryNetwork();
    private final List<String> names;
    private final Map<String, SimulatedDisk> disks = new TreeMap<>();
    private final Map<String, Sinkron> running = new TreeMap<>();
    private final List<String> clients = new ArrayList<>();
    private final SplittableRandom random = new SplittableRandom(1);

    private TestCluster(int nodes) {
        if (nodes < 1 || nodes > Configuration.MAX_VOTERS) {
            throw new IllegalArgumentException(
                    "nodes is " + nodes + ", but must be between 1 and " + Configuration.MAX_VOTERS);
        }
        names = IntStream.rangeClosed(1, nodes).mapToObj(i -> "n" + i).toList();
        names.forEach(name -> disks.put(name, new SimulatedDisk(name)));
    }

    /**
     * Starts a cluster and waits until all of its nodes serve, one to two seconds.
     *
     * @param nodes 1 to 7
     * @return the running cluster; close it to stop all nodes
     */
    public static TestCluster start(int nodes) {
        TestCluster cluster = new TestCluster(nodes);
        try {
            cluster.names.forEach(cluster::run);
            cluster.running.values().forEach(node -> node.awaitReady(PATIENCE));
            return cluster;
        } catch (RuntimeException | Error failed) {
            cluster.close();
            throw failed;
        }
    }

    private synchronized void run(String name) {
        try {
            if (clients.contains(name)) {
                running.put(
                        name,
                        Sinkron.client()
                                .node(name)
                                .servers(names)
                                .transport(network.transport(NodeId.of(name)))
                                .lockTimeToLive(LOCK_TIME_TO_LIVE)
                                .start());
                return;
            }
            running.put(
                    name,
                    Sinkron.builder()
                            .node(name)
                            .members(names)
                            .transport(network.transport(NodeId.of(name)))
                            .logStore(new FileLogStore(
                                    disks.get(name),
                                    FileLogOptions.ofSegmentBytes(SEGMENT_BYTES),
                                    System.currentTimeMillis()))
                            .lockTimeToLive(LOCK_TIME_TO_LIVE)
                            .electionTimeout(ELECTION_TIMEOUT)
                            .start());
        } catch (IOException e) {
            throw new UncheckedIOException("node " + name + " failed to start", e);
        }
    }

    /**
     * Starts a {@linkplain Sinkron#client client} and waits until it serves.
     *
     * <pre>{@code
     * LockHandle lock = cluster.addClient("shop").locks().lock("job", Duration.ofSeconds(5));
     * cluster.kill(cluster.memberOf("shop"));   // the lock stays
     * }</pre>
     *
     * @param name a node's name that this cluster doesn't have yet; the other methods accept it
     * @return the client, as {@link #node} returns it from now on
     * @throws IllegalArgumentException if the name is taken or is no node's name
     */
    public Sinkron addClient(String name) {
        synchronized (this) {
            if (all().contains(name)) {
                throw new IllegalArgumentException(
                        "the name '" + name + "' is taken; the test cluster's nodes are " + all());
            }
            clients.add(NodeId.of(name).value());
        }
        restart(name);
        return node(name);
    }

    /**
     * Closes a client in order, if it runs, and forgets it.
     *
     * @param name one of {@link #clients}
     * @throws IllegalArgumentException if there is no such client
     */
    public void removeClient(String name) {
        Sinkron client;
        synchronized (this) {
            requireClient(name);
            clients.remove(name);
            client = running.remove(name);
        }
        network.resume(NodeId.of(name));
        if (client != null) {
            client.close();
        }
    }

    /**
     * Returns the member through which a client makes its calls. Waits while it has none.
     *
     * @param client one of {@link #clients}
     * @return one of {@link #names}
     * @throws IllegalArgumentException if no such client runs
     * @throws IllegalStateException if the client finds no member within 30 s
     */
    public String memberOf(String client) {
        requireClient(client);
        for (long end = System.nanoTime() + PATIENCE.toNanos(); end - System.nanoTime() > 0; ) {
            for (NodeId member : node(client).cluster().status().heard()) {
                if (isRunning(member.value())) {
                    return member.value();
                }
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
        throw new IllegalStateException("client '" + client + "' has no member after " + PATIENCE + ": "
                + node(client).cluster().reasonsNotReady());
    }

    private synchronized boolean isRunning(String name) {
        return running.containsKey(name);
    }

    private synchronized void requireClient(String name) {
        if (!clients.contains(name)) {
            throw new IllegalArgumentException("'" + name + "' is not a client; the clients are " + clients);
        }
    }

    /** {@return the names of all members, also of killed ones} */
    public List<String> names() {
        return names;
    }

    /** {@return the names of all clients, also of killed ones} */
    public synchronized List<String> clients() {
        return List.copyOf(clients);
    }

    private List<String> all() {
        return Stream.concat(names.stream(), clients().stream()).toList();
    }

    /**
     * Returns a node.
     *
     * @param name one of {@link #names} or {@link #clients}
     * @return the running node
     * @throws IllegalArgumentException if there is no such node, or it was killed
     */
    public synchronized Sinkron node(String name) {
        Sinkron node = running.get(name);
        if (node == null) {
            throw new IllegalArgumentException(
                    "no node '" + name + "' runs; the running nodes are " + running.keySet());
        }
        return node;
    }

    /** {@return the network between the nodes, for other faults} */
    public InMemoryNetwork network() {
        return network;
    }

    /**
     * Stops a node as a power failure does: nothing is released or handed over, and what its disk hadn't forced may be lost.
     *
     * @param name one of {@link #names} or {@link #clients}
     */
    public void kill(String name) {
        Sinkron node = node(name);
        network.resume(NodeId.of(name));
        node.halt();
        synchronized (this) {
            running.remove(name);
            if (disks.containsKey(name)) {
                disks.get(name).crash(random);
            }
        }
    }

    /**
     * Starts a killed node again with its disk, and waits until it serves.
     *
     * @param name a node that {@link #kill} stopped
     */
    public void restart(String name) {
        synchronized (this) {
            if (!all().contains(name) || running.containsKey(name)) {
                throw new IllegalArgumentException(
                        "'" + name + "' is not a killed node; the running nodes are " + running.keySet());
            }
            run(name);
        }
        node(name).awaitReady(PATIENCE);
    }

    /**
     * Loses all messages to and from a node until {@link #heal}.
     *
     * @param name one of {@link #names} or {@link #clients}, or a node that has a transport from {@link #network}
     * @throws IllegalArgumentException if there is no such node
     */
    public void isolate(String name) {
        NodeId node = requireKnown(name);
        for (String other : all()) {
            if (!other.equals(name)) {
                network.partition(List.of(node), List.of(NodeId.of(other)));
            }
        }
    }

    /**
     * Stops a node's thread until {@link #heal}, as a long garbage collection or a suspended machine does.
     *
     * @param name one of {@link #names} or {@link #clients}, or a node that has a transport from {@link #network}
     * @throws IllegalArgumentException if there is no such node
     */
    public void pause(String name) {
        network.pause(requireKnown(name));
    }

    private NodeId requireKnown(String name) {
        NodeId node = NodeId.of(name);
        if (!network.knows(node)) {
            throw new IllegalArgumentException("there is no node '" + name + "'; the cluster's nodes are " + all());
        }
        return node;
    }

    /** Ends all partitions and pauses. */
    public void heal() {
        network.heal();
        network.resumeAll();
    }

    /** Heals the network and restarts all killed nodes. */
    public void restore() {
        heal();
        List<String> killed = new ArrayList<>(all());
        synchronized (this) {
            killed.removeAll(running.keySet());
        }
        killed.forEach(this::restart);
    }

    /** Stops all nodes at once, without handing over. */
    @Override
    public void close() {
        heal();
        List<Sinkron> nodes;
        synchronized (this) {
            nodes = List.copyOf(running.values());
            running.clear();
        }
        nodes.parallelStream().forEach(Sinkron::halt);
    }
}
