package io.sinkron.benchmarks.peers;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.config.NearCacheConfig;
import com.hazelcast.map.IMap;
import io.sinkron.benchmarks.report.Copies;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/** Clients of three Hazelcast members, with near caches. */
@NullMarked
public final class HazelcastCopies implements Copies.Clients {
    private final List<IMap<Long, Long>> maps;

    /** Starts the members and the clients. */
    public HazelcastCopies() {
        // By default the members collect invalidations for up to ten seconds, and nearly every read here would be stale.
        System.setProperty("hazelcast.map.invalidation.batch.enabled", "false");
        int port = Hazelcasts.members().get(0).getCluster().getLocalMember().getAddress().getPort();
        maps = IntStream.rangeClosed(0, Copies.READERS)
                .mapToObj(client -> map(port, client < Copies.READERS))
                .toList();
    }

    private static IMap<Long, Long> map(int port, boolean hasNearCache) {
        ClientConfig config = new ClientConfig().setClusterName(Hazelcasts.CLUSTER);
        config.setProperty("hazelcast.logging.type", "slf4j");
        config.getNetworkConfig().addAddress("127.0.0.1:" + port).getAutoDetectionConfig().setEnabled(false);
        if (hasNearCache) {
            config.addNearCacheConfig(new NearCacheConfig("work"));
        }
        return HazelcastClient.newHazelcastClient(config).getMap("work");
    }

    @Override
    public void write(long key, long value) {
        maps.get(Copies.READERS).set(key, value);
    }

    @Override
    public long read(int reader, long key) {
        return Objects.requireNonNull(maps.get(reader).get(key));
    }
}
