package io.sinkron.node.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** How a disk is rated by its writes. */
class DiskWatchTest {
    private long now = -1_000_000_000L;
    private long sequence;
    private final DiskWatch disk = new DiskWatch(now);

    private void pass(long millis) {
        now += millis * 1_000_000;
    }

    /** Returns the rating after a write that takes this long. */
    private long write(long millis) {
        disk.writing(++sequence, now);
        pass(millis);
        disk.persisted(sequence, now);
        return disk.slowMillis(now);
    }

    @Test
    void idleTimeDoesNotCount() {
        pass(60_000);
        assertEquals(0, disk.slowMillis(now));
        assertFalse(disk.needsWrite(now));
        assertEquals(0, write(1));
    }

    @Test
    void oneLongWriteOrThreeSlowOnesInARowMakeADiskSlow() {
        assertEquals(List.of(0L, 2_000L, 0L), List.of(write(1_999), write(2_000), write(499)));
        assertEquals(List.of(0L, 0L, 500L, 600L), List.of(write(500), write(500), write(500), write(600)));
    }

    @Test
    void aBacklogNeitherHidesAHangNorCountsAsOne() {
        disk.writing(1, now);
        pass(3_000);
        disk.writing(2, now);
        pass(2_000);
        assertEquals(5_000, disk.slowMillis(now));
        assertFalse(disk.needsWrite(now));
        disk.persisted(1, now);
        pass(1);
        disk.persisted(2, now);
        assertEquals(0, disk.slowMillis(now));
    }

    @Test
    void aBadRatingStaysAndAsksForAWriteAfterTwoSeconds() {
        assertEquals(5_000, write(5_000));
        disk.persisted(sequence, now);
        pass(1_999);
        assertFalse(disk.needsWrite(now));
        pass(1);
        assertTrue(disk.needsWrite(now));
        assertEquals(5_000, disk.slowMillis(now));
    }
}
