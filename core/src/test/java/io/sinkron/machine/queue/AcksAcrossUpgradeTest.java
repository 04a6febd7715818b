package io.sinkron.machine.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.common.FeatureLevel;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.spi.QueueOp.Receive.Kind;
import io.sinkron.spi.QueueStore;
import io.sinkron.spi.contract.QueueStoreFixture;
import io.sinkron.spi.contract.TableQueueStore;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A delivery of feature level 1 times out, and the first receive of a higher level notices it. */
class AcksAcrossUpgradeTest extends QueueStoreFixture {
    private final TableQueueStore store = new TableQueueStore();

    @Override
    protected QueueStore store() {
        return store;
    }

    @Override
    protected void advance(long millis) {
        store.advance(millis);
    }

    @Test
    void itsRepeatedAckIsStale() {
        assertEquals(0, repeatedAckAt(FeatureLevel.V3).count());
    }

    /** Replicas of release 0.2.0 must get the same state. */
    @Test
    void levelTwoKeepsItsRule() {
        assertEquals(1, repeatedAckAt(FeatureLevel.V2).count());
    }

    private QueueAnswer.Acked repeatedAckAt(int level) {
        enqueue(message("expires", 4, 0, 200));
        List<String> receipts = List.of(receiveOne(500).receipt());
        store.featureLevel(level);
        advance(1_000);
        run(new QueueOp.Receive(1, 0, "me", nonce(), Kind.SUSPECTS_ALONE));
        return (QueueAnswer.Acked) run(new QueueOp.Ack(receipts, true));
    }
}
