package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cache.SnoopFilter.Holders;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The holders that a home remembers. The filter is bounded, forgets only in the safe direction, and survives a view
 * change for lines that only this home has granted.
 */
class SnoopFilterTest {
    private static final NodeId A = NodeId.of("a");
    private static final NodeId B = NodeId.of("b");
    private static final NodeId C = NodeId.of("c");
    private static final Bytes ONE = Bytes.utf8("1");
    private static final Bytes TWO = Bytes.utf8("2");
    private static final View ALL = view(1, A, B, C);

    private final SnoopFilter filter = new SnoopFilter(2, Long.MAX_VALUE);

    private static View view(long epoch, NodeId... nodes) {
        return new View(epoch, Stream.of(nodes).map(id -> new Member(id, 1, 1)).toList());
    }

    // covers cache P12: A line that the snoop filter doesn't know may be cached anywhere
    @Test
    void anUnknownLineSnoopsAllNodesAndAKnownOneItsHolders() {
        assertEquals(Set.of(B, C), Holders.UNKNOWN.toSnoop(ALL, A, false));
        assertEquals(Set.of(B), new Holders.Owner(B).toSnoop(ALL, A, false));
        assertEquals(Set.of(), new Holders.Owner(B).toSnoop(ALL, B, true));
        assertEquals(Set.of(B), new Holders.Sharers(Set.of(A, B)).toSnoop(ALL, A, true));
        assertEquals(Set.of(), new Holders.Sharers(Set.of(A, B)).toSnoop(ALL, C, false));
    }

    @Test
    void onlyNodesKnownNotToOwnTheLineAreSkipped() {
        assertFalse(Holders.UNKNOWN.isNoOwner(A));
        assertFalse(new Holders.Owner(A).isNoOwner(A));
        assertTrue(new Holders.Owner(A).isNoOwner(B));
        assertTrue(new Holders.Sharers(Set.of(A)).isNoOwner(A));
    }

    // covers cache INV-6
    // covers cache S43: A full tracking table crashes or invalidates (Redis 11814)
    @Test
    void aFullFilterForgetsTheLineAskedForTheLongestAgo() {
        filter.put(ONE, new Holders.Owner(A));
        filter.put(TWO, new Holders.Owner(B));
        filter.put(ONE, filter.take(ONE));
        filter.put(Bytes.utf8("3"), new Holders.Owner(C));
        assertEquals(2, filter.size());
        assertEquals(Holders.UNKNOWN, filter.take(TWO));
        assertEquals(new Holders.Owner(A), filter.take(ONE));
    }

    @Test
    void longKeysFillTheFilterSooner() {
        SnoopFilter small = new SnoopFilter(100, 2_000);
        for (int i = 0; i < 10; i++) {
            small.put(Bytes.utf8(i + "k".repeat(500)), new Holders.Owner(A));
        }
        assertEquals(3, small.size());
        small.viewInstalled(view(3, A, B), false);
        for (int i = 0; i < 10; i++) {
            small.put(Bytes.utf8(i + "k"), new Holders.Owner(A));
        }
        assertEquals(10, small.size());
    }

    @Test
    void aLineIsUnknownWhileItsTransactionLasts() {
        filter.put(ONE, new Holders.Owner(A));
        filter.take(ONE);
        assertEquals(Holders.UNKNOWN, filter.take(ONE));
    }

    @Test
    void anEmptyFilterSkipsNoNode() {
        SnoopFilter none = new SnoopFilter(0, Long.MAX_VALUE);
        none.put(ONE, new Holders.Owner(A));
        assertEquals(Holders.UNKNOWN, none.take(ONE));
    }

    @Test
    void theNextViewKeepsWhatIsLeftOfEachLine() {
        filter.put(ONE, new Holders.Owner(C));
        filter.put(TWO, new Holders.Sharers(Set.of(A, C)));
        filter.viewInstalled(view(2, A, B), true);
        assertEquals(new Holders.Sharers(Set.of()), filter.take(ONE));
        assertEquals(new Holders.Sharers(Set.of(A)), filter.take(TWO));
    }

    @Test
    void aViewAfterAGapClearsTheFilter() {
        filter.put(ONE, new Holders.Owner(A));
        filter.viewInstalled(view(3, A, B), false);
        assertEquals(0, filter.size());
    }

    @Test
    void linesWithAnotherHomeAreForgottenWhenTheViewIsActive() {
        filter.put(ONE, new Holders.Owner(A));
        Context context = new Context(CacheOptions.DEFAULT, A, () -> 0L);
        context.placement = new Replica.FixedPlacement(B, List.of(A, B));
        filter.viewActive(context);
        assertEquals(0, filter.size());
    }
}
