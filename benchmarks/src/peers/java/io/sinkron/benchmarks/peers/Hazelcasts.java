package io.sinkron.benchmarks.peers;

import com.hazelcast.config.Config;
import com.hazelcast.config.NearCacheConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import java.util.ArrayList;
import java.util.List;

/** Three Hazelcast members in this process, over loopback TCP. */
final class Hazelcasts implements AutoCloseable {
    /** The name of the map that has near caches. */
    static final String NEAR_CACHED = "near";

    private static final int PORT = 15_701;

    private final List<HazelcastInstance> members = new ArrayList<>();

    /** @param cpMembers 3 for the CP subsystem, 0 without it */
    Hazelcasts(int cpMembers) {
        List<Thread> starts = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Config config = new Config();
            config.setClusterName("benchmark");
            config.setProperty("hazelcast.logging.type", "slf4j");
            config.getNetworkConfig()
                    .setPort(PORT)
                    .getInterfaces()
                    .setEnabled(true)
                    .addInterface("127.0.0.1");
            config.getNetworkConfig().getJoin().getMulticastConfig().setEnabled(false);
            config.getNetworkConfig().getJoin().getAutoDetectionConfig().setEnabled(false);
            config.getNetworkConfig()
                    .getJoin()
                    .getTcpIpConfig()
                    .setEnabled(true)
                    .addMember("127.0.0.1");
            config.getMapConfig(NEAR_CACHED).setNearCacheConfig(new NearCacheConfig());
            config.getCPSubsystemConfig().setCPMemberCount(cpMembers);
            // All members must be there before the CP subsystem is, so they start at once.
            Thread start = new Thread(() -> {
                HazelcastInstance member = Hazelcast.newHazelcastInstance(config);
                synchronized (members) {
                    members.add(member);
                }
            });
            starts.add(start);
            start.start();
        }
        starts.forEach(start -> {
            try {
                start.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    List<HazelcastInstance> all() {
        return members;
    }

    @Override
    public void close() {
        Hazelcast.shutdownAll();
    }
}
