package io.sinkron.machine.cache;

import static io.sinkron.machine.cache.LineSweeper.SLICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PartitionPolicy;
import io.sinkron.cache.ReadMode;
import io.sinkron.cluster.View;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheRequest.CacheRegion;
import io.sinkron.spi.MemoryValue;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Counts the lines that one turn removes from a large table, and checks that no reader sees those that remain. */
class LargeTableTest {
    private static final int LINES = 3 * SLICE;
    private static final Bytes OLD = Bytes.utf8("old");
    private static final MemoryValue VALUE = new MemoryValue(1, false, OLD, 0, List.of());
    private static final Bytes DESCRIPTOR = CacheKeys.generationKey("c");
    private static final Bytes WARMEST = key(LINES - 1);

    private final SingleNode lone = new SingleNode(
            CacheOptions.DEFAULT.withCapacity(200_000, 1 << 30).withPartitionPolicy(PartitionPolicy.SERVE_STALE));
    private final LineTable lines = lone.lines;

    private static Bytes key(int number) {
        return CacheKeys.named("c", 1, Bytes.utf8("k" + number));
    }

    /** Main memory doesn't get the value, so an answer shows whether it came from the copy. */
    private void copy(Bytes key, MemoryValue value, boolean isStored) {
        Line line = ((Evictor) StateEncoder.peek(lone.node.controller, "evictor")).admit(key);
        line.state = Line.ControllerState.S;
        line.value = value;
        line.visible = value;
        line.isStored = isStored;
        ((LineRequests) StateEncoder.peek(lone.node.controller, "requests")).settle(line);
    }

    private void fill() {
        for (int i = 0; i < LINES; i++) {
            copy(key(i), VALUE, true);
        }
    }

    private CacheAnswer.Value read(Bytes key, ReadMode mode) {
        return lines.read(key, mode, () -> lone.now);
    }

    private void loseAndRegainLease() {
        lone.node.lease(false, lone.now);
        lone.node.lease(true, lone.now);
    }

    private void installView(long epoch) {
        lone.node.viewPrepared(new View(epoch, lone.node.context.view.members()), lone.now);
    }

    private void assertShrinksInSlicesTo(int size) {
        assertTrue(lines.size() >= LINES - SLICE, "lines after the first turn: " + lines.size());
        for (int turn = 0; turn < 30; turn++) {
            int before = lines.size();
            lone.tick(1_000_000);
            assertTrue(before - lines.size() <= SLICE);
        }
        assertEquals(size, lines.size());
        assertEquals(size, lines.stats().size());
        assertEquals(0, lines.voidLines());
    }

    @Test
    void noCopyOfALostLeaseIsReadUnderTheNextOne() {
        fill();
        copy(DESCRIPTOR, VALUE, true);
        copy(OLD, VALUE, true);
        copy(key(-1), MemoryValue.ABSENT, true);
        LineTable.Found found = lines.find(DESCRIPTOR, WARMEST);
        LineTable.Found absent = lines.find(DESCRIPTOR, key(-1));
        lines.keep(found, read(WARMEST, ReadMode.STRICT), () -> Long.MAX_VALUE);
        assertNotNull(lines.decoded(found, ReadMode.STRICT, () -> 0));

        loseAndRegainLease();

        assertNull(read(WARMEST, ReadMode.STALE_OK));
        assertNull(lines.decoded(found, ReadMode.STRICT, () -> 0));
        assertNull(lines.entry(OLD, ReadMode.STRICT, () -> 0));
        assertNull(lines.find(DESCRIPTOR, WARMEST));
        assertFalse(lines.isAbsent(absent, ReadMode.STRICT, () -> 0));
        assertFalse(lines.isAbsent(key(-1), ReadMode.STRICT, () -> 0));
        assertEquals(LineState.I, lines.state(WARMEST));
        assertEquals(List.of(), lines.lines(Bytes.EMPTY, 1));
        assertInstanceOf(CacheAnswer.NoSuchKey.class, lone.answer(lone.call(new CacheRequest.Get(WARMEST))));
        assertShrinksInSlicesTo(1);
    }

    @Test
    void anUnsavedWriteSurvivesTheLease() {
        fill();
        lone.put("mine", "new", Durability.WRITE_BACK);
        loseAndRegainLease();
        assertEquals(Bytes.utf8("new"), ((CacheAnswer.Value) lone.answer(lone.get("mine"))).value());
        assertShrinksInSlicesTo(1);
    }

    @Test
    void staleValuesAreServedBeforeAndAfterTheirLinesAreRemoved() {
        fill();
        lone.node.lease(false, lone.now);
        assertTrue(read(key(0), ReadMode.STALE_OK).isStale());
        assertTrue(read(WARMEST, ReadMode.STALE_OK).isStale());
        assertNull(read(WARMEST, ReadMode.STRICT));
        assertShrinksInSlicesTo(0);
        assertEquals(OLD, read(WARMEST, ReadMode.STALE_OK).value());
    }

    @Test
    void theCopiesOfAnEarlierLeaseAreNotServedAsStale() {
        fill();
        loseAndRegainLease();
        lone.node.lease(false, lone.now);
        assertNull(read(WARMEST, ReadMode.STALE_OK));
        assertNull(read(key(SLICE), ReadMode.STALE_OK));
    }

    @Test
    void aSkippedViewVoidsAllCopies() {
        fill();
        installView(3);
        assertNull(read(WARMEST, ReadMode.STRICT));
        assertShrinksInSlicesTo(0);
    }

    @Test
    void theNextViewVisitsOnlyUnstoredCopies() {
        fill();
        copy(OLD, VALUE, false);
        Capacity capacity = (Capacity) StateEncoder.peek(lone.node.controller, "capacity");
        assertEquals(1, capacity.unstored.size());
        installView(2);
        assertNull(read(OLD, ReadMode.STRICT));
        assertEquals(0, capacity.unstored.size());
        assertShrinksInSlicesTo(LINES);
    }

    @Test
    void tooManyUnstoredCopiesAreVoidedTogether() {
        for (int i = 0; i <= CacheController.MAX_UNSTORED; i++) {
            copy(key(i), VALUE, false);
        }
        installView(2);
        assertNull(read(WARMEST, ReadMode.STRICT));
        assertShrinksInSlicesTo(0);
    }

    @Test
    void anEmptiedCacheKeepsItsNewEntriesAndThoseOfOtherCaches() {
        fill();
        copy(OLD, VALUE, true);
        lone.call(new CacheRequest.Put(
                DESCRIPTOR, Bytes.wrap(new byte[8]), -1, 0, Durability.WRITE_BACK, Optional.empty()));
        copy(CacheKeys.named("c", 2, OLD), VALUE, true);
        lone.node.evict(key(SLICE), lone.now); // the line at which the walk has paused
        copy(Bytes.utf8("other"), VALUE, true);
        assertShrinksInSlicesTo(4);
    }

    private void declare() {
        lone.node.region(-1, new CacheRegion("c", LINES, 1 << 30), lone.now);
    }

    @Test
    void aRegionIsRemovedOverSeveralTurns() {
        declare();
        fill();
        lone.node.removeRegion(-2, "c", lone.now);
        assertShrinksInSlicesTo(0);
        assertEquals(new CacheRegion.Changed("c", true), lone.answer(-2));
        assertEquals(CacheStats.NONE, lines.stats("c"));
    }

    @Test
    void aRegionThatIsDeclaredDuringItsRemovalStays() {
        declare();
        fill();
        lone.node.removeRegion(-2, "c", lone.now);
        declare();
        assertShrinksInSlicesTo(LINES - SLICE);
        assertNotNull(lone.answer(-2));
    }

    @Test
    void aClientNeitherReadsNorReturnsTheCopiesOfItsLastConnection() {
        CacheOptions options = CacheOptions.DEFAULT.withCapacity(LINES, 1 << 30);
        Context context = new Context(options, lone.node.context.self, () -> 0L);
        LineTable table = new LineTable(options);
        BorrowedLines client = new BorrowedLines(context, table);
        for (int i = 0; i < LINES; i++) {
            client.lent(new LoanMessage.Copy(key(i), i + 1, VALUE));
        }
        client.release();
        context.outbox.drain();
        client.connected();
        table.leaseUntil(Long.MAX_VALUE / 4);
        assertEquals(LINES - SLICE, table.size());
        assertNull(client.read(WARMEST));
        for (int i = 0; i < LINES; i++) {
            client.lent(new LoanMessage.Copy(key(LINES + i), i + 1, VALUE));
        }
        assertEquals(List.of(), context.outbox.drain());
        assertEquals(0, table.voidLines());
    }
}
