package io.sinkron.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandId;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.machine.raft.RaftMessage.Proposals;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.state.StateCodec;
import io.sinkron.node.state.StateImage;
import io.sinkron.node.state.StateLoader;
import io.sinkron.node.state.StateSink;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.SnapshotContent;
import io.sinkron.wire.CommandWire;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** A command whose bytes don't decode never enters the log, and one that release 0.1.0 wrote there is applied. */
class UnreadableCommandTest {
    private static final long SECOND = 1_000_000_000L;

    /** In UTF-8 two of these names are equal, and they come before the third. */
    private static final Map<String, String> HEADERS = Map.of("tag-\uD83D", "1", "tag-\uD83E", "2", "tag-red", "3");

    private static final QueueCommand SEND = new QueueCommand.Execute(
            "q",
            1,
            List.of(
                    new QueueOp.Claim(),
                    new QueueOp.Enqueue(
                            List.of(new NewMessage(
                                    Bytes.utf8("m"), HEADERS, 0, 0, 0, Optional.empty(), Optional.empty())),
                            Optional.empty(),
                            Bytes.wrap(new byte[16]))));

    private static final Bytes ENCODED = CommandWire.encode(new Command(new CommandId(NodeId.of("n1"), 1, 1), 1, SEND));

    @Test
    void everyNodeRefusesItsOwn() {
        NodeGroup group = new NodeGroup(3, UnaryOperator.identity());
        group.leader();
        for (String node : List.of("n1", "n2", "n3")) {
            long call = group.call(NodeId.of(node), SEND);
            group.advance(SECOND);
            assertInstanceOf(Refusal.BadRequest.class, group.answer(call).orElse(null), node);
        }
    }

    /** A follower of release 0.1.0 sends such commands, and would stop at them. */
    @Test
    void aLeaderTakesNoneFromAFollower() {
        NodeGroup nodes = new NodeGroup(3, options -> options);
        NodeId leading = nodes.leader();
        nodes.advance(1_000_000_000L);
        long before = nodes.node(leading).status().commitIndex();
        NodeId sender = NodeId.of(leading.value().equals("n1") ? "n2" : "n1");
        nodes.deliver(sender, leading, new Proposals(List.of(ENCODED)));
        nodes.settle();
        assertEquals(before, nodes.node(leading).status().commitIndex());
    }

    @Test
    void anEntryOfAnOlderLeaderIsAppliedAndSurvivesASnapshot() throws Exception {
        ReplicatedState state = new ReplicatedState();
        LogEntry entry = new LogEntry(1, 1, 1_000, LogEntry.Kind.COMMAND, ENCODED);
        state.apply(entry, StateCodec.command(entry), StateSink.NOBODY);

        SnapshotContent image = StateImage.whole(state);
        StateLoader loader = new StateLoader();
        loader.add(image.read(0, (int) image.size()));
        assertEquals(List.of("q"), loader.state().queues().names());
        assertEquals(state.content(), loader.state().content());
    }
}
