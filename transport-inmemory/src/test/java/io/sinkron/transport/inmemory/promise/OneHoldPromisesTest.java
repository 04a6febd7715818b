package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.common.FeatureLevel;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.lock.LockStatus.Holder;
import io.sinkron.lock.NotHolderException;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A forced release that names a hold, by an operator at a member (0) or at a client (3). */
class OneHoldPromisesTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimulatedNodes nodes =
            new SimulatedNodes(Memory.REPLICATED, options -> options.withLevel(FeatureLevel.LOWEST_SERVED));

    @AfterEach
    void stop() {
        nodes.close();
    }

    private void upgradeMembers() {
        for (SimulatedNode member : nodes.machines()) {
            member.crash(false);
            member.start(member.options().withLevel(FeatureLevel.HIGHEST));
            nodes.awaitReady();
        }
    }

    private void raiseLevel() {
        nodes.call(0, () -> nodes.node(0).cluster().upgrade());
        nodes.pass(SECOND);
    }

    private LockService locks(int node) {
        return nodes.node(node).locks();
    }

    private CompletableFuture<LockHandle> ask(int node, LockRequest request) {
        CompletableFuture<LockHandle> handle = locks(node).lockAsync(request.maxWait(Duration.ofMinutes(1)));
        nodes.pass(SECOND);
        return handle;
    }

    private List<Holder> holders() {
        return nodes.call(0, () -> locks(0).administration().status("stock")).holders();
    }

    private void force(int operator, Holder seen) {
        nodes.run(operator, () -> locks(operator).administration().forceRelease("stock", seen.owner(), seen.token()));
        nodes.pass(SECOND);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void itEndsNeitherALaterHoldNorThatOfAReaderWithTheSameToken(int operator) {
        upgradeMembers();
        nodes.addClient();
        raiseLevel();
        LockHandle writer = nodes.await(ask(1, LockRequest.exclusive("stock").holdAtLeast(Duration.ofHours(1))));
        Holder stuck = holders().get(0);
        var first = ask(2, LockRequest.shared("stock"));
        var second = ask(3, LockRequest.shared("stock"));
        force(operator, stuck);
        assertFalse(writer.isValid());
        List<Holder> readers = holders();
        assertEquals(readers.get(0).token(), readers.get(1).token());

        assertThrows(NotHolderException.class, () -> force(operator, stuck));
        force(operator, readers.get(1));
        assertTrue(nodes.await(first).isValid());
        assertFalse(nodes.await(second).isValid());

        LockHandle upgraded = nodes.await(nodes.await(first).upgradeAsync(SECOND));
        assertThrows(NotHolderException.class, () -> force(operator, readers.get(0)));
        assertTrue(upgraded.isValid());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void itIsRefusedWithTheCureUntilTheLevelHasRisen(int operator) {
        upgradeMembers();
        nodes.addClient();
        LockHandle lock = nodes.await(ask(1, LockRequest.exclusive("stock")));
        Holder stuck = holders().get(0);
        String refusal = assertThrows(IllegalArgumentException.class, () -> force(operator, stuck))
                .getMessage();
        assertTrue(refusal.contains("sinkron cluster upgrade") && lock.isValid(), refusal);
        raiseLevel();
        force(operator, stuck);
        assertFalse(lock.isValid());
    }
}
