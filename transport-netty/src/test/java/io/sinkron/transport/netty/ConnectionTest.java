package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.LeftThreads;
import io.sinkron.spi.Connection;
import io.sinkron.spi.VersionRange;
import io.sinkron.spi.contract.Note;
import io.sinkron.transport.netty.Client.Pair;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** How a client's connection opens, carries messages and ends. */
class ConnectionTest {
    private static final String HOSTS_FILE = "jdk.net.hosts.file";

    private Node member;
    private Client client;

    @BeforeEach
    void start() throws Exception {
        member = Node.start("n1", Client.patient());
        client = new Client();
    }

    @AfterEach
    void stop() {
        System.clearProperty(HOSTS_FILE);
        client.close();
        member.close();
        assertEquals(List.of(), member.clients.faults);
    }

    @Test
    void messagesOfAllSizesArriveInOrderBesideThoseOfMembers() throws Exception {
        try (Node other = Node.start("n2", Client.patient())) {
            Node.join(member, other);
            Pair pair = client.connect(member);
            int[] sizes = {0, 100, 16_384, 3, 1_000_000, 40_000};
            for (int i = 0; i < 30; i++) {
                pair.atClient().send(Note.of(i, sizes[i % sizes.length]));
                Client.send(pair.atMember(), Note.of(i, sizes[i % sizes.length]));
            }
            pair.atClient().flush();
            for (int i = 0; i < 30; i++) {
                assertEquals(Note.of(i, sizes[i % sizes.length]), member.clients.nextNote(pair.atMember()));
                assertEquals(Note.of(i, sizes[i % sizes.length]), client.ends.nextNote(pair.atClient()));
            }
            Node.await("all are handled", () -> member.clients.unhandled.get() + client.ends.unhandled.get() == 0);
            other.send(member, Note.of(7, 7));
            assertEquals(Note.of(7, 7), member.next());
        }
    }

    @Test
    void closingSendsWhatWasQueuedAndTellsBothEndsOnce() throws Exception {
        Pair pair = client.connect(member);
        pair.atMember().send(Note.of(1, 10));
        pair.atMember().close("enough");
        pair.atMember().close("again");
        Client.send(pair.atMember(), Note.of(2, 10));
        assertEquals("enough", member.clients.reason(pair.atMember()));
        assertEquals("the other end closed the connection", client.ends.reason(pair.atClient()));
        assertEquals(Note.of(1, 10), client.ends.nextNote(pair.atClient()));
        assertEquals(0, client.ends.notes(pair.atClient()));
    }

    @Test
    void bothEndsSettleOnTheHighestCommonVersion() throws Exception {
        try (Client newer = new Client(Client.patient(), ends -> ends.context("cluster", new VersionRange(2, 3)))) {
            Pair pair = newer.connect(member);
            assertEquals(2, pair.atClient().version());
            assertEquals(2, pair.atMember().version());
        }
    }

    @Test
    void aRefusalSaysWhy() throws Exception {
        try (Client tooNew = new Client(Client.patient(), ends -> ends.context("cluster", new VersionRange(3, 4)));
                Client foreign = new Client(Client.patient(), ends -> ends.context("other", new VersionRange(1, 2)));
                Node withoutClients = Node.withoutClients("n2", Client.patient())) {
            tooNew.assertFails(member.address(), "messages of version 3 to 4 were offered, but only 1 to 2");
            foreign.assertFails(member.address(), "another cluster than 'other'");
            client.assertFails(withoutClients.address(), "serves no clients");
            assertEquals(2, member.transport.stats().refused());
            for (Client each : List.of(tooNew, foreign)) {
                Connection refused = each.transport.connect(member.address());
                each.ends.reason(refused);
                assertEquals(each.equals(foreign), refused.isOfAnotherCluster());
            }
            assertEquals(0, member.clients.opened.size());
        }
    }

    @Test
    void anAddressThatIsNoneOrSilentEndsTheConnection() throws Exception {
        client.assertFails("no port", "'no port' is not of the form host:port");
        try (ServerSocket silent =
                        new ServerSocket(0, 8, member.transport.localAddress().getAddress());
                Client hasty = new Client(Node.options().withHandshake(100, 64))) {
            String address = "127.0.0.1:" + silent.getLocalPort();
            hasty.assertFails(address, "100 ms");
            Connection givenUp = client.transport.connect(address);
            givenUp.close("no patience");
            assertEquals("no patience", client.ends.reason(givenUp));
        }
    }

    /** The JVM reads the property only at its start, so it keeps the old address as its cache would. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void aNameIsLookedUpAnewAndAllItsAddressesAreTried(@TempDir Path folder) throws Exception {
        int port = member.transport.localAddress().getPort();
        try (Node moved = Node.start("n2", on("127.0.0.2", port));
                Node withoutClients = Node.withoutClients("n3", on("127.0.0.3", port))) {
            assertEquals(port, withoutClients.transport.localAddress().getPort());
            client.transport.connect("localhost:" + port);
            member.clients.nextOpened();
            Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.3 localhost\n127.0.0.2 localhost\n");
            System.setProperty(HOSTS_FILE, hosts.toString());
            for (int i = 0; i < 10; i++) {
                client.transport.connect("localhost:" + port);
                moved.clients.nextOpened();
            }
        }
    }

    /** Each handshake may take a minute, so only attempts side by side get past the silent addresses in time. */
    @Test
    @EnabledOnOs(OS.LINUX)
    @Timeout(50)
    void theSilentAddressesOfANameHoldNoClientUp(@TempDir Path folder) throws Exception {
        int port = member.transport.localAddress().getPort();
        try (ServerSocket one = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.2"));
                ServerSocket two = new ServerSocket(port, 50, InetAddress.getByName("127.0.0.3"))) {
            assertEquals(one.getLocalPort(), two.getLocalPort());
            Path hosts = Files.writeString(
                    folder.resolve("hosts"), "127.0.0.2 localhost\n127.0.0.3 localhost\n127.0.0.1 localhost\n");
            System.setProperty(HOSTS_FILE, hosts.toString());
            for (int i = 0; i < 10; i++) {
                assertSame(client.transport.connect("localhost:" + port), client.ends.nextOpened());
            }
        }
    }

    @Test
    void anAddressThatWasSilentComesLastUntilItAnswers() {
        SilentAddresses silent = new SilentAddresses();
        InetSocketAddress dead = InetSocketAddress.createUnresolved("dead", 1);
        InetSocketAddress live = InetSocketAddress.createUnresolved("live", 1);
        silent.add(dead);
        assertEquals(List.of(live, dead), silent.inOrder(List.of(dead, live)));
        silent.remove(dead);
        assertEquals(List.of(dead, live), silent.inOrder(List.of(dead, live)));
    }

    private static NettyTransportOptions on(String host, int port) {
        return NettyTransportOptions.of(host, port, Map.of()).withHandshake(60_000, 64);
    }

    @Test
    void aMessageBeyondTheFrameLimitEndsTheConnection() throws Exception {
        try (Client small = new Client(Client.patient().withBounds(65_536, OutboundBytes.DEFAULT))) {
            Pair pair = small.connect(member);
            int largest = (int) small.transport.maxMessageBytes() - Long.BYTES;
            small.assertTalks(member, pair, largest);
            pair.atClient().send(Note.of(1, largest + 1));
            Client.send(pair.atClient(), Note.of(2, 1));
            assertEquals(
                    "a message has 65531 bytes, but at most 65530 are allowed", small.ends.reason(pair.atClient()));
            member.clients.reason(pair.atMember());
            assertEquals(0, member.clients.notes(pair.atMember()), "no message passes one that was lost");
        }
    }

    @Test
    void aClientListensNowhereAndLeavesNoThread() throws Exception {
        client.connect(member); // starts the threads that are not the next client's
        LeftThreads.assertNone(() -> {
            Ends ends = new Ends();
            try (NettyTransport transport = NettyTransport.create()) {
                assertThrows(IllegalStateException.class, () -> transport.connect(member.address()));
                transport.startClient(ends.context());
                assertThrows(IllegalStateException.class, transport::localAddress);
                Connection connection = transport.connect(
                        "localhost:" + member.transport.localAddress().getPort());
                Node.await("the attempt is over", () -> ends.open.get() == 1 || ends.isClosed(connection));
                assertTrue(transport.maxMessageBytes() > 1 << 20);
                return connection;
            }
        });
    }
}
