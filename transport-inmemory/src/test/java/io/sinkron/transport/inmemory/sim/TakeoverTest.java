package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.FindingCode;
import io.sinkron.ShutdownReport;
import io.sinkron.UnavailableException;
import io.sinkron.cache.Durability;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Five members lose one of them while its cache writes are not saved. The first one leads. */
class TakeoverTest {
    private static final int WRITER = 3;
    private static final int SLOW = 4;

    private SimulatedNodes five;
    private CacheImport writes;

    private void start(Memory memory, Durability durability) {
        five = new SimulatedNodes(
                5,
                SimulatedNodes.SEED,
                memory,
                options -> SimulatedNodes.withEntriesInFlight(CacheImport.withHeap(options, 128), 32));
        writes = new CacheImport(five, durability);
        lead(0);
        five.pass(ofSeconds(2)); // a wrong clock changes the view once
    }

    @AfterEach
    void stop() {
        five.close();
    }

    private void lead(int node) {
        five.run(
                node,
                () -> five.node(node)
                        .cluster()
                        .transferLeadership(five.machine(node).id().value()));
    }

    private boolean finds(int node, FindingCode code) {
        return five.node(node).cluster().findings().stream().anyMatch(code::matches);
    }

    private boolean hasLease(int node) {
        return five.host(node).status().isLeaseValid(five.host(node).localNanos());
    }

    /** Puts the slow member about so many seconds behind the leader. */
    private void lag(int seconds) {
        five.machine(SLOW).disk().slowSyncs(ofSeconds(1).toNanos());
        five.run(0, () -> {
            for (int i = 0; i < 8 * seconds; i++) {
                five.node(0).locks().lock("load", ofSeconds(5)).close();
            }
        });
    }

    private void crashBesideALaggingMember(int lagSeconds) {
        start(Memory.REPLICATED, Durability.BACKED_UP);
        writes.run(WRITER, 8, 10);
        lag(lagSeconds);
        writes.run(WRITER, 80, 10);
        writes.run(SLOW, 80, 10);
        five.machine(WRITER).crash(false);
    }

    private void assertNothingIsLost() {
        assertEquals(List.of(), writes.lost(1));
        assertFalse(finds(1, FindingCode.CACHE_LOST_WRITES) || finds(1, FindingCode.TAKEOVER_DELAYED));
    }

    @ParameterizedTest
    @ValueSource(ints = {6, 12})
    void aLaggingMemberGetsTimeToSaveItsCopies(int lagSeconds) {
        crashBesideALaggingMember(lagSeconds);
        assertNothingIsLost();
    }

    @Test
    void membersKeepTheirLeasesWhenTheLeaderChangesDuringTheWait() {
        crashBesideALaggingMember(9);
        five.pass(ofSeconds(2));
        lead(1);
        five.until(() -> finds(1, FindingCode.TAKEOVER_DELAYED));
        assertTrue(IntStream.of(0, 1, 2, SLOW).allMatch(this::hasLease));
        five.run(2, () -> five.node(2).locks().lock("meanwhile", ofSeconds(1)).close());
        assertTrue(finds(1, FindingCode.TAKEOVER_DELAYED));
        assertNothingIsLost();
    }

    @Test
    @Tag("slow")
    void aRestartedMemberServesLocksAndClientsDuringTheWaitButIsNotReady() {
        crashBesideALaggingMember(12);
        five.pass(ofSeconds(2));
        five.machine(WRITER).start();
        int client = five.startClient(List.of(five.machine(WRITER).id().value()));
        five.until(() -> five.machine(WRITER).process().isPresent() && hasLease(WRITER));
        for (int node : List.of(WRITER, client)) {
            five.run(
                    node,
                    () -> five.node(node)
                            .locks()
                            .lock("meanwhile", ofSeconds(1))
                            .close());
        }
        assertTrue(finds(1, FindingCode.TAKEOVER_DELAYED));
        assertFalse(five.node(WRITER).cluster().isReady());
        assertNothingIsLost();
        five.until(five.node(WRITER).cluster()::isReady);
    }

    @Test
    void theWaitEndsWithAWarningIfTheMemberIsTooFarBehind() {
        crashBesideALaggingMember(45);
        Duration crash = five.now();
        five.pass(ofSeconds(2));
        var miss = assertThrows(
                UnavailableException.class,
                () -> five.run(1, () -> writes.cache(1).get("absent")));
        assertTrue(miss.getMessage().contains("[takeover-delayed]"), miss.getMessage());
        five.until(() -> finds(1, FindingCode.CACHE_LOST_WRITES));
        SimulatedNodes.assertBetween(ofSeconds(15), ofSeconds(18), five.now().minus(crash));
    }

    @ParameterizedTest
    @EnumSource
    void twoMembersThatPauseTogetherLoseNothing(Memory memory) {
        start(memory, Durability.BACKED_UP);
        writes.run(WRITER, 80, 10);
        writes.run(SLOW, 80, 10);
        five.machine(WRITER).pause(ofSeconds(2).toNanos());
        five.machine(SLOW).pause(ofSeconds(2).toNanos());
        assertNothingIsLost();
    }

    private void crashTwo() {
        five.machine(WRITER).crash(false);
        five.machine(SLOW).crash(false);
        five.until(() -> five.host(1).status().view().members().size() == 3);
        five.pass(ofMillis(200));
    }

    @ParameterizedTest
    @EnumSource
    void allSurvivorsWarnOfTwoCrashes(Memory memory) {
        start(memory, Durability.BACKED_UP);
        writes.run(WRITER, 8, 10);
        crashTwo();
        assertTrue(IntStream.range(0, 3).allMatch(node -> finds(node, FindingCode.CACHE_LOST_WRITES)));
    }

    @ParameterizedTest
    @EnumSource
    void aClusterWithoutCachesNeitherWaitsNorWarns(Memory memory) {
        start(memory, Durability.BACKED_UP);
        Duration crash = five.now();
        crashTwo();
        SimulatedNodes.assertBetween(Duration.ZERO, ofSeconds(2), five.now().minus(crash));
        assertFalse(finds(1, FindingCode.CACHE_LOST_WRITES));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 5})
    void gracefulRestartsCauseNoWarning(int together) {
        start(Memory.REPLICATED, Durability.BACKED_UP);
        writes.run(0, 16, 10);
        var restarted = five.machines().subList(0, together);
        restarted.forEach(member -> member.stop(ofSeconds(5).toNanos(), report -> {}));
        five.until(() -> restarted.stream().noneMatch(member -> member.isUp()));
        restarted.forEach(member -> member.start());
        five.awaitReady();
        assertTrue(IntStream.range(0, 5).noneMatch(node -> finds(node, FindingCode.CACHE_LOST_WRITES)));
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 60})
    @Tag("slow")
    void aLaggingMemberThatStopsSavesWithinItsPatienceAndReportsTheRest(int patienceSeconds) {
        start(Memory.REPLICATED, Durability.WRITE_BACK);
        writes.run(SLOW, 8, 10);
        five.machine(SLOW).disk().slowSyncs(ofSeconds(1).toNanos());
        writes.run(SLOW, 240, CacheImport.VALUE_BYTES);
        ShutdownReport report = five.call(SLOW, () -> five.node(SLOW).shutdown(ofSeconds(patienceSeconds)));
        assertEquals(patienceSeconds == 60, report.isClean(), report::toString);
        assertTrue(writes.lost(1).size() <= report.atRisk(), report::toString);
    }

    @Test
    void aStoppingMemberReportsTheWritesThatItsExclusionHasLost() {
        start(Memory.REPLICATED, Durability.WRITE_BACK);
        writes.run(WRITER, 8, 10);
        five.isolate(WRITER);
        var report = five.begin(WRITER, () -> five.node(WRITER).shutdown(ofSeconds(60)));
        assertEquals(8, writes.lost(1).size());
        five.heal();
        assertEquals(8, five.await(report).atRisk());
    }
}
