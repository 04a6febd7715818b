package io.sinkron.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.node.NodeOptions;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ApplierTest {
    private static final NodeId SELF = NodeId.of("n1");
    private static final Bytes NONCE = Bytes.utf8("sixteen bytes ok");
    private static final int SESSIONS = 40;
    private static final int DELIVERIES = 1_000;

    private final Applier applier = new Applier(Optional.empty(), NodeOptions.of(SELF, List.of(SELF)));

    private void execute(QueueOp... operations) {
        applier.state().queues().execute("q", 1, List.of(operations), 0);
    }

    @Test
    void shortEntriesThatChangeManyMessagesAreSpreadOverTurns() {
        for (int i = 1; i <= SESSIONS; i++) {
            execute(
                    new QueueOp.Claim(),
                    new QueueOp.Enqueue(Collections.nCopies(DELIVERIES, NewMessage.of(NONCE)), Optional.empty(), NONCE),
                    new QueueOp.Receive(DELIVERIES, 60_000, "s" + i, NONCE, QueueOp.Receive.Kind.PLAIN));
            applier.committed(List.of(new LogEntry(i, 1, 0, LogEntry.Kind.COMMAND, NONCE)));
        }
        int applied = 0;
        while (applier.hasNext()) {
            applier.beginTurn();
            int returned = 0;
            for (; applier.next() != null; returned += DELIVERIES) {
                execute(new QueueOp.ReturnConsumer("s" + ++applied));
            }
            assertTrue(returned > 0 && returned <= Applier.MAX_TURN_CHANGES + DELIVERIES, returned + " in a turn");
        }
        assertEquals(SESSIONS, applied);
    }
}
