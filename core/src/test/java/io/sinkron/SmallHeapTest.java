package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node in a process whose heap has room neither for its log nor for two copies of its state. */
@Tag("slow")
@Timeout(300)
class SmallHeapTest {
    private static final int HEAP_MEBIBYTES = 56;
    private static final int MESSAGE_BYTES = 100_000;
    /** 30 MB: more than half of the heap. */
    private static final int BACKLOG = 300;

    @Test
    void theLogOutgrowsTheHeapAndASnapshotCopiesNoState(@TempDir Path directory) throws Exception {
        Jvm.assertSucceeds(
                SmallHeapTest.class,
                List.of("-Xmx" + HEAP_MEBIBYTES + "m", "-XX:+ExitOnOutOfMemoryError"),
                directory.toString());
    }

    /** Keeps a backlog, and passes messages through another queue until the node has written a snapshot. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        byte[] body = new byte[MESSAGE_BYTES];
        long logBytes = 0;
        try (Sinkron node = start(directory)) {
            for (int i = 0; i < BACKLOG; i++, logBytes += MESSAGE_BYTES) {
                node.queue("backlog", Codec.bytes()).send(body);
            }
            MessageQueue<byte[]> passing = node.queue("passing", Codec.bytes());
            for (; !hasSnapshot(directory); logBytes += MESSAGE_BYTES) {
                passing.send(body);
                passing.receive(1, Duration.ZERO).get(0).ack();
            }
        }
        assertTrue(logBytes > HEAP_MEBIBYTES << 20, "the log had only " + logBytes + " bytes");
    }

    private static Sinkron start(Path directory) throws IOException {
        Sinkron node = Sinkron.builder()
                .node("n1")
                .dataDirectory(directory)
                .stateBudget(34 << 20)
                .start();
        node.awaitReady(Duration.ofMinutes(1));
        return node;
    }

    private static boolean hasSnapshot(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.anyMatch(file -> file.getFileName().toString().endsWith(".snap"));
        }
    }
}
