package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.MemoryStore;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.Transport;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** What a node owes to the process that hosts it: its class loader, its threads, and the parts that it was given. */
@Timeout(30)
class HostRulesTest {
    private static final Set<String> PLACES =
            Set.of("function", "loader", "writer", "listener", "handler", "leader", "onLost", "continuation", "events");

    private final Map<String, ClassLoader> seen = new ConcurrentHashMap<>();

    private String look(String place) {
        seen.putIfAbsent(place, Thread.currentThread().getContextClassLoader());
        return place;
    }

    /** Has the node run every kind of code, and leaves all of it open. */
    private void useEverything(Sinkron node) throws Exception {
        node.awaitReady(Duration.ofSeconds(20));
        node.cluster().subscribe(event -> look("events"));
        CoherentCache<String, String> pages = node.cache(CacheConfig.builder("pages")
                .loader(key -> look("loader"))
                .writer(writer(() -> look("writer")))
                .build());
        pages.listen(event -> look("listener"));
        pages.get("a");
        pages.compute("b", (key, old) -> look("function"));
        pages.invalidateAll();
        node.queue("jobs", Codec.utf8()).send("job");
        node.queue("jobs", Codec.utf8()).subscribe(job -> look("handler"));
        node.locks().elect("leader", term -> {
            look("leader");
            term.awaitLoss();
        });
        LockHandle held = node.locks().lock(LockRequest.exclusive("lock").holdAtMost(Duration.ofMillis(200)));
        held.onLost(() -> {
            look("onLost");
            held.close();
        });
        CompletableFuture<String> next = node.locks()
                .withLockAsync(
                        LockRequest.exclusive("lock").maxWait(Duration.ofSeconds(20)),
                        lock -> CompletableFuture.completedFuture(look("continuation")));
        while (!seen.keySet().equals(PLACES)) {
            Thread.sleep(10);
        }
        next.get();
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "own", "refusing"})
    void allCodeRunsWithTheLoaderOfTheThreadThatStartedTheNode(String executor) throws Exception {
        ClassLoader ordinary = Thread.currentThread().getContextClassLoader();
        ExecutorService own = Executors.newSingleThreadExecutor();
        own.submit(() -> {}).get();
        try (URLClassLoader application = new URLClassLoader("application", new URL[0], ordinary)) {
            Sinkron.Builder builder = Sinkron.builder().node("n1").volatileLog();
            if (executor.equals("own")) {
                builder.callbacks(own);
            } else if (executor.equals("refusing")) {
                builder.callbacks(task -> {
                    throw new IllegalStateException("shut down");
                });
            }
            Thread.currentThread().setContextClassLoader(application);
            try (Sinkron node = builder.start()) {
                Thread.currentThread().setContextClassLoader(ordinary);
                useEverything(node);
            }
            seen.forEach((place, loader) -> assertSame(application, loader, place));
            assertSame(
                    ordinary,
                    own.submit(() -> Thread.currentThread().getContextClassLoader())
                            .get());
        } finally {
            Thread.currentThread().setContextClassLoader(ordinary);
            own.shutdown();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatIsClosedOrHaltedLeavesNoThread(boolean halts) throws Exception {
        LeftThreads.assertNone(() -> {
            Sinkron node = Sinkron.inMemory();
            useEverything(node);
            if (halts) {
                node.halt();
            } else {
                node.close();
            }
            CompletableFuture<?> late =
                    node.locks().lockAsync(LockRequest.exclusive("late")).thenRun(() -> {});
            assertInstanceOf(
                    SinkronException.class,
                    assertThrows(ExecutionException.class, late::get).getCause());
            return node;
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"no name", "configure", "maxMessageBytes", "recover"})
    void aFailedStartClosesEachPartOnceAndLeavesNoThread(String fault) throws Exception {
        List<String> closed = new ArrayList<>();
        Sinkron.Builder builder = Sinkron.builder()
                .transport(part(Transport.class, fault, closed))
                .logStore(part(LogStore.class, fault, closed))
                .queueStore(part(QueueStore.class, fault, closed))
                .memoryStore(part(MemoryStore.class, fault, closed));
        if (!fault.equals("no name")) {
            builder.node("n1");
        }
        LeftThreads.assertNone(() -> assertThrows(IllegalArgumentException.class, builder::start));
        assertEquals(List.of("Transport", "LogStore", "QueueStore", "MemoryStore"), closed);
    }

    @ParameterizedTest
    @ValueSource(strings = {"loader", "writer", "function"})
    void aFailureThatNoCallerSeesIsLoggedWithItsStackTrace(String place) throws Exception {
        IllegalStateException failure = new IllegalStateException("expected by the test");
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> givenUp = new CompletableFuture<>();
        Supplier<String> failing = () -> {
            begun.complete(null);
            givenUp.join();
            throw failure;
        };
        CompletableFuture<Throwable> logged = new CompletableFuture<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (event.getThrowableProxy() instanceof ThrowableProxy thrown) {
                    logged.complete(thrown.getThrowable());
                }
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger("io.sinkron.service");
        logger.setLevel(Level.WARN);
        logger.addAppender(appender);
        try (Sinkron node = Sinkron.inMemory()) {
            CoherentCache<String, String> cache = node.cache(CacheConfig.builder("rows")
                    .loader(key -> failing.get())
                    .writer(writer(failing))
                    .build());
            CompletableFuture<?> call = switch (place) {
                case "loader" -> cache.getAsync("k", CallOptions.DEFAULT);
                case "writer" -> cache.putAsync("k", "v", PutOptions.DEFAULT, CallOptions.DEFAULT);
                default ->
                    cache.computeAsync("k", (key, old) -> failing.get(), PutOptions.DEFAULT, CallOptions.DEFAULT);
            };
            begun.get();
            call.cancel(false);
            givenUp.complete(null);
            assertSame(failure, logged.get());
        } finally {
            logger.detachAppender(appender);
            logger.setLevel(null);
        }
    }

    private static CacheWriter<String, String> writer(Supplier<String> code) {
        return new CacheWriter<>() {
            @Override
            public void write(String key, String value, long version) {
                delete(key, version);
            }

            @Override
            public void delete(String key, long version) {
                var _ = code.get();
            }
        };
    }

    private static <T> T part(Class<T> type, String failing, List<String> closed) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            if (method.getName().equals(failing)) {
                throw new IllegalArgumentException(failing);
            }
            if (method.getName().equals("close")) {
                closed.add(type.getSimpleName());
            }
            return method.getName().equals("maxMessageBytes") ? Long.MAX_VALUE : null;
        }));
    }
}
