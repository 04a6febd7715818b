package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.Bytes;
import io.sinkron.LeftThreads;
import io.sinkron.Subscription;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cluster.NodeEvent;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Listeners, and the recent events. */
@Timeout(30)
class EventsTest {
    private static final long QUARTER_HOUR = 15 * 60_000;

    private final Events events = new Events(new SystemPlatform("test"));

    @AfterEach
    void close() {
        events.close();
    }

    private static NodeEvent event(long number) {
        return new NodeEvent.SnapshotTaken(number, 0);
    }

    private List<Long> recentTimes() {
        return events.recent().stream().map(PastEvent::atMillis).toList();
    }

    @Test
    void theLastFiveHundredEventsOfAQuarterOfAnHourAreKept() {
        LongStream.rangeClosed(1, 501).forEach(millis -> events.publish(event(millis), millis));
        assertEquals(LongStream.rangeClosed(2, 501).boxed().toList(), recentTimes());
        events.publish(event(0), QUARTER_HOUR + 500);
        assertEquals(List.of(500L, 501L, QUARTER_HOUR + 500), recentTimes());
    }

    @Test
    void everydayEventsAreNotKept() {
        events.publish(new NodeEvent.LockChanged("a", "s", "o", "granted"), 1);
        events.publish(new NodeEvent.SessionExpired("s", 1, "a"), 1);
        events.publish(new NodeEvent.KeyChanged(Bytes.EMPTY, 1, CacheEvent.ChangeKind.CREATED, false), 1);
        events.publish(new NodeEvent.LineInvalidated(Bytes.EMPTY), 1);
        assertEquals(List.of(), events.recent());
    }

    @Test
    void aSlowListenerLosesWhatExceedsItsBufferAndSurvivesItsFailures() throws InterruptedException {
        BlockingQueue<NodeEvent> seen = new LinkedBlockingQueue<>();
        CompletableFuture<Void> goOn = new CompletableFuture<>();
        Subscription slow = events.subscribe("slow", event -> {
            seen.add(event);
            goOn.join();
            if (event.equals(event(0))) {
                throw new IllegalStateException("expected by the test");
            }
        });
        events.publish(event(0), 1);
        assertEquals(event(0), seen.take());
        LongStream.rangeClosed(1, 4_099).forEach(number -> events.publish(event(number), 1));
        assertEquals(3, slow.lost());
        goOn.complete(null);
        for (int number = 1; number <= 4_096; number++) {
            assertEquals(event(number), seen.take());
        }
    }

    @Test
    void closingInterruptsAListenerAndDropsWhatWaitsForIt() throws InterruptedException {
        BlockingQueue<Thread> calls = new LinkedBlockingQueue<>();
        events.subscribe("blocked", event -> {
            calls.add(Thread.currentThread());
            assertThrows(InterruptedException.class, new CountDownLatch(1)::await);
        });
        events.publish(event(1), 1);
        events.publish(event(2), 1);
        Thread thread = calls.take();
        events.close();
        thread.join();
        assertEquals(0, calls.size());
    }

    @Test
    void aSubscriptionAfterTheCloseLeavesNoThread() throws Exception {
        events.close();
        LeftThreads.assertNone(() -> events.subscribe("late", event -> {}));
    }
}
