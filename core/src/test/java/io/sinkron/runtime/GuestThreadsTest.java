package io.sinkron.runtime;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.lock.LockHandle;
import io.sinkron.queue.MessageQueue;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a node takes from the application's threads that call it, and what it does when one of them dies. */
class GuestThreadsTest {
    private final ClassLoader ofNode = Thread.currentThread().getContextClassLoader();

    private static <T> T onThreadWith(ClassLoader loader, Callable<T> code) throws Exception {
        FutureTask<T> task = new FutureTask<>(code);
        Thread thread = new Thread(task);
        thread.setContextClassLoader(loader);
        thread.start();
        return task.get(30, SECONDS);
    }

    private static ClassLoader loaderOfHandler(ClassLoader ofSubscriber) throws Exception {
        try (Sinkron node = Sinkron.inMemory()) {
            MessageQueue<String> queue = node.queue("q", Codec.utf8());
            CompletableFuture<ClassLoader> seen = new CompletableFuture<>();
            onThreadWith(
                    ofSubscriber,
                    () -> queue.subscribe(
                            message -> seen.complete(Thread.currentThread().getContextClassLoader())));
            queue.send("m");
            return seen.get(30, SECONDS);
        }
    }

    @Test
    void aHandlerHasItsSubscribersClassLoaderIfThatDescendsFromTheNodes() throws Exception {
        ClassLoader child = new ClassLoader(ofNode) {};

        assertSame(child, loaderOfHandler(child));
        assertSame(ofNode, loaderOfHandler(new ClassLoader(null) {}));
    }

    @Test
    void aThreadHasTheNodesClassLoaderWhoeverNeedsItFirst() throws Exception {
        NodeThreads threads = new NodeThreads("test");

        Thread made = onThreadWith(new ClassLoader(null) {}, () -> threads.thread("t", () -> {}));

        assertSame(ofNode, made.getContextClassLoader());
    }

    @Test
    @Tag("slow")
    void aLockIsReleasedAlsoIfItsThreadDiesLongAfterItsAcquire() throws Exception {
        try (Sinkron node = Sinkron.inMemory()) {
            assertTrue(onThreadWith(ofNode, () -> {
                boolean isLocked = node.locks().asLock("a").tryLock(30, SECONDS);
                Thread.sleep(1_200); // outlives the first searches for dead threads
                return isLocked;
            }));

            try (LockHandle next = node.locks().lock("a", Duration.ofSeconds(10))) {
                assertEquals("a", next.name());
            }
        }
    }

    @Test
    void theTickerKeepsNoJvmAliveAndHaltWaitsForTheLoop() throws Exception {
        try (Sinkron node = Sinkron.builder().node("guest").volatileLog().start()) {
            Thread loop = named("sinkron-guest");
            assertTrue(named("sinkron-guest-ticker").isDaemon());

            node.halt();

            assertFalse(loop.isAlive());
        }
    }

    private static Thread named(String name) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
