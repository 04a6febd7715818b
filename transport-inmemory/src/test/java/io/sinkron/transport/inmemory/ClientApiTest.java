package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.ClusterRecovery;
import io.sinkron.Codec;
import io.sinkron.Metrics;
import io.sinkron.NodeId;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cluster.Setting;
import io.sinkron.common.ClientVersion;
import io.sinkron.lock.DeadlockException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.spi.Connection;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.Message;
import io.sinkron.spi.Message.MessageCodec;
import io.sinkron.spi.Transport;
import io.sinkron.spi.VersionRange;
import io.sinkron.wire.ClientWire;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The public API of clients, with real threads. */
@Timeout(120)
class ClientApiTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final NodeId N1 = NodeId.of("n1");

    private final InMemoryNetwork network = new InMemoryNetwork();
    private final List<Sinkron> started = new ArrayList<>();

    @AfterEach
    void stop() {
        started.forEach(Sinkron::halt);
    }

    private Sinkron kept(Sinkron node) {
        started.add(node);
        return node;
    }

    private Sinkron pod(String name, Transport transport) throws IOException {
        return kept(Sinkron.builder()
                .node(name)
                .members(List.of("n1"))
                .clientIfNotMember()
                .transport(transport)
                .volatileLog()
                .start());
    }

    private Sinkron member() throws IOException {
        Sinkron member = pod("n1", network.transport(N1));
        member.awaitReady(PATIENCE);
        return member;
    }

    private Sinkron client(String name) throws IOException {
        Sinkron client = kept(Sinkron.client()
                .node(name)
                .servers("n1")
                .transport(network.transport(NodeId.of(name)))
                .start());
        client.awaitReady(PATIENCE);
        return client;
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Thread.sleep(5);
        }
    }

    private Sinkron podOn(Path directory, String name) throws IOException {
        Sinkron pod = kept(Sinkron.builder()
                .node(name)
                .members(List.of("n1"))
                .clientIfNotMember()
                .transport(network.transport(NodeId.of(name)))
                .dataDirectory(directory)
                .start());
        pod.awaitReady(PATIENCE);
        return pod;
    }

    @Test
    @Tag("slow")
    void theDataDirectoryDecidesWhetherAPodIsAMember(@TempDir Path directory) throws Exception {
        Sinkron founder = member();
        NodeId n2 = NodeId.of("n2");
        Sinkron joined = kept(Sinkron.builder()
                .node(n2.value())
                .join("n1=h:1,n2=h:2")
                .transport(network.transport(n2))
                .dataDirectory(directory)
                .start());
        founder.cluster().addLearner("n2", "h:2");
        joined.awaitReady(PATIENCE);
        assertTrue(podOn(directory, "busy").isClient(), "the directory is in use");
        joined.close();
        assertTrue(podOn(directory, "other").isClient(), "the directory is another node's");
        assertEquals(Optional.of("h:2"), ClusterRecovery.memberAddress(directory, "sinkron", n2));

        Sinkron again = podOn(directory, "n2");
        assertFalse(again.isClient());
        founder.cluster().remove("n2");
        await(() -> !again.cluster().status().group().contains(n2));
        again.close();
        assertTrue(podOn(directory, "n2").isClient(), "the node was removed");
    }

    @Test
    void aPodThatIsNoMemberIsAClientWithAnIdOfItsOwn() throws Exception {
        Sinkron member = member();
        String name = "x".repeat(60) + "-7";
        Sinkron pod = pod(name, network.transport(NodeId.of(name)));
        pod.awaitReady(PATIENCE);
        assertTrue(pod.isClient() && !member.isClient());
        assertTrue(
                pod.cluster().self().value().matches("x{45}-7[.][0-9a-f]{16}"),
                pod.cluster().self()::value);
        assertEquals(member.cluster().members(), pod.cluster().members());
        assertEquals(N1, pod.internals().ring().owner("q"));
        assertEquals(member.cluster().status().level(), pod.cluster().upgrade());
        assertEquals(77, pod.cluster().set("maxLocks", 77).get(Setting.MAX_LOCKS));
        assertTrue(assertThrows(BadRequestException.class, pod.cluster()::openBackup)
                .getMessage()
                .contains("at a member"));
        await(() -> member.metrics().clients().connected() == 1);
    }

    @Test
    void aDeadlockBetweenAMemberAndAClientIsRefusedAndCounted() throws Exception {
        Sinkron member = member();
        Sinkron client = client("shop");
        try (LockHandle a = member.locks().lock(LockRequest.exclusive("a").owner("m"));
                LockHandle b = client.locks().lock("b", PATIENCE)) {
            var _ = member.locks()
                    .lockAsync(LockRequest.exclusive("b").owner("m").maxWait(PATIENCE));
            await(() -> !client.locks().administration().status("b").waiters().isEmpty());
            DeadlockException refused =
                    assertThrows(DeadlockException.class, () -> client.locks().lock("a", PATIENCE));
            assertTrue(refused.getMessage().contains("shop."), refused::getMessage);
            assertTrue(a.fencingToken() < b.fencingToken());
        }
        assertEquals(Map.of("deadlock", 1L), client.metrics().refusals());
        assertEquals(1, client.metrics().lockWaits().count());
    }

    @Test
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    void closeFreesTheLocksAndLikeHaltLeavesNoThread() throws Exception {
        Sinkron member = member();
        Sinkron closed = client("gone-closed");
        Sinkron halted = client("gone-halted");
        for (Sinkron client : List.of(closed, halted)) {
            client.cluster().subscribe(event -> {});
            client.queue("q", Codec.utf8()).subscribe(message -> {});
            client.locks().lock(client == closed ? "closed" : "halted", PATIENCE);
        }
        assertTrue(closed.leave(PATIENCE).isClean());
        halted.halt();
        assertEquals(List.of(), member.locks().administration().status("closed").holders());
        assertEquals(
                1, member.locks().administration().status("halted").holders().size());
        assertFalse(assertThrows(
                        UnavailableException.class,
                        () -> closed.queue("q", Codec.utf8()).send("m"))
                .isRetryable());
        await(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().contains("gone-")));
        await(() -> member.metrics().clients().equals(new Metrics.Clients(0, 0, 0, 0)));
    }

    @Test
    void missingAndBadOptionsAreNamed() {
        assertTrue(assertThrows(IllegalArgumentException.class, Sinkron.client().servers("n1")::start)
                .getMessage()
                .contains("transport"));
        assertTrue(
                assertThrows(IllegalArgumentException.class, Sinkron.client().transport(network.transport(N1))::start)
                        .getMessage()
                        .contains("servers"));
        assertTrue(assertThrows(
                        IllegalArgumentException.class, () -> Sinkron.client().servers("a:1,,b:1"))
                .getMessage()
                .contains("servers"));
        assertTrue(assertThrows(
                        IllegalArgumentException.class,
                        Sinkron.builder().node("n1").volatileLog().clientIfNotMember()::start)
                .getMessage()
                .contains("members"));
    }

    @Test
    void neighbouringReleasesSettleOnAVersionAndOthersSayWhyTheyDoNot() throws Exception {
        Release member = new Release(network.transport(N1), new VersionRange(1, 2));
        pod("n1", member).awaitReady(PATIENCE);
        pod("older", new Release(network.transport(NodeId.of("older")), new VersionRange(1, 1)))
                .awaitReady(PATIENCE);
        assertEquals(Set.of(1), member.used);

        Release newer = new Release(network.transport(NodeId.of("newer")), new VersionRange(2, 3));
        pod("newer", newer).awaitReady(PATIENCE);
        assertEquals(Set.of(2), newer.used);

        Sinkron far = pod("far", new Release(network.transport(NodeId.of("far")), new VersionRange(3, 4)));
        await(() -> far.cluster().reasonsNotReady().toString().contains("3 to 4"));
    }

    @Test
    void aClientDoesNotUseAMemberOfVersionFive() throws Exception {
        VersionRange old = new VersionRange(ClientVersion.V5, ClientVersion.V5);
        pod("n1", new Release(network.transport(N1), old)).awaitReady(PATIENCE);
        Sinkron client = pod("present", network.transport(NodeId.of("present")));
        await(() -> client.cluster().reasonsNotReady().toString().contains("this client knows 6 to"));
    }

    /** The transport of a release whose clients' messages have other versions, all with today's encoding. */
    private static final class Release implements Transport, MessageCodec {
        final Set<Integer> used = ConcurrentHashMap.newKeySet();

        private final Transport transport;
        private final VersionRange versions;
        private final ClientWire wire = new ClientWire();

        Release(Transport transport, VersionRange versions) {
            this.transport = transport;
            this.versions = versions;
        }

        @Override
        public VersionRange versions() {
            return versions;
        }

        @Override
        public byte[] encode(Message message, int version) {
            used.add(version);
            return wire.encode(message, ClientWire.VERSIONS.max());
        }

        @Override
        public Message decode(ByteBuffer bytes, int version) throws MalformedMessageException {
            used.add(version);
            return wire.decode(bytes, ClientWire.VERSIONS.max());
        }

        @Override
        public void serveClients(Connection.Context context) {
            transport.serveClients(new Connection.Context(context.cluster(), this, context.listener()));
        }

        @Override
        public void startClient(Connection.Context context) throws IOException {
            transport.startClient(new Connection.Context(context.cluster(), this, context.listener()));
        }

        @Override
        public Connection connect(String address) {
            return transport.connect(address);
        }

        @Override
        public void start(Context context) throws IOException {
            transport.start(context);
        }

        @Override
        public void send(NodeId to, Message message) {
            transport.send(to, message);
        }

        @Override
        public void flush() {
            transport.flush();
        }

        @Override
        public void close() {
            transport.close();
        }

        @Override
        public void renumbered(long incarnation) {
            transport.renumbered(incarnation);
        }

        @Override
        public void belongsTo(long clusterId) {
            transport.belongsTo(clusterId);
        }

        @Override
        public void peers(Map<NodeId, String> addresses) {
            transport.peers(addresses);
        }

        @Override
        public void configure(NodeId self, Map<NodeId, String> members) {
            transport.configure(self, members);
        }

        @Override
        public void featureLevelIs(int level) {
            transport.featureLevelIs(level);
        }
    }
}
