package io.sinkron.benchmarks.report;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;

/**
 * TCP proxies on loopback whose connections share one bandwidth, packet by packet. They give a system a capacity that
 * doesn't depend on the processors, which it shares with the load generator. Thread-safe.
 */
@NullMarked
final class SlowNetwork implements Closeable {
    static final int MEGABITS = 2;

    private static final int PACKET_BYTES = 1_460;
    private static final long BYTE_NANOS = 8_000 / MEGABITS;

    /** How much unused time is made up for, so that a thread that wakes late costs no bandwidth. */
    private static final long BURST_NANOS = 10_000_000;

    private final Map<Integer, ServerSocket> proxies = new ConcurrentHashMap<>();
    private long busyUntilNanos = System.nanoTime();

    /** Returns the port of the proxy for a server's port. */
    int portOf(int target) {
        return proxies.computeIfAbsent(target, this::listen).getLocalPort();
    }

    private ServerSocket listen(int target) {
        try {
            ServerSocket proxy = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
            start(() -> {
                while (!proxy.isClosed()) {
                    accept(proxy, target);
                }
            });
            return proxy;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept(ServerSocket proxy, int target) {
        try {
            Socket caller = proxy.accept();
            try {
                Socket server = new Socket(InetAddress.getLoopbackAddress(), target);
                start(() -> copy(caller, server));
                start(() -> copy(server, caller));
            } catch (IOException notListening) {
                caller.close();
            }
        } catch (IOException closed) {
            // The caller's loop ends.
        }
    }

    private void copy(Socket from, Socket to) {
        byte[] packet = new byte[PACKET_BYTES];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            InputStream in = from.getInputStream();
            for (int bytes = in.read(packet); bytes >= 0; bytes = in.read(packet)) {
                long arrival = reserve(bytes);
                while (arrival - System.nanoTime() > 0) {
                    LockSupport.parkNanos(arrival - System.nanoTime());
                }
                to.getOutputStream().write(packet, 0, bytes);
            }
        } catch (IOException broken) {
            // Both ends see their connection close.
        }
    }

    private synchronized long reserve(int bytes) {
        long earliest = System.nanoTime() - BURST_NANOS;
        busyUntilNanos = (busyUntilNanos - earliest > 0 ? busyUntilNanos : earliest) + bytes * BYTE_NANOS;
        return busyUntilNanos;
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "slow-network");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        for (ServerSocket proxy : proxies.values()) {
            proxy.close();
        }
    }
}
