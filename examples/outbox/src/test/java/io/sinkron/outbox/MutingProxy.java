package io.sinkron.outbox;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A TCP proxy on loopback. The first connection that carries a certain text stays open but passes nothing more, as if a
 * firewall had forgotten it. All other connections work.
 */
final class MutingProxy implements AutoCloseable {
    private final ServerSocket server = new ServerSocket(0, 8, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicBoolean hasMuted = new AtomicBoolean();
    private final String text;

    private interface Work {
        void run() throws IOException;
    }

    MutingProxy(int targetPort, String text) throws IOException {
        this.text = text;
        start(() -> {
            while (true) {
                Socket near = server.accept();
                Socket far = new Socket(server.getInetAddress(), targetPort);
                sockets.addAll(List.of(near, far));
                start(() -> carry(near, far));
                start(() -> carry(far, near));
            }
        });
    }

    int port() {
        return server.getLocalPort();
    }

    boolean hasMuted() {
        return hasMuted.get();
    }

    private void carry(Socket from, Socket to) throws IOException {
        byte[] buffer = new byte[8_192];
        for (int size; (size = from.getInputStream().read(buffer)) > 0; ) {
            if (new String(buffer, 0, size, StandardCharsets.ISO_8859_1).contains(text) && !hasMuted.getAndSet(true)) {
                return;
            }
            to.getOutputStream().write(buffer, 0, size);
        }
        to.close();
    }

    private static void start(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
                // One end or the proxy has closed.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
