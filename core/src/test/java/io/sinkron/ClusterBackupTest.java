package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cluster.NodeStatus;
import io.sinkron.queue.Delivery;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ClusterBackupTest {
    @TempDir
    static Path folder;

    private static Sinkron node;
    private static byte[] backup;
    private static long token;

    @BeforeAll
    static void takeOne() throws IOException {
        node = start("n1", folder.resolve("n1"));
        node.queue("jobs", Codec.utf8()).send("saved");
        token = node.locks().tryLock("held").orElseThrow().fencingToken();
        node.cache("prices", Codec.utf8(), Codec.utf8()).put("tea", "3");
        node.cache("prices", Codec.utf8(), Codec.utf8()).get("coffee", key -> "4");
        assertTrue(node.locks().runOnce("billing", 7, lock -> {}));
        node.locks().runOnce("export", 1, lock -> {});
        node.locks().jobs().pause("export");
        NodeStatus before = node.cluster().status();
        try (InputStream in = node.cluster().openBackup()) {
            backup = in.readAllBytes();
        }
        assertEquals(before.group(), node.cluster().status().group());
        assertEquals(before.active(), node.cluster().status().active());
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    private static Sinkron start(String name, Path directory) throws IOException {
        Sinkron started = Sinkron.builder()
                .node(name)
                .dataDirectory(directory)
                .logSegmentBytes(4 << 20)
                .start();
        started.awaitReady(Duration.ofSeconds(30));
        return started;
    }

    private static void save(byte[] bytes, Path directory) throws IOException {
        ClusterBackup.save(new ByteArrayInputStream(bytes), directory, "n1");
    }

    @Test
    void aRestoredBackupHasAllThatWasAcknowledged() throws IOException {
        Path saved = folder.resolve("restored");
        save(backup, saved);
        assertTrue(assertThrows(Exception.class, () -> start("n1", saved))
                .getMessage()
                .contains("cluster restore"));
        assertEquals(NodeId.of("n1"), ClusterBackup.restore(saved).node());
        try (Sinkron restored = start("n1", saved)) {
            assertEquals(1, restored.queues().status("jobs").stats().ready());
            assertEquals(
                    "3",
                    restored.cache("prices", Codec.utf8(), Codec.utf8())
                            .get("tea")
                            .orElseThrow());
            assertEquals(
                    1,
                    restored.locks().administration().status("held").holders().size());
            assertEquals(
                    "5", restored.cache("prices", Codec.utf8(), Codec.utf8()).get("coffee", key -> "5"));
            assertTrue(restored.locks().jobs().status("export").isPaused());
            assertFalse(restored.locks().runOnce("export", 2, lock -> {}));
            assertFalse(restored.locks().runOnce("billing", 7, lock -> {}));
            assertTrue(restored.locks().runOnce("billing", 8, lock -> {}));
            assertTrue(restored.locks().tryLock("new").orElseThrow().fencingToken() > token);
        }
    }

    @Test
    void anIncompleteOrDamagedBackupLeavesNothing() {
        Path saved = folder.resolve("broken");
        for (int at : new int[] {0, 9, 60, backup.length / 2, backup.length - 1}) {
            assertThrows(IOException.class, () -> save(Arrays.copyOf(backup, at), saved));
            assertFalse(Files.exists(saved));
            byte[] flipped = backup.clone();
            flipped[at] ^= 1;
            assertThrows(IOException.class, () -> save(flipped, saved));
            assertFalse(Files.exists(saved));
        }
    }

    @Test
    void theFilesOfAKilledBackupAreReplacedAndOthersAreKept() throws IOException {
        Path saved = folder.resolve("again");
        Path left = Files.createDirectories(saved.resolve(".sinkron-unfinished"));
        Files.writeString(left.resolve("half.tmp"), "half");
        save(backup, saved);
        assertFalse(Files.exists(left));
        assertTrue(assertThrows(IOException.class, () -> save(backup, saved))
                .getMessage()
                .contains("is not empty"));
        ClusterBackup.restore(saved);
    }

    @Test
    void anOpenBackupOutlivesItsSnapshotAndAnInterruptedReader() throws IOException {
        CallOptions patient = CallOptions.DEFAULT.within(Duration.ofSeconds(30));
        node.queue("jobs", Codec.utf8()).send("first");
        List<InputStream> open =
                Stream.generate(() -> node.cluster().openBackupAsync(patient)).limit(2).toList().stream()
                        .map(CompletableFuture::join)
                        .toList();
        try (InputStream interrupted = open.get(0);
                InputStream slow = open.get(1)) {
            Thread.currentThread().interrupt();
            assertThrows(IOException.class, interrupted::readAllBytes);
            assertTrue(Thread.interrupted());
            node.queue("jobs", Codec.utf8()).send("second");
            ClusterBackup.save(node.cluster(), folder.resolve("later"));
            node.queue("jobs", Codec.utf8()).send("third");
            ClusterBackup.save(slow, folder.resolve("earlier"), "n1");
        }
        ClusterBackup.restore(folder.resolve("earlier"));
        try (Sinkron restored = start("n1", folder.resolve("earlier"))) {
            List<Delivery<String>> jobs = restored.queue("jobs", Codec.utf8()).receive(10, Duration.ofSeconds(30));
            assertEquals(
                    List.of("saved", "first"),
                    jobs.stream().map(Delivery::value).toList());
        }
    }
}
