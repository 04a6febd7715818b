package io.sinkron.transport.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

/** Pins the refusals that clients of other releases recognize by their text. */
class HandshakeTextsTest {
    @Test
    void refusalsThatClientsCompareStayTheSame() {
        assertEquals("this is not a handshake of Sinkron", Hello.FOREIGN);
        assertEquals("this node belongs to another cluster than ", ClientHello.OTHER_CLUSTER);
    }
}
