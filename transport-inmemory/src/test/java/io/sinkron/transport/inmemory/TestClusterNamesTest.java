package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A fault for an unknown name must be refused, or a user's test would pass without its fault. */
class TestClusterNamesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    void faultsRefuseUnknownNamesAndAcceptKilledNodes() {
        try (TestCluster cluster = TestCluster.start(1)) {
            String identity = cluster.addClient("shop").cluster().self().value();
            cluster.kill("shop");
            cluster.kill("n1");
            for (Consumer<String> fault : List.<Consumer<String>>of(cluster::isolate, cluster::pause)) {
                for (String unknown : List.of("n2", identity)) {
                    String message = assertThrows(IllegalArgumentException.class, () -> fault.accept(unknown))
                            .getMessage();
                    assertTrue(message.contains("'" + unknown + "'") && message.contains("[n1, shop]"), message);
                }
                fault.accept("n1");
                fault.accept("shop");
            }
        }
    }

    @Test
    @Tag("slow")
    void aNodeThatTheTestStartedOnTheNetworkCanBeIsolatedPausedAndHealed() throws Exception {
        try (TestCluster cluster = TestCluster.start(1);
                Sinkron own = Sinkron.client()
                        .node("own")
                        .servers(cluster.names())
                        .transport(cluster.network().transport(NodeId.of("own")))
                        .lockTimeToLive(Duration.ofSeconds(2))
                        .start()) {
            own.awaitReady(PATIENCE);
            LockHandle held = own.locks().lock("a", PATIENCE);
            cluster.isolate("own");
            cluster.node("n1").locks().lock("a", PATIENCE).close();
            assertFalse(held.isValid());
            cluster.pause("own");
            cluster.heal();
            own.locks().lock("b", PATIENCE).close();
        }
    }
}
