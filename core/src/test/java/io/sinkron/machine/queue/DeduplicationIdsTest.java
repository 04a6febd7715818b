package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.machine.image.ImageWalk;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares {@link DeduplicationIds} with a list and a map, and measures its heap. */
class DeduplicationIdsTest {
    private record Entry(String id, String message, long millis) {}

    private static DeduplicationIds empty() {
        return new DeduplicationIds(new ImageWalk(), (entries, number) -> {});
    }

    private static String message(long sequence) {
        return "7-" + Long.toString(sequence, 36) + "-00ff112233445566";
    }

    @Test
    void itFindsTheNewestEntryOfEachIdWhileItGrowsAndShrinks() {
        SplittableRandom random = new SplittableRandom(Effort.firstSeed());
        DeduplicationIds ids = empty();
        ArrayDeque<Entry> inOrder = new ArrayDeque<>();
        Map<String, Entry> newest = new HashMap<>();
        for (int step = 1; step <= Effort.scale(40_000); step++) {
            boolean isGrowing = step / 2_500 % 2 == 0;
            if (inOrder.isEmpty() || random.nextInt(10) < (isGrowing ? 8 : 2)) {
                Entry entry = new Entry("id" + random.nextInt(3_000), message(step), step);
                ids.add(entry.id, entry.message, entry.millis);
                inOrder.add(entry);
                newest.put(entry.id, entry);
            } else {
                Entry oldest = inOrder.remove();
                assertEquals(oldest.millis, ids.oldestMillis());
                ids.removeOldest();
                newest.remove(oldest.id, oldest);
            }
            String asked = "id" + random.nextInt(3_000);
            Entry expected = newest.get(asked);
            assertEquals(expected == null ? null : expected.message, ids.messageOf(asked, 0), asked);
            if (step % 7_001 == 0) {
                DeduplicationIds restored = empty();
                restored.load(0, ids.snapshot());
                restored.loaded();
                assertEquals(ids.bytes(), restored.bytes());
                ids = restored;
            }
        }
    }

    @Test
    void removingAnyIdKeepsTheOthersInOrder() {
        SplittableRandom random = new SplittableRandom(Effort.firstSeed());
        DeduplicationIds ids = empty();
        int after = 0;
        List<Entry> inOrder = new ArrayList<>();
        Map<String, Entry> newest = new HashMap<>();
        for (int step = 1; step <= Effort.scale(40_000); step++) {
            after = Math.max(after, step - (step / 10_000 % 2 == 0 ? 10 : 3_000));
            String id = "id" + random.nextInt(step / 5_000 % 2 == 0 ? 40 : 2_000);
            Entry known = newest.containsKey(id) && newest.get(id).millis > after ? newest.get(id) : null;
            assertEquals(known == null ? null : known.message, ids.messageOf(id, after), id);
            if (random.nextInt(10) < (step / 2_500 % 2 == 0 ? 1 : 6) && !inOrder.isEmpty()) {
                Entry oldest = inOrder.removeFirst();
                assertEquals(oldest.millis, ids.oldestMillis());
                ids.removeOldest();
                newest.remove(oldest.id, oldest);
            } else if (known == null && random.nextInt(8) > 0) {
                inOrder.add(new Entry(id, message(step), step));
                newest.put(id, inOrder.getLast());
                ids.add(id, message(step), step);
            } else {
                ids.remove(id, after);
                inOrder.remove(known);
                newest.remove(id, known);
            }
            if (step % 701 == 0) {
                assertEquals(
                        inOrder.size() * DeduplicationIds.ENTRY_BYTES,
                        ids.snapshot().size());
            }
            if (step % 7_001 == 0) {
                DeduplicationIds restored = empty();
                restored.load(0, ids.snapshot());
                restored.loaded();
                ids = restored;
            }
        }
    }

    @Test
    @Tag("slow")
    void idsThatComeAndGoBehindAnOldOneLeaveNothing() {
        long before = usedHeap();
        DeduplicationIds ids = empty();
        ids.add("old", message(1), 1);
        for (int i = 2; i < 2_000_000; i++) {
            ids.add("id" + i, message(i), i);
            ids.remove("id" + (i - 100), 0);
        }
        assertTrue(usedHeap() - before < 300_000);
        assertEquals(message(1), ids.messageOf("old", 0));
    }

    @Test
    void anIdIsFoundOnlyIfItWasStoredAfterTheGivenTime() {
        DeduplicationIds ids = empty();
        String longest = Long.toString((1L << 53) - 1, 36) + "-" + Long.toString((1L << 48) - 1, 36) + "-ff";
        ids.add("ä".repeat(64), longest, 4_000_000_000_000L);
        assertEquals(longest, ids.messageOf("ä".repeat(64), 3_999_999_999_999L));
        assertNull(ids.messageOf("ä".repeat(64), 4_000_000_000_000L));
    }

    /** The worst moment is the one before the hash table shrinks. */
    @Test
    @Tag("slow")
    void anIdOccupiesNoMoreHeapThanItIsCounted() {
        long before = usedHeap();
        DeduplicationIds ids = empty();
        int most = 900_000;
        int least = (1 << 21) * 3 / 10 + 1;
        for (int i = 1; i <= most; i++) {
            ids.add("outbox-" + "x".repeat(100) + i, message(i), i);
        }
        for (int i = most; i > least; i--) {
            ids.removeOldest();
        }
        long used = usedHeap() - before;
        assertEquals(message(most), ids.messageOf("outbox-" + "x".repeat(100) + most, 0));
        assertTrue(used <= ids.bytes() && ids.bytes() < 64L * least, (double) used / least + " bytes an id");
    }

    private static long usedHeap() {
        System.gc();
        System.gc();
        // The present use would include the buffers that threads have reserved since the collection.
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
    }
}
