package io.sinkron.examples.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.NodeTuning;
import io.sinkron.Sinkron;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.examples.api.Api;
import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.http.HttpLimits;
import io.sinkron.examples.http.HttpServer;
import io.sinkron.node.NodeLimits;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Writes the archives that {@link ReleasedDataTest} opens. Run it once for a release, with the release's server jar
 * before the test classes on the class path. The arguments are the folder for the archives and the URI of an empty
 * Redis 6, whose dumps all later versions read.
 *
 * <p>Set the wall clocks of this JVM and of Redis to the year 2100, with libfaketime for example. Cluster time never
 * goes back, so no delay or time to live in the archives ends before then.
 */
final class ArchiveWriter {
    private static final int SNAPSHOT_AFTER_BYTES = 128 << 10;
    private static final List<String> FOUNDERS = List.of("n1", "n2", "n3");

    private ArchiveWriter() {}

    public static void main(String[] arguments) throws Exception {
        Path archives = Path.of(arguments[0]);
        try (StoredCluster own = filled(FOUNDERS.size(), Optional.empty())) {
            backUp(own, archives.resolve("backup.zip"));
            own.halt();
            own.pack(archives.resolve("directories.zip"));
        }
        try (StoredCluster withRedis = filled(1, Optional.of(arguments[1]))) {
            withRedis.halt();
            withRedis.saveKeys(arguments[1]);
            withRedis.pack(archives.resolve("redis.zip"));
        }
        System.exit(0);
    }

    /**
     * Starts a cluster that has the contents once in a snapshot, and once in the log after it. Its founders have crashed
     * together before, so it also stores an outdated value.
     */
    private static StoredCluster filled(int members, Optional<String> redis) throws Exception {
        StoredCluster cluster = new StoredCluster(Files.createTempDirectory("archive"));
        NodeLimits limits = NodeLimits.DEFAULT.withSnapshotAfterBytes(SNAPSHOT_AFTER_BYTES);
        cluster.start(FOUNDERS, redis, builder -> NodeTuning.limits(builder, limits));
        new Contents(cluster.nodes.get(0), "snapshot", cluster.facts).writeOutdated();
        awaitWriteBacks();
        cluster.halt();
        cluster.start(FOUNDERS, redis, builder -> NodeTuning.limits(builder, limits));
        cluster.shrinkTo(members);
        Sinkron node = cluster.nodes.get(0);
        node.cluster().set("maxHolds", 12_345);
        new Contents(node, "snapshot", cluster.facts).write();
        awaitWriteBacks();
        while (!cluster.nodes.stream().allMatch(ArchiveWriter::hasSnapshot)) {
            node.locks().lock("x".repeat(500), Duration.ZERO).close();
        }
        new Contents(node, "log", cluster.facts).write();
        awaitWriteBacks();
        return cluster;
    }

    private static void awaitWriteBacks() throws InterruptedException {
        Thread.sleep(4_000);
    }

    private static boolean hasSnapshot(Sinkron node) {
        return node.internals().recentEvents().stream()
                .anyMatch(past -> past.event() instanceof NodeEvent.SnapshotTaken);
    }

    private static void backUp(StoredCluster cluster, Path archive) throws Exception {
        Path folder = Files.createTempDirectory("archive");
        Api api = new Api(cluster.nodes.get(0));
        try (HttpServer server = HttpServer.start(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), HttpLimits.DEFAULT, api, api::headers)) {
            String[] command = {
                "cluster", "backup", folder.resolve("backup").toString(), "--url", "http://127.0.0.1:" + server.port()
            };
            assertEquals(0, Cli.run(command, Map.of(), System.out, System.err));
        }
        StoredCluster backup = new StoredCluster(folder);
        backup.facts.putAll(cluster.facts);
        backup.pack(archive);
    }
}
