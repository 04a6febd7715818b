package io.sinkron.examples.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.examples.cli.Cli;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.lock.LockSession;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogBatch;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.NettyTransportOptions;
import io.sinkron.wal.FileDisk;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wal.FileLogStore;
import io.sinkron.wal.LogInspector;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two of three machines are lost for good: {@code cluster recover} makes a new cluster of the third one's directory. */
@Tag("slow")
@Timeout(60)
class RecoverAfterLossTest {
    private static final Duration WAIT = Duration.ofSeconds(10);

    @TempDir
    private Path root;

    private final Map<String, Integer> ports = new TreeMap<>();
    private final Map<String, Sinkron> running = new TreeMap<>();
    private String out;
    private String err;

    @AfterEach
    void stop() {
        running.values().forEach(Sinkron::halt);
    }

    private String address(String id) {
        return "127.0.0.1:" + ports.get(id);
    }

    private Sinkron start(String id, String directory, boolean isJoining) throws IOException {
        Map<NodeId, InetSocketAddress> peers = new LinkedHashMap<>();
        Map<String, String> founders = new TreeMap<>();
        // A node that joins names members of the new cluster only, as docs/backup.md says.
        for (String peer : isJoining ? List.of("n1", id) : List.of("n1", "n2", "n3")) {
            peers.put(NodeId.of(peer), InetSocketAddress.createUnresolved("127.0.0.1", ports.get(peer)));
            founders.put(peer, address(peer));
        }
        Sinkron.Builder builder = Sinkron.builder().node(id).dataDirectory(root.resolve(directory));
        Sinkron node = (isJoining ? builder.join(List.of("n1")) : builder.members(founders))
                .transport(new NettyTransport(NettyTransportOptions.of("127.0.0.1", ports.get(id), peers)))
                .start();
        running.put(id, node);
        return node;
    }

    private static void ready(Sinkron node) throws Exception {
        node.whenReady().toCompletableFuture().get(20, TimeUnit.SECONDS);
    }

    private void recover(int status, String... options) {
        ByteArrayOutputStream toOut = new ByteArrayOutputStream();
        ByteArrayOutputStream toErr = new ByteArrayOutputStream();
        String[] arguments = new String[options.length + 3];
        arguments[0] = "cluster";
        arguments[1] = "recover";
        arguments[2] = root.resolve("n1").toString();
        System.arraycopy(options, 0, arguments, 3, options.length);
        int ended = Cli.run(
                arguments,
                Map.of("SINKRON_WRITE", "true"),
                new PrintStream(toOut, true, StandardCharsets.UTF_8),
                new PrintStream(toErr, true, StandardCharsets.UTF_8));
        out = toOut.toString(StandardCharsets.UTF_8);
        err = toErr.toString(StandardCharsets.UTF_8);
        assertEquals(status, ended, () -> out + err);
    }

    private long lockToken(Sinkron node) {
        try (LockSession session = node.locks().openSession()) {
            return session.lock("a", WAIT).fencingToken();
        }
    }

    /** The contents of the survivor's log, while its node is down. */
    private LogInspector.Contents log() throws IOException {
        try (LogInspector.Contents contents = LogInspector.open(FileDisk.open(root.resolve("n1")))) {
            return contents;
        }
    }

    @Test
    void theSurvivorsDataServesInANewCluster_andALostNodeStaysOut() throws Exception {
        List<Integer> free = LocalNodes.freePorts(3);
        for (int i = 0; i < 3; i++) {
            ports.put("n" + (i + 1), free.get(i));
        }
        for (String id : ports.keySet()) {
            start(id, id, false);
        }
        for (Sinkron node : running.values()) {
            ready(node);
        }
        Sinkron survivor = running.get("n1");
        survivor.queue("mails", Codec.utf8()).send("hello");
        long token = lockToken(survivor);
        recover(2);
        assertTrue(err.contains("in use") && err.contains("stop the node first"), err);
        running.values().forEach(Sinkron::halt);
        running.clear();

        LogInspector.Contents before = log();
        recover(0);
        assertTrue(out.contains("the other voters of the old cluster: [n2, n3]"), out);
        assertTrue(out.contains("would: make n1 the only member of a new cluster"), out);
        assertTrue(out.contains("nothing was changed"), out);
        assertEquals(before.recovered().hardState(), log().recovered().hardState());
        assertEquals(before.recovered().entries(), log().recovered().entries());

        // A recovery that was cut short between its two writes: the node doesn't start, and the next recovery does all.
        try (FileLogStore store = new FileLogStore(FileDisk.open(root.resolve("n1")), FileLogOptions.DEFAULT)) {
            HardState old = store.recover().hardState();
            HardState half = new HardState(old.term() + 1, Optional.empty(), old.identity(), old.cluster() ^ 1);
            store.append(new LogBatch(Optional.of(half), 0, List.of()));
            store.sync();
        }
        String refusal = assertThrows(IllegalArgumentException.class, () -> start("n1", "n1", false))
                .getMessage();
        assertTrue(refusal.contains("run it again"), refusal);

        recover(0, "--write");
        assertTrue(out.contains("done: make n1 the only member"), out);
        LogInspector.Contents after = log();
        assertFalse(after.recovered().hardState().cluster()
                == before.recovered().hardState().cluster());
        assertEquals(before.owner(), after.owner());

        Sinkron alone = start("n1", "n1", false);
        ready(alone);
        assertTrue(lockToken(alone) > token);
        Sinkron lost = start("n2", "n2", false);
        Sinkron fresh = start("n3", "n3-new", true);
        alone.cluster().addVoter("n3", address("n3"));
        ready(fresh);
        var received = fresh.queue("mails", Codec.utf8()).receive(10, WAIT);
        assertEquals("hello", received.get(0).value());
        assertEquals(
                List.of("n1", "n3"),
                fresh.cluster().members().stream().map(m -> m.id().value()).toList());
        assertEquals(Optional.empty(), lost.cluster().status().leader());
        assertFalse(lost.whenReady().toCompletableFuture().isDone());

        // The log has a snapshot and entries behind it by now, as that of any older cluster.
        running.values().forEach(Sinkron::halt);
        long last = log().recovered().entries().size()
                + log().recovered().snapshot().orElseThrow().index();
        recover(0, "--write");
        assertTrue(out.contains("ends at entry " + last + ",") && out.contains("[n3]"), out);
        assertEquals(List.of(), log().recovered().entries());
        assertEquals(last + 1, log().recovered().snapshot().orElseThrow().index());
        assertTrue(LogInspector.inspect(FileDisk.open(root.resolve("n1"))).isWhole());
    }
}
