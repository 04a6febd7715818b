package io.sinkron.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.Bytes;
import io.sinkron.Metrics;
import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.lock.LockOwner;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.machine.cache.LineTable;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.node.Call;
import io.sinkron.spi.QueueAnswer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Which answer or event raises which counter. */
class MeterRulesTest {
    private static final long MILLI = 1_000_000;

    private final Meters meters = new Meters();

    private Metrics read() {
        return meters.read(new Histogram(), new LineTable(CacheOptions.DEFAULT).stats());
    }

    private static QueueAnswer.Delivery delivery(int attempt) {
        return new QueueAnswer.Delivery(
                "id", "receipt", Bytes.EMPTY, Map.of(), 4, Optional.empty(), attempt, 0, 0, 0, false, 0);
    }

    @Test
    void eachEventHasItsCounter() {
        List<NodeEvent> events = List.of(
                new NodeEvent.LeaseGained(),
                new NodeEvent.LeaseLost(),
                new NodeEvent.ClientDropped("", ""),
                new NodeEvent.Disconnected(NodeId.of("n1"), ""));
        for (int i = 0; i < events.size(); i++) {
            Collections.nCopies(i + 1, events.get(i)).forEach(meters::published);
        }
        assertEquals(
                List.of(2L, 3L, 4L),
                List.of(
                        read().leaseLosses(),
                        read().clients().dropped(),
                        read().clients().moves()));
    }

    @Test
    void aDeliveryAfterTheFirstIsARedelivery() {
        meters.ended(
                new QueueAnswer.Received(List.of(delivery(1), delivery(2), delivery(1)), 0, false), false, 0, 0, 0);
        assertEquals(List.of(3L, 1L), List.of(read().deliveries(), read().redeliveries()));
    }

    @Test
    void aWaitCountsFromItsCallAndAHoldFromItsTokenToItsLastRelease() {
        meters.ended(new LockAnswer.Done(), true, 0, 3 * MILLI, 5 * MILLI);
        meters.applied(10, 5 * MILLI);
        long token = Meters.released(new Call.Replicate(
                1, 0, new LockCommand.Release(new LockOwner("s", "o"), "a", 10, Optional.empty()), 0));
        meters.ended(new LockAnswer.Released("a", 0), false, token, 0, 5 * MILLI);
        meters.ended(new LockAnswer.Released("a", 1), false, token, 0, 6 * MILLI);
        meters.ended(new LockAnswer.Released("a", 0), false, token, 0, 12 * MILLI);
        meters.ended(new LockAnswer.Released("before the start", 0), false, 9, 0, 12 * MILLI);
        assertEquals(
                List.of(2 * MILLI, 7 * MILLI, 2L),
                List.of(
                        read().lockWaits().totalNanos(),
                        read().lockHolds().totalNanos(),
                        read().lockHolds().count()));
    }
}
