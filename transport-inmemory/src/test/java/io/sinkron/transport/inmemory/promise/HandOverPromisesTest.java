package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockSession;
import io.sinkron.node.NodeLimits;
import io.sinkron.queue.Message;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A planned hand-over of the leadership costs a living holder nothing, however slow the log is. */
class HandOverPromisesTest {
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(2);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(Duration.ofMinutes(2));

    private SimulatedNodes three;

    @AfterEach
    void stop() {
        three.close();
    }

    private void start() {
        three = new SimulatedNodes(
                Memory.REPLICATED, options -> options.withLimits(NodeLimits.DEFAULT.withStateBudgetBytes(64 << 20)));
    }

    /** Returns the new leader. */
    private int handOver() {
        int old = three.leader();
        int next = (old + 1) % 3;
        three.run(
                old,
                () -> three.node(old)
                        .cluster()
                        .transferLeadership(three.machine(next).id().value()));
        three.until(() -> three.node(0).cluster().status().leader().isPresent() && three.leader() == next);
        return next;
    }

    /** Sends a message that occupies the leader's links for twice the time to live. */
    private CompletableFuture<?> blockLog(int leader) {
        return three.node(leader).queue("files", Codec.bytes()).sendAsync(Message.of(new byte[500_000]), PATIENT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSlowLogAfterAHandOverCostsNoLock(boolean isAnotherSessionDead) {
        start();
        three.machines().forEach(member -> three.network().access().rate(member.id(), 1));
        LockHandle lock = three.call(
                0, () -> three.node(0).locks().openSession(TIME_TO_LIVE, "").lock("report", Duration.ZERO));
        for (int round = 0; round < 3; round++) {
            if (isAnotherSessionDead) {
                three.await(three.node(0).internals().clientSessions().openAsync(TIME_TO_LIVE, "", PATIENT));
            }
            CompletableFuture<?> sent = blockLog(handOver());
            three.pass(TIME_TO_LIVE);
            assertFalse(sent.isDone(), "the log is not slow");
            three.await(sent);
            three.pass(TIME_TO_LIVE);
            assertTrue(lock.isValid(), "the lock was lost in round " + round);
            assertEquals(1, three.node(0).cluster().status().state().sessions());
        }
    }

    /** The first session is dead, so that each leader has a silent one to mark. */
    @Test
    @Tag("slow")
    void thousandsOfSessionsOutliveHandOversBetweenRegions() {
        start();
        three.machines().forEach(member -> three.network().access().distance(member.id(), Duration.ofMillis(25)));
        List<CompletableFuture<LockSession>> sessions = three.call(
                0,
                () -> IntStream.range(0, 4_000)
                        .mapToObj(i -> three.node(0).locks().openSessionAsync(TIME_TO_LIVE, "device"))
                        .toList());
        sessions.forEach(three::await);
        three.await(three.node(0).internals().clientSessions().openAsync(TIME_TO_LIVE, "", PATIENT));
        for (int millis : new int[] {1_200, 100, 100, 1_200, 4_000}) {
            handOver();
            three.pass(Duration.ofMillis(millis));
        }
        assertEquals(
                sessions.size(),
                sessions.stream().filter(session -> session.join().isValid()).count());
        assertEquals(sessions.size(), three.node(0).cluster().status().state().sessions());
    }
}
