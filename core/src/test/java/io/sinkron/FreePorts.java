package io.sinkron;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * Finds ports for servers that start later. A port from {@code new ServerSocket(0)} isn't safe for that: once it is
 * closed, the system may give it to any other socket. These ports are below the system's ephemeral range. Each JVM
 * reserves a block of them by keeping the block's first port open. Thread-safe.
 */
public final class FreePorts {
    private static final int FIRST = 20_000;
    private static final int END = 32_000;
    private static final int BLOCK = 1_000;

    private static ServerSocket reservation;
    private static int taken;

    private FreePorts() {}

    /** Returns a port that is free on loopback, and that other tests don't get. */
    public static synchronized int next() throws IOException {
        for (int first = FIRST; reservation == null && first < END; first += BLOCK) {
            reservation = bound(first);
        }
        for (int i = 1; reservation != null && i < BLOCK; i++) {
            int port = reservation.getLocalPort() + 1 + taken++ % (BLOCK - 1);
            ServerSocket probe = bound(port);
            if (probe != null) {
                probe.close();
                return port;
            }
        }
        throw new BindException("no free port from " + FIRST + " to " + END);
    }

    /** Returns null if the port is in use. */
    private static ServerSocket bound(int port) throws IOException {
        ServerSocket socket = new ServerSocket();
        try {
            socket.setReuseAddress(false);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            return socket;
        } catch (BindException inUse) {
            socket.close();
            return null;
        }
    }
}
