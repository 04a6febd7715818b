package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.IndeterminateException;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.NotHolderException;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The promises of {@code runUntilDone} that need one exact story. {@link Finishing} checks them under all habits. */
class RunUntilDonePromisesTest {
    private static final LockRequest JOB = LockRequest.exclusive("invoices").maxWait(Duration.ofMinutes(2));
    private static final Duration WORK = Duration.ofMillis(200);

    /** The nodes at which the job has begun. */
    private final List<Integer> begun = new ArrayList<>();

    private SimulatedNodes three;

    @AfterEach
    void stop() {
        three.close();
    }

    /** Returns once the call runs the job or waits for it. */
    private CompletableFuture<Boolean> call(int node, long tick, Runnable end) {
        CompletableFuture<Boolean> call = three.begin(
                node,
                () -> three.node(node).locks().runUntilDone(JOB, tick, lock -> {
                    begun.add(node);
                    three.sleepUninterruptibly(node, WORK);
                    end.run();
                }));
        three.pass(WORK.dividedBy(10));
        return call;
    }

    @Test
    void theNextCallerRunsAJobThatThrowsOrDiesUntilOneHasFinishedIt() {
        three = new SimulatedNodes(Memory.REPLICATED);
        int client = three.addClient();
        int dying = three.addClient();
        CompletableFuture<Boolean> throwing = call(0, 7, () -> {
            throw new IllegalStateException("no database");
        });
        var _ = call(dying, 7, () -> three.sleepUninterruptibly(dying, Duration.ofHours(1)));
        CompletableFuture<Boolean> finishing = call(client, 7, () -> {});
        CompletableFuture<Boolean> last = call(1, 7, () -> {});
        assertThrows(IllegalStateException.class, () -> three.await(throwing));
        three.until(() -> begun.contains(dying));
        three.host(dying).crash(false);

        assertTrue(three.await(finishing));
        assertFalse(three.await(last));
        assertFalse(three.await(call(2, 6, () -> {})));
        assertFalse(three.call(2, () -> three.node(2).locks().runOnce(JOB, 7, lock -> {})));
        assertEquals(List.of(0, dying, client), begun);
    }

    @Test
    void aJobThatHasLostItsLockIsNotDone() {
        three = new SimulatedNodes(Memory.REPLICATED);
        CompletableFuture<Boolean> robbed = call(0, 1, () -> {});
        three.run(1, () -> three.node(1).locks().administration().forceRelease(JOB.lock()));
        assertThrows(NotHolderException.class, () -> three.await(robbed));
        assertTrue(three.await(call(1, 1, () -> {})));
    }

    @Test
    void aJobThatReturnsInAnOutageDoesNotRunAgain() {
        three = new SimulatedNodes(Memory.REPLICATED);
        int worker = (three.leader() + 1) % 3;
        CompletableFuture<Boolean> cutOff = call(worker, 1, () -> {});
        CompletableFuture<Boolean> waiting = call(three.leader(), 1, () -> {});
        three.isolate(worker);
        assertThrows(IndeterminateException.class, () -> three.await(cutOff));
        three.heal();
        assertFalse(three.await(waiting));
        assertTrue(three.await(call(worker, 2, () -> {})));
    }

    @Test
    @Tag("slow")
    void aWaitMayBeOfAnyLengthAtMembersAndClients() {
        three = new SimulatedNodes(Memory.REPLICATED);
        LockHandle earlier = three.call(0, () -> three.node(0).locks().lock(JOB));
        List<CompletableFuture<Boolean>> calls = new ArrayList<>();
        for (int node : List.of(three.addClient(), 1)) {
            Duration wait = node == 1 ? ChronoUnit.FOREVER.getDuration() : Duration.ofDays(2);
            calls.add(three.begin(
                    node, () -> three.node(node).locks().runUntilDone(JOB.maxWait(wait), 1, lock -> begun.add(node))));
            three.pass(WORK);
        }
        three.pass(LockRequest.MAX_WAIT.plusSeconds(10));
        three.run(0, earlier::close);
        assertEquals(List.of(true, false), calls.stream().map(three::await).toList());
    }
}
