package io.sinkron.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import io.sinkron.spi.LogEntry;
import java.util.List;
import java.util.Optional;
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

    private static AppendEntries append(long term, long index) {
        return new AppendEntries(
                term, 0, index - 1, 1, 0, List.of(new LogEntry(index, term, 0, LogEntry.Kind.NOOP, Bytes.EMPTY)));
    }
}
