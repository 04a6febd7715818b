package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.BadRequestException;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cluster.Setting;
import io.sinkron.lock.LockLimits;
import io.sinkron.lock.LockTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A bound of the lock table is raised by a rolling update: two nodes have the new value, the third the old one. */
@Timeout(60)
class SharedSettingsTest {
    private static final List<String> NAMES = List.of("n1", "n2", "n3");

    private final InMemoryNetwork network = new InMemoryNetwork();
    private final List<Sinkron> nodes = new ArrayList<>();

    @AfterEach
    void halt() {
        nodes.forEach(Sinkron::halt);
    }

    @Test
    void noLockHasTwoHoldersWhileANodeWasStartedWithAnotherBound() throws Exception {
        for (String name : NAMES) {
            nodes.add(Sinkron.builder()
                    .node(name)
                    .members(NAMES)
                    .transport(network.transport(NodeId.of(name)))
                    .volatileLog()
                    .lockLimits(LockLimits.of(1_000, 1_000, name.equals("n3") ? 10 : 1_000, 1_000, 1_000))
                    .start());
        }
        for (Sinkron node : nodes) {
            node.whenReady().toCompletableFuture().get(30, TimeUnit.SECONDS);
        }
        for (int i = 0; i < 15; i++) {
            nodes.get(0).locks().lock("account-" + i, Duration.ofSeconds(5));
        }
        for (int i = 0; i < 15; i++) {
            String name = "account-" + i;
            assertThrows(LockTimeoutException.class, () -> nodes.get(2).locks().lock(name, Duration.ZERO));
        }
        assertEquals(2_000, nodes.get(2).cluster().set("maxHolds", 2_000).get(Setting.MAX_HOLDS));
        assertThrows(BadRequestException.class, () -> nodes.get(1).cluster().set("externalQueues", 1));
    }
}
