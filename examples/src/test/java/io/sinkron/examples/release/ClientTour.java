package io.sinkron.examples.release;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.BadRequestException;
import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CoherentCache;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockTimeoutException;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.netty.NettyTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;

/**
 * Two clients use every service and every kind of message between a client and its member. The argument is a
 * member's address.
 */
final class ClientTour {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private ClientTour() {}

    public static void main(String[] arguments) throws Exception {
        try (Sinkron first = connect(arguments[0]);
                Sinkron second = connect(arguments[0])) {
            Properties facts = new Properties();
            new Contents(first, "tour", facts).write();
            new Contents(second, "tour", facts).check();
            waitForALock(first, second);
            consume(first, second);
            shareAKey(first, second);
            meetTheQueueRulesOfLevelFive(first);
            System.out.println("level " + first.cluster().status().level() + " by "
                    + Sinkron.class
                            .getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI()
                            .getPath());
        }
    }

    static Sinkron connect(String member) throws IOException {
        Sinkron client = Sinkron.client()
                .servers(member)
                .transport(NettyTransport.create())
                .start();
        client.awaitReady(PATIENCE);
        return client;
    }

    private static void waitForALock(Sinkron first, Sinkron second) throws Exception {
        LockHandle held = first.locks().lock("contended", PATIENCE);
        CompletableFuture<Void> lost = new CompletableFuture<>();
        held.onLost(() -> lost.complete(null));
        assertThrows(LockTimeoutException.class, () -> second.locks().lock("contended", Duration.ofMillis(50)));
        CompletableFuture<LockHandle> next =
                second.locks().lockAsync(LockRequest.exclusive("contended").maxWait(PATIENCE));
        Contents.await(() ->
                !first.locks().administration().status("contended").waiters().isEmpty());
        second.locks().administration().forceRelease("contended");
        lost.get(PATIENCE.toSeconds(), SECONDS);
        next.get(PATIENCE.toSeconds(), SECONDS).close();
    }

    private static void consume(Sinkron first, Sinkron second) throws Exception {
        String large = "x".repeat(900_000);
        CompletableFuture<String> handled = new CompletableFuture<>();
        first.queue("large", Codec.utf8()).subscribe(delivery -> handled.complete(delivery.value()));
        second.queue("large", Codec.utf8()).send(large);
        assertEquals(large, handled.get(PATIENCE.toSeconds(), SECONDS));
        Contents.await(() -> second.queues().status("large").stats().acked() == 1);
    }

    private static void meetTheQueueRulesOfLevelFive(Sinkron client) {
        MessageQueue<String> source = client.queue("source", Codec.utf8());
        source.sendLatest("key", "old", Duration.ZERO);
        source.send("other");
        source.sendLatest("key", "new", Duration.ZERO);
        assertEquals("new", source.receive(1, Duration.ofSeconds(30)).get(0).value());
        client.queue("narrow", Codec.utf8()).configure(QueueSettings.defaults().maxBytes(1));
        assertEquals(1, client.queues().redrive("source", "narrow", 0));
        assertEquals(1, client.queues().purge("source"));
        assertThrows(BadRequestException.class, () -> client.queues().drop("source"));
    }

    private static void shareAKey(Sinkron first, Sinkron second) throws Exception {
        CoherentCache<String, Long> here = first.cache("shared", Codec.utf8(), Codec.longs());
        CoherentCache<String, Long> there = second.cache("shared", Codec.utf8(), Codec.longs());
        CompletableFuture<CacheEvent<String>> heard = new CompletableFuture<>();
        here.listen(heard::complete);
        for (long count = 1; count <= 20; count++) {
            there.merge("count", 1L, Long::sum);
            assertEquals(Optional.of(count), here.get("count"));
        }
        assertInstanceOf(CacheEvent.Changed.class, heard.get(PATIENCE.toSeconds(), SECONDS));
    }
}
