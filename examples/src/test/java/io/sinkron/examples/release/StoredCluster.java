package io.sinkron.examples.release;

import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.sinkron.Sinkron;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Release;
import io.sinkron.redis.RedisOptions;
import io.sinkron.redis.RedisStores;
import io.sinkron.release.Archives;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A folder with the data directories of a cluster, the keys of its Redis, and facts about both; and its running nodes. */
final class StoredCluster implements AutoCloseable {
    private static final String FACTS = "facts.properties";
    private static final String KEYS = "redis.txt";
    private static final HexFormat HEX = HexFormat.of();

    final Properties facts = new Properties();
    final List<Sinkron> nodes = new ArrayList<>();

    private final Path folder;

    StoredCluster(Path folder) {
        this.folder = folder;
    }

    /** Unpacks an archive of a release into a folder. */
    static StoredCluster unpack(Release release, String archive, Path folder) throws IOException {
        Archives.unpack(release.archives().resolve(archive), folder);
        StoredCluster cluster = new StoredCluster(folder);
        try (InputStream in = Files.newInputStream(folder.resolve(FACTS))) {
            cluster.facts.load(in);
        }
        return cluster;
    }

    /** Packs the folder into an archive. No node may run. */
    void pack(Path archive) throws IOException {
        try (OutputStream out = Files.newOutputStream(folder.resolve(FACTS))) {
            facts.store(out, null);
        }
        Archives.pack(folder, archive);
    }

    /** Starts a node over TCP for each name, on the directory of that name, and waits until all serve. */
    void start(List<String> names, Optional<String> redis, UnaryOperator<Sinkron.Builder> options) throws IOException {
        start(names, names, redis, options);
    }

    /** Starts only some of the members. */
    void start(List<String> names, List<String> members, Optional<String> redis, UnaryOperator<Sinkron.Builder> options)
            throws IOException {
        Map<String, String> addresses = new TreeMap<>();
        for (String name : members) {
            addresses.put(name, "127.0.0.1:" + LocalNodes.freePorts(1).get(0));
        }
        for (String name : names) {
            Sinkron.Builder builder = Sinkron.builder()
                    .node(name)
                    .members(addresses)
                    .transport(NettyTransport.create())
                    .dataDirectory(folder.resolve(name))
                    .logSegmentBytes(1 << 20);
            if (redis.isPresent()) {
                RedisStores stores = RedisStores.connect(redis.get(), RedisOptions.DEFAULT);
                builder.queueStore(stores.queueStore()).memoryStore(stores.memoryStore());
            }
            nodes.add(options.apply(builder).start());
        }
        nodes.forEach(node -> node.awaitReady(Duration.ofSeconds(60)));
    }

    /** Removes the last members from the cluster one by one, and deletes their directories. */
    void shrinkTo(int members) throws IOException {
        while (nodes.size() > members) {
            String name;
            try (Sinkron last = nodes.remove(nodes.size() - 1)) {
                name = last.cluster().status().self().value();
                nodes.get(0).cluster().remove(name);
            }
            try (Stream<Path> files = Files.list(folder.resolve(name))) {
                for (Path file : files.toList()) {
                    Files.delete(file);
                }
            }
            Files.delete(folder.resolve(name));
        }
    }

    /** Saves every key of a Redis with its remaining time to live. */
    void saveKeys(String uri) throws IOException {
        try (RedisClient client = RedisClient.create(uri)) {
            RedisCommands<byte[], byte[]> redis =
                    client.connect(ByteArrayCodec.INSTANCE).sync();
            List<String> lines = new ArrayList<>();
            for (byte[] key : redis.keys("*")) {
                lines.add(
                        HEX.formatHex(key) + " " + Math.max(0, redis.pttl(key)) + " " + HEX.formatHex(redis.dump(key)));
            }
            Files.write(folder.resolve(KEYS), lines.stream().sorted().toList());
        }
    }

    /** Puts the saved keys into a Redis. */
    void restoreKeys(String uri) throws IOException {
        try (RedisClient client = RedisClient.create(uri)) {
            RedisCommands<byte[], byte[]> redis =
                    client.connect(ByteArrayCodec.INSTANCE).sync();
            for (String line : Files.readAllLines(folder.resolve(KEYS))) {
                String[] parts = line.split(" ", -1);
                redis.restore(HEX.parseHex(parts[0]), Long.parseLong(parts[1]), HEX.parseHex(parts[2]));
            }
        }
    }

    /** Stops the nodes as a loss of power does. */
    void halt() {
        nodes.forEach(Sinkron::halt);
        nodes.clear();
    }

    @Override
    public void close() {
        halt();
    }
}
