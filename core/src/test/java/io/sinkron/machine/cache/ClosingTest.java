package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheAnswer.Flushed;
import io.sinkron.machine.cache.Line.ControllerState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A closing cache, and old dirty lines: every written value reaches main memory or is reported. */
class ClosingTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long CLOSE = -99;

    private final SingleNode lone = new SingleNode(CacheOptions.DEFAULT);

    private void close() {
        lone.node.close(CLOSE, lone.now + SECOND, lone.now);
        lone.turn();
    }

    @Test
    void closingWritesEverythingBackBeforeItIsAnswered() {
        lone.put("a", "1", Durability.WRITE_BACK);
        lone.put("b", "2", Durability.WRITE_BACK);
        lone.isMemoryThere = false;
        close();
        assertNull(lone.answer(CLOSE));
        lone.isMemoryThere = true;
        lone.turn();
        assertEquals(Flushed.ALL, lone.answer(CLOSE));
        assertEquals(
                List.of("1", "2"),
                lone.memory.snapshot().entries().stream()
                        .map(entry -> entry.value().value().asUtf8())
                        .toList());
    }

    /** Otherwise a value could be written after the report, and lost without notice. */
    @Test
    void aClosingCachePerformsNoMoreWrites() {
        lone.get("a");
        lone.isMemoryThere = false;
        long waiting = lone.put("b", "1", Durability.WRITE_BACK);
        long performed = lone.put("a", "1", Durability.WRITE_THROUGH);
        close();
        assertInstanceOf(Refusal.Unavailable.class, lone.answer(waiting));
        assertInstanceOf(Refusal.Unavailable.class, lone.answer(lone.put("a", "2", Durability.WRITE_BACK)));
        assertInstanceOf(Refusal.Unavailable.class, lone.answer(lone.get("a")));
        assertNull(lone.answer(performed));
        lone.isMemoryThere = true;
        lone.turn();
        assertInstanceOf(CacheAnswer.Written.class, lone.answer(performed));
        assertEquals(Flushed.ALL, lone.answer(CLOSE));
        assertTrue(lone.memory.snapshot().entries().stream()
                .noneMatch(entry ->
                        entry.key().equals(Bytes.utf8("b")) && entry.value().version() > 0));
    }

    @Test
    void writesNotInMainMemoryByTheDeadlineAreReported() {
        for (int i = 0; i < Flushed.MAX_LISTED + 50; i++) {
            lone.put("k" + i, "v", Durability.WRITE_BACK);
        }
        lone.isMemoryThere = false;
        close();
        lone.tick(SECOND - 1);
        assertNull(lone.answer(CLOSE));
        lone.tick(1);
        Flushed flushed = (Flushed) lone.answer(CLOSE);
        assertEquals(Flushed.MAX_LISTED + 50, flushed.remaining());
        assertEquals(flushed.remaining(), flushed.atRisk());
        assertEquals(Flushed.MAX_LISTED, flushed.first().size());
        assertEquals(
                new Flushed.Unsaved(Bytes.utf8("k0"), 1L << 32, false),
                flushed.first().get(0));
    }

    /**
     * A value with a backup isn't lost with this node: the backup's holder stores it when a view excludes this node.
     */
    @Test
    void theReportNamesBackupsHeldByOtherNodes() {
        ManualCluster bench = new ManualCluster(3);
        bench.own(2, "v");
        bench.isMemoryThere = false;
        bench.n(2).node.close(CLOSE, SECOND, 0);
        bench.n(2).node.tick(SECOND);
        Flushed flushed = (Flushed) Replica.answers(bench.n(2).node.effects()).stream()
                .filter(complete -> complete.call() == CLOSE)
                .findFirst()
                .orElseThrow()
                .answer();
        assertEquals(1, flushed.remaining());
        assertEquals(0, flushed.atRisk());
        assertTrue(flushed.first().get(0).isBackedUp());
    }

    @Test
    void aCallerThatStopsWaitingGetsThePresentReport() {
        lone.put("a", "1", Durability.WRITE_BACK);
        lone.isMemoryThere = false;
        close();
        lone.node.cancel(CLOSE, lone.now);
        lone.turn();
        assertEquals(1, ((Flushed) lone.answer(CLOSE)).remaining());
    }

    /**
     * Main memory lags behind by at most the flush age and the duration of a store, even if a line is written
     * continuously.
     */
    @Test
    void noWrittenValueStaysUnsavedForLongerThanTheAge() {
        long age = CacheOptions.DEFAULT.flushAgeNanos();
        long step = age / 20;
        for (int i = 0; i < 200; i++) {
            lone.put("k", "" + i, Durability.WRITE_BACK);
            lone.tick(step);
            List<MemoryTable.Entry> stored = lone.memory.snapshot().entries();
            int behind = stored.isEmpty()
                    ? i + 1
                    : i - Integer.parseInt(stored.get(0).value().value().asUtf8());
            assertTrue(behind * step <= age, "main memory is behind by " + behind + " writes after write " + i);
        }
    }

    /**
     * After the loss of a backup's holder, the value goes to another node and to main memory. One of them is enough.
     */
    @Test
    void aLostBackupIsReplacedOnAnotherNodeAndInMainMemory() {
        ManualCluster bench = new ManualCluster(4);
        bench.own(3, "v");
        bench.crash(1);
        bench.isMemoryThere = false;
        bench.view(2, 1, 1, 2, 3);
        bench.deliver(CacheMessage.Backup.class, 2);
        bench.settle();
        assertTrue(bench.n(2).facts().held() > 0);
        Flushed.Unsaved line = unsaved(bench, 3);
        assertTrue(line.isBackedUp());
        assertEquals(ControllerState.M, bench.state(3));
        bench.isMemoryThere = true;
        bench.remember();
        bench.settle();
        assertEquals("v", bench.stored());
        assertEquals(ControllerState.E, bench.state(3));
        assertEquals(-1, bench.n(2).facts().held());
    }

    private static Flushed.Unsaved unsaved(ManualCluster bench, int node) {
        bench.n(node).node.flush(CLOSE, 0);
        bench.n(node).node.cancel(CLOSE, 0);
        Flushed flushed =
                (Flushed) Replica.answers(bench.n(node).node.effects()).get(0).answer();
        return flushed.first().get(0);
    }
}
