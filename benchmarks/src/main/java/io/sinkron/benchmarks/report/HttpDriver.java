package io.sinkron.benchmarks.report;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Sends HTTP requests, and handles all responses on one thread, like the gRPC driver for etcd. A thread for each
 * caller would take processor time from the servers. Thread-safe.
 */
@NullMarked
final class HttpDriver implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("(?i)\r\ncontent-length: *(\\d+)");
    private static final int MAX_RESPONSE_BYTES = 40_000;

    private final Selector selector = Selector.open();
    private final Map<Integer, Deque<Connection>> idle = new ConcurrentHashMap<>();

    HttpDriver() throws IOException {
        new Thread(this::receive, "http-driver").start();
    }

    /** Sends JSON to a loopback port, and returns the body of a successful response. */
    CompletableFuture<String> send(int port, String method, String path, String json) {
        Deque<Connection> pool = idle.computeIfAbsent(port, first -> new ConcurrentLinkedDeque<>());
        try {
            Connection reused = pool.poll();
            return (reused != null ? reused : new Connection(port, pool))
                    .send(method + " " + path + " HTTP/1.1\r\nHost: 127.0.0.1:" + port
                            + "\r\nContent-Type: application/json" + "\r\nContent-Length: " + json.length() + "\r\n\r\n"
                            + json);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private void receive() {
        try {
            while (selector.isOpen()) {
                selector.select(key -> ((Connection) key.attachment()).read());
            }
        } catch (ClosedSelectorException closed) {
            // The driver was closed.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        for (SelectionKey key : selector.keys()) {
            key.channel().close();
        }
        selector.close();
    }

    private final class Connection {
        private final SocketChannel channel;
        private final Deque<Connection> pool;
        private final ByteBuffer received = ByteBuffer.allocate(MAX_RESPONSE_BYTES);
        private volatile CompletableFuture<String> response = new CompletableFuture<>();

        Connection(int port, Deque<Connection> pool) throws IOException {
            this.pool = pool;
            channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
            channel.register(selector, SelectionKey.OP_READ, this);
            selector.wakeup();
        }

        CompletableFuture<String> send(String request) throws IOException {
            CompletableFuture<String> own = new CompletableFuture<>();
            response = own;
            ByteBuffer bytes = ByteBuffer.wrap(request.getBytes(StandardCharsets.ISO_8859_1));
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            return own;
        }

        void read() {
            try {
                if (!received.hasRemaining() || channel.read(received) < 0) {
                    throw new IOException("the connection was closed, or the response is too long");
                }
                completeIfWhole(new String(received.array(), 0, received.position(), StandardCharsets.ISO_8859_1));
            } catch (IOException failure) {
                pool.remove(this);
                try {
                    channel.close();
                } catch (IOException e) {
                    failure.addSuppressed(e);
                }
                response.completeExceptionally(failure);
            }
        }

        private void completeIfWhole(String text) throws IOException {
            int head = text.indexOf("\r\n\r\n");
            Matcher length = LENGTH.matcher(text);
            if (head < 0 || text.length() < head + 4 + (length.find() ? Integer.parseInt(length.group(1)) : 0)) {
                return;
            }
            if (!text.startsWith("HTTP/1.1 2")) {
                throw new IOException(text);
            }
            CompletableFuture<String> own = response;
            received.clear();
            pool.push(this);
            own.complete(text.substring(head + 4));
        }
    }
}
