package io.sinkron.examples.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.cluster.ClusterMember;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.transport.netty.NettyTransport;
import io.sinkron.transport.netty.NettyTransportOptions;
import io.sinkron.wal.VolatileLogStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes whose lists of addresses and members are out of date, over TCP and with their data directories. */
@Tag("slow")
@Timeout(90)
class FindingEachOtherTest {
    private static final List<String> FOUNDERS = List.of("n1", "n2", "n3");

    @TempDir
    private Path directory;

    private final Map<String, Sinkron> running = new LinkedHashMap<>();

    @AfterEach
    void stop() {
        running.values().forEach(Sinkron::close);
    }

    @Test
    void nodesRestartedAtNewAddressesFindEachOther() throws Exception {
        found(addresses(3));
        stop("n1", "n2", "n3");
        Map<String, String> moved = addresses(3);
        found(moved);
        await(
                "the new addresses are in the log",
                () -> FOUNDERS.stream().allMatch(id -> listed(id).equals(moved)));

        // Only the moved node is told of its third address; the log names the second ones, nobody's options do.
        stop("n1", "n2", "n3");
        Map<String, String> first = new TreeMap<>(addresses(3));
        for (String id : FOUNDERS) {
            Map<String, String> own = new TreeMap<>(first);
            own.put(id, moved.get(id));
            start(id, own);
        }
        ready("n1", "n2", "n3");
    }

    @Test
    void aMovedLearnerFindsAMovedLeaderThroughAnotherMember() throws Exception {
        Map<String, String> all = addresses(4);
        Map<String, String> moved = addresses(4);
        Map<String, String> founders = only(all, FOUNDERS);
        found(founders);
        start("n4", founders, all.get("n4"));
        running.get("n1").cluster().addLearner("n4", all.get("n4"));
        ready("n4");
        stop("n4", "n1");

        Map<String, String> own = new TreeMap<>(founders);
        own.put("n1", moved.get("n1"));
        start("n1", own);
        ready("n1");
        await("the new address is in the log", () -> listed("n1").containsValue(moved.get("n1")));
        running.get("n1").cluster().transferLeadership("n1");

        start("n4", founders, moved.get("n4"));
        ready("n4");
    }

    @Test
    void aFounderThatWasDownIsAcceptedByALeaderThatJoinedMeanwhile() throws Exception {
        Map<String, String> all = addresses(5);
        Map<String, String> founders = only(all, FOUNDERS);
        found(founders);
        stop("n3");
        for (String id : List.of("n4", "n5")) {
            start(id, founders, all.get(id));
            running.get("n1").cluster().addVoter(id, all.get(id));
            ready(id);
        }
        // Of five members two are left that the third has never heard of.
        stop("n1", "n2");
        start("n3", founders);
        ready("n3", "n4", "n5");
    }

    @Test
    void aNodeJoinsWithAListOfNodesThatHaveLeft() throws Exception {
        Map<String, String> all = addresses(4);
        found(only(all, FOUNDERS));
        running.get("n2").cluster().remove("n1");
        stop("n1");
        start("n4", only(all, List.of("n1")), all.get("n4"));
        running.get("n2").cluster().addVoter("n4", all.get("n4"));
        ready("n4");
        assertEquals(only(all, List.of("n2", "n3", "n4")), listed("n4"));
    }

    @Test
    void aCopyOfADirectoryIsRefusedWhileTheOriginalAnswersAndDuringItsRestart() throws Exception {
        Map<String, String> all = addresses(3);
        found(all);
        stop("n2");
        copy(directory.resolve("n2"), directory.resolve("copy"));
        start("n2", all);
        ready("n2");
        Map<String, String> elsewhere = new TreeMap<>(all);
        elsewhere.put("n2", addresses(1).get("n1"));
        try (Sinkron copy = node("n2", "copy", elsewhere, elsewhere.get("n2"))) {
            TimeUnit.SECONDS.sleep(2); // both must have lived at the same time
            stop("n2");
            start("n2", all);
            ready("n1", "n2", "n3");
            assertFalse(copy.whenReady().toCompletableFuture().isDone());
        }
        assertEquals(all, listed("n1"));
    }

    @Test
    void aNodeWithANewDiskAndOnlyItselfAsPeerJoinsItsOldCluster() throws Exception {
        Map<String, String> all = addresses(3);
        found(all);
        stop("n1");
        running.put("n1", node("n1", "new-disk", only(all, List.of("n1")), all.get("n1")));
        ready("n1");
        assertEquals(all, listed("n1"));
    }

    /** Its number comes from the wall clock. With a clock in 1970 it is below that of its earlier start, which the others remember. */
    @Test
    void aNodeWithANewDiskRecoversFromASlowWallClock() throws Exception {
        Map<String, String> all = addresses(3);
        found(all);
        stop("n3");
        startIn1970("n3", all);
        ready("n3");
        running.get("n3").locks().openSession().close();
    }

    /** Restarted nodes take its connections, and its log is ahead before the view's memory of its earlier start comes up. */
    @Test
    void aNodeRecoversFromASlowWallClockAfterTheOthersRestarted() throws Exception {
        Map<String, String> all = addresses(3);
        found(all);
        stop("n3", "n2", "n1");
        start("n1", all);
        start("n2", all);
        ready("n1", "n2");
        startIn1970("n3", all);
        ready("n3");
        assertEquals(all, listed("n3"));
    }

    private void startIn1970(String id, Map<String, String> all) throws IOException {
        running.put(
                id,
                Sinkron.builder()
                        .node(id)
                        .logStore(new VolatileLogStore(1_000))
                        .members(String.join(
                                ",",
                                all.entrySet().stream()
                                        .map(entry -> entry.getKey() + "=" + entry.getValue())
                                        .toList()))
                        .transport(NettyTransport.create())
                        .start());
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.createDirectory(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    private void found(Map<String, String> founders) throws Exception {
        for (String id : founders.keySet()) {
            start(id, founders);
        }
        ready(founders.keySet().toArray(String[]::new));
    }

    private void start(String id, Map<String, String> peers) throws Exception {
        start(id, peers, peers.get(id));
    }

    private void start(String id, Map<String, String> peers, String bind) throws Exception {
        running.put(id, node(id, id, peers, bind));
    }

    private Sinkron node(String id, String disk, Map<String, String> peers, String bind) throws IOException {
        Map<NodeId, String> addresses = new LinkedHashMap<>();
        peers.forEach((peer, address) -> addresses.put(NodeId.of(peer), address));
        Sinkron.Builder builder = Sinkron.builder().node(id).dataDirectory(directory.resolve(disk));
        return (peers.containsKey(id) ? builder.members(peers) : builder.join(peers.keySet()))
                .transport(new NettyTransport(NettyTransportOptions.ofTexts(bind, addresses)))
                .start();
    }

    private void stop(String... ids) {
        for (String id : ids) {
            running.remove(id).close();
        }
    }

    private void ready(String... ids) throws Exception {
        for (String id : ids) {
            running.get(id).whenReady().toCompletableFuture().get(20, TimeUnit.SECONDS);
        }
    }

    private Map<String, String> listed(String askedOf) {
        Map<String, String> listed = new TreeMap<>();
        for (ClusterMember member : running.get(askedOf).cluster().members()) {
            listed.put(member.id().value(), member.address());
        }
        return listed;
    }

    private static Map<String, String> addresses(int count) throws Exception {
        Map<String, String> addresses = new TreeMap<>();
        for (int port : LocalNodes.freePorts(count)) {
            addresses.put("n" + (addresses.size() + 1), "127.0.0.1:" + port);
        }
        return addresses;
    }

    private static Map<String, String> only(Map<String, String> addresses, List<String> ids) {
        Map<String, String> some = new TreeMap<>(addresses);
        some.keySet().retainAll(ids);
        return some;
    }

    private static void await(String what, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, what);
            TimeUnit.MILLISECONDS.sleep(20);
        }
    }
}
