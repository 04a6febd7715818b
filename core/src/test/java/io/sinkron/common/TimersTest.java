package io.sinkron.common;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class TimersTest {
    private final Timers<Integer> timers = new Timers<>();

    private record Scheduled(long offset, int item, Timers.Timer<Integer> timer) {}

    @Test
    void behavesLikeASortedListWhileTheClockWraps() {
        SplittableRandom random = new SplittableRandom(1);
        long origin = Long.MAX_VALUE - 2_000;
        List<Scheduled> all = new ArrayList<>();
        List<Scheduled> open = new ArrayList<>();
        for (int now = 0; now < 5_000; now++) {
            long offset = now + random.nextInt(300);
            Scheduled added = new Scheduled(offset, now, timers.schedule(origin + offset, now));
            all.add(added);
            open.add(added);
            Scheduled cancelled = all.get(Math.max(0, now - random.nextInt(400)));
            timers.cancel(cancelled.timer());
            open.remove(cancelled);
            open.sort(Comparator.comparingLong(Scheduled::offset));
            long first = open.isEmpty() ? 9_000 : open.get(0).offset();
            assertEquals(origin + first, timers.earliest(origin + 9_000));
            assertEquals(first <= now ? (Integer) open.remove(0).item() : null, timers.poll(origin + now));
        }
    }

    @Test
    void anItemThatSchedulesItselfComesOutOnceACall() {
        timers.schedule(5, 1);
        timers.forEachDue(5, item -> timers.schedule(5, item + 1));
        assertEquals(2, timers.poll(5));
    }

    @Test
    void aTimerThatIsOverCanBeRescheduledForTheSameTime() {
        Timers.Timer<Integer> timer = timers.schedule(5, 1);
        timers.poll(5);
        timers.reschedule(timer, 5, 1);
        assertEquals(1, timers.poll(5));
    }
}
