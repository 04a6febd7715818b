package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A share is a count on threads that it doesn't own. */
@Timeout(30)
class ShareTest {
    private final SystemPlatform platform = new SystemPlatform("share-test");
    private final List<Runnable> threads = new ArrayList<>();

    @AfterEach
    void stop() {
        platform.release();
    }

    @Test
    void tasksBeyondTheBoundWaitInOrder() {
        Share share = new Share("s", platform, threads::add, 2, 2);
        assertEquals(List.of(), threads, "an idle share takes no thread");
        List<Integer> ran = new ArrayList<>();
        List.of(1, 2, 3, 4).forEach(task -> share.execute(() -> ran.add(task)));
        assertEquals(2, threads.size());
        assertTrue(share.isExhausted());
        threads.forEach(Runnable::run);
        assertEquals(List.of(1, 3, 4, 2), ran);

        share.execute(() -> {});
        share.execute(() -> {});
        assertFalse(share.isExhausted(), "both places were free again");
    }

    @Test
    void anInterruptEndsWithItsTask() {
        Share share = new Share("s", platform, threads::add, 1, 1);
        List<Boolean> flags = new ArrayList<>();
        share.execute(() -> Thread.currentThread().interrupt());
        share.execute(() -> flags.add(Thread.interrupted()));
        threads.forEach(Runnable::run);
        assertEquals(List.of(false), flags);
    }

    /** Loaders that read their own cache do this. */
    @Test
    void tasksThatAllWaitForALaterOneLetItBegin() throws Exception {
        Callbacks loads = new Callbacks(platform, "n", platform.callbackPool("n")).share("loads", false, () -> {});
        long never = platform.nanos() + Long.MAX_VALUE / 2;
        CompletableFuture<Boolean> parent = new CompletableFuture<>();
        for (int i = 0; i < 2 * platform.callbackThreads(); i++) {
            loads.run(() -> platform.awaitUninterruptibly(parent, Platform.FOREVER), never);
        }
        loads.run(() -> parent.complete(true), never);
        assertTrue(parent.get());
    }

    @Test
    void anExecutorOfTheApplicationRunsTheTasksOfAShare() throws Exception {
        Callbacks whole = new Callbacks(platform, "n", task -> new Thread(task, "application").start());
        CompletableFuture<String> thread = new CompletableFuture<>();
        whole.share("loads", whole.hasExecutorOfApplication(), () -> {})
                .execute(() -> thread.complete(Thread.currentThread().getName()));
        assertEquals("application", thread.get());
    }

    @Test
    void aCacheThatIsOpenedAgainHasItsOldShare() {
        SharedThreads shared = new SharedThreads(platform, "n");
        Share first = shared.ordinary("loads of a");
        assertSame(first, shared.ordinary("loads of a"));
        assertNotSame(first, shared.ordinary("loads of b"));
    }
}
