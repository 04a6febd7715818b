package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.cache.CoherentCache;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.queue.ConsumerOptions;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.nio.channels.spi.AbstractInterruptibleChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Application code whose interrupt blocks, or that throws checked exceptions without declaring them, as Kotlin does. */
@Timeout(60)
class UnfriendlyCodeTest {
    private static final ConsumerOptions IMPATIENT = ConsumerOptions.defaults().handlerTimeout(Duration.ofMillis(50));

    private static Sinkron node;

    private final CompletableFuture<Void> interruptBlocks = new CompletableFuture<>();
    private final CompletableFuture<Void> stallEnds = new CompletableFuture<>();

    /** Like the channel of a stalled download, whose close waits for the read. */
    private final class StalledChannel extends AbstractInterruptibleChannel {
        void read(Runnable whenBegun) throws IOException {
            begin();
            whenBegun.run();
            while (!stallEnds.isDone()) {
                try {
                    stallEnds.get();
                } catch (InterruptedException | ExecutionException ignored) {
                    // A read of a socket's stream ignores interrupts.
                }
            }
            end(true);
        }

        @Override
        protected void implCloseChannel() {
            blockInterrupt();
        }
    }

    private void blockInterrupt() {
        interruptBlocks.complete(null);
        stallEnds.join();
    }

    @BeforeAll
    static void start() {
        node = Sinkron.inMemory();
    }

    @AfterAll
    static void stop() {
        node.halt();
    }

    @AfterEach
    void endStall() {
        stallEnds.complete(null);
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void throwChecked() throws E {
        throw (E) new IOException("expected by the test");
    }

    @Test
    void aHandlerWhoseInterruptBlocksHoldsUpNoOtherMessage() throws Exception {
        MessageQueue<String> queue = node.queue("downloads", Codec.utf8());
        CompletableFuture<Void> handled = new CompletableFuture<>();
        queue.subscribe(
                message -> {
                    if (message.value().equals("second")) {
                        handled.complete(null);
                    } else if (!interruptBlocks.isDone()) {
                        new StalledChannel().read(() -> {});
                    }
                },
                IMPATIENT.concurrency(2));
        queue.send("first");
        interruptBlocks.get();
        queue.send("second");
        handled.get();
    }

    @Test
    @Tag("slow")
    void aThreadThatALateInterruptCanStillHitRunsNoFurtherHandler() throws Exception {
        ThreadFactory slowToInterrupt = code -> new Thread(code) {
            @Override
            public void interrupt() {
                if (!equals(currentThread())) {
                    blockInterrupt();
                }
                super.interrupt();
            }
        };
        BlockingQueue<Thread> threads = new LinkedBlockingQueue<>();
        MessageQueue<String> queue = node.queue("late", Codec.utf8());
        queue.sendAll(List.of(Message.of("first"), Message.of("second")));
        queue.subscribe(
                message -> {
                    threads.add(Thread.currentThread());
                    interruptBlocks.join();
                },
                IMPATIENT.concurrency(1).threads(slowToInterrupt));
        Thread first = threads.take();
        assertNotSame(first, threads.take());
    }

    @Test
    void closingASubscriptionDoesNotWaitForTheInterruptOfItsListener() throws Exception {
        CompletableFuture<Void> reads = new CompletableFuture<>();
        Subscription subscription = node.cluster()
                .subscribe(event ->
                        assertThrows(IOException.class, () -> new StalledChannel().read(() -> reads.complete(null))));
        node.locks().lock(LockRequest.exclusive("event")).close();
        reads.get();
        CompletableFuture.runAsync(subscription::close).get();
        interruptBlocks.get();
    }

    @Test
    void aListenerOfACacheSurvivesACheckedException() throws InterruptedException {
        CoherentCache<String, Long> cache = node.cache("prices", Codec.utf8(), Codec.longs());
        CountDownLatch events = new CountDownLatch(2);
        cache.listen(event -> {
            events.countDown();
            throwChecked();
        });
        // Listening takes effect a moment later.
        do {
            cache.merge("k", 1L, Long::sum);
        } while (!events.await(10, TimeUnit.MILLISECONDS));
    }

    @Test
    void aListenerOfTheNodeSurvivesACheckedExceptionAndItsOwnInterrupt() throws InterruptedException {
        Semaphore events = new Semaphore(0);
        Subscription subscription = node.cluster().subscribe(event -> {
            events.release();
            Thread.currentThread().interrupt();
            throwChecked();
        });
        LockHandle lock = node.locks().lock(LockRequest.exclusive("checked"));
        events.acquire();
        lock.close();
        events.acquire();
        subscription.close();
    }
}
