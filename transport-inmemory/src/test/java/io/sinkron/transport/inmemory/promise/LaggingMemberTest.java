package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.FindingCode;
import io.sinkron.cluster.ClusterService;
import io.sinkron.lock.LockHandle;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower's disk needs a second for each write. Few entries may be in flight, so a small load outpaces it. */
class LaggingMemberTest {
    private static final Duration WAIT = Duration.ofSeconds(20);

    private final SimulatedNodes three =
            new SimulatedNodes(Memory.REPLICATED, options -> SimulatedNodes.withEntriesInFlight(options, 32));
    private final int leader = three.leader();
    private final int slow = (leader + 1) % 3;

    @BeforeEach
    void slowDown() {
        three.machine(slow).disk().slowSyncs(Duration.ofSeconds(1).toNanos());
    }

    @AfterEach
    void stop() {
        three.close();
    }

    private ClusterService cluster(int node) {
        return three.node(node).cluster();
    }

    private void lockRepeatedly(int perSecond, int seconds) {
        three.run(leader, () -> {
            for (int i = 0; i < perSecond * seconds; i++) {
                three.node(leader).locks().lock("load", WAIT).close();
                three.sleep(leader, Duration.ofSeconds(1).dividedBy(perSecond));
            }
        });
    }

    private void sendToQueuesOfAllOwners(int node) {
        three.run(node, () -> {
            for (int i = 0; i < 12; i++) {
                three.node(node).queue("q" + i, Codec.utf8()).send("one");
            }
        });
    }

    @Test
    void aMemberThatFallsFarBehindIsLeftOutUntilItKeepsUp() {
        LockHandle held = three.call(slow, () -> three.node(slow).locks().lock("held", WAIT));
        lockRepeatedly(32, 25);
        sendToQueuesOfAllOwners(leader);
        assertFalse(cluster(slow).isReady());
        assertTrue(cluster(slow).findings().stream()
                .anyMatch(found ->
                        FindingCode.DISK_SLOW.matches(found) && found.message().contains("lease")));

        long epoch = cluster(leader).status().view().epoch();
        lockRepeatedly(8, 15);
        three.until(() ->
                cluster(slow).status().commitIndex() == cluster(leader).status().commitIndex());
        three.pass(Duration.ofSeconds(20));
        assertEquals(epoch, cluster(leader).status().view().epoch());

        three.until(cluster(slow)::isReady);
        three.run(slow, () -> three.node(slow).locks().lock("back", WAIT).close());
        assertTrue(held.isValid());
    }

    @Test
    void theCommandsThatItRepeatsDoNotAddToItsLag() {
        three.run(slow, () -> three.node(slow).locks().lock("first", WAIT).close());
        lockRepeatedly(100, 1);
        long before = cluster(leader).status().commitIndex();
        Duration started = three.now();

        three.run(slow, () -> three.node(slow).locks().lock("second", WAIT));

        assertTrue(three.now().minus(started).toSeconds() >= 3, "it had no reason to repeat the acquire");
        assertEquals(1, cluster(leader).status().commitIndex() - before);
    }

    @Test
    void itReturnsSoonAfterItsDiskHasRecovered() {
        lockRepeatedly(32, 25);
        assertFalse(cluster(slow).isReady());
        three.machine(slow).disk().slowSyncs(0);
        three.pass(Duration.ofSeconds(6));
        assertTrue(cluster(slow).isReady());
    }

    @Test
    void aRestartedMemberIsReadySoonAfterItHasCaughtUp() {
        three.machine(slow).crash(false);
        lockRepeatedly(32, 8);
        three.machine(slow).start();
        assertReadySoonAfterALongCatchUp();
    }

    @Test
    void aMemberThatWasCutOffIsReadySoonAfterItHasCaughtUp() {
        lockRepeatedly(4, 2);
        three.isolate(slow);
        lockRepeatedly(32, 8);
        three.heal();
        assertReadySoonAfterALongCatchUp();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void aCutDoesNotAddToTheLagThatTheMemberAlreadyHad(int burstSeconds) {
        lockRepeatedly(4, 2);
        lockRepeatedly(32, burstSeconds);
        three.isolate(slow);
        lockRepeatedly(16, 13);
        three.heal();
        assertReadySoonAfterALongCatchUp();
    }

    private void assertReadySoonAfterALongCatchUp() {
        Duration started = three.now();
        three.until(() -> three.machine(slow).process().isPresent()
                && cluster(slow).status().commitIndex()
                        == cluster(leader).status().commitIndex());
        assertTrue(three.now().minus(started).toSeconds() > 12, "it was never far behind");
        three.pass(Duration.ofSeconds(6));
        assertTrue(cluster(slow).isReady());
    }

    @Test
    void aMemberThatCatchesUpAfterEachBurstStaysInTheView() {
        long epoch = cluster(leader).status().view().epoch();
        for (int burst = 0; burst < 3; burst++) {
            lockRepeatedly(60, 1);
            lockRepeatedly(4, 15);
        }
        assertEquals(epoch, cluster(leader).status().view().epoch());
    }

    @Test
    void itReturnsIfAnotherMemberFails() {
        lockRepeatedly(32, 25);
        assertFalse(cluster(slow).isReady());
        three.machine((leader + 2) % 3).crash(false);
        three.until(() -> cluster(slow).isReady() && cluster(leader).isReady());
        lockRepeatedly(1, 1);
    }
}
