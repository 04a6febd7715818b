package io.sinkron.transport.inmemory.named;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal.Effect;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.service.cache.CacheRepairs;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writing through to a store of the user's own, which the loader reads. */
@Timeout(30)
@ExtendWith(SharedNodes.class)
class WriterTest {
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofSeconds(20));

    private static ThreeNodes three;
    private static ExecutorService threads;

    private final VersionedStore store = new VersionedStore();

    @BeforeAll
    static void start(ThreeNodes shared) {
        three = shared;
        threads = Executors.newCachedThreadPool();
    }

    @AfterAll
    static void stop() {
        threads.shutdownNow();
    }

    private List<CoherentCache<String, Long>> caches() {
        return three.open(CacheConfig.builder(three.freshName(), Codec.utf8(), Codec.longs())
                .loader(store)
                .writer(store)
                .executor(threads)
                .build());
    }

    @Test
    void acknowledgedWritesAreInTheStore() {
        List<CoherentCache<String, Long>> caches = caches();
        caches.get(0).put("k", 1L);
        assertEquals(1L, store.value("k"));
        caches.get(1).merge("k", 10L, Long::sum);
        assertEquals(11L, store.value("k"));
        assertTrue(caches.get(2).replace("k", 12L));
        assertEquals(12L, store.value("k"));
        assertEquals(Optional.of(12L), caches.get(0).putIfAbsent("k", 13L));
        assertEquals(3, store.writes.get(), "nothing was written, so nothing is written through");
        assertTrue(caches.get(0).remove("k"));
        assertNull(store.value("k"));
        assertEquals(Optional.empty(), caches.get(1).get("k"));
    }

    @Test
    void aKeyThatOnlyTheStoreHasIsRemovedThere() {
        store.seed("k", 1);
        assertFalse(caches().get(0).remove("k"));
        assertNull(store.value("k"));
    }

    @Test
    void theStoreEndsWithTheLastValueForAnyOrderOfCalls() {
        List<CoherentCache<String, Long>> caches = caches();
        List<CompletableFuture<?>> puts = new ArrayList<>();
        for (long i = 0; i < 90; i++) {
            puts.add(caches.get((int) (i % 3))
                    .putAsync("k", i, PutOptions.DEFAULT, PATIENT)
                    .toCompletableFuture());
        }
        CompletableFuture.allOf(puts.toArray(CompletableFuture[]::new)).join();
        assertEquals(Optional.ofNullable(store.value("k")), caches.get(0).get("k"));
        assertEquals(90, store.writes.get());
    }

    @Test
    void aWriteRefusedByTheStoreIsUndoneAndReportsTheCause() {
        List<CoherentCache<String, Long>> caches = caches();
        caches.get(0).put("k", 1L);
        store.beforeWrite = key -> {
            throw new IOException("disk full");
        };
        WriterFailedException failed =
                assertThrows(WriterFailedException.class, () -> caches.get(1).put("k", 2L));
        assertInstanceOf(IOException.class, failed.getCause());
        assertTrue(failed.isWithdrawn());
        assertEquals(Effect.UNKNOWN, failed.effect());
        assertEquals(Optional.of(1L), caches.get(2).get("k"), "the store's value, loaded");
        assertThrows(WriterFailedException.class, () -> caches.get(1).remove("k"));
        assertEquals(Optional.of(1L), caches.get(2).get("k"));
        assertEquals(2, caches.get(1).statistics().writerFailures());
    }

    @Test
    void aReaderDuringARemovalDoesNotBringTheOldValueBack() {
        List<CoherentCache<String, Long>> caches = caches();
        caches.get(0).put("k", 1L);
        CountDownLatch isRemoving = new CountDownLatch(1);
        CountDownLatch mayRemove = new CountDownLatch(1);
        store.beforeWrite = key -> {
            isRemoving.countDown();
            mayRemove.await();
        };
        CompletableFuture<Boolean> removal =
                caches.get(0).removeAsync("k", PATIENT).toCompletableFuture();
        Poll.until(() -> isRemoving.getCount() == 0);
        CompletableFuture<Optional<CacheEntry<Long>>> read =
                caches.get(1).getAsync("k", PATIENT).toCompletableFuture();
        assertThrows(TimeoutException.class, () -> read.get(150, TimeUnit.MILLISECONDS));
        assertEquals(0, store.loads.get(), "loads wait while the store removes");
        mayRemove.countDown();
        assertTrue(removal.join());
        assertEquals(Optional.empty(), read.join());
        assertEquals(Optional.empty(), caches.get(2).get("k"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"remove", "compute"})
    void aValueThatIsLoadedAfterARemovalHasLostItsClaimIsThrownAway(String removing) throws Exception {
        List<CoherentCache<String, Long>> caches = caches();
        caches.get(0).put("k", 2L);
        CountDownLatch mayRemove = new CountDownLatch(1);
        CountDownLatch isRemoving = holdTheWriterUntil(mayRemove);
        CompletableFuture<?> removal = removing.equals("remove")
                ? caches.get(1).removeAsync("k", PATIENT)
                : caches.get(1).computeAsync("k", (key, old) -> null, PutOptions.DEFAULT, PATIENT);
        isRemoving.await();
        breakTheClaim(caches.get(0));
        assertEquals(Optional.of(2L), caches.get(2).get("k"), "loaded while the store still has it");

        mayRemove.countDown();
        assertUnknown(removal);
        assertNull(store.value("k"));
        caches.forEach(cache -> assertEquals(Optional.empty(), cache.get("k")));
    }

    /** An operator's removal doesn't call the writer. */
    private static void breakTheClaim(CoherentCache<String, Long> cache) {
        CacheRepairs.beside(cache)
                .removeAsync(cache.name(), Bytes.utf8("k"), PATIENT)
                .join();
    }

    private static void assertUnknown(CompletableFuture<?> call) {
        assertInstanceOf(
                IndeterminateException.class,
                assertThrows(CompletionException.class, call::join).getCause());
    }

    /** Returns a latch that opens when the next call of the writer has begun. */
    private CountDownLatch holdTheWriterUntil(CountDownLatch mayContinue) {
        CountDownLatch hasBegun = new CountDownLatch(1);
        store.beforeWrite = key -> {
            hasBegun.countDown();
            mayContinue.await();
        };
        return hasBegun;
    }

    @Test
    void anOldValueThatIsLoadedWhileTheStoreWritesIsThrownAway() {
        List<CoherentCache<String, Long>> caches = caches();
        store.seed("k", 1);
        CountDownLatch isWriting = new CountDownLatch(1);
        CountDownLatch mayWrite = new CountDownLatch(1);
        store.beforeWrite = key -> {
            isWriting.countDown();
            mayWrite.await();
        };
        CompletableFuture<Long> put = caches.get(0).putAsync("k", 2L, PutOptions.DEFAULT, PATIENT);
        Poll.until(() -> isWriting.getCount() == 0);
        breakTheClaim(caches.get(1));
        Poll.until(() -> caches.get(1).get("k").equals(Optional.of(1L)));
        mayWrite.countDown();
        assertUnknown(put);
        assertEquals(Optional.of(2L), caches.get(1).get("k"), "the store's new value, though the old one was loaded");
        assertEquals(Optional.of(2L), caches.get(2).get("k"));
    }

    @Test
    void emptyingTheCacheDuringStoreCallsLeavesNoOldValues() {
        List<CoherentCache<String, Long>> caches = caches();
        store.seed("put", 1);
        store.seed("removed", 1);
        CountDownLatch areUnderWay = new CountDownLatch(2);
        CountDownLatch mayWrite = new CountDownLatch(1);
        store.beforeWrite = key -> {
            areUnderWay.countDown();
            mayWrite.await();
        };
        CompletableFuture<Long> put =
                caches.get(0).putAsync("put", 2L, PutOptions.DEFAULT, PATIENT).toCompletableFuture();
        CompletableFuture<Boolean> removal =
                caches.get(0).removeAsync("removed", PATIENT).toCompletableFuture();
        Poll.until(() -> areUnderWay.getCount() == 0);
        caches.get(1).invalidateAll();
        assertEquals(Optional.of(1L), caches.get(2).get("put"), "the store hasn't got it yet");
        assertEquals(Optional.of(1L), caches.get(2).get("removed"));
        mayWrite.countDown();
        assertUnknown(put);
        assertUnknown(removal);
        assertEquals(Optional.of(2L), caches.get(2).get("put"));
        assertEquals(Optional.empty(), caches.get(2).get("removed"));
    }

    @Test
    @Tag("slow")
    void aCallThatTimesOutBeforeTheStoreAnswersIsIndeterminate() {
        List<CoherentCache<String, Long>> caches = caches();
        CountDownLatch mayWrite = new CountDownLatch(1);
        store.beforeWrite = key -> mayWrite.await();
        CompletableFuture<Long> put = caches.get(0)
                .putAsync("k", 1L, PutOptions.DEFAULT, CallOptions.DEFAULT.within(Duration.ofSeconds(1)))
                .toCompletableFuture();
        CompletionException late = assertThrows(CompletionException.class, put::join);
        assertInstanceOf(IndeterminateException.class, late.getCause());
        mayWrite.countDown();
        Poll.until(() -> Long.valueOf(1).equals(store.value("k")));
    }
}
