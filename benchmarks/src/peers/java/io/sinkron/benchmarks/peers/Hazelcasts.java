package io.sinkron.benchmarks.peers;

import com.hazelcast.config.Config;
import com.hazelcast.config.NearCacheConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Three Hazelcast members in this process, over loopback TCP. They take long to start, so all contenders share them. */
final class Hazelcasts {
    /** The name of the map that has near caches. */
    static final String NEAR_CACHED = "near";

    static final String CLUSTER = "benchmark";

    private static final int PORT = 15_701;

    private static final List<HazelcastInstance> MEMBERS = new CopyOnWriteArrayList<>();

    private Hazelcasts() {}

    private static void start() {
        List<Thread> starts = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            Config config = new Config();
            config.setClusterName(CLUSTER);
            config.setProperty("hazelcast.logging.type", "slf4j");
            config.setProperty("hazelcast.wait.seconds.before.join", "0");
            config.setProperty("hazelcast.socket.bind.any", "false");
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
            config.getCPSubsystemConfig().setCPMemberCount(3);
            // All members must be there before the CP subsystem is, so they start at once.
            Thread start = new Thread(() -> MEMBERS.add(Hazelcast.newHazelcastInstance(config)));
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

    /** Returns the members, and starts them at the first call. */
    static synchronized List<HazelcastInstance> members() {
        if (MEMBERS.isEmpty()) {
            start();
        }
        return MEMBERS;
    }
}
