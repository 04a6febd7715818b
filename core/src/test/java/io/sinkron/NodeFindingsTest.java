package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cluster.ClusterMember;
import io.sinkron.runtime.LoneTransport;
import io.sinkron.spi.ForwardingTransport;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** The findings of a real node that come from its runtime and its adapters. */
class NodeFindingsTest {
    /** As much as an application may have. */
    private static final Map<String, String> METADATA = Map.of("zone", "a".repeat(1_020));

    private final AtomicReference<List<Finding>> ofTransport = new AtomicReference<>(List.of());
    private final AtomicReference<Runnable> atClose = new AtomicReference<>(() -> {});

    private Sinkron start() throws Exception {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .leaseDuration(Duration.ofMinutes(1))
                .metadata(METADATA)
                .transport(new ForwardingTransport(new LoneTransport()) {
                    @Override
                    public List<Finding> findings() {
                        return ofTransport.get();
                    }

                    @Override
                    public void close() {
                        atClose.get().run();
                    }
                })
                .start();
        node.awaitReady(Duration.ofMinutes(1));
        return node;
    }

    @Test
    void anAdaptersCriticalFindingStopsOnlyItsServices() throws Exception {
        try (Sinkron node = start()) {
            Finding own = new Finding("my-code", Finding.Severity.CRITICAL, Set.of(ServiceKind.QUEUES), "", "bad", "");
            ofTransport.set(List.of(own));
            assertEquals(List.of(own), node.cluster().findings());
            assertEquals(List.of("bad"), node.cluster().reasonsNotReady());
            assertFalse(node.cluster().isReady());
            assertFalse(node.cluster().isReady(ServiceKind.QUEUES));
            assertTrue(node.cluster().isReady(ServiceKind.LOCKS));

            ofTransport.set(List.of());
            assertEquals(List.of(), node.cluster().findings());
            assertTrue(node.cluster().isReady());
        }
    }

    @Test
    void aNodeIsStoppingAndThenStopped() throws Exception {
        Sinkron node = start();
        AtomicReference<List<Finding>> meanwhile = new AtomicReference<>();
        atClose.set(() -> meanwhile.set(node.cluster().findings()));
        node.close();
        node.whenStopped().join();
        assertTrue(FindingCode.NODE_STOPPING.matches(meanwhile.get().get(0)), meanwhile::toString);
        assertEquals(
                List.of(FindingCode.NODE_STOPPED.finding("the node has stopped")),
                node.cluster().findings());
    }

    @Test
    void aMemberNamesTheReleaseOfTheBuildBesideItsOwnMetadata() throws Exception {
        try (Sinkron node = start()) {
            ClusterMember self = node.cluster().members().get(0);
            assertEquals(METADATA, self.metadata());
            assertTrue(Files.readString(Path.of("pom.xml")).contains("<version>" + self.release()), self::release);
        }
    }
}
