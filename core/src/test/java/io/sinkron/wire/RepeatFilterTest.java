package io.sinkron.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.machine.queue.QueueMessage;
import io.sinkron.machine.raft.RaftMessage.AppendEntries;
import io.sinkron.machine.raft.RaftMessage.Proposals;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.Message;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What a lane leaves out, and for how long. */
class RepeatFilterTest {
    private static final long SECOND = 1_000_000_000;
    private static final Message ONE = new Proposals(List.of(Bytes.utf8("one")));

    private final RepeatFilter filter = new RepeatFilter();

    private static Message entries(long term, long first, long last) {
        List<LogEntry> entries = LongStream.rangeClosed(first, last)
                .mapToObj(index -> new LogEntry(index, 1, 1, LogEntry.Kind.COMMAND, Bytes.utf8("x")))
                .toList();
        return new AppendEntries(term, 0, first - 1, 1, 0, entries);
    }

    @Test
    void entriesUnderWayAreCutOffUntilTheyHaveArrived() {
        long number = filter.sent(entries(1, 5, 7), 1 << 20, 0);
        assertEquals(Optional.empty(), filter.withoutRepeats(entries(1, 5, 6), SECOND));
        assertEquals(Optional.of(entries(1, 8, 9)), filter.withoutRepeats(entries(1, 6, 9), SECOND));
        assertEquals(Optional.of(entries(1, 4, 9)), filter.withoutRepeats(entries(1, 4, 9), SECOND));
        assertEquals(Optional.of(entries(2, 5, 7)), filter.withoutRepeats(entries(2, 5, 7), SECOND));
        filter.arrived(number, SECOND);
        assertEquals(Optional.of(entries(1, 5, 7)), filter.withoutRepeats(entries(1, 5, 7), SECOND));
    }

    @Test
    void aLongCommandCountsWhileItIsPassedOnUnlessThePeerReconnects() {
        filter.arrived(filter.sent(ONE, 1 << 20, 0), SECOND);
        Message both = new Proposals(List.of(Bytes.utf8("one"), Bytes.utf8("two")));
        assertEquals(Optional.of(new Proposals(List.of(Bytes.utf8("two")))), filter.withoutRepeats(both, 2 * SECOND));
        assertEquals(Optional.of(ONE), filter.withoutRepeats(ONE, 3 * SECOND));
        filter.arrived(filter.sent(ONE, 1 << 20, 3 * SECOND), 4 * SECOND);
        filter.reconnected();
        assertEquals(Optional.of(ONE), filter.withoutRepeats(ONE, 4 * SECOND));
    }

    @Test
    void aDetourRepeatsOnlyWhatIsUnderWayBetweenTheSameMembers() {
        filter.sent(detour("n1", "n2", 1), 1 << 20, 0);
        assertEquals(Optional.empty(), filter.withoutRepeats(detour("n1", "n2", 1), SECOND));
        assertEquals(Optional.of(detour("n1", "n2", 2)), filter.withoutRepeats(detour("n1", "n2", 1, 2), SECOND));
        for (Message other : List.of(
                detour("n3", "n2", 1),
                detour("n1", "n3", 1),
                detour("n1", "n2", 1).message())) {
            assertEquals(Optional.of(other), filter.withoutRepeats(other, SECOND));
        }
    }

    private static Detour detour(String from, String to, long... sequences) {
        List<QueueMessage.Reply> replies = LongStream.of(sequences)
                .<QueueMessage.Reply>mapToObj(sequence -> new QueueMessage.NotOwner(sequence, 1, false))
                .toList();
        return new Detour(NodeId.of(from), 1, NodeId.of(to), new QueueMessage.Replies(1, replies));
    }

    @Test
    void aLostOrQuickOrShortMessageMayBeRepeatedAtOnce() {
        long number = filter.sent(ONE, 1 << 20, 0);
        assertEquals(Optional.empty(), filter.withoutRepeats(ONE, SECOND));
        filter.lost(number);
        filter.arrived(filter.sent(ONE, 10, SECOND), 2 * SECOND);
        filter.arrived(filter.sent(ONE, 1 << 20, 2 * SECOND), 2 * SECOND + RepeatFilter.ASK_NANOS);
        assertEquals(Optional.of(ONE), filter.withoutRepeats(ONE, 2 * SECOND + RepeatFilter.ASK_NANOS));
    }
}
