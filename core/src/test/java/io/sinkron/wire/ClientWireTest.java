package io.sinkron.wire;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.ClientVersion;
import io.sinkron.common.FeatureLevel;
import io.sinkron.formats.ClientSamples;
import io.sinkron.formats.Fuzzer;
import io.sinkron.formats.Golden;
import io.sinkron.formats.LoanSamples;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.LoanMessage;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.Message;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The messages between clients and members: their frozen encodings, and bytes that are nearly one. */
class ClientWireTest {
    private static final int VERSION = ClientWire.VERSIONS.max();

    private final ClientWire wire = new ClientWire();

    @Test
    void everyMessageHasItsFrozenEncoding() throws Exception {
        Golden golden = new Golden("client-messages");
        for (List<Message> side : List.of(
                ClientSamples.ofClient(NodeId.of("c")),
                ClientSamples.ofMember(),
                LoanSamples.ofClient(),
                LoanSamples.ofMember())) {
            for (Message message : side) {
                byte[] bytes = wire.encode(message, VERSION);
                golden.add(message.getClass().getSimpleName(), bytes);
                assertEquals(message, wire.decode(ByteBuffer.wrap(bytes), VERSION));
            }
        }
        golden.check((name, bytes, level) -> {
            int version = VERSION - (FeatureLevel.HIGHEST - level);
            assertArrayEquals(bytes, wire.encode(wire.decode(ByteBuffer.wrap(bytes), version), version));
        });
    }

    @Test
    void aClientOfVersionFiveCannotSendALaterChange() {
        for (Change change : List.of(new Change.RemoveAndClaim(9), new Change.Replace(Bytes.utf8("v"), 9, true))) {
            ByteBuffer newer = ByteBuffer.wrap(wire.encode(new LoanMessage.Decided(1, 2, change), ClientVersion.V6));
            assertThrows(MalformedMessageException.class, () -> wire.decode(newer, ClientVersion.V5));
        }
    }

    @Test
    void theClaimOfAWriterNeedsVersionSeven() {
        Message message = new LoanMessage.Decided(1, 2, new Change.ForWriter(new Change.RemoveAndClaim(9), 3, true));
        ByteBuffer bytes = ByteBuffer.wrap(wire.encode(message, ClientVersion.V7));
        assertThrows(MalformedMessageException.class, () -> wire.decode(bytes, ClientVersion.V6));
    }

    @Test
    void otherBytesAreRefusedOrAreAMessage() throws Exception {
        new Fuzzer("clients' messages", new Golden("client-messages").samples())
                .refusing(MalformedMessageException.class)
                .run(input -> {
                    Message message = wire.decode(ByteBuffer.wrap(input), VERSION);
                    assertEquals(message, wire.decode(ByteBuffer.wrap(wire.encode(message, VERSION)), VERSION));
                    return message.getClass();
                });
    }

    @Test
    void aClientSkipsTheSettingsOfALaterRelease() throws Exception {
        Message status = ClientSamples.ofMember().stream()
                .filter(ClientMessage.Status.class::isInstance)
                .findFirst()
                .orElseThrow();
        String known = new String(wire.encode(status, VERSION), StandardCharsets.ISO_8859_1);
        String later = known.replace("maxLocks", "maxLatch");
        assertNotEquals(known, later);
        assertEquals(status, wire.decode(ByteBuffer.wrap(later.getBytes(StandardCharsets.ISO_8859_1)), VERSION));
    }
}
