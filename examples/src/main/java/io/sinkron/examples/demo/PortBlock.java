package io.sinkron.examples.demo;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Reserves consecutive ports for the demo's nodes, which must know each other's addresses before they start, and keep
 * them across a restart. The ports are below the ephemeral range, because the operating system could assign a released
 * ephemeral port to any other socket. The block's first port stays bound, which keeps other demos out of the block.
 */
@NullMarked
final class PortBlock implements AutoCloseable {
    private static final int FIRST = 17_400;
    private static final int END = 18_400;
    private static final int SIZE = 8;

    private final ServerSocket guard;

    private PortBlock(ServerSocket guard) {
        this.guard = guard;
    }

    /**
     * Reserves the first block whose ports are all free, skipping blocks with a port for which {@code isNeeded} is
     * true.
     */
    static PortBlock reserve(InetAddress host, IntPredicate isNeeded) throws IOException {
        for (int first = FIRST; first < END; first += SIZE) {
            if (IntStream.range(first, first + SIZE).anyMatch(isNeeded)) {
                continue;
            }
            ServerSocket guard = null;
            try {
                guard = new ServerSocket(first, 1, host);
                for (int port = first + 1; port < first + SIZE; port++) {
                    new ServerSocket(port, 1, host).close();
                }
                return new PortBlock(guard);
            } catch (IOException inUse) {
                if (guard != null) {
                    guard.close();
                }
            }
        }
        throw new BindException("the demo needs " + SIZE + " consecutive free ports between " + FIRST + " and " + END
                + " for its nodes, and found none; stop other programs that use this range");
    }

    /** Returns one of the block's free ports, by an index from 0 to 6. */
    int port(int index) {
        return guard.getLocalPort() + 1 + index;
    }

    @Override
    public void close() {
        try {
            guard.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
