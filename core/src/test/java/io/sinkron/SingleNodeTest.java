package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import io.sinkron.cache.VersionMismatchException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockSession;
import io.sinkron.lock.SessionExpiredException;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.service.ClientSessions.LockGrant;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The whole library with its real threads, as a cluster of one. */
@Tag("slow")
@Timeout(30)
class SingleNodeTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    private Sinkron node;

    @BeforeEach
    void start() throws Exception {
        node = Sinkron.builder().node("n1").volatileLog().start();
        node.whenReady().toCompletableFuture().get(10, TimeUnit.SECONDS);
    }

    @AfterEach
    void stop() {
        node.close();
    }

    @Test
    void aReleasedGrantIsForgottenWithItsKey() throws Exception {
        String session = node.internals()
                .clientSessions()
                .openAsync(Duration.ofSeconds(60), "", CallOptions.DEFAULT)
                .toCompletableFuture()
                .get()
                .id();
        CallOptions keyed = CallOptions.DEFAULT.idempotent("once");
        var acquire = node.internals().clientSessions().acquireAsync(session, LockRequest.exclusive("a"), keyed);
        long token = acquire.toCompletableFuture().get().token();
        node.internals().clientSessions().giveBack(acquire);
        try (LockSession other = node.locks().openSession()) {
            LockHandle between = other.lock("a", Duration.ofSeconds(5));
            between.close();
            assertTrue(between.fencingToken() > token);
        }
        LockGrant again = node.internals()
                .clientSessions()
                .acquireAsync(session, LockRequest.exclusive("a"), keyed)
                .toCompletableFuture()
                .get();
        assertTrue(again.token() > token);
    }

    @Test
    void aSessionWithoutKeepalivesExpires() throws Exception {
        String id = node.internals()
                .clientSessions()
                .openAsync(SECOND, "", CallOptions.DEFAULT)
                .toCompletableFuture()
                .get()
                .id();
        CompletableFuture<LockGrant> held = node.internals()
                .clientSessions()
                .acquireAsync(id, LockRequest.exclusive("a"), CallOptions.DEFAULT)
                .toCompletableFuture();
        held.get();
        try (LockSession other = node.locks().openSession()) {
            other.lock("a", Duration.ofSeconds(5));
        }
        ExecutionException over = assertThrows(
                ExecutionException.class,
                () -> node.internals()
                        .clientSessions()
                        .keepAliveAsync(id, CallOptions.DEFAULT)
                        .toCompletableFuture()
                        .get());
        assertInstanceOf(SessionExpiredException.class, over.getCause());
    }

    @Test
    void anAcknowledgedMessageIsNotDeliveredAgain() {
        MessageQueue<String> mails = node.queue("mails", Codec.utf8());
        String id = mails.send("hello");
        List<Delivery<String>> received = mails.receive(10, SECOND);
        assertEquals(List.of(id), received.stream().map(Delivery::id).toList());
        assertEquals("hello", received.get(0).value());
        assertTrue(received.get(0).ack());
        assertFalse(received.get(0).ack());
        assertEquals(List.of(), mails.receive(10, Duration.ZERO));
    }

    @Test
    void aWaitingConsumerIsWokenByAnEnqueue() throws Exception {
        CompletableFuture<List<Delivery<byte[]>>> waiting =
                node.queue("mails", Codec.bytes()).receiveAsync(1, Duration.ofSeconds(20), CallOptions.DEFAULT);
        node.queue("mails", Codec.bytes()).send(new byte[] {1});
        assertEquals(1, waiting.get(5, TimeUnit.SECONDS).size());
    }

    @Test
    void anUnacknowledgedMessageIsRedelivered() {
        node.queue("mails", Codec.bytes()).send(new byte[] {1});
        MessageQueue<byte[]> mails = node.queue("mails", Codec.bytes());
        mails.configure(QueueSettings.defaults().visibilityTimeout(SECOND));
        Delivery<byte[]> first = mails.receive(1, SECOND).get(0);
        Delivery<byte[]> second = mails.receive(1, Duration.ofSeconds(10)).get(0);
        assertEquals(first.id(), second.id());
        assertEquals(2, second.attempt());
        assertFalse(first.ack());
        assertTrue(second.ack());
    }

    @Test
    void theEndOfItsSessionReturnsAConsumersDeliveriesAtOnce() {
        node.queue("mails", Codec.bytes()).send(new byte[] {1});
        LockSession session = node.locks().openSession();
        var first = node.internals()
                .clientQueues()
                .dequeueAsync("mails", 1, SECOND, Duration.ofHours(1), session.id(), CallOptions.DEFAULT)
                .toCompletableFuture()
                .join()
                .get(0);
        session.close();
        Delivery<byte[]> second = node.queue("mails", Codec.bytes())
                .receive(1, Duration.ofSeconds(5))
                .get(0);
        assertEquals(first.id(), second.id());
    }

    @Test
    void aConsumerWithAnUnknownSessionReceivesNothing() {
        CompletionException refused = assertThrows(
                CompletionException.class,
                () -> node.internals()
                        .clientQueues()
                        .dequeueAsync("mails", 1, SECOND, Duration.ZERO, "no-such-session", CallOptions.DEFAULT)
                        .toCompletableFuture()
                        .join());
        assertInstanceOf(SessionExpiredException.class, refused.getCause());
    }

    @Test
    void anEnqueueRepeatedWithItsKeyHasOneEffect() throws Exception {
        CallOptions once = CallOptions.DEFAULT.idempotent("once");
        Message<Bytes> message = Message.of(Bytes.utf8("x"));
        var first = node.internals()
                .clientQueues()
                .enqueueAsync("q", List.of(message), once)
                .toCompletableFuture()
                .get();
        var second = node.internals()
                .clientQueues()
                .enqueueAsync("q", List.of(message), once)
                .toCompletableFuture()
                .get();
        assertEquals(first, second);
        assertEquals(
                1, node.queue("q", Codec.bytes()).receive(10, Duration.ZERO).size());
    }

    @Test
    void theCacheReadsWhatWasWritten() {
        long version = node.cache().put(Bytes.utf8("k"), Bytes.utf8("one"));
        assertEquals(Optional.of("one"), node.cache().get(Bytes.utf8("k")).map(Bytes::asUtf8));
        assertTrue(node.cache().put(Bytes.utf8("k"), Bytes.utf8("two")) > version);
        assertEquals(Optional.of("two"), node.cache().get(Bytes.utf8("k")).map(Bytes::asUtf8));
        assertTrue(node.cache().remove(Bytes.utf8("k")));
        assertEquals(Optional.empty(), node.cache().get(Bytes.utf8("k")).map(Bytes::asUtf8));
        assertFalse(node.cache().remove(Bytes.utf8("k")));
    }

    @Test
    void aCacheIsReadInEveryMode() {
        Bytes key = Bytes.utf8("mode");
        for (ReadMode mode : ReadMode.values()) {
            assertEquals(Optional.empty(), node.cache().getIfLocal(key, mode));
            assertEquals(
                    Optional.empty(),
                    node.cache()
                            .getAsync(key, mode, CallOptions.DEFAULT)
                            .toCompletableFuture()
                            .join());
        }
        node.cache().put(Bytes.utf8("mode"), Bytes.utf8("v"));
        for (ReadMode mode : ReadMode.values()) {
            assertFalse(node.cache().getIfLocal(key, mode).orElseThrow().isStale());
            assertTrue(node.cache()
                    .getAsync(key, mode, CallOptions.DEFAULT)
                    .toCompletableFuture()
                    .join()
                    .isPresent());
        }
    }

    @Test
    void aConditionalWriteOfAnotherVersionIsRefused() {
        long version = node.cache().put(Bytes.utf8("k"), Bytes.utf8("one"));
        Bytes key = Bytes.utf8("k");
        CompletionException refused = assertThrows(
                CompletionException.class,
                () -> node.cache()
                        .putAsync(key, Bytes.utf8("x"), PutOptions.DEFAULT.ifVersion(version + 1), CallOptions.DEFAULT)
                        .toCompletableFuture()
                        .join());
        assertInstanceOf(VersionMismatchException.class, refused.getCause());
        node.cache()
                .putAsync(key, Bytes.utf8("y"), PutOptions.DEFAULT.ifVersion(version), CallOptions.DEFAULT)
                .toCompletableFuture()
                .join();
        assertEquals(Optional.of("y"), node.cache().get(Bytes.utf8("k")).map(Bytes::asUtf8));
    }

    @Test
    void aBadArgumentIsRefusedByName() {
        CompletionException refused = assertThrows(
                CompletionException.class,
                () -> node.internals()
                        .clientSessions()
                        .openAsync(Duration.ofMillis(5), "", CallOptions.DEFAULT)
                        .toCompletableFuture()
                        .join());
        assertEquals(
                "timeToLive is PT0.005S, but must be between PT1S and PT1H",
                refused.getCause().getMessage());
    }

    @Test
    void aStoppedNodeRefusesAtOnce() {
        node.close();
        assertThrows(
                UnavailableException.class, () -> node.queue("q", Codec.bytes()).send(new byte[0]));
    }

    @Test
    void aRestartedNodeRecoversItsStateFromDisk(@TempDir Path directory) throws Exception {
        long token;
        try (Sinkron durable =
                Sinkron.builder().node("d1").dataDirectory(directory).start()) {
            durable.whenReady().toCompletableFuture().get(10, TimeUnit.SECONDS);
            String session = durable.internals()
                    .clientSessions()
                    .openAsync(Duration.ofSeconds(60), "", CallOptions.DEFAULT)
                    .toCompletableFuture()
                    .get()
                    .id();
            token = durable.internals()
                    .clientSessions()
                    .acquireAsync(session, LockRequest.exclusive("a"), CallOptions.DEFAULT)
                    .toCompletableFuture()
                    .get()
                    .token();
            durable.queue("q", Codec.bytes()).send(new byte[] {7});
            durable.cache().put(Bytes.utf8("k"), Bytes.utf8("v"));
        }
        try (Sinkron durable =
                Sinkron.builder().node("d1").dataDirectory(directory).start()) {
            durable.whenReady().toCompletableFuture().get(10, TimeUnit.SECONDS);
            var lock = durable.locks()
                    .administration()
                    .statusAsync("a", false, CallOptions.DEFAULT)
                    .toCompletableFuture()
                    .get();
            assertEquals(token, lock.holders().get(0).token());
            assertEquals(
                    7,
                    durable.queue("q", Codec.bytes())
                            .receive(1, Duration.ZERO)
                            .get(0)
                            .value()[0]);
            assertEquals(Optional.of("v"), durable.cache().get(Bytes.utf8("k")).map(Bytes::asUtf8));
        }
    }
}
