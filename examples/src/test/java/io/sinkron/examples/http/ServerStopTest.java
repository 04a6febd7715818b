package io.sinkron.examples.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.EventLoopGroup;
import io.sinkron.examples.server.ServerNode;
import io.sinkron.examples.testkit.EmbeddedCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The server closes while a download is under way, or while a connection is being set up. */
@Timeout(60)
class ServerStopTest {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();
    private static final String LAST_CHUNK = "\r\n0\r\n\r\n";

    private static HttpServer serve(InputStream source, Optional<Supplier<SSLEngine>> tls) throws IOException {
        Handler handler = request -> Pending.of(Download.of(source));
        return HttpServer.start(new InetSocketAddress(HOST, 0), tls, HttpLimits.DEFAULT, handler, Map::of);
    }

    private static Socket connect(HttpServer server) throws IOException {
        Socket client = new Socket(HOST, server.port());
        client.setSoTimeout(30_000);
        return client;
    }

    private static Socket ask(HttpServer server) throws IOException {
        Socket client = connect(server);
        client.getOutputStream().write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(US_ASCII));
        return client;
    }

    private static String answer(Socket client) throws IOException {
        return new String(client.getInputStream().readAllBytes(), US_ASCII);
    }

    @Test
    void aWholeDownloadHasItsLastChunk() throws Exception {
        try (HttpServer server = serve(new ByteArrayInputStream("state".getBytes(US_ASCII)), Optional.empty());
                Socket client = ask(server)) {
            assertTrue(answer(client).endsWith("state" + LAST_CHUNK));
        }
    }

    @Test
    void aCutDownloadEndsWithoutItsLastChunk() throws Exception {
        StalledSource source = new StalledSource();
        HttpServer server = serve(source, Optional.empty());
        try (Socket client = ask(server)) {
            source.asked.await();
            server.close();
            String answer = answer(client);
            assertTrue(answer.contains("transfer-encoding: chunked"), answer);
            assertFalse(answer.endsWith(LAST_CHUNK), answer);
            source.closed.await();
        } finally {
            server.close();
        }
    }

    @Test
    void aConnectionIsKnownToCloseOnlyWhenItIsSetUp() throws Exception {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(false);
        CountDownLatch settingUp = new CountDownLatch(1);
        CompletableFuture<SSLEngine> made = new CompletableFuture<>();
        HttpServer server = serve(InputStream.nullInputStream(), Optional.of(() -> {
            settingUp.countDown();
            return made.join();
        }));
        try (Socket client = connect(server)) {
            settingUp.await();
            assertEquals(0, server.connections());
            CompletableFuture<Void> closed = CompletableFuture.runAsync(server::close);
            Thread.sleep(50);
            made.complete(engine);
            closed.get();
            assertFalse(answer(client).contains("HTTP"));
        } finally {
            made.complete(engine);
            server.close();
        }
    }

    @Test
    @Tag("slow")
    void theNodeStopsInOrderIfTheHttpServerFailsToClose() throws Exception {
        try (EmbeddedCluster cluster = new EmbeddedCluster()) {
            ServerNode node = cluster.startServer();
            node.sinkron().locks().lock("report", Duration.ofSeconds(30));
            HttpServer server = (HttpServer) field(ServerNode.class, "server").get(node);
            Connection broken =
                    new Connection(HttpLimits.DEFAULT, request -> Pending.of(Response.noContent()), Map::of);
            field(HttpServer.class, "connections").set(server, new HashSet<>(Set.of(broken)));
            try {
                assertThrows(NullPointerException.class, node::close);
                assertTrue(cluster.member().locks().tryLock("report").isPresent());
            } finally {
                EventLoopGroup loops =
                        (EventLoopGroup) field(HttpServer.class, "loops").get(server);
                var _ = loops.shutdownGracefully();
            }
        }
    }

    private static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /** Has no bytes until its reader is interrupted. */
    private static final class StalledSource extends InputStream {
        final CountDownLatch asked = new CountDownLatch(1);
        final CountDownLatch closed = new CountDownLatch(1);

        @Override
        public int read() throws IOException {
            asked.countDown();
            try {
                closed.await();
            } catch (InterruptedException cut) {
                Thread.currentThread().interrupt();
            }
            throw new InterruptedIOException();
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            return read();
        }

        @Override
        public void close() {
            closed.countDown();
        }
    }
}
