package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.LoadFailedException;
import io.sinkron.cache.PutOptions;
import io.sinkron.machine.cache.CacheOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The application's code runs on the application's threads only, and whatever these do, the caches go on and each call ends. */
@Tag("slow")
@Timeout(30)
class ApplicationThreadsTest {
    private static final Duration HALF_A_SECOND = Duration.ofMillis(500);
    /** A busy executor has a quarter of this to begin a function. */
    private static final CacheOptions OPTIONS = CacheOptions.DEFAULT.withMaxCompute(TimeUnit.MILLISECONDS.toNanos(200));

    private final ExecutorService pool = Executors.newFixedThreadPool(2, task -> new Thread(task, "application"));
    private final CountDownLatch end = new CountDownLatch(1);
    private Sinkron node;

    private void start(Executor callbacks) throws Exception {
        node = Sinkron.builder()
                .node("n1")
                .volatileLog()
                .cacheOptions(OPTIONS)
                .callbacks(callbacks)
                .start();
        while (!node.cluster().isReady()) {
            Thread.onSpinWait();
        }
    }

    @AfterEach
    void stop() {
        end.countDown();
        pool.shutdownNow();
        node.close();
    }

    private void block() {
        try {
            end.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The ways in which an application's executor may treat a task. */
    private enum Trouble {
        BUSY,
        REFUSES,
        SHUT_DOWN,
        BLOCKS_ITS_CALLER,
        FORGETS
    }

    private Executor executor(Trouble trouble) {
        return switch (trouble) {
            case BUSY -> {
                IntStream.range(0, 2).forEach(i -> pool.execute(this::block));
                yield pool;
            }
            case REFUSES ->
                task -> {
                    throw new RejectedExecutionException("on purpose");
                };
            case SHUT_DOWN -> {
                pool.shutdown();
                yield pool;
            }
            case BLOCKS_ITS_CALLER -> task -> block();
            case FORGETS -> task -> {};
        };
    }

    @ParameterizedTest
    @EnumSource
    void cachesKeepWorkingWithAnyExecutor(Trouble trouble) throws Exception {
        start(executor(trouble));
        Map<String, Long> written = new ConcurrentHashMap<>();
        CoherentCache<String, Long> cache = node.cache(CacheConfig.builder("numbers", Codec.utf8(), Codec.longs())
                .loader(key -> 7L)
                .loadTimeout(HALF_A_SECOND)
                .writer(new CacheWriter<>() {
                    @Override
                    public void write(String key, Long value, long version) {
                        written.put(key, value);
                    }

                    @Override
                    public void delete(String key, long version) {
                        written.remove(key);
                    }
                })
                .writeTimeout(HALF_A_SECOND)
                .build());
        assertEquals(Optional.of(7L), cache.get("loaded"));
        cache.put("k", 1L);
        assertEquals(Optional.of(3L), cache.merge("k", 2L, Long::sum));
        assertEquals(Map.of("k", 3L), written);
        assertEquals(2, cache.getAll(List.of("k", "loaded")).orThrow().size());
        CompletableFuture<Long> sum = cache.mergeAsync(
                        "k", 1L, Long::sum, PutOptions.DEFAULT, CallOptions.DEFAULT.within(Duration.ofSeconds(2)))
                .thenApply(entry -> entry.orElseThrow().value())
                .toCompletableFuture();
        assertEquals(4L, sum.get(10, TimeUnit.SECONDS));
        node.close();
        assertTrue(node.whenStopped().toCompletableFuture().isDone());
    }

    @Test
    void blockingContinuationsDoNotDelayOtherCalls() throws Exception {
        start(pool);
        CoherentCache<String, String> cache =
                node.cache(CacheConfig.builder("c").build());
        CountDownLatch blocked = new CountDownLatch(2);
        for (int i = 0; i < 2; i++) {
            cache.putAsync("k" + i, "v", PutOptions.DEFAULT, CallOptions.DEFAULT)
                    .thenRunAsync(
                            () -> {
                                blocked.countDown();
                                block();
                            },
                            pool);
        }
        assertTrue(blocked.await(10, TimeUnit.SECONDS));
        assertEquals(Optional.of("v"), cache.get("k0"));
        cache.put("k2", "w");
        assertEquals(Optional.empty(), node.cache().get(Bytes.utf8("nothing")).map(Bytes::asUtf8));
    }

    @Test
    void aCallWithAnEndlessFunctionFailsAtItsDeadlineAndOthersCanWriteTheKey() throws Exception {
        start(pool);
        CoherentCache<String, String> cache =
                node.cache(CacheConfig.builder("c").build());
        CompletableFuture<?> never = cache.computeAsync(
                        "k",
                        (key, value) -> {
                            block();
                            return "late";
                        },
                        PutOptions.DEFAULT,
                        CallOptions.DEFAULT.within(HALF_A_SECOND))
                .toCompletableFuture();
        cache.put("k", "v");
        CompletionException late = assertThrows(CompletionException.class, never::join);
        assertInstanceOf(UnavailableException.class, late.getCause());
        assertEquals(1, cache.get("k").filter("v"::equals).stream().count());
    }

    @Test
    void aSlowFunctionIsCountedAndRunsAgainIfTheKeyWasWritten() throws Exception {
        start(pool);
        CoherentCache<String, Long> cache =
                node.cache(CacheConfig.builder("c", Codec.utf8(), Codec.longs()).build());
        cache.put("k", 1L);
        AtomicInteger runs = new AtomicInteger();
        CompletableFuture<Optional<CacheEntry<Long>>> slow = cache.mergeAsync(
                        "k",
                        10L,
                        (value, ten) -> {
                            if (runs.incrementAndGet() == 1) {
                                block();
                            }
                            return value + ten;
                        },
                        PutOptions.DEFAULT,
                        CallOptions.DEFAULT)
                .toCompletableFuture();
        while (runs.get() == 0) {
            Thread.onSpinWait();
        }
        long hasRun = System.nanoTime();
        cache.put("k", 2L);
        while (System.nanoTime() - hasRun <= CacheOptions.DEFAULT.maxComputeNanos()) {
            Thread.onSpinWait();
        }
        end.countDown();
        assertEquals(12L, slow.join().orElseThrow().value());
        assertEquals(2, runs.get());
        assertEquals(1, cache.statistics().slowComputes());
    }

    @Test
    void onlyThreadsOfTheApplicationRunItsCode() throws Exception {
        start(pool);
        Set<String> threads = ConcurrentHashMap.newKeySet();
        Codec<Key> keys = Codec.of(
                "keys",
                key -> {
                    key.seen();
                    return key.name().getBytes(StandardCharsets.UTF_8);
                },
                bytes -> new Key(new String(bytes, StandardCharsets.UTF_8), threads).seen());
        Codec<Key> values = Codec.of("values", keys::encode, keys::decode);
        Key unknown = new Key("unknown", threads);
        Key key = new Key("k", threads);
        CoherentCache<Key, Key> cache = node.cache(CacheConfig.builder("c", keys, values)
                .loader(wanted -> {
                    if (wanted.name().equals("unknown")) {
                        throw new IllegalStateException("on purpose");
                    }
                    return wanted.seen();
                })
                .build());
        CountDownLatch heard = new CountDownLatch(1);
        cache.listen(event -> {
            key.seen();
            heard.countDown();
        });
        List<CompletableFuture<?>> calls = List.of(
                cache.getAsync(key, CallOptions.DEFAULT).toCompletableFuture(),
                cache.putAsync(key, key, PutOptions.DEFAULT, CallOptions.DEFAULT)
                        .toCompletableFuture(),
                cache.computeAsync(
                                key, (k, v) -> v == null ? k.seen() : v.seen(), PutOptions.DEFAULT, CallOptions.DEFAULT)
                        .thenRun(key::seen)
                        .toCompletableFuture(),
                cache.getAllAsync(List.of(key, new Key("other", threads)), CallOptions.DEFAULT)
                        .toCompletableFuture());
        calls.forEach(CompletableFuture::join);
        CompletableFuture<?> failing =
                cache.getAsync(unknown, CallOptions.DEFAULT).toCompletableFuture();
        assertInstanceOf(
                LoadFailedException.class,
                assertThrows(CompletionException.class, failing::join).getCause());
        assertTrue(heard.await(10, TimeUnit.SECONDS));
        String mine = Thread.currentThread().getName();
        assertAll(threads.stream()
                .map(thread -> () -> assertTrue(thread.equals(mine) || thread.equals("application"), thread)));
        assertTrue(threads.contains("application"));
    }

    @Test
    void whatFollowsTheStopRunsOnTheApplicationsExecutor() throws Exception {
        start(pool);
        CompletableFuture<String> thread = node.whenStopped()
                .thenApply(stopped -> Thread.currentThread().getName())
                .toCompletableFuture();
        node.close();
        assertEquals("application", thread.get());
    }

    /** Takes down which thread runs its code. */
    private record Key(String name, Set<String> threads) {
        Key seen() {
            threads.add(Thread.currentThread().getName());
            return this;
        }

        @Override
        public boolean equals(Object other) {
            seen();
            return other instanceof Key key && key.name.equals(name);
        }

        @Override
        public int hashCode() {
            seen();
            return name.hashCode();
        }

        @Override
        public String toString() {
            return seen().name;
        }
    }
}
