package io.sinkron;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.Schedule;
import io.sinkron.queue.Message;
import io.sinkron.runtime.LocalNode;
import io.sinkron.runtime.LoneTransport;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.SystemPlatform;
import io.sinkron.spi.ForwardingTransport;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.Transport;
import io.sinkron.wal.VolatileLogStore;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After an {@link Error}, a node either goes on with all its work, or stops visibly. */
@Timeout(60)
class ErrorsTest {
    private final TestLog log = new TestLog("io.sinkron", Level.ERROR);
    private final AtomicBoolean doesDiskFail = new AtomicBoolean();
    private Sinkron node;
    private Platform platform;

    @BeforeEach
    void start() throws Exception {
        LogStore real = new VolatileLogStore(1);
        // Behind a proxy, the node writes this log on its storage thread.
        LogStore disk = (LogStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LogStore.class}, (proxy, method, arguments) -> {
                    if (Thread.currentThread().getName().endsWith("-storage") && doesDiskFail.getAndSet(false)) {
                        FullHeapError.strike();
                    }
                    try {
                        return method.invoke(real, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                });
        node = Sinkron.builder().node("n1").logStore(disk).start();
        node.awaitReady(Duration.ofSeconds(20));
        platform = (Platform) field("platform");
    }

    @AfterEach
    void stop() {
        node.halt();
        log.close();
    }

    private Object field(String name) throws ReflectiveOperationException {
        Field field = Sinkron.class.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(node);
    }

    private LockHandle lock(String name) {
        return node.locks().lock(name, Duration.ofSeconds(20));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "loop",
                "storage",
                "timer",
                "thread",
                "future",
                "pool",
                "queued pool",
                "shared timer",
                "shared pool"
            })
    void anErrorInTheLibrarysCodeStopsTheNodeAndEndsItsLocks(String place) throws Exception {
        LockHandle held = lock("held");
        CompletableFuture<Void> lost = new CompletableFuture<>();
        held.onLost(() -> lost.complete(null));
        CompletableFuture<Void> stopped = node.whenStopped();
        Runnable failing = () -> {
            throw new OutOfMemoryError("Java heap space");
        };
        switch (place) {
            case "loop" -> {
                ((LocalNode) field("node")).onLoss(loss -> FullHeapError.strike());
                var _ = node.locks().administration().forceReleaseAsync("held", CallOptions.DEFAULT);
            }
            case "storage" -> {
                doesDiskFail.set(true);
                var _ = node.queue("q", Codec.utf8()).sendAsync(Message.of("m"), CallOptions.DEFAULT);
            }
            case "timer" -> platform.after(0, failing);
            case "thread" -> platform.thread("test", failing).start();
            case "future" ->
                platform.thread("test", () -> {
                            throw new CompletionException(new NoClassDefFoundError("gone"));
                        })
                        .start();
            case "pool" -> platform.pool("test", 1, 0).execute(failing);
            case "queued pool" -> platform.pool("test", 1, 1).execute(failing);
            case "shared timer" -> SystemPlatform.shared().after(0, failing);
            default -> SystemPlatform.runLater(Duration.ZERO, failing);
        }

        Throwable reason = assertThrows(ExecutionException.class, () -> stopped.get(20, SECONDS))
                .getCause();
        assertTrue(reason.getMessage().matches("node n1 stops: .*(emory|internal error: gone).*"), reason::toString);
        assertEquals(1, log.events(reason.getMessage()).size());
        lost.get(20, SECONDS);
        assertFalse(held.isValid());
        assertFalse(node.cluster().isReady(ServiceKind.LOCKS));
    }

    @Test
    void anErrorInTheApplicationsCodeFailsOnlyThatWork() throws Exception {
        OutOfMemoryError error = new OutOfMemoryError("Java heap space");
        CountDownLatch deliveries = new CountDownLatch(2);
        CountDownLatch ticks = new CountDownLatch(2);
        CountDownLatch terms = new CountDownLatch(2);
        node.queue("q", Codec.utf8()).subscribe(message -> {
            deliveries.countDown();
            throw error;
        });
        node.queue("q", Codec.utf8()).send("first");
        node.queue("q", Codec.utf8()).send("second");
        node.locks().schedule("job", Schedule.every(Duration.ofSeconds(1)), (due, lock) -> {
            ticks.countDown();
            throw error;
        });
        node.locks().elect("leader", term -> {
            terms.countDown();
            throw error;
        });
        node.cluster().subscribe(event -> {
            throw error;
        });
        lock("forced").onLost(() -> {
            throw error;
        });
        node.locks().administration().forceRelease("forced");
        LoadFailedException failed = assertThrows(
                LoadFailedException.class,
                () -> node.cache("c", Codec.utf8(), Codec.utf8()).get("k", key -> {
                    throw error;
                }));
        assertInstanceOf(OutOfMemoryError.class, failed.getCause());

        deliveries.await();
        ticks.await();
        terms.await();
        lock("works").close();
        assertFalse(node.whenStopped().isDone());
    }

    @Test
    void aJobsExceptionThatCannotBePrintedStopsNoNode() throws Exception {
        CountDownLatch ticks = new CountDownLatch(2);
        node.locks().schedule("job", Schedule.every(Duration.ofSeconds(1)), (due, lock) -> {
            ticks.countDown();
            throw new Unprintable();
        });
        assertTrue(ticks.await(20, SECONDS));
        assertFalse(node.whenStopped().isDone());
    }

    /** Its message would print two entities that refer to each other. */
    @SuppressWarnings("serial")
    private static final class Unprintable extends RuntimeException {
        @Override
        public String getMessage() {
            throw new StackOverflowError();
        }
    }

    @Test
    void anErrorInTheReportsOfAnAdapterStopsNoNode() throws Exception {
        CountDownLatch reports = new CountDownLatch(4);
        Transport broken = new ForwardingTransport(new LoneTransport()) {
            @Override
            public List<Finding> findings() {
                reports.countDown();
                throw new NoClassDefFoundError("Metrics");
            }

            @Override
            public List<CertificateExpiry> certificates() {
                throw new NoClassDefFoundError("Certificates");
            }
        };
        try (Sinkron other =
                Sinkron.builder().node("n2").volatileLog().transport(broken).start()) {
            assertTrue(reports.await(20, SECONDS));
            other.locks().lock("works", Duration.ofSeconds(20)).close();
            assertTrue(other.cluster().findings().stream().anyMatch(FindingCode.DATA_MISSING::matches));
        }
    }

    @Test
    void theLimitOfThreadsIsSurvivable() throws Exception {
        CompletableFuture<Void> next = new CompletableFuture<>();
        platform.after(0, () -> {
            platform.after(0, () -> next.complete(null));
            throw new OutOfMemoryError(
                    "unable to create native thread: possibly out of memory or process/resource limits reached");
        });
        next.get();
        lock("works").close();
        assertFalse(node.whenStopped().isDone());
    }
}
