package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockService;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Followers and clients repeat unanswered commands, which must not add to the backlog that delays them. */
class RepeatedCommandsTest {
    private static final Duration WAIT = Duration.ofSeconds(20);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCommandThatWaitsForItsCommitTakesOneEntry(boolean isClient) {
        try (SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED)) {
            int leader = three.leader();
            int caller = isClient ? three.addClient() : (leader + 1) % 3;
            LockService locks = three.node(caller).locks();
            three.call(caller, () -> locks.lock("opens the session", WAIT));
            three.pass(Duration.ofSeconds(5));
            long before = three.node(leader).cluster().status().commitIndex();

            // The stall ends between two repetitions, because one that arrives just after the commit is logged.
            for (int follower = 1; follower <= 2; follower++) {
                three.machine((leader + follower) % 3)
                        .disk()
                        .stall(Duration.ofMillis(4_500).toNanos());
            }
            LockHandle held = three.call(caller, () -> locks.lock("delayed", WAIT));
            three.pass(Duration.ofMillis(100));
            assertTrue(held.isValid());
            assertEquals(1, three.node(leader).cluster().status().commitIndex() - before);
        }
    }
}
