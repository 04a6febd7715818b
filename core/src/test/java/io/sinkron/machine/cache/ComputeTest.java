package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.Refusal;
import io.sinkron.cache.Durability;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheController.Holds;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.Line.ControllerState;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * A line stays at a node while a function of the application computes its next value in another thread, for a limited
 * time and only while a caller waits.
 */
class ComputeTest {
    private static final Updater APPEND = appending("+");

    private final ManualCluster bench = new ManualCluster(3);

    private static Updater appending(String text) {
        return Counts.outside((present, now) -> new Change.Replace(
                Bytes.utf8(present.map(p -> p.value().asUtf8()).orElse("") + text), 0));
    }

    private long compute(int node, Updater updater) {
        long call = bench.call(
                node, new CacheRequest.Update(Replica.KEY, updater, 100, Durability.BACKED_UP, Optional.empty()));
        bench.settle();
        return call;
    }

    private String updated(long call) {
        return assertInstanceOf(Updated.class, bench.answer(call))
                .value()
                .orElseThrow()
                .asUtf8();
    }

    private void holdEnds(int node) {
        bench.turn(bench.n(node), new Replica.HoldEnded());
        bench.settle();
    }

    private void functionEnds(int node) {
        bench.compute(node);
        bench.settle();
    }

    @Test
    void otherWritesWaitForTheFunctionWhileReadsReturnTheOldValue() {
        bench.own(2, "a");
        long computed = compute(2, APPEND);
        long local = bench.put(2, "b");
        long remote = bench.put(3, "c");
        bench.settle();
        assertNull(bench.answer(local));
        assertNull(bench.answer(remote));
        assertEquals("a", bench.text(bench.get(2)));
        functionEnds(2);
        assertEquals("a+", updated(computed));
        assertTrue(bench.isWritten(local) && bench.isWritten(remote));
        long read = bench.get(1);
        bench.settle();
        assertEquals("c", bench.text(read), "this node's waiting write came first");
    }

    @Test
    void aSlowFunctionIsWrittenIfNoOtherWriteCameBetween() {
        bench.own(2, "a");
        long computed = compute(2, APPEND);
        long read = bench.get(3);
        bench.settle();
        assertNull(bench.text(read));
        holdEnds(2);
        assertEquals("a", bench.text(read));
        functionEnds(2);
        assertEquals("a+", updated(computed));
        assertEquals(0, bench.computing.size(), "the function has run once");
    }

    @Test
    void aFunctionSlowerThanItsHoldRunsAgainOnTheNewValue() {
        bench.own(2, "a");
        long computed = compute(2, APPEND);
        long remote = bench.put(3, "b");
        bench.settle();
        holdEnds(2);
        assertTrue(bench.isWritten(remote));
        functionEnds(2);
        assertNull(bench.answer(computed));
        functionEnds(2);
        assertEquals("b+", updated(computed));
    }

    @Test
    void anEndlessFunctionBlocksNoOtherWriterAndItsCallFailsAtItsDeadline() {
        SingleNode lone = new SingleNode(CacheOptions.DEFAULT.withMaxCompute(100_000_000));
        CacheRequest never = new CacheRequest.Update(
                Bytes.utf8("k"),
                (present, now) -> new Change.Compute((value, time, end) -> {}),
                100,
                Durability.BACKED_UP,
                Optional.empty());
        long computed = lone.call(never);
        long put = lone.put("k", "b", Durability.BACKED_UP);
        assertNull(lone.answer(put));
        lone.tick(100_000_000);
        assertInstanceOf(CacheAnswer.Written.class, lone.answer(put));
        lone.tick(lone.timeout);
        Refusal late = assertInstanceOf(Refusal.Unavailable.class, lone.answer(computed));
        assertTrue(late.detail().contains("the compute function has not returned in time"), late.detail());
    }

    @Test
    void aFailedFunctionReleasesTheLine() {
        bench.own(2, "a");
        IllegalStateException mistake = new IllegalStateException("no");
        long computed = compute(2, Counts.outside((present, now) -> new Change.Failed(mistake)));
        long remote = bench.put(3, "b");
        functionEnds(2);
        assertEquals(new CacheAnswer.ComputeFailed(Replica.KEY, mistake), bench.answer(computed));
        assertTrue(bench.isWritten(remote));
    }

    @Test
    void aCancelledCallReleasesTheLineAndWritesNothing() {
        bench.own(2, "a");
        long computed = compute(2, APPEND);
        long remote = bench.get(3);
        bench.settle();
        bench.turn(bench.n(2), new Replica.Cancelled(computed));
        bench.settle();
        assertInstanceOf(Refusal.Cancelled.class, bench.answer(computed));
        assertEquals("a", bench.text(remote));
        functionEnds(2);
        assertEquals("a", bench.text(bench.get(3)));
    }

    @Test
    void aNodeWithoutALeaseHoldsNoLine() {
        bench.own(2, "a");
        long computed = compute(2, APPEND);
        long remote = bench.put(3, "b");
        bench.settle();
        bench.turn(bench.n(2), new Replica.Lease(false));
        bench.settle();
        assertTrue(bench.isWritten(remote));
        functionEnds(2);
        assertNull(bench.answer(computed));
        bench.turn(bench.n(2), new Replica.Lease(true));
        bench.settle();
        functionEnds(2);
        assertEquals("b+", updated(computed));
    }

    @Test
    void aClosingNodeEndsTheCallAndHoldsNoLine() {
        bench.own(2, "a");
        long computed = compute(2, APPEND);
        long second = compute(2, APPEND);
        long remote = bench.get(3);
        bench.settle();
        bench.n(2).node.close(99, Replica.FAR, bench.n(2).now);
        bench.turn(bench.n(2), new Replica.Cancelled(98));
        bench.settle();
        assertInstanceOf(Refusal.Unavailable.class, bench.answer(computed));
        assertInstanceOf(Refusal.Unavailable.class, bench.answer(second));
        assertEquals("a", bench.text(remote));
        assertEquals(1, bench.computing.size(), "the second function never began");
    }

    @Test
    void aLineThatIsHeldIsNotEvicted() {
        bench.own(2, "a");
        long computed = compute(2, APPEND);
        bench.turn(bench.n(2), new Replica.Evicted());
        assertEquals(ControllerState.M, bench.state(2));
        functionEnds(2);
        assertEquals("a+", updated(computed));
        bench.turn(bench.n(2), new Replica.Evicted());
        assertEquals(ControllerState.MI_A, bench.state(2));
    }

    @Test
    void quickFunctionsOfANodeShareAGrantForABoundedTime() {
        bench.own(2, "");
        long first = compute(2, appending("1"));
        long second = compute(2, appending("2"));
        long third = compute(2, appending("3"));
        long remote = compute(3, appending("r"));
        functionEnds(2);
        assertEquals("1", updated(first));
        bench.n(2).now += Holds.SHARE_NANOS;
        functionEnds(2);
        assertEquals("12", updated(second));
        functionEnds(3);
        assertEquals("12r", updated(remote));
        functionEnds(2);
        assertEquals("12r3", updated(third));
    }

    @Test
    void aRepeatedUpdateGetsTheFirstAnswerAndTheFunctionDoesntRun() {
        CacheRequest once = new CacheRequest.Update(
                Replica.KEY, APPEND, 100, Durability.BACKED_UP, Optional.of(new CacheRequest.Remember("once", 7)));
        long first = bench.call(2, once);
        bench.settle();
        functionEnds(2);
        long again = bench.call(3, once);
        bench.settle();
        assertEquals(0, bench.computing.size());
        assertEquals(updated(first), updated(again));
        assertTrue(((Updated) bench.answer(again)).repeated());
        assertFalse(((Updated) bench.answer(first)).repeated());
    }
}
