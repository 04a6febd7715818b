package io.sinkron.redis;

import static io.sinkron.redis.StoreCalls.assertRefused;
import static io.sinkron.redis.StoreCalls.assertServes;
import static io.sinkron.redis.StoreCalls.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.resolver.HostsFileEntriesProvider;
import io.netty.resolver.dns.SingletonDnsServerAddressStreamProvider;
import io.sinkron.LeftThreads;
import io.sinkron.TestLog;
import java.io.IOException;
import java.io.StringReader;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.slf4j.LoggerFactory;

/** A first start outlasts lost packets and dead addresses, fails at once for a mistake, and ends without a warning. */
@Tag("slow")
class RedisStartTest {
    private static final Duration START = Duration.ofSeconds(30);
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final RedisProcess redis = RedisProcess.start();
    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final Logger routes = (Logger) LoggerFactory.getLogger(RedisRoutes.class);
    private final Logger lettuce = (Logger) LoggerFactory.getLogger("io.lettuce");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();

    @BeforeEach
    void listen() {
        routes.setLevel(Level.INFO);
        lettuce.setLevel(Level.WARN);
        log.start();
        TestLog.awaitWritten();
        root.addAppender(log);
    }

    @AfterEach
    void stop() {
        root.detachAppender(log);
        routes.setLevel(null);
        lettuce.setLevel(null);
        redis.close();
    }

    private List<ILoggingEvent> logged() {
        TestLog.awaitWritten();
        synchronized (log) {
            return List.copyOf(log.list);
        }
    }

    private boolean hasTriedAgain() {
        return logged().stream().anyMatch(line -> line.getFormattedMessage().endsWith("Trying again"));
    }

    private void start(FreshNames names, Duration within) throws IOException {
        RedisOptions options = RedisProcess.OPTIONS;
        try (RedisServers servers = new RedisServers("redis://redis.test:" + redis.port(), options, names)) {
            RedisRoutes.connected(servers, options, RedisStores.Parts.real(), within)
                    .close();
        }
    }

    /** The name server is a socket that never answers. */
    private static FreshNames withSilentServer(DatagramSocket server, FreshNames.Jvm jvm) throws IOException {
        HostsFileEntriesProvider none = HostsFileEntriesProvider.parser().parse(new StringReader(""));
        return new FreshNames(
                () -> none,
                builder -> builder.nameServerProvider(new SingletonDnsServerAddressStreamProvider(
                                (InetSocketAddress) server.getLocalSocketAddress()))
                        .searchDomains(List.of())
                        .queryTimeoutMillis(200),
                jvm);
    }

    @Test
    void theJvmMakesUpForASilentNameServerAndIsAskedAgainIfItFails() throws Exception {
        AtomicInteger questions = new AtomicInteger();
        try (DatagramSocket server = new DatagramSocket(0, LOOPBACK)) {
            start(
                    withSilentServer(server, name -> {
                        if (questions.incrementAndGet() == 1) {
                            throw new UnknownHostException(name);
                        }
                        return new InetAddress[] {LOOPBACK};
                    }),
                    START);
        }
        assertTrue(hasTriedAgain());
    }

    @Test
    void aSilenceThatStaysEndsTheStart() throws Exception {
        try (DatagramSocket server = new DatagramSocket(0, LOOPBACK)) {
            FreshNames names = withSilentServer(server, name -> {
                throw new UnknownHostException(name);
            });
            assertTrue(StoreErrors.isSilence(
                    assertThrows(CompletionException.class, () -> start(names, Duration.ofSeconds(1)))));
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void eachAddressOfANameIsTried() throws Exception {
        HostsFileEntriesProvider hosts = HostsFileEntriesProvider.parser()
                .parse(new StringReader("127.0.0.3 redis.test\n127.0.0.2 redis.test\n127.0.0.1 redis.test\n"));
        // The first address refuses. The second takes connections and never answers.
        try (ServerSocket silent = new ServerSocket(
                Integer.parseInt(redis.port()), 8, InetAddress.getByAddress(new byte[] {127, 0, 0, 2}))) {
            start(FreshNames.with(() -> hosts), START);
            silent.accept().close();
            silent.setSoTimeout(1);
            assertThrows(IOException.class, silent::accept, "the later connections begin with the address that works");
        }
    }

    @Test
    void aRedisThatAnswersLateIsWaitedFor() throws Exception {
        RedisOptions quick = RedisProcess.OPTIONS.withTimeouts(Duration.ofSeconds(5), Duration.ofSeconds(1));
        redis.pause();
        CompletableFuture<RedisStores> started = CompletableFuture.supplyAsync(() -> connect(redis.uri(), quick));
        while (!hasTriedAgain() && !started.isDone()) {
            Thread.sleep(10);
        }
        redis.resume();
        await(started).close();
    }

    /** Lettuce reports such a connection as open. How its first command fails depends on a race. */
    @Test
    void aConnectionThatEndsWithItsHandshakeIsTriedAgain() throws Exception {
        try (TcpProxy proxy = new TcpProxy(redis)) {
            for (int i = 0; i < 3; i++) {
                proxy.cutAfterHandshake();
                RedisStores.connect(proxy.uri(), RedisProcess.OPTIONS).close();
            }
        }
        assertTrue(hasTriedAgain());
    }

    @Test
    void aRefusalAfterTheHandshakeIsNotTriedAgain() {
        redis.command("ACL", "SETUSER", "default", "-@scripting");
        assertRefused(redis.uri(), "NOPERM");
        assertFalse(hasTriedAgain());
    }

    @Test
    void aServerThatHangsUpBeforeAnyAnswerIsNotTriedAgain() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 8, LOOPBACK)) {
            server.setSoTimeout(30_000);
            String uri = "redis://127.0.0.1:" + server.getLocalPort();
            CompletableFuture<RedisStores> started =
                    CompletableFuture.supplyAsync(() -> connect(uri, RedisProcess.OPTIONS));
            try (Socket client = server.accept()) {
                assertTrue(client.getInputStream().read(new byte[1_024]) > 0);
            }
            assertThrows(CompletionException.class, started::join);
        }
        assertFalse(hasTriedAgain());
    }

    private static RedisStores connect(String uri, RedisOptions options) {
        try {
            return RedisStores.connect(uri, options);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    @Test
    void aWrongPasswordAndAClosedPortAreNotTriedAgain() {
        redis.requirePassword("right");
        assertRefused("redis://:wrong@localhost:" + redis.port(), "WRONGPASS");
        redis.kill();
        assertRefused("redis://127.0.0.1:" + redis.port(), "refused");
        assertFalse(hasTriedAgain());
    }

    /** In that pool, a login would wait for the application's tasks, and its refusal would race with the close. */
    @Test
    void aLoginDoesNotUseTheCommonPool() throws Exception {
        redis.requirePassword("right");
        int threads = ForkJoinPool.getCommonPoolParallelism();
        CountDownLatch busy = new CountDownLatch(threads);
        Semaphore finished = new Semaphore(0);
        try {
            for (int i = 0; i < threads; i++) {
                ForkJoinPool.commonPool().execute(() -> {
                    busy.countDown();
                    finished.acquireUninterruptibly();
                });
            }
            assertTrue(busy.await(30, TimeUnit.SECONDS));
            for (String user : List.of("", "default")) {
                assertServes("redis://" + user + ":right@localhost:" + redis.port());
                assertRefused("redis://" + user + ":wrong@127.0.0.1:" + redis.port(), "WRONGPASS");
            }
        } finally {
            finished.release(threads);
        }
    }

    @Test
    void theSchemeOfStartTlsBeginsWithTheHandshake() throws Exception {
        CompletableFuture<RedisStores> started;
        try (ServerSocket server = new ServerSocket(0, 8, LOOPBACK)) {
            server.setSoTimeout(30_000);
            String uri = "redis+tls://app:secret@127.0.0.1:" + server.getLocalPort();
            started = CompletableFuture.supplyAsync(() -> connect(uri, RedisProcess.OPTIONS));
            try (Socket client = server.accept()) {
                assertEquals(22, client.getInputStream().read(), "the type of a handshake's record");
            }
        }
        assertThrows(CompletionException.class, started::join);
    }

    @Test
    void anOrderlyCloseLogsNoWarningOfLettuce() throws Exception {
        LeftThreads.assertNone(() -> {
            for (int i = 0; i < 5; i++) {
                assertServes(redis.uri());
            }
            return null;
        });
        assertEquals(
                List.of(),
                logged().stream()
                        .filter(line -> line.getLevel().isGreaterOrEqual(Level.WARN))
                        .filter(line -> line.getLoggerName().startsWith("io.lettuce"))
                        .map(ILoggingEvent::getFormattedMessage)
                        .toList());
    }
}
