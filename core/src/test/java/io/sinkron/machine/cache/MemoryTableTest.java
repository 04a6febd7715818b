package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryValue;
import io.sinkron.spi.MemoryValue.RecentWrite;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The entries that the replicated main memory keeps, and their lifetimes. */
@Tag("slow")
class MemoryTableTest {
    private static final long LATE = MemoryTable.LATE_MILLIS;
    private static final long MINUTE = 60_000;
    private static final Bytes KEY = Bytes.utf8("k");

    private final MemoryTable table = new MemoryTable();

    private static MemoryValue value(long version, long expiresAt) {
        return new MemoryValue(version, false, Bytes.utf8("v" + version), expiresAt, List.of());
    }

    private static MemoryValue tombstone(long version, long claimedUntil) {
        return new MemoryValue(version, true, Bytes.EMPTY, claimedUntil, List.of());
    }

    private MemoryValue put(Bytes key, MemoryValue value, long now) {
        table.at(now);
        assertEquals(new MemoryAnswer.Stored(value.version()), table.apply(new MemoryOp.PutIfNewer(key, 3, value)));
        return value;
    }

    private MemoryValue read(Bytes key) {
        return ((MemoryAnswer.Fetched) table.apply(new MemoryOp.GetFenced(key, 3))).value();
    }

    @Test
    void readingAnAbsentKeyStoresNothing() {
        assertEquals(MemoryValue.ABSENT, read(KEY));
        MemoryTable.Snapshot after = table.snapshot();
        assertEquals(new MemoryTable.Snapshot(3, 0, List.of()), after);
        assertEquals(
                Optional.of(List.of(new MemoryAnswer.Fetched(MemoryValue.ABSENT), new MemoryAnswer.Fenced(3))),
                table.read(List.of(new MemoryOp.GetFenced(KEY, 3), new MemoryOp.GetFenced(KEY, 2))));
        assertEquals(after, table.snapshot());
    }

    @Test
    void commandsThatChangeStateAreNotReads() {
        MemoryOp read = new MemoryOp.GetFenced(KEY, 4);
        assertEquals(Optional.empty(), table.read(List.of(read)), "it would raise the fence");
        table.viewActive(4);
        assertTrue(table.canRead(List.of(read)));
        assertFalse(table.canRead(List.of(read, new MemoryOp.PutIfNewer(KEY, 4, value(1, 0)))));
        table.viewActive(3);
        assertEquals(4, table.snapshot().fence(), "the fence never falls");
    }

    @Test
    void anExpiredKeyIsForgottenAndItsNextVersionIsHigher() {
        MemoryValue put = put(KEY, value(7, 1_000), 0);
        table.passed(1_000 + LATE - 1);
        assertEquals(put, read(KEY));
        table.passed(1_000 + LATE);
        assertEquals(0, table.size());
        assertEquals(MemoryValue.absent(7), read(KEY));
        assertEquals(MemoryValue.absent(7), read(Bytes.utf8("other")));
        assertEquals(8, new Versions().next(KEY, read(KEY)));
        put(Bytes.utf8("older than the floor"), value(2, 0), 0);
        assertEquals(new MemoryAnswer.Fenced(3), table.apply(new MemoryOp.PutIfNewer(KEY, 2, value(9, 0))), "late");
    }

    @Test
    void aDeletedKeyIsForgottenSomeTimeAfterTheDeleteOrTheEndOfItsClaim() {
        put(KEY, value(7, 0), 0);
        put(KEY, tombstone(8, 0), 5_000);
        put(Bytes.utf8("claimed"), tombstone(9, 20_000), 5_000);
        table.passed(5_000 + LATE - 1);
        assertEquals(2, table.size());
        table.passed(5_000 + LATE);
        assertEquals(1, table.size());
        table.passed(20_000 + LATE);
        assertEquals(0, table.size());
        assertEquals(Long.MAX_VALUE, table.nextEndMillis());
    }

    @Test
    void aRewrittenValueHasItsOwnExpiry() {
        put(KEY, value(7, 1_000), 0);
        MemoryValue later = put(KEY, value(8, 5_000), 0);
        table.passed(1_000 + LATE);
        assertEquals(later, read(KEY));
        MemoryValue forEver = put(KEY, value(9, 0), 0);
        table.passed(Long.MAX_VALUE / 2);
        assertEquals(forEver, read(KEY));
    }

    @Test
    void idempotencyKeysAreKeptExactlyForTheirTime() {
        List<RecentWrite> recent = List.of(new RecentWrite("order-1", 1, 7, false, 1_000));
        long over = 1_000 + MemoryTable.REMEMBERED_MILLIS;
        MemoryValue kept = put(KEY, new MemoryValue(7, false, Bytes.utf8("v"), 0, recent), 1_000);
        MemoryValue deleted = put(Bytes.utf8("deleted"), new MemoryValue(8, true, Bytes.EMPTY, 0, recent), 1_000);
        MemoryValue expired = put(Bytes.utf8("expired"), new MemoryValue(9, false, Bytes.EMPTY, 2_000, recent), 1_000);
        table.passed(over - 1);
        assertEquals(
                List.of(kept, deleted, expired),
                List.of(read(KEY), read(Bytes.utf8("deleted")), read(Bytes.utf8("expired"))));
        table.passed(over);
        assertEquals(new MemoryValue(7, false, Bytes.utf8("v"), 0, List.of()), read(KEY));
        assertEquals(1, table.size());
        assertEquals(0, table.ends());
    }

    @Test
    void expiredKeysAreRemovedInStepsEarliestFirst() {
        int count = MemoryTable.MAX_FORGOTTEN + 10;
        for (int i = 0; i < count; i++) {
            put(Bytes.utf8("k" + i), value(1, 1_000L + count - i), 0);
        }
        table.passed(10_000 + LATE);
        assertEquals(10, table.size());
        assertFalse(read(Bytes.utf8("k0")).deleted());
        table.passed(10_000 + LATE);
        assertEquals(0, table.size());
    }

    @Test
    void remainingExpiriesSurviveRestoreAndSweep() {
        put(Bytes.utf8("a"), value(1, 1_000), 0);
        put(Bytes.utf8("b"), value(1, 1_000), 0);
        put(Bytes.utf8("c"), tombstone(5, 0), 2_000);
        table.apply(new MemoryOp.Sweep(Bytes.utf8("a"), Bytes.utf8("b"), "", 10));
        MemoryTable restored = MemoryTable.restore(table.snapshot());
        assertEquals(table.snapshot(), restored.snapshot());
        table.passed(1_000 + LATE);
        restored.passed(1_000 + LATE);
        assertEquals(table.snapshot(), restored.snapshot());
        assertEquals(1, restored.size());
        restored.passed(2_000 + LATE);
        assertEquals(new MemoryTable.Snapshot(0, 5, List.of()), restored.snapshot());
    }

    /** Keys that come and go: the table holds those of a time to live and a little more, however many there were. */
    @Test
    void nothingRemainsOfExpiredKeys() {
        int perSecond = 1_000;
        int seconds = 300;
        int most = 0;
        for (int second = 0; second < seconds; second++) {
            long now = second * 1_000L;
            for (int i = 0; i < perSecond; i++) {
                Bytes key = Bytes.utf8("session:" + second + "." + i);
                read(key);
                put(key, value((3L << 32) + 1, now + MINUTE), now);
            }
            table.passed(now);
            most = Math.max(most, table.size());
        }
        assertTrue(most <= perSecond * (MINUTE + LATE) / 1_000 + perSecond, () -> "size " + table.size());
        for (long now = seconds * 1_000L; table.size() > 0; now += 1_000) {
            table.passed(now);
            assertTrue(now <= seconds * 1_000L + MINUTE + LATE, "all are forgotten by then");
        }
        assertEquals(new MemoryTable.Snapshot(3, (3L << 32) + 1, List.of()), table.snapshot());
        assertEquals(0, table.bytes());
    }

    @Test
    void aHorizonForgetsTombstonesAndIgnoresLateWritesOfItsViewOnly() {
        MemoryTable memory = new MemoryTable();
        Bytes gone = Bytes.utf8("gone");
        Bytes remembered = Bytes.utf8("remembered");
        MemoryValue late = new MemoryValue(4, false, Bytes.utf8("old"), 0, List.of());
        List<MemoryValue.RecentWrite> mark = List.of(new MemoryValue.RecentWrite("@client", 1, 4, false, 1));
        List<MemoryValue.RecentWrite> key = List.of(new MemoryValue.RecentWrite("put:key", 1, 4, false, 1));
        memory.at(1_000);
        memory.apply(new MemoryOp.PutIfNewer(gone, 1, new MemoryValue(5, true, Bytes.EMPTY, 0, mark)));
        memory.apply(new MemoryOp.PutIfNewer(remembered, 1, new MemoryValue(5, true, Bytes.EMPTY, 0, key)));
        memory.apply(new MemoryTable.ForgetDead(1, 7));

        memory = MemoryTable.restore(memory.snapshot());
        memory.apply(new MemoryOp.PutIfNewer(gone, 1, late));
        assertEquals(MemoryValue.absent(7, 5, 1_000), memory.value(gone), "a client learns that its mark may be gone");
        assertEquals(key, memory.value(remembered).recent());
        memory.at(61_000);
        assertEquals(MemoryValue.absent(7), memory.value(gone));

        memory.apply(new MemoryOp.PutIfNewer(gone, 2, late));
        assertEquals(late, memory.value(gone), "a move copies old versions in a later view");
    }
}
