package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.InvariantViolation;
import io.sinkron.machine.raft.RaftMessage.Proposals;
import io.sinkron.node.state.StateCodec;
import io.sinkron.spi.LogEntry;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Commands of a later release. */
class UnknownCommandTest {
    private static final Bytes OF_A_LATER_RELEASE = Bytes.utf8("of a later release");

    @Test
    void aNodeStopsInsteadOfSkippingAnUnknownCommand() {
        LogEntry entry = new LogEntry(7, 1, 0, LogEntry.Kind.COMMAND, OF_A_LATER_RELEASE);
        InvariantViolation stop = assertThrows(InvariantViolation.class, () -> StateCodec.command(entry));
        assertTrue(
                stop.getMessage().contains("entry 7 is a command that this release doesn't know"), stop.getMessage());
    }

    @Test
    void aLeaderWritesNoUnknownCommandIntoTheLog() {
        NodeGroup nodes = new NodeGroup(3, options -> options);
        NodeId leading = nodes.leader();
        nodes.advance(1_000_000_000L);
        long before = nodes.node(leading).status().commitIndex();
        NodeId sender = NodeId.of(leading.value().equals("n1") ? "n2" : "n1");
        nodes.deliver(sender, leading, new Proposals(List.of(OF_A_LATER_RELEASE)));
        nodes.settle();
        assertEquals(before, nodes.node(leading).status().commitIndex());
    }
}
