package io.sinkron.examples.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.examples.cli.HttpConnection.Answer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The connection of {@code load}, against answers as servers and proxies give them. */
class HttpConnectionTest {
    private static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}";

    private final ServerSocket server = new ServerSocket(0, 8, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
    private final HttpConnection connection =
            new HttpConnection(URI.create("http://127.0.0.1:" + server.getLocalPort() + "/base"), Optional.empty());
    private final List<String> received = new CopyOnWriteArrayList<>();

    HttpConnectionTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        connection.close();
        server.close();
    }

    @Test
    void everyKindOfBodyIsReadOverOneConnection() throws IOException {
        String large = "é".repeat(5_000);
        serve(List.of(List.of(
                "HTTP/1.1 100 Continue\r\n\r\n" + OK,
                "HTTP/1.1 204 No Content\r\n\r\n",
                "HTTP/1.1 404 \r\ntransfer-encoding: Chunked\r\n\r\n1;a=b\r\n[\r\n2710\r\n" + large
                        + "\r\n0\r\nA: b\r\n\r\n",
                "HTTP/1.0 502 Bad Gateway\r\nLong: " + large + "\r\n\r\nuntil the end")));
        assertEquals(new Answer(200, "{}"), get());
        assertEquals(new Answer(204, ""), get());
        assertEquals(new Answer(404, "[" + large), get());
        assertEquals(new Answer(502, "until the end"), get());
        assertEquals(
                List.of("GET /base/a HTTP/1.1", "Host: 127.0.0.1:" + server.getLocalPort(), "Key: 1"),
                received.subList(0, 3));
    }

    @Test
    void aRequestIsRepeatedOnceIfItsConnectionWasClosed() throws IOException {
        serve(List.of(List.of(OK), List.of(OK), List.of(""), List.of(OK)));
        assertEquals(200, get().status());
        assertEquals(200, get().status());
        assertThrows(IOException.class, this::get);
        assertEquals(200, get().status());
    }

    @Test
    void aBadAnswerFailsItsRequestAlone() throws IOException {
        serve(List.of(
                List.of("SSH-2.0-OpenSSH\r\n"),
                List.of("HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n"),
                List.of("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n{}"),
                List.of(OK),
                List.of("HTTP/1.1 200 OK\r\n\r\n" + "x".repeat(HttpConnection.MAX_ANSWER_BYTES))));
        for (String reason : List.of("not HTTP", "not HTTP", "incomplete")) {
            assertTrue(assertThrows(IOException.class, this::get).getMessage().contains(reason), reason);
        }
        assertEquals(200, get().status());
        assertTrue(assertThrows(IOException.class, this::get).getMessage().contains("longer than"));
    }

    @Test
    void silenceEndsAtTheDeadline() {
        assertThrows(
                SocketTimeoutException.class,
                () -> connection.exchange("GET", "/a", "", new byte[0], Duration.ofMillis(50)));
    }

    private Answer get() throws IOException {
        return connection.exchange("GET", "/a", "Key: 1\r\n", new byte[0], Duration.ofMinutes(1));
    }

    /** Gives each connection its answers, one for each request, and then closes it. */
    private void serve(List<List<String>> connections) {
        Thread thread = new Thread(() -> {
            for (List<String> answers : connections) {
                try (Socket socket = server.accept()) {
                    BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
                    for (String answer : answers) {
                        for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
                            received.add(line);
                        }
                        socket.getOutputStream().write(answer.getBytes(UTF_8));
                    }
                } catch (IOException closedByTheTest) {
                    return;
                }
            }
        });
        thread.setDaemon(true);
        thread.start();
    }
}
