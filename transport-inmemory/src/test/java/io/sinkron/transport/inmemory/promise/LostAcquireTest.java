package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.UnavailableException;
import io.sinkron.lock.LockHandle;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

class LostAcquireTest {
    private static final Duration WAIT = Duration.ofMillis(300);

    @Test
    void anAcquireThatReachesTheLeaderAfterItsCancellationIsRefused() {
        try (SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED)) {
            int follower = (three.leader() + 1) % 3;
            three.run(
                    follower,
                    () -> three.node(follower).locks().lock("first", WAIT).close());

            three.isolate(follower);
            CompletableFuture<LockHandle> lost =
                    three.begin(follower, () -> three.node(follower).locks().lock("lost", WAIT));
            three.pass(Duration.ofMillis(20));
            three.heal();

            three.until(lost::isDone);
            assertInstanceOf(
                    UnavailableException.class,
                    assertThrows(ExecutionException.class, lost::get).getCause());
        }
    }
}
