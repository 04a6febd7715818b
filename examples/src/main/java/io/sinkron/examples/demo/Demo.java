package io.sinkron.examples.demo;

import io.sinkron.examples.server.HostPort;
import io.sinkron.examples.server.StartException;
import io.sinkron.wal.FileRetry;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** The tour: starts three nodes, plays every chapter, and cleans up. Thread-safe for {@link #close} only. */
public final class Demo implements AutoCloseable {
    /** The limit is short, because a user who has pressed Ctrl-C is waiting. */
    private static final Duration REMOVAL_PATIENCE = Duration.ofSeconds(5);

    private final PrintStream out;
    private final Path directory;
    private final boolean isTemporary;
    private final String run;
    private final DemoCluster cluster;
    private Optional<Shop> shop = Optional.empty();

    private Demo(PrintStream out, Path directory, boolean isTemporary, boolean isWithoutRedis, DemoCluster cluster) {
        this.out = out;
        this.directory = directory;
        this.isTemporary = isTemporary;
        // In a directory or a Redis that is used again, names of an earlier tour may still be there.
        this.run = isTemporary && isWithoutRedis ? "" : "-" + Long.toString(System.currentTimeMillis(), 36);
        this.cluster = cluster;
    }

    /** Starts three nodes that only this machine can reach. */
    public static Demo start(PrintStream out, Optional<Path> dataDirectory, int httpPort, Optional<String> redis)
            throws StartException {
        return start(out, dataDirectory, new HostPort(DemoCluster.HOST, httpPort), redis);
    }

    /**
     * Starts three nodes.
     *
     * @param dataDirectory where their logs go; empty for a temporary directory that {@link #close} removes
     * @param http the address of the first node's API; the others have the next ports, or any free ones for port 0
     * @param redis where queues and the cache's memory are kept; empty for the cluster's own replicated stores
     * @throws StartException if a port or directory can't be had
     */
    public static Demo start(PrintStream out, Optional<Path> dataDirectory, HostPort http, Optional<String> redis)
            throws StartException {
        Path directory = dataDirectory.isPresent() ? dataDirectory.get() : temporary();
        try {
            DemoCluster cluster = DemoCluster.start(directory, http, redis);
            return new Demo(out, directory, dataDirectory.isEmpty(), redis.isEmpty(), cluster);
        } catch (StartException e) {
            if (dataDirectory.isEmpty()) {
                remove(directory);
            }
            throw e;
        }
    }

    /**
     * Returns whether the nodes could serve HTTP at this address and the next two ports.
     *
     * @param http the address of the first node's API
     */
    public static boolean arePortsFree(HostPort http) {
        return DemoCluster.arePortsFree(http);
    }

    private static Path temporary() throws StartException {
        try {
            return Files.createTempDirectory("sinkron-demo-");
        } catch (IOException e) {
            throw new StartException("cannot create a temporary directory: " + e.getMessage(), e);
        }
    }

    /** Plays the tour. Returns whether every check held. */
    public boolean play() {
        out.println("Sinkron: a tour of three nodes in this process. They talk over TCP and keep their logs in "
                + directory + ".");
        Report report = new Report(out);
        List<Runnable> chapters = List.of(
                () -> new ClusterTour(cluster, report).play(),
                () -> new LockTour(cluster, report, run).play(),
                () -> new QueueTour(cluster, report, run).play(),
                () -> new CacheTour(cluster, report, run).play(),
                () -> new FailoverTour(cluster, report, run).play());
        for (Runnable chapter : chapters) {
            try {
                chapter.run();
            } catch (RuntimeException e) {
                report.broken(e);
            }
        }
        return report.end();
    }

    /** Keeps the nodes busy from now on, so that the dashboard has something to show. */
    public synchronized void openShop() {
        shop = Optional.of(Shop.open(cluster));
    }

    /** Where the nodes serve HTTP. */
    public List<String> urls() {
        return cluster.urls();
    }

    /** Stops the nodes and removes the temporary directory. Idempotent. */
    @Override
    public synchronized void close() {
        shop.ifPresent(Shop::close);
        if (isTemporary && shop.isEmpty()) {
            cluster.haltAll(); // there is no data to keep, and no lock of the shop to release
        } else {
            cluster.close();
        }
        if (isTemporary) {
            remove(directory);
        }
    }

    private static void remove(Path directory) {
        try {
            FileRetry.upTo(REMOVAL_PATIENCE).deleteTree(directory);
        } catch (IOException e) {
            // Nothing depends on it, and the system clears its temporary files anyway.
            return;
        }
    }
}
