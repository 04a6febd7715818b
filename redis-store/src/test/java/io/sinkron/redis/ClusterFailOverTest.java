package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.assertRefused;
import static io.sinkron.redis.StoreCalls.assertServes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import io.sinkron.TestLog;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The nodes that the URI names lose a slot, their role or their life. The stores use the manual's Redis user. */
@Tag("slow")
class ClusterFailOverTest {
    private static String uri(ClusterProcesses cluster, int... nodes) {
        StringBuilder uri = new StringBuilder("redis://" + DocumentedUser.CREDENTIALS);
        for (int node : nodes) {
            uri.append("127.0.0.1:").append(cluster.node(node).port()).append(',');
        }
        return uri.substring(0, uri.length() - 1);
    }

    private static void allowSlots(ClusterProcesses cluster, boolean isAllowed) {
        String rule = isAllowed ? "+cluster|slots" : "-cluster";
        cluster.nodes().forEach(node -> node.command("ACL", "SETUSER", "sinkron", rule));
    }

    @Test
    void theConnectionStaysOpenWhileTheSlotOfTheOwnerKeyMoves() throws Exception {
        String ownerKey = RedisProcess.OPTIONS.prefix() + ":cluster";
        try (ClusterProcesses cluster = new ClusterProcesses()) {
            cluster.nodes().forEach(node -> DocumentedUser.create(node, "sinkron"));
            try (RedisStores stores = RedisStores.connect(uri(cluster, 0, 1, 2), RedisProcess.OPTIONS);
                    TestLog log = new TestLog(RedisChannel.class.getName(), Level.INFO)) {
                assertServes(stores);
                RedisProcess source = cluster.node(cluster.nodeOf(ownerKey));
                ClusterProcesses.Move move = cluster.new Move(ownerKey);
                move.moveKey(ownerKey);
                // By the time of the second periodic check, the store has handled the answer to the first.
                for (int check = 0; check < 2; check++) {
                    source.command("CONFIG", "RESETSTAT");
                    source.awaitReply("errorstat_ASK", "INFO", "errorstats");
                }
                assertEquals(List.of(), log.events("Closed the connection"));
                move.end();
                assertServes(stores);
            }
        }
    }

    /** One cluster for all steps, because it takes seconds to form. */
    @Test
    void theStoresOutliveEveryNodeThatTheUriNames() throws Exception {
        try (ClusterProcesses cluster = new ClusterProcesses()) {
            cluster.addReplicas();
            cluster.nodes().forEach(node -> DocumentedUser.create(node, "sinkron"));
            try (RedisStores all = RedisStores.connect(uri(cluster, 0, 1, 2), RedisProcess.OPTIONS);
                    RedisStores one = RedisStores.connect(uri(cluster, 0), RedisProcess.OPTIONS)) {
                assertServes(all);
                cluster.nodes().forEach(DocumentedUser::assertNothingDenied);

                // While no node tells where the slots are, only MOVED leads to the new primary.
                allowSlots(cluster, false);
                assertRefused(uri(cluster, 0), "NOPERM");
                cluster.failOver(0, 3);
                // The periodic checks reach the former primary first, and must not close the connection to it.
                cluster.node(0).command("CONFIG", "RESETSTAT");
                cluster.node(0).awaitReply("errorstat_MOVED", "INFO", "errorstats");
                assertServes(all);
                allowSlots(cluster, true);

                // After a rolling restart, all nodes of the URI are replicas.
                cluster.failOver(1, 4);
                cluster.failOver(2, 5);
                assertServes(all);
                assertServes(uri(cluster, 0, 1, 2));

                // The only node of a URI dies as a primary.
                cluster.failOver(3, 0);
                assertServes(one);
                cluster.node(0).kill();
                assertServes(uri(cluster, 0, 1));
                assertServes(one);
            }
        }
    }
}
