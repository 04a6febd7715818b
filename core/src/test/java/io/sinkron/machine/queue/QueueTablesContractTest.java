package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.sinkron.Bytes;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.contract.QueueStoreContract;
import io.sinkron.spi.contract.TableQueueStore;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class QueueTablesContractTest extends QueueStoreContract {
    private final TableQueueStore store = new TableQueueStore();

    @Override
    protected QueueStore store() {
        return store;
    }

    @Override
    protected void advance(long millis) {
        store.advance(millis);
    }

    /** Stored data and the Redis store depend on this format. Other stores may choose their own. */
    @Test
    void idsAndReceiptsAreMadeOfEpochSequenceAndNonce() {
        Bytes nonce = nonce();
        QueueAnswer answer = run(new QueueOp.Enqueue(List.of(message("a"), message("b")), Optional.empty(), nonce));
        String hex = HexFormat.of().formatHex(nonce.array());
        String suffix = "-" + hex.substring(0, 16);
        assertEquals(
                new QueueAnswer.Enqueued(List.of(
                        new QueueAnswer.Enqueued.Item("7-1" + suffix, false),
                        new QueueAnswer.Enqueued.Item("7-2" + suffix, false))),
                answer);
        Bytes second = nonce();
        QueueAnswer.Received received = assertInstanceOf(
                QueueAnswer.Received.class, run(new QueueOp.Receive(1, 0, "", second, QueueOp.Receive.Kind.PLAIN)));
        assertEquals(
                "7-1" + suffix + "." + HexFormat.of().formatHex(second.array()),
                received.deliveries().get(0).receipt());
    }
}
