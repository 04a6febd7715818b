package io.sinkron.benchmarks.report;

import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * One HTTP/1.1 connection, for ASCII bodies of known length. The client shares the processors with the servers: a
 * full client would cost more than a cache hit, and make all requests look alike. Not thread-safe.
 */
@NullMarked
final class HttpConnection implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final String LENGTH = "content-length: ";

    private final Socket socket;
    private final BufferedReader in;

    HttpConnection(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
    }

    /** Returns the body of a successful answer. */
    String call(String route, String body) throws IOException {
        String request = route + " HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-type: application/json\r\n" + LENGTH
                + body.length() + "\r\n\r\n" + body;
        socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
        String status = line();
        char[] answer = {};
        for (String header = line(); !header.isEmpty(); header = line()) {
            if (header.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
                answer = new char[Integer.parseInt(header.substring(LENGTH.length()))];
            }
        }
        for (int at = 0; at < answer.length; ) {
            int read = in.read(answer, at, answer.length - at);
            if (read < 0) {
                throw new EOFException("the answer to " + route + " is incomplete");
            }
            at += read;
        }
        if (!status.startsWith("HTTP/1.1 2")) {
            throw new IOException(route + ": " + status + " " + new String(answer));
        }
        return new String(answer);
    }

    /** Returns the first member of this name in a JSON object, as JSON. Its value must be a number or a plain string. */
    static String member(String name, String json) throws IOException {
        int at = json.indexOf('"' + name + "\":");
        if (at < 0) {
            throw new IOException("no " + name + " in " + json);
        }
        int from = json.indexOf(':', at) + 1;
        int comma = json.indexOf(',', from);
        return json.substring(from, comma < 0 ? json.lastIndexOf('}') : comma);
    }

    private String line() throws IOException {
        String line = in.readLine();
        if (line == null) {
            throw new EOFException("the server closed the connection");
        }
        return line;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
