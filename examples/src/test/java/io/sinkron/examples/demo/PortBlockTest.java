package io.sinkron.examples.demo;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class PortBlockTest {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();

    @Test
    void unboundPortsGoNeitherToAnotherDemoNorToAnEphemeralSocket() throws IOException {
        try (PortBlock one = PortBlock.reserve(HOST, port -> false);
                PortBlock other = PortBlock.reserve(HOST, port -> false)) {
            assertTrue(Math.abs(one.port(0) - other.port(0)) > 6);
            assertTrue(other.port(6) < 32_768);
        }
    }

    @Test
    void aBlockWithAPortThatIsUsedOrNeededIsSkipped() throws IOException {
        ServerSocket used;
        try (PortBlock first = PortBlock.reserve(HOST, port -> false)) {
            used = new ServerSocket(first.port(2), 1, HOST);
        }
        int taken = used.getLocalPort();
        try (used;
                PortBlock next = PortBlock.reserve(HOST, port -> false)) {
            assertNotEquals(taken, next.port(2));
        }
        try (PortBlock next = PortBlock.reserve(HOST, port -> port == taken)) {
            assertNotEquals(taken, next.port(2));
        }
    }
}
