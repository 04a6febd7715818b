package io.sinkron.node.log;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.common.FeatureLevel;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.snapshot.SnapshotStep.Outcome.Filed;
import io.sinkron.spi.NewMessage;
import io.sinkron.spi.QueueOp;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The bodies in the heap stay bounded while a member replays its log, where the next entry is always ready. */
class BodyFilingTest {
    private static final long BUDGET = 8 << 20;
    private static final Bytes NONCE = Bytes.utf8("sixteen bytes ok");

    private final ReplicatedState state = new ReplicatedState();
    private final BodyFiling filing =
            new BodyFiling(NodeLimits.DEFAULT.withStateBudgetBytes(BUDGET).withBacklogBytes(1 << 30));

    private void enqueue() {
        var messages = Collections.nCopies(100, NewMessage.of(NONCE));
        var enqueue = new QueueOp.Enqueue(messages, Optional.empty(), NONCE);
        state.queues().execute("q", 1, List.of(new QueueOp.Claim(), enqueue), 0);
    }

    private long residentBytes() {
        return state.queues().bodies().residentBytes();
    }

    @Test
    void entriesWaitFromTheRiseOfTheLevelUntilTheirBodiesAreTracked() {
        assertFalse(filing.isBehind(state));
        state.raiseLevel(FeatureLevel.V9);
        assertTrue(filing.isBehind(state));
        assertTrue(filing.begin(state));
        assertFalse(filing.isBehind(state));
    }

    @Test
    void newBodiesDoNotTakeThePlaceOfThoseThatWereInTheHeapAtTheRise() {
        for (int i = 0; i < 200; i++) {
            enqueue();
        }
        state.raiseLevel(FeatureLevel.V9);
        assertTrue(filing.begin(state));
        assertTrue(residentBytes() > BUDGET / 4);
        for (long batch = 1; batch <= 100; batch++) {
            assertFalse(filing.isBehind(state), "each batch makes room for further entries");
            while (!filing.isBehind(state)) {
                enqueue();
            }
            assertTrue(filing.step(state, 0).isPresent());
            filing.filed(new Filed(batch << 20, Long.MAX_VALUE, 0, 0), state, 0);
        }
        assertTrue(residentBytes() <= BUDGET / 8, residentBytes() + " bytes");
    }
}
