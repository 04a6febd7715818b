package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.sinkron.Effort;
import io.sinkron.spi.Connection;
import io.sinkron.spi.contract.Note;
import io.sinkron.transport.netty.Client.Pair;
import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients that are slow, flood, or send nonsense. After each test, a healthy client is still served. */
@Timeout(120)
class BadClientTest {
    private static final int FRAME_BYTES = 64 << 10;
    private static final int BOUND_BYTES = 4 * FRAME_BYTES;

    private Node member;
    private InetSocketAddress address;
    private Client client;
    private Pair healthy;

    @BeforeEach
    void start() throws Exception {
        member = Node.start("n1", Client.patient().withBounds(FRAME_BYTES, OutboundBytes.each(BOUND_BYTES)));
        address = member.transport.localAddress();
        client = new Client();
        healthy = client.connect(member);
    }

    @AfterEach
    void theHealthyClientIsUnharmed() throws Exception {
        try (Node serving = member;
                Client served = client) {
            Node.await("the others are gone", () -> serving.clients.open.get() == 1);
            served.assertTalks(serving, healthy, 60_000);
            assertEquals(List.of(), serving.clients.faults);
            assertEquals(0, serving.transport.stats().received(), "nothing was taken for a member's message");
        }
    }

    @Test
    @Tag("slow")
    void aClientThatDoesNotReadIsDropped() throws Exception {
        try (RawPeer deaf = RawPeer.client(address)) {
            Connection connection = member.clients.nextOpened();
            Note note = Note.of(1, 60_000);
            while (!member.clients.isClosed(connection)) {
                Client.send(connection, note);
                client.assertTalks(member, healthy, 10);
            }
            String reason = member.clients.reason(connection);
            assertTrue(reason.contains("too slow") && reason.endsWith("the limit is " + BOUND_BYTES), reason);
            assertTrue(deaf.isClosed());
        }
    }

    @Test
    void aClientThatReadsGetsManyTimesTheBound() throws Exception {
        for (int round = 0; round < 30; round++) {
            for (int i = 0; i < 1_000; i++) {
                healthy.atMember().send(Note.of(i, 0));
            }
            healthy.atMember().flush();
            for (int i = 0; i < 1_000; i++) {
                assertEquals(i, client.ends.nextNote(healthy.atClient()).number());
            }
            client.assertTalks(member, healthy, 60_000);
        }
    }

    @Test
    void incompleteFramesOfAllClientsAreBoundedTogether() throws Exception {
        List<RawPeer> stalled = new ArrayList<>();
        byte[] most = Arrays.copyOf(RawPeer.message(Note.of(1, 65_000)), 60_000);
        try {
            for (int i = 0; i < 30; i++) {
                stalled.add(RawPeer.client(address));
                stalled.get(i).send(most);
            }
            client.assertTalks(member, healthy, 10);
            Node.await("the excess is dropped", () -> member.clients.open.get() - 1 <= 2 * BOUND_BYTES / most.length);
        } finally {
            for (RawPeer peer : stalled) {
                peer.close();
            }
        }
    }

    @Test
    void aPausedConnectionIsNotReadAndLosesNothing() throws Exception {
        Pair flooding = client.connect(member);
        flooding.atMember().reading(false);
        client.assertTalks(member, healthy, 10); // passes the same loop, after the pause
        for (int i = 0; i < 2_000; i++) {
            Client.send(flooding.atClient(), Note.of(i, 5_000));
        }
        client.assertTalks(member, healthy, 10);
        assertEquals(0, member.clients.notes(flooding.atMember()));
        flooding.atMember().reading(true);
        for (int i = 0; i < 2_000; i++) {
            assertEquals(i, member.clients.nextNote(flooding.atMember()).number());
        }
        flooding.atClient().close("done");
    }

    @Test
    void afterTheHandshakeOnlyValidMessagesPass() throws Exception {
        byte[] damaged = RawPeer.message(Note.of(1, 10));
        damaged[damaged.length - 1] ^= 1;
        List<byte[]> inputs = List.of(
                RawPeer.length(-1),
                RawPeer.length(0),
                RawPeer.length(FRAME_BYTES + 1),
                damaged,
                RawPeer.frame(Frame.MESSAGE, new byte[0]),
                RawPeer.frame(Frame.MESSAGE, new byte[3]),
                RawPeer.frame(Frame.MESSAGE, new byte[] {1, 0, 0, 0, 0, 0, 0, 0, 0}),
                RawPeer.frame(Frame.PING, new byte[0]),
                RawPeer.frame(Frame.PIECE, new byte[0]),
                RawPeer.frame(Frame.PIECE, new byte[] {9, 0}),
                RawPeer.frame(Frame.ACKNOWLEDGEMENT, new byte[3]),
                RawPeer.frame(Frame.ACKNOWLEDGEMENT, new byte[17]),
                RawPeer.frame(Frame.HELLO, RawPeer.hello("cluster", "n2", 1, "n1")));
        for (byte[] input : inputs) {
            try (RawPeer peer = RawPeer.client(address)) {
                Connection connection = member.clients.nextOpened();
                peer.send(input);
                assertTrue(peer.isClosed());
                member.clients.reason(connection);
                assertEquals(0, member.clients.notes(connection));
            }
        }
        assertEquals(inputs.size(), member.transport.stats().badInput());
    }

    @Test
    void aHandshakeMayComeByteByByteAndFromALaterRelease() throws Exception {
        byte[] later = RawPeer.clientHello(RawPeer.FRAMING + 1, "");
        try (RawPeer peer = new RawPeer(address)) {
            peer.sendByteByByte(RawPeer.frame(Frame.HELLO, Arrays.copyOf(later, later.length + 20)));
            assertEquals(Frame.WELCOME, peer.receive()[0]);
        }
    }

    @Test
    void aSilentConnectionRunsOutOfTime() throws Exception {
        try (Node hasty = Node.start("n2", Node.options().withHandshake(100, 64));
                RawPeer silent = new RawPeer(hasty.transport.localAddress());
                RawPeer halting = new RawPeer(hasty.transport.localAddress())) {
            halting.send(RawPeer.length(100));
            assertTrue(silent.isClosed() && halting.isClosed());
        }
    }

    @Test
    void theBytesOfAHandshakeAreBounded() {
        EmbeddedChannel channel = new EmbeddedChannel(new ByteLimit());
        assertTrue(channel.writeInbound(Unpooled.wrappedBuffer(new byte[ByteLimit.MAX_BYTES])));
        assertThrows(BadFrameException.class, () -> channel.writeInbound(Unpooled.wrappedBuffer(new byte[1])));
        channel.finishAndReleaseAll();
    }

    @Test
    void fuzzedClients() throws Exception {
        for (long seed = Effort.firstSeed(); seed < Effort.firstSeed() + Effort.scale(300); seed++) {
            try (RawPeer peer = new RawPeer(address)) {
                peer.sendLast(fuzzed(new Random(seed), Frame.HELLO, ""));
                assertTrue(peer.isClosed(), "seed " + seed);
            }
        }
        // A busy member may see the end of each stream before its handshake, so these clients wait for their welcome.
        for (long seed = Effort.firstSeed(); seed < Effort.firstSeed() + Effort.scale(30); seed++) {
            try (RawPeer peer = new RawPeer(address)) {
                peer.send(RawPeer.frame(Frame.HELLO, RawPeer.clientHello(RawPeer.FRAMING, "")));
                assertEquals(Frame.WELCOME, peer.receive()[0]);
                peer.sendLast(fuzzed(new Random(seed), Frame.MESSAGE, ""));
                assertTrue(peer.isClosed(), "seed " + seed);
            }
        }
        assertTrue(member.clients.opened.size() > 1, "some got past the handshake");
        assertTrue(member.transport.stats().refused() > 0
                && member.transport.stats().badInput() > 0);
    }

    @Test
    void fuzzedMembers() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 8, address.getAddress())) {
            for (long seed = Effort.firstSeed(); seed < Effort.firstSeed() + Effort.scale(200); seed++) {
                Connection connection = client.transport.connect("127.0.0.1:" + server.getLocalPort());
                try (Socket socket = server.accept()) {
                    socket.getInputStream().readNBytes(RawPeer.frame(1, RawPeer.clientHello(5, "")).length);
                    socket.getOutputStream().write(fuzzed(new Random(seed), Frame.WELCOME, "n2"));
                }
                String reason = client.ends.reason(connection);
                assertTrue(!reason.isBlank() && reason.chars().noneMatch(Character::isISOControl), "seed " + seed);
            }
        }
        assertTrue(client.ends.opened.size() > 1, "some got past the handshake");
    }

    /** Returns a handshake and messages, some of them damaged inside a valid frame and some with their frame. */
    private static byte[] fuzzed(Random random, int firstKind, String name) {
        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        for (int i = 0; i < 5; i++) {
            byte[] body = i == 0 ? RawPeer.clientHello(RawPeer.FRAMING, name) : new byte[9 + random.nextInt(20)];
            int kind = random.nextInt(10) == 0 ? random.nextInt(9) : i == 0 ? firstKind : Frame.MESSAGE;
            stream.writeBytes(damaged(random, RawPeer.frame(kind, damaged(random, body))));
        }
        return stream.toByteArray();
    }

    private static byte[] damaged(Random random, byte[] bytes) {
        byte[] copy = bytes.clone();
        switch (random.nextInt(12)) {
            case 0 -> copy[random.nextInt(copy.length)] ^= (byte) (1 << random.nextInt(8));
            case 1 -> Arrays.fill(copy, random.nextInt(copy.length), copy.length, (byte) random.nextInt());
            case 2 -> copy = Arrays.copyOf(copy, random.nextInt(2 * copy.length));
            default -> {}
        }
        return copy;
    }
}
