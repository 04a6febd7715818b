package io.sinkron.examples.cli;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A minimal HTTP/1.1 client with one connection, which does its I/O on the caller's thread. {@code sinkron load} and
 * the benchmarks use it because the JDK's client passes each request through three threads, and costs more processor
 * time than the server needs to answer. Not thread-safe.
 */
@NullMarked
public final class HttpConnection implements AutoCloseable {
    /** The maximum size of a response, including its status line and headers. */
    static final int MAX_ANSWER_BYTES = 8 << 20;

    private static final int CONNECT_MILLIS = 5_000;

    private final URI url;
    private final Optional<SSLContext> tls;
    private final Resolver resolver;
    private final byte[] buffer = new byte[2_048];
    private int position;
    private int limit;
    private int receivedBytes;
    private long deadlineNanos;
    private @Nullable Socket socket;

    /** The status and the body of an answer. */
    public record Answer(int status, String body) {}

    /**
     * Converts a URL into one for which {@link URI#getHost} returns a host. This is needed because {@code getHost}
     * returns null for some names, such as those with an underscore.
     */
    interface Resolver {
        URI resolve(URI url) throws IOException;
    }

    /**
     * Creates a connection that opens with its first request.
     *
     * @param url the server's base URL, whose path is prepended to the path of each request
     * @param tls the context with the trusted certificate authorities; empty to use the JVM's default
     */
    public HttpConnection(URI url, Optional<SSLContext> tls) {
        this(url, tls, same -> same);
    }

    HttpConnection(URI url, Optional<SSLContext> tls, Resolver resolver) {
        this.url = url;
        this.resolver = resolver;
        this.tls = tls;
    }

    URI url() {
        return url;
    }

    /** Connects, unless the connection is open. */
    Socket open() throws IOException {
        if (socket != null) {
            return socket;
        }
        boolean isSecure = url.getScheme().equalsIgnoreCase("https");
        URI target = resolver.resolve(url);
        int port = target.getPort() >= 0 ? target.getPort() : isSecure ? 443 : 80;
        Socket plain = new Socket();
        try {
            plain.connect(new InetSocketAddress(target.getHost(), port), CONNECT_MILLIS);
            plain.setTcpNoDelay(true);
            plain.setSoTimeout(CONNECT_MILLIS);
            socket = isSecure ? secure(plain, target.getHost(), port) : plain;
            return socket;
        } catch (IOException e) {
            plain.close();
            throw e;
        }
    }

    private Socket secure(Socket plain, String host, int port) throws IOException {
        SSLSocketFactory factory =
                tls.map(SSLContext::getSocketFactory).orElseGet(() -> (SSLSocketFactory) SSLSocketFactory.getDefault());
        SSLSocket secure = (SSLSocket) factory.createSocket(plain, host, port, true);
        SSLParameters parameters = secure.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        secure.setSSLParameters(parameters);
        secure.startHandshake();
        return secure;
    }

    /**
     * Sends a request and reads its response. Servers close idle connections, so if an already open connection breaks
     * before any byte of the response, the request is sent once more over a new one. The request must therefore be
     * idempotent.
     *
     * @param fields additional header lines, each ending with CRLF
     */
    public Answer exchange(String method, String path, String fields, byte[] body, Duration patience)
            throws IOException {
        URI target = resolver.resolve(url);
        String host = target.getPort() < 0 ? target.getHost() : target.getHost() + ":" + target.getPort();
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes((method + " " + url.getRawPath() + path + " HTTP/1.1\r\nHost: " + host + "\r\n" + fields
                        + "Content-Length: " + body.length + "\r\n\r\n")
                .getBytes(StandardCharsets.ISO_8859_1));
        request.writeBytes(body);
        deadlineNanos = System.nanoTime() + patience.toNanos();
        for (boolean mayRepeat = socket != null; ; mayRepeat = false) {
            position = 0;
            limit = 0;
            receivedBytes = 0;
            try {
                request.writeTo(open().getOutputStream());
                return answer();
            } catch (IOException e) {
                close();
                if (!mayRepeat || receivedBytes > 0 || e instanceof SocketTimeoutException) {
                    throw e;
                }
            }
        }
    }

    /** Reads one response. The end of its body is determined as in RFC 9112, section 6.3. */
    private Answer answer() throws IOException {
        int status;
        int length = -1;
        boolean isChunked = false;
        boolean isLast = false;
        do {
            String first = line();
            if (!first.startsWith("HTTP/1.") || first.length() < 12) {
                throw new IOException("its answer is not HTTP");
            }
            status = number(first.substring(9, 12), 10);
            for (String field = line(); !field.isEmpty(); field = line()) {
                int colon = field.indexOf(':') + 1;
                String value = field.substring(colon).strip();
                switch (field.substring(0, colon).toLowerCase(Locale.ROOT)) {
                    case "content-length:" -> length = number(value, 10);
                    case "transfer-encoding:" -> isChunked = value.equalsIgnoreCase("chunked");
                    case "connection:" -> isLast = value.equalsIgnoreCase("close");
                    default -> {}
                }
            }
        } while (status / 100 == 1);
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        if (isChunked) {
            readChunks(body);
        } else if (length >= 0) {
            read(length, body);
        } else if (status != 204 && status != 304) {
            isLast = true;
            while (hasMore()) {
                read(limit - position, body);
            }
        }
        if (isLast) {
            close();
        }
        return new Answer(status, body.toString(StandardCharsets.UTF_8));
    }

    private void readChunks(ByteArrayOutputStream body) throws IOException {
        int size;
        while ((size = number(line().split(";", -1)[0].strip(), 16)) > 0) {
            read(size, body);
            line();
        }
        String trailer;
        do {
            trailer = line();
        } while (!trailer.isEmpty());
    }

    private static int number(String text, int radix) throws IOException {
        try {
            return Math.toIntExact(Integer.toUnsignedLong(Integer.parseUnsignedInt(text, radix)));
        } catch (NumberFormatException | ArithmeticException e) {
            throw new IOException("its answer is not HTTP", e);
        }
    }

    private String line() throws IOException {
        String line = "";
        while (true) {
            requireMore();
            int from = position;
            while (position < limit && buffer[position] != '\n') {
                position++;
            }
            line = line.concat(new String(buffer, from, position - from, StandardCharsets.ISO_8859_1));
            if (position < limit) {
                position++;
                return line.stripTrailing();
            }
        }
    }

    private void read(int count, ByteArrayOutputStream to) throws IOException {
        for (int left = count; left > 0; ) {
            requireMore();
            int part = Math.min(left, limit - position);
            to.write(buffer, position, part);
            position += part;
            left -= part;
        }
    }

    private void requireMore() throws IOException {
        if (!hasMore()) {
            throw new EOFException(receivedBytes == 0 ? "received no bytes" : "its answer is incomplete");
        }
    }

    /** Waits until the buffer has a byte. Returns false if the server has closed the connection. */
    private boolean hasMore() throws IOException {
        if (position < limit) {
            return true;
        }
        long leftMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
        if (leftMillis <= 0) {
            throw new SocketTimeoutException("Read timed out");
        }
        Socket open = open();
        open.setSoTimeout((int) leftMillis);
        position = 0;
        limit = Math.max(0, open.getInputStream().read(buffer));
        receivedBytes += limit;
        if (receivedBytes > MAX_ANSWER_BYTES) {
            throw new IOException("its answer is longer than " + MAX_ANSWER_BYTES + " bytes");
        }
        return limit > 0;
    }

    /** Closes the socket. The next request connects again. */
    @Override
    public void close() throws IOException {
        Socket open = socket;
        socket = null;
        if (open != null) {
            open.close();
        }
    }
}
