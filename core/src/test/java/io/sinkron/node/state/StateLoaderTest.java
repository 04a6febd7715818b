package io.sinkron.node.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandId;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import io.sinkron.wire.CommandWire;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StateLoaderTest {
    /** At feature level 1, a remembered answer has the bodies of its moves. */
    @Test
    void aLoadedStateSharesNoBytesWithTheLoadersBuffer() throws Exception {
        Bytes body = Bytes.utf8("a body that later blocks must not overwrite");
        List<QueueOp> operations = List.of(
                new QueueOp.Claim(),
                new QueueOp.Enqueue(List.of(NewMessage.of(body)), Optional.empty(), Bytes.wrap(new byte[16])),
                new QueueOp.Redrive("other", 1),
                new QueueOp.TakeMoves("", 1));
        Command command =
                new Command(new CommandId(NodeId.of("n1"), 1, 1), 1, new QueueCommand.Execute("q", 1, operations));
        LogEntry entry = new LogEntry(1, 1, 1_000, LogEntry.Kind.COMMAND, CommandWire.encode(command));
        ReplicatedState live = new ReplicatedState();
        live.apply(entry, StateCodec.command(entry), StateSink.NOBODY);
        assertTrue(live.content().toString().contains("Moves[moves=[Move["));

        StateImage image = new StateImage(live, 1);
        StateLoader loader = new StateLoader();
        while (!image.isComplete()) {
            image.writeSlice();
            for (Bytes block = image.pollBlock(); block != null; block = image.pollBlock()) {
                loader.add(block);
            }
        }
        assertEquals(live.content(), loader.state().content());
    }
}
