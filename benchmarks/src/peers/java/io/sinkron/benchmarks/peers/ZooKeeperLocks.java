package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.LoopbackCluster;
import io.sinkron.benchmarks.report.Contender;
import io.sinkron.benchmarks.report.OverloadTarget;
import io.sinkron.benchmarks.report.Worker;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntUnaryOperator;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.transaction.CuratorOp;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.jspecify.annotations.NullMarked;

/**
 * Lock pairs of blocking threads at three ZooKeeper processes, with one Curator client for each. The servers have the
 * JVM options of Sinkron's, and sync their logs, as they do by default. Callers stay with their client.
 */
@NullMarked
public abstract class ZooKeeperLocks implements Contender {
    private static final int COUNT = 3;

    private final List<Process> processes = new ArrayList<>();
    private final List<CuratorFramework> clients = new ArrayList<>();
    private final Path directory = Files.createTempDirectory("zookeeper");

    ZooKeeperLocks() throws IOException, InterruptedException {
        this(port -> port);
    }

    /** @param proxy returns the port through which servers and clients reach a real one */
    ZooKeeperLocks(IntUnaryOperator proxy) throws IOException, InterruptedException {
        List<Integer> ports = LoopbackCluster.freePorts(3 * COUNT);
        for (int i = 0; i < COUNT; i++) {
            processes.add(startServer(i, ports, proxy));
            clients.add(CuratorFrameworkFactory.builder()
                    .connectString("127.0.0.1:" + proxy.applyAsInt(ports.get(i)))
                    .ensembleTracker(false)
                    .retryPolicy(new RetryOneTime(100))
                    .build());
        }
        for (CuratorFramework client : clients) {
            client.start();
            client.blockUntilConnected();
        }
    }

    /** @param ports those for clients, then those for replication, then those for elections */
    private Process startServer(int id, List<Integer> ports, IntUnaryOperator proxy) throws IOException {
        Path data = Files.createDirectory(directory.resolve("z" + id));
        Files.writeString(data.resolve("myid"), Integer.toString(id + 1));
        List<String> config = new ArrayList<>(List.of("tickTime=2000", "initLimit=10", "syncLimit=5"));
        config.addAll(List.of("dataDir=" + data, "admin.enableServer=false"));
        config.addAll(List.of("clientPortAddress=127.0.0.1", "clientPort=" + ports.get(id)));
        for (int i = 0; i < COUNT; i++) {
            int replication = i == id ? ports.get(COUNT + i) : proxy.applyAsInt(ports.get(COUNT + i));
            config.add("server." + (i + 1) + "=127.0.0.1:" + replication + ":" + ports.get(2 * COUNT + i));
        }
        List<String> command = Worker.serverJava();
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), QuorumPeerMain.class.getName()));
        command.add(Files.write(data.resolve("zoo.cfg"), config).toString());
        return new ProcessBuilder(command)
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.INHERIT)
                .start();
    }

    final CuratorFramework client(long caller) {
        return clients.get((int) (caller % COUNT));
    }

    /** Curator's mutex, for which callers wait in order, as Sinkron's do. */
    public static final class Mutex extends ZooKeeperLocks {
        /** Starts the servers, and creates each lock's parent node, which would otherwise cost further writes. */
        public Mutex() throws Exception {
            List<CuratorOp> parents = new ArrayList<>();
            for (int i = 0; i < KEYS; i++) {
                parents.add(client(0).transactionOp().create().forPath("/lock-" + i));
            }
            client(0).transaction().forOperations(parents);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) throws Exception {
            InterProcessMutex lock = new InterProcessMutex(client(caller), "/lock-" + number % KEYS);
            lock.acquire();
            lock.release();
            return DONE;
        }
    }

    /** The cheapest lock that ZooKeeper allows: create an ephemeral node, and delete it. No caller can wait for it. */
    public static final class Nodes extends ZooKeeperLocks {
        /** Starts the servers. */
        public Nodes() throws IOException, InterruptedException {}

        @Override
        public CompletionStage<?> operate(long caller, long number) throws Exception {
            String path = "/lock-" + caller % KEYS;
            client(caller).create().withMode(CreateMode.EPHEMERAL).forPath(path);
            client(caller).delete().forPath(path);
            return DONE;
        }
    }

    /** The work of {@link Nodes} in the part {@code overload}. Curator's mutex has no asynchronous form. */
    public static final class Overloaded extends ZooKeeperLocks implements OverloadTarget {
        /** Starts the servers behind proxies. */
        public Overloaded(IntUnaryOperator proxy) throws IOException, InterruptedException {
            super(proxy);
        }

        @Override
        public CompletionStage<?> lock(int client, long number) {
            try {
                return operate(client, number);
            } catch (Exception disconnected) {
                return CompletableFuture.failedFuture(disconnected);
            }
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) throws Exception {
            ZooKeeper keeper = client(caller).getZookeeperClient().getZooKeeper();
            CompletableFuture<String> locked = new CompletableFuture<>();
            AsyncCallback.StringCallback created = (code, path, context, name) -> {
                if (code == KeeperException.Code.OK.intValue()) {
                    keeper.delete(path, -1, (result, deleted, same) -> {}, context);
                    locked.complete(path);
                } else {
                    locked.completeExceptionally(KeeperException.create(KeeperException.Code.get(code)));
                }
            };
            keeper.create("/lock-" + number, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL, created, "");
            return locked;
        }

        /** A client's close would wait for the whole backlog. */
        @Override
        public void close() throws IOException {
            super.processes.forEach(Process::destroyForcibly);
            super.close();
        }
    }

    @Override
    public CompletionStage<?> operate(long number) throws Exception {
        return operate(number, number);
    }

    @Override
    public abstract CompletionStage<?> operate(long caller, long number) throws Exception;

    @Override
    public boolean isBlocking() {
        return true;
    }

    @Override
    public void close() throws IOException {
        clients.forEach(CuratorFramework::close);
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        LoopbackCluster.deleteTree(directory);
    }
}
