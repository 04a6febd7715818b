package io.sinkron.machine.cache;

import static io.sinkron.machine.cache.Line.ControllerState.E;
import static io.sinkron.machine.cache.Line.ControllerState.I;
import static io.sinkron.machine.cache.Line.ControllerState.IM_D;
import static io.sinkron.machine.cache.Line.ControllerState.IS_D;
import static io.sinkron.machine.cache.Line.ControllerState.M;
import static io.sinkron.machine.cache.Line.ControllerState.MI_A;
import static io.sinkron.machine.cache.Line.ControllerState.S;
import static io.sinkron.machine.cache.Line.ControllerState.SM_A;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheMessage.BusRd;
import io.sinkron.machine.cache.CacheMessage.BusRdX;
import io.sinkron.machine.cache.CacheMessage.BusUpgr;
import io.sinkron.machine.cache.CacheMessage.Grant;
import io.sinkron.machine.cache.CacheMessage.GrantAck;
import io.sinkron.machine.cache.CacheMessage.Snoop;
import io.sinkron.machine.cache.CacheMessage.SnoopResponse;
import io.sinkron.machine.cache.CacheMessage.WriteBack;
import io.sinkron.machine.cache.CacheMessage.WriteBackAck;
import org.junit.jupiter.api.Test;

/**
 * Scripts of the races that break unordered snooping (R1 to R7 of target/catalogues/cache.md), and of failures in other
 * caches.
 */
class RacesTest {
    private final ManualCluster bench = new ManualCluster(3);

    /** R1: without an order each would answer "no copy" to the other, and both would have E. */
    // covers cache R1: Two read misses cross: both nodes get a shared copy, neither an exclusive one
    @Test
    void concurrentReadMissesEndInTwoSharedCopies() {
        long first = bench.get(2);
        long second = bench.get(3);
        bench.deliver(BusRd.class, 1);
        bench.deliver(BusRd.class, 1);
        bench.settle();
        assertEquals(S, bench.state(2));
        assertEquals(S, bench.state(3));
        assertTrue(bench.answer(first) instanceof CacheAnswer.NoSuchKey);
        assertTrue(bench.answer(second) instanceof CacheAnswer.NoSuchKey);
    }

    /** R2. */
    // covers cache R2: A read miss crosses a write miss
    @Test
    void aReadMissReadsBeforeOrAfterAConcurrentWriteMiss() {
        long read = bench.get(2);
        long write = bench.put(3, "new");
        bench.deliver(BusRdX.class, 1);
        bench.deliver(BusRd.class, 1);
        bench.settleAndStore();
        assertTrue(bench.isWritten(write));
        assertEquals("new", bench.text(read));
        assertEquals(S, bench.state(2));
        assertEquals(S, bench.state(3));
    }

    /** R3. */
    // covers cache R3: Two write misses cross
    @Test
    void noneOfTwoConcurrentWriteMissesIsLost() {
        bench.put(2, "a");
        bench.put(3, "b", 0, Durability.BACKED_UP);
        bench.deliver(BusRdX.class, 1);
        bench.settle();
        long read = bench.get(1);
        bench.settle();
        assertEquals("a", bench.text(read), "the second write was conditional, and came second");
        assertTrue(bench.answer(2) instanceof CacheAnswer.VersionMismatch);
    }

    /** R4. */
    // covers cache R4: A node reads a key while its dirty value is being written back
    @Test
    void aReaderFindsAValueWhoseWriteBackIsInFlight() {
        bench.own(2, "dirty");
        bench.turn(bench.n(2), new Replica.Evicted());
        ManualCluster.Letter writeBack = bench.take(WriteBack.class, 1);
        long read = bench.get(3);
        bench.settle();
        assertEquals("dirty", bench.text(read));
        bench.deliver(writeBack);
        bench.settle();
        assertEquals(I, bench.state(2));
    }

    /** R5. */
    // covers cache R5: A node evicts a key and reads it at once
    @Test
    void aNodeReadsItsOwnWriteAfterEvictingIt() {
        bench.own(2, "mine");
        bench.turn(bench.n(2), new Replica.Evicted());
        long read = bench.get(2);
        assertEquals(MI_A, bench.state(2));
        assertNull(bench.answer(read), "it waits for the write-back");
        bench.settle();
        assertEquals("mine", bench.text(read));
        assertEquals(E, bench.state(2));
    }

    /** R6: the grant is not acknowledged, so the home begins nothing else, whatever the other wants meanwhile. */
    // covers cache R6: A node asks for exclusive access while a grant is under way
    // covers cache P1: A home serves one transaction a line, until the grant is acknowledged
    @Test
    void noOtherRequestIsServedWhileAGrantIsInFlight() {
        long read = bench.get(2);
        bench.deliver(BusRd.class, 1);
        bench.deliver(Snoop.class, 3);
        bench.deliver(SnoopResponse.class, 1);
        ManualCluster.Letter grant = bench.take(Grant.class, 2);
        long write = bench.put(3, "new");
        bench.settle();
        assertFalse(bench.isWritten(write));
        bench.deliver(grant);
        assertTrue(bench.answer(read) instanceof CacheAnswer.NoSuchKey);
        bench.settle();
        assertTrue(bench.isWritten(write));
        assertEquals(I, bench.state(2));
    }

    /** R7. */
    // covers cache R7: Two sharers ask for exclusive access at once
    // covers cache P6: A sharer whose copy was invalidated gets the data with its grant
    @Test
    void theSecondOfTwoConcurrentUpgradesGetsTheDataAgain() {
        bench.get(2);
        bench.get(3);
        bench.settle();
        long first = bench.put(2, "first");
        long second = bench.put(3, "second");
        assertEquals(SM_A, bench.state(2));
        assertEquals(SM_A, bench.state(3));
        bench.deliver(BusUpgr.class, 1);
        bench.deliver(Snoop.class, 3);
        assertEquals(IM_D, bench.state(3));
        bench.settle();
        assertTrue(bench.isWritten(first) && bench.isWritten(second));
        assertEquals(M, bench.state(3));
        assertEquals(I, bench.state(2));
    }

    /**
     * Story 1: an invalidation comes while the fill is under way; what is filled in afterwards is the newer value or
     * nothing.
     */
    // covers cache S01: On a read miss, the invalidation arrives before the data (Hazelcast 4671)
    @Test
    void anInvalidationBeforeTheFillDoesNotLeaveAnOldCopy() {
        bench.get(2);
        bench.deliver(BusRd.class, 1);
        bench.deliver(Snoop.class, 3);
        bench.deliver(SnoopResponse.class, 1);
        ManualCluster.Letter fill = bench.take(Grant.class, 2);
        ManualCluster.Letter again = new ManualCluster.Letter(fill.from(), fill.to(), fill.message());
        bench.deliver(fill);
        bench.put(3, "new");
        bench.settle();
        assertEquals(I, bench.state(2));
        bench.deliver(again);
        assertEquals(I, bench.state(2), "a second delivery of the old fill is declined");
        bench.settle();
    }

    /** Story 9: exactly one invalidation is lost, and the key is never written again. */
    // covers cache S09: Exactly one invalidation is lost (Hazelcast 25304)
    @Test
    void aLostInvalidationDelaysTheWriteInsteadOfLeavingAStaleReader() {
        bench.get(2);
        bench.get(3);
        bench.settle();
        long write = bench.put(2, "new");
        bench.deliver(BusUpgr.class, 1);
        bench.take(Snoop.class, 3);
        bench.settle();
        assertFalse(bench.isWritten(write));
        bench.timeOut();
        bench.settle();
        assertTrue(bench.isWritten(write));
        assertEquals(I, bench.state(3));
    }

    /** Stories 20 and 22: the home's snoop and the owner's write-back of the same line pass each other. */
    // covers cache S20: A snoop races the owner's write-back (gem5 316)
    // covers cache S22: A snoop finds the line in the write buffer (gem5 3221)
    @Test
    void aSnoopThatMeetsAWriteBackIsAnsweredFromTheRetainedCopy() {
        bench.own(2, "dirty");
        bench.turn(bench.n(2), new Replica.Evicted());
        long write = bench.put(3, "newer");
        bench.deliver(BusRdX.class, 1);
        bench.deliver(Snoop.class, 2);
        assertEquals(MI_A, bench.state(2));
        bench.deliver(WriteBack.class, 1);
        bench.settle();
        assertTrue(bench.isWritten(write));
        assertEquals(I, bench.state(2));
        long read = bench.get(2);
        bench.settle();
        assertEquals("newer", bench.text(read));
    }

    /** Story 21: the write-back is lost; it is sent again from what was retained. */
    // covers cache P4: An evicted dirty line is retained until main memory has it
    // covers cache S21: A write-back is repeated after the line has left (gem5 3245)
    @Test
    void aLostWriteBackIsSentAgainFromTheRetainedCopy() {
        bench.own(2, "dirty");
        bench.turn(bench.n(2), new Replica.Evicted());
        bench.take(WriteBack.class, 1);
        bench.timeOut();
        bench.settle();
        assertEquals("dirty", bench.stored());
        assertEquals(I, bench.state(2));
    }

    /** P8 as a script: the acknowledgement of an older write-back doesn't let the newer value go. */
    // covers cache P8: An acknowledgement releases only the version that it names
    @Test
    void theAcknowledgementOfAnOldVersionKeepsTheNewOne() {
        bench.own(2, "old");
        bench.turn(bench.n(2), new Replica.Flushing(99));
        bench.deliver(WriteBack.class, 1);
        ManualCluster.Letter old = bench.take(WriteBackAck.class, 2);
        bench.put(2, "new");
        bench.deliver(old);
        assertEquals(M, bench.state(2));
        bench.settle();
        bench.turn(bench.n(2), new Replica.Evicted());
        bench.settle();
        assertEquals("new", bench.stored());
    }

    /** Story 24: two nodes increment by compare-and-set; each grant performs a write, so somebody always wins. */
    // covers cache S24: Contended read-modify-write makes no progress (gem5 1399)
    @Test
    void contendedReadModifyWriteMakesProgress() {
        int sum = 0;
        for (int round = 0; round < 20; round++) {
            long[] writes = new long[3];
            for (int node = 1; node <= 3; node++) {
                long read = bench.get(node);
                bench.settle();
                long version = bench.answer(read) instanceof CacheAnswer.Value value ? value.version() : 0;
                writes[node - 1] = bench.put(node, "r" + round, version, Durability.BACKED_UP);
            }
            bench.settle();
            for (long write : writes) {
                sum += bench.isWritten(write) ? 1 : 0;
            }
        }
        assertTrue(sum >= 20, "only " + sum + " writes won in 20 rounds");
    }

    /** Story 26: when the acknowledgement is out, the line can be snooped. */
    // covers cache S26: A write is acknowledged before it can be snooped (XiangShan 583)
    @Test
    void aSnoopRightAfterTheGrantFindsTheWrittenValue() {
        long write = bench.put(2, "new");
        bench.deliver(BusRdX.class, 1);
        bench.deliver(Snoop.class, 3);
        bench.deliver(SnoopResponse.class, 1);
        bench.deliver(Grant.class, 2);
        long read = bench.get(3);
        bench.deliver(GrantAck.class, 1);
        bench.deliver(BusRd.class, 1);
        bench.deliver(Snoop.class, 2);
        bench.deliver(SnoopResponse.class, 1);
        bench.deliver(Grant.class, 3);
        assertEquals("new", bench.text(read));
        bench.settle();
        assertTrue(bench.isWritten(write));
    }

    /** Story 31: the last two answers are doubled; the transaction ends once. */
    // covers cache S31: Two last answers end a transaction twice (Ehcache 1091)
    @Test
    void doubledAnswersEndATransactionOnce() {
        bench.get(2);
        bench.get(3);
        bench.settle();
        long write = bench.put(1, "new");
        ManualCluster.Letter toSecond = bench.take(Snoop.class, 2);
        ManualCluster.Letter toThird = bench.take(Snoop.class, 3);
        bench.deliver(toSecond);
        bench.deliver(toSecond);
        bench.deliver(toThird);
        bench.deliver(toThird);
        bench.settle();
        assertTrue(bench.isWritten(write));
        assertEquals(M, bench.state(1));
    }

    /** Stories 36 and 37: a late duplicate of a write-back comes after the delete. */
    // covers cache FAULT-11: A write-back is duplicated and arrives after a delete
    // covers cache S36: A deleted key returns (Tigris)
    // covers cache S37: A duplicate of a write-back arrives after a delete
    @Test
    void aDeletedKeyDoesNotComeBackWithALateWriteBack() {
        bench.own(2, "dirty");
        bench.turn(bench.n(2), new Replica.Evicted());
        ManualCluster.Letter writeBack = bench.take(WriteBack.class, 1);
        bench.deliver(writeBack);
        bench.settle();
        long delete = bench.delete(3);
        bench.settle();
        assertEquals(new CacheAnswer.Deleted(Replica.KEY, true), bench.answer(delete));
        bench.turn(bench.n(3), new Replica.Evicted());
        bench.settle();
        bench.deliver(writeBack);
        bench.settle();
        long read = bench.get(2);
        bench.settle();
        assertTrue(bench.answer(read) instanceof CacheAnswer.NoSuchKey);
    }

    /** Story 14: the next read of the same node, as soon as the put has been answered. */
    // covers cache S14: A node doesn't read its own write (Redisson 3966)
    @Test
    void aNodeReadsItsOwnWriteWithoutANetwork() {
        bench.own(2, "mine");
        assertEquals("mine", bench.n(2).lines.read(Replica.KEY, () -> 0).value().asUtf8());
    }

    /** Until the backup is acknowledged, neither this node's readers nor others' see the value as if it were safe. */
    @Test
    void anUnsafeValueIsNotShownAndAnotherReaderWaitsForMainMemory() {
        bench.own(2, "old");
        bench.put(2, "new");
        assertEquals("old", bench.n(2).lines.read(Replica.KEY, () -> 0).value().asUtf8());
        bench.lose(letter -> true);
        long read = bench.get(3);
        bench.deliver(BusRd.class, 1);
        bench.isMemoryThere = false;
        bench.deliver(Snoop.class, 2);
        assertNull(bench.n(2).lines.read(Replica.KEY, () -> 0), "others are about to see the new one");
        bench.settle();
        assertNull(bench.answer(read));
        bench.isMemoryThere = true;
        bench.remember();
        bench.settle();
        assertEquals("new", bench.text(read));
        assertEquals("new", bench.n(2).lines.read(Replica.KEY, () -> 0).value().asUtf8());
    }

    /** Every state that a call can wait in is left when the call is cancelled. */
    @Test
    void aCancelledMissLeavesNothingBehind() {
        long read = bench.get(2);
        assertEquals(IS_D, bench.state(2));
        bench.turn(bench.n(2), new Replica.Cancelled(read));
        assertEquals(I, bench.state(2));
        bench.settle();
        assertEquals(0, bench.n(2).lines.size());
        assertTrue(bench.n(1).facts().isQuiet());
    }
}
