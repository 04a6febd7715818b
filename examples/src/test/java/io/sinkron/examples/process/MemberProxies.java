package io.sinkron.examples.process;

import io.sinkron.Bytes;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A proxy on loopback in front of each member. Together they can delay one member's bytes, and drop those of one link. */
final class MemberProxies implements ServerProcesses.Hosts, AutoCloseable {
    /** The bytes of a handshake before the cluster's name: checksum, kind, magic and four versions. */
    private static final int HELLO_PREFIX = 4 + 1 + 8 + 4;

    private final Map<Integer, ServerSocket> doors = new HashMap<>();
    private final List<Closeable> sockets = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private volatile Map<String, Duration> delays = Map.of();
    private volatile Set<String> broken = Set.of();

    private record Chunk(long dueNanos, Bytes bytes) {}

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    void slow(int index, Duration eachWay) {
        delays = Map.of(ServerProcesses.id(index), eachWay);
    }

    void cut(int one, int other) {
        broken = Set.of(ServerProcesses.id(one), ServerProcesses.id(other));
    }

    void heal() {
        delays = Map.of();
        broken = Set.of();
    }

    @Override
    public String address(int index) {
        return "127.0.0.1";
    }

    @Override
    public List<String> command(int index) {
        return List.of();
    }

    @Override
    public int publicPort(int index, int port) throws IOException {
        if (!doors.containsKey(index)) {
            ServerSocket door = new ServerSocket(0, 50, InetAddress.getByName(address(index)));
            doors.put(index, door);
            start(door, () -> {
                while (true) {
                    Socket near = door.accept();
                    start(near, () -> serve(near, index, port));
                }
            });
        }
        return doors.get(index).getLocalPort();
    }

    private void serve(Socket near, int index, int port) throws IOException {
        DataInputStream in = new DataInputStream(near.getInputStream());
        byte[] hello = in.readNBytes(in.readInt());
        int name = HELLO_PREFIX + 1 + hello[HELLO_PREFIX] + Long.BYTES;
        Set<String> ends =
                Set.of(new String(hello, name + 1, hello[name], StandardCharsets.UTF_8), ServerProcesses.id(index));
        Socket far = new Socket(address(index), port);
        start(far, () -> carry(far, near, ends));
        far.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES + hello.length)
                        .putInt(hello.length)
                        .put(hello)
                        .array());
        carry(near, far, ends);
    }

    /** Delays bytes without limiting their rate. A broken link holds them back, as TCP does behind a firewall. */
    private void carry(Socket from, Socket to, Set<String> ends) throws IOException {
        BlockingQueue<Chunk> underWay = new LinkedBlockingQueue<>();
        to.setTcpNoDelay(true);
        start(to, () -> {
            for (Chunk chunk = underWay.take(); !chunk.bytes.isEmpty(); chunk = underWay.take()) {
                TimeUnit.NANOSECONDS.sleep(chunk.dueNanos - System.nanoTime());
                while (broken.equals(ends)) {
                    Thread.sleep(50);
                }
                to.getOutputStream().write(chunk.bytes.array());
            }
        });
        byte[] buffer = new byte[1 << 16];
        try {
            for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                long delay = ends.stream()
                        .mapToLong(
                                end -> delays.getOrDefault(end, Duration.ZERO).toNanos())
                        .sum();
                underWay.add(new Chunk(System.nanoTime() + delay, Bytes.wrap(Arrays.copyOf(buffer, count))));
            }
        } finally {
            underWay.add(new Chunk(0, Bytes.EMPTY));
        }
    }

    /** Runs work on a thread of its own, and then closes its socket. */
    private void start(Closeable socket, Work work) {
        sockets.add(socket);
        threads.execute(() -> {
            try (socket) {
                work.run();
            } catch (IOException | InterruptedException closed) {
                // One end or the proxy has closed.
            }
        });
    }

    @Override
    public void close() throws IOException {
        for (Closeable socket : sockets) {
            socket.close();
        }
        threads.shutdownNow();
    }
}
