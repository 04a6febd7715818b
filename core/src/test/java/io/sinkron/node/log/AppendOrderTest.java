package io.sinkron.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import io.sinkron.spi.LogEntry;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class AppendOrderTest {
    private final AppendOrder order = new AppendOrder();

    @Test
    void anAppendThatHasOvertakenItsPredecessorIsRepeatedOnce() {
        assertEquals(Optional.empty(), order.received(append(1, 7), 5));
        assertEquals(Optional.empty(), order.received(new AppendEntries(1, 0, 5, 1, 0, List.of()), 5));
        assertEquals(Optional.of(append(1, 7)), order.received(append(1, 6), 6));
        assertEquals(Optional.empty(), order.received(append(1, 6), 6));
    }

    @Test
    void nothingIsRepeatedAcrossAGapOrForAnotherLeader() {
        assertEquals(Optional.empty(), order.received(append(1, 8), 5));
        assertEquals(Optional.empty(), order.received(append(1, 6), 6));
        assertEquals(Optional.empty(), order.received(append(1, 8), 6));
        assertEquals(Optional.empty(), order.received(append(2, 7), 7));
    }

    @Test
    void aShuffledBurstIsRepeatedInOrder() {
        for (long index : List.of(9L, 7L, 10L, 7L, 8L)) {
            assertEquals(Optional.empty(), order.received(append(1, index), 5));
        }
        assertEquals(10, endOfRepetitionsAfter(6));
    }

    @Test
    void onlyTheNearestAppendsAreKept() {
        for (long index = 200; index > 1; index--) {
            order.received(append(1, index), 0);
        }
        assertEquals(65, endOfRepetitionsAfter(1));
    }

    @Test
    void anAppendThatArrivedAgainInOrderIsNotRepeated() {
        order.received(append(1, 7), 5);
        order.received(append(1, 8), 5);
        assertEquals(Optional.of(append(1, 8)), order.received(append(1, 6, 7), 7));
    }

    @Test
    void anAppendReplacesThoseThatItOverlaps() {
        order.received(append(1, 7, 8), 5);
        order.received(append(1, 9), 5);
        order.received(append(1, 8, 9), 5);
        assertEquals(Optional.empty(), order.received(append(1, 6), 6));
        assertEquals(Optional.empty(), order.received(append(1, 7, 8), 8));
    }

    private long endOfRepetitionsAfter(long index) {
        Optional<AppendEntries> next = order.received(append(1, index), index);
        next.ifPresent(append -> assertEquals(append(1, index + 1), append));
        return next.isPresent() ? endOfRepetitionsAfter(index + 1) : index;
    }

    private static AppendEntries append(long term, long... indexes) {
        List<LogEntry> entries = LongStream.of(indexes)
                .mapToObj(index -> new LogEntry(index, term, 0, LogEntry.Kind.NOOP, Bytes.EMPTY))
                .toList();
        return new AppendEntries(term, 0, indexes[0] - 1, 1, 0, entries);
    }
}
