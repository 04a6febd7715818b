package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.lock.LockService;
import io.sinkron.service.job.AttemptCount;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AttemptCountTest {
    private final AttemptCount count = AttemptCount.of("job");

    @Test
    void eachAttemptUpToTheLimitIsRecordedOnce() {
        try (SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED)) {
            LockService locks = three.node(0).locks();
            three.run(0, () -> {
                assertEquals(Optional.empty(), count.latest(locks.administration(), 7));
                for (int number : List.of(0, 1, AttemptCount.LIMIT)) {
                    assertTrue(count.record(locks, 7, number));
                    assertFalse(count.record(locks, 7, number));
                    assertEquals(
                            number,
                            count.latest(locks.administration(), 7)
                                    .orElseThrow()
                                    .number());
                }
                assertEquals(Optional.empty(), count.latest(locks.administration(), 6));
                assertEquals(Optional.empty(), count.latest(locks.administration(), 9));
            });
        }
    }
}
