package io.sinkron.examples.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.FreePorts;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.examples.server.ServerNode;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.queue.Message;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class BackupTest {
    @TempDir
    Path directory;

    @Test
    void aClusterIsMadeOfTheBackupOfARunningOne() throws Exception {
        Path backup = directory.resolve("backup");
        try (ServerNode node = LocalNodes.startAlone("n1", directory.resolve("n1"), FreePorts.next())) {
            enqueue(node, "saved");
            String url = "http://" + node.http();
            NodeStatus before = node.sinkron().cluster().status();
            String said = run(0, "cluster", "backup", backup.toString(), "--url", url);
            NodeStatus after = node.sinkron().cluster().status();
            assertEquals(before.group(), after.group());
            assertEquals(before.active(), after.active());
            assertTrue(
                    said.startsWith("saved the state up to entry ")
                            && said.lines().count() == 1,
                    said);
            enqueue(node, "later");
            assertEquals(1, node.sinkron().cluster().members().size());
            assertTrue(
                    run(1, "cluster", "backup", backup.toString(), "--url", url).contains("is not empty"));
        }
        assertTrue(run(0, "cluster", "restore", backup.toString()).contains("as node backup"));
        try (ServerNode restored = LocalNodes.startAlone("backup", backup, FreePorts.next())) {
            var queues = restored.sinkron()
                    .queues()
                    .queuesAsync("", 10, CallOptions.DEFAULT)
                    .toCompletableFuture()
                    .get(20, TimeUnit.SECONDS)
                    .queues();
            assertEquals(
                    List.of("saved"),
                    queues.stream().map(queue -> queue.queue()).toList());
            assertEquals(1, queues.get(0).stats().ready());
        }
    }

    private static void enqueue(ServerNode node, String queue) throws Exception {
        node.sinkron()
                .internals()
                .clientQueues()
                .enqueueAsync(queue, List.of(Message.of(Bytes.utf8("hello"))), CallOptions.DEFAULT)
                .toCompletableFuture()
                .get(20, TimeUnit.SECONDS);
    }

    private static String run(int status, String... arguments) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(out, true, StandardCharsets.UTF_8);
        int got = Cli.run(arguments, Map.of(), printer, printer);
        String said = out.toString(StandardCharsets.UTF_8);
        assertEquals(status, got, said);
        return said;
    }
}
