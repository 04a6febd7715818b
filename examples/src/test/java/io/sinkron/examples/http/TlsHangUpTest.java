package io.sinkron.examples.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.sinkron.Keytool;
import io.sinkron.examples.testkit.RawConnection;
import io.sinkron.transport.netty.Tls;
import io.sinkron.transport.netty.TlsOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client that has sent TLS's {@code close_notify} is granted nothing, even if its socket stays open. */
@Tag("slow")
class TlsHangUpTest extends ServerFixture {
    private static Tls tls;
    private static SSLSocketFactory sockets;

    @BeforeAll
    static void makeCertificates(@TempDir Path directory) throws Exception {
        Keytool keytool = new Keytool(directory);
        keytool.authority("ca");
        keytool.node("server", "CN=server", "ca");
        List<Path> files = keytool.files("server", "ca");
        tls = Tls.load(new TlsOptions(files.get(0), files.get(1), files.get(2)));
        JdkSslContext client = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(files.get(2).toFile())
                .build();
        sockets = client.context().getSocketFactory();
    }

    @Override
    Optional<Supplier<SSLEngine>> tls() {
        return Optional.of(tls::webEngine);
    }

    /** Ending the output of the returned connection sends {@code close_notify}, and leaves the socket open. */
    private static RawConnection over(Socket socket, String protocol) throws IOException {
        SSLSocket secure = (SSLSocket) sockets.createSocket(socket, "server", socket.getPort(), false);
        secure.setEnabledProtocols(new String[] {protocol});
        secure.setSoTimeout(20_000);
        secure.setTcpNoDelay(true);
        secure.startHandshake();
        return new RawConnection(secure);
    }

    @ParameterizedTest
    @CsvSource({"TLSv1.3, false", "TLSv1.2, false", "TLSv1.3, true", "TLSv1.2, true"})
    void aWaitingRequestIsCancelled(String protocol, boolean closesSocket) throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            RawConnection client = over(socket, protocol).send(get("/wait"));
            CompletableFuture<String> call = waiting.take();
            client.endOutput();
            if (closesSocket) {
                socket.shutdownOutput();
            }
            eventually(call::isCancelled);
            eventually(() -> server.connections() == 0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
    void aGrantRightAfterTheHangUpIsUndone(String protocol) throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            RawConnection client = over(socket, protocol).send(get("/wait"));
            CompletableFuture<String> call = waiting.take();
            client.endOutput();
            if (call.complete("too late")) {
                eventually(() -> givenBack.get() == 1);
            }
            eventually(() -> server.connections() == 0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
    void anIdleConnectionIsClosed(String protocol) throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            RawConnection client = over(socket, protocol).send(get("/a"));
            assertEquals(200, client.read().status());
            client.endOutput();
            eventually(() -> server.connections() == 0);
        }
    }

    /** TLS 1.3 lets a client end its output and go on reading, as tools do that send a request from a pipe. */
    @Test
    void aLongAnswerThatGivesNothingAwayIsStillWritten() throws Exception {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            RawConnection client = over(socket, "TLSv1.3").send(get("/big"));
            client.endOutput();
            assertEquals(16 << 20, client.read().body().length());
            assertTrue(client.isClosed());
        }
    }
}
