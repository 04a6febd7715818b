package io.sinkron.transport.netty;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;

/** A slow link on loopback: towards its target it passes only as many bytes as a test has allowed. */
final class MeteredProxy implements AutoCloseable {
    private final ServerSocket door;
    private final Semaphore allowed = new Semaphore(0);
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new CopyOnWriteArrayList<>();

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    MeteredProxy(InetSocketAddress target) throws IOException {
        door = new ServerSocket(0, 8, target.getAddress());
        start(() -> {
            while (true) {
                Socket near = door.accept();
                Socket far = new Socket(target.getAddress(), target.getPort());
                sockets.addAll(List.of(near, far));
                start(() -> carry(near, far, allowed));
                start(() -> carry(far, near, new Semaphore(Integer.MAX_VALUE)));
            }
        });
    }

    InetSocketAddress address() {
        return (InetSocketAddress) door.getLocalSocketAddress();
    }

    void allow(int bytes) {
        allowed.release(bytes);
    }

    private static void carry(Socket from, Socket to, Semaphore meter) throws IOException, InterruptedException {
        byte[] buffer = new byte[1_024];
        try (to) {
            for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                meter.acquire(count);
                to.getOutputStream().write(buffer, 0, count);
            }
        }
    }

    private void start(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException | InterruptedException closed) {
                // One end or the proxy has closed.
            }
        });
        thread.setDaemon(true);
        threads.add(thread);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        door.close();
        threads.forEach(Thread::interrupt);
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
