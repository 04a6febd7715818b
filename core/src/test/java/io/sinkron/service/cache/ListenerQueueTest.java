package io.sinkron.service.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import io.sinkron.TestLog;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CacheEvent.ChangeKind;
import io.sinkron.cache.CacheEvent.Changed;
import io.sinkron.cache.CacheEvent.Missed;
import io.sinkron.cache.CacheListener;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.SystemPlatform;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A listener that is slower than what it is told. */
class ListenerQueueTest {
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<CacheEvent<String>> heard = new ArrayList<>();
    private final ListenerQueue<String> queue = new ListenerQueue<>(heard::add, tasks::add);

    private static Changed<String> change(long version) {
        return new Changed<>("k", version, ChangeKind.UPDATED, false);
    }

    private void offer(CacheEvent<String> event) {
        queue.offer(() -> event);
    }

    private void runAll() {
        while (!tasks.isEmpty()) {
            tasks.poll().run();
        }
    }

    @Test
    void eventsComeInOrderOneTaskAtATime() {
        for (long i = 1; i <= 1_000; i++) {
            offer(change(i));
        }
        assertEquals(1, tasks.size());
        runAll();
        assertEquals(1_000, heard.size());
        assertEquals(change(1_000), heard.get(999));
        queue.offer(() -> change(1_001));
        runAll();
        assertEquals(1_001, heard.size());
    }

    @Test
    void overflowedEventsAreReportedAsMissedInTheirPlace() {
        for (long i = 1; i <= CacheListener.MAX_PENDING_EVENTS + 10; i++) {
            offer(change(i));
        }
        assertEquals(10, queue.missed());
        tasks.poll().run();
        queue.offer(() -> change(5_000));
        runAll();
        assertEquals(CacheListener.MAX_PENDING_EVENTS + 2, heard.size());
        assertEquals(new Missed<String>(10), heard.get(CacheListener.MAX_PENDING_EVENTS));
        assertEquals(change(5_000), heard.get(CacheListener.MAX_PENDING_EVENTS + 1));
    }

    @Test
    void missedEventsAtTheEndAreReported() {
        for (long i = 1; i <= CacheListener.MAX_PENDING_EVENTS + 3; i++) {
            offer(change(i));
        }
        runAll();
        assertEquals(new Missed<String>(3), heard.get(CacheListener.MAX_PENDING_EVENTS));
        queue.miss(2);
        runAll();
        assertEquals(new Missed<String>(2), heard.get(heard.size() - 1));
        assertEquals(5, queue.missed());
    }

    @Test
    void aThrowingListenerGetsTheNextEvent() {
        List<CacheEvent<String>> all = new ArrayList<>();
        ListenerQueue<String> failing = new ListenerQueue<>(
                event -> {
                    all.add(event);
                    throw new IllegalStateException("on purpose");
                },
                Runnable::run);
        failing.offer(() -> change(1));
        failing.offer(() -> change(2));
        assertEquals(List.of(change(1), change(2)), all);
    }

    @Test
    void anExecutorThatIsFullCostsNoEvent() throws Exception {
        CountDownLatch all = new CountDownLatch(2);
        ListenerQueue<String> refused = new ListenerQueue<>(
                event -> {
                    heard.add(event);
                    all.countDown();
                },
                new Callbacks(new SystemPlatform("test"), "test", task -> {
                    throw new RejectedExecutionException("full");
                }));
        refused.offer(() -> change(1));
        refused.offer(() -> change(2));
        assertTrue(all.await(10, TimeUnit.SECONDS));
        assertEquals(List.of(change(1), change(2)), heard);
        assertEquals(0, refused.missed());
    }

    @Test
    void anUndecodableEventIsReportedAsMissed() {
        queue.offer(() -> change(1));
        queue.offer(() -> {
            throw new IllegalStateException("unreadable");
        });
        runAll();
        assertEquals(List.of(change(1), new Missed<String>(1)), heard);
        assertEquals(1, queue.missed());
    }

    @Test
    void theFailuresOfTheKeyCodecAndOfTheListenerAreLoggedWithTheirCauses() {
        ListenerQueue<String> failing = new ListenerQueue<>(
                event -> {
                    throw new IllegalStateException("the listener fails");
                },
                Runnable::run);
        try (TestLog log = new TestLog(ListenerQueue.class.getName(), Level.WARN)) {
            failing.offer(() -> change(1));
            queue.offer(() -> {
                throw new IllegalStateException("the codec fails");
            });
            runAll();
            assertEquals(
                    List.of("the listener fails", "the codec fails"),
                    log.events("A cache listener").stream()
                            .map(line -> line.getThrowableProxy().getMessage())
                            .toList());
        }
    }

    @Test
    void aClosedListenerGetsNoEvents() {
        queue.offer(() -> change(1));
        queue.close();
        queue.offer(() -> change(2));
        queue.miss(1);
        runAll();
        assertEquals(List.of(), heard);
    }
}
