package io.sinkron.examples.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.sinkron.examples.testkit.RawConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** A server without the library, and clients of it. A test fails if the server has kept a buffer at its end. */
abstract class ServerFixture {
    static final HttpLimits LIMITS = HttpLimits.DEFAULT.withConnections(50);

    /** So short that only tests of slowness use them. */
    static final HttpLimits IMPATIENT = LIMITS.withTimes(
            Duration.ofMillis(400), Duration.ofMillis(600), Duration.ofMillis(1_500), Duration.ofMillis(300));

    private static final byte[] PAGE = new byte[1 << 20];
    private static final byte[] BIG = new byte[16 << 20];

    /** The calls that wait for their answers; {@code /wait} puts a call here. */
    final BlockingQueue<CompletableFuture<String>> waiting = new LinkedBlockingQueue<>();

    final AtomicInteger givenBack = new AtomicInteger();

    /** Has a permit for each request for {@code /block} that may go on; until then its event loop stands still. */
    final Semaphore unblocked = new Semaphore(0);

    final Semaphore blocked = new Semaphore(0);
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true, false);
    HttpServer server;

    @BeforeEach
    void start() throws IOException {
        server = start(LIMITS);
    }

    HttpServer start(HttpLimits limits) throws IOException {
        return new HttpServer(
                new InetSocketAddress("127.0.0.1", 0),
                allocator,
                tls(),
                limits,
                this::handle,
                () -> Map.of("Sinkron-Node", "test"));
    }

    /** Returns what makes the server's end of a TLS connection; empty for plain HTTP. */
    Optional<Supplier<SSLEngine>> tls() {
        return Optional.empty();
    }

    @AfterEach
    void stop() {
        server.close();
        assertEquals(
                0,
                allocator.metric().usedDirectMemory() + allocator.metric().usedHeapMemory(),
                "bytes of buffers that were not released");
    }

    Pending<Response> handle(Request request) {
        if (request.rawPath().equals("/wait")) {
            CompletableFuture<String> call = new CompletableFuture<>();
            waiting.add(call);
            return Pending.of(call)
                    .map(text -> Response.ok(w -> w.text("answer", text)).orElse(givenBack::incrementAndGet));
        }
        if (request.rawPath().equals("/block")) {
            blocked.release();
            unblocked.acquireUninterruptibly();
        }
        if (request.rawPath().equals("/fail")) {
            throw new IllegalStateException("a mistake in a handler");
        }
        if (request.rawPath().equals("/page")) {
            return Pending.of(Response.of(200, "application/octet-stream", PAGE));
        }
        if (request.rawPath().equals("/big")) {
            return Pending.of(Response.of(200, "application/octet-stream", BIG));
        }
        String seen = request.method() + " " + request.rawPath() + " "
                + request.header("X").orElse("-");
        return Pending.of(Response.ok(w -> w.text("seen", seen)));
    }

    RawConnection connect() throws IOException {
        return new RawConnection(server.port());
    }

    static String get(String target) {
        return "GET " + target + " HTTP/1.1\r\nHost: test\r\n\r\n";
    }

    static void sleep(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    static void eventually(BooleanSupplier condition) throws InterruptedException {
        eventually(Duration.ofSeconds(10), condition);
    }

    static void eventually(Duration patience, BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + patience.toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(System.nanoTime() - end < 0, "never happened");
            Thread.sleep(10);
        }
    }
}
