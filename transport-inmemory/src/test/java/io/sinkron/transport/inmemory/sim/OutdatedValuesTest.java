package io.sinkron.transport.inmemory.sim;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.FindingCode;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.VersionMismatchException;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Which cache values stay after members have failed, and which are discarded. */
class OutdatedValuesTest {
    private static final List<String> KEYS =
            IntStream.range(0, 12).mapToObj(i -> "k" + i).toList();

    private SimulatedNodes nodes;

    private void start(int members, Memory memory) {
        nodes = new SimulatedNodes(members, SimulatedNodes.SEED, memory, SimulatedNodes::withShortLog);
        nodes.pass(ofSeconds(2)); // a wrong clock changes the view once
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    private CoherentCache<String, String> cache(int node, String name) {
        return nodes.node(node)
                .cache(CacheConfig.builder(name).loadTimeout(ofSeconds(60)).build());
    }

    private CoherentCache<String, String> keeping(int node, String name) {
        return nodes.node(node).cache(CacheConfig.builder(name).keepLoaded(true).build());
    }

    private void forKeys(int node, Consumer<String> action) {
        nodes.run(node, () -> KEYS.forEach(action));
    }

    private void fill(int node) {
        forKeys(node, key -> {
            cache(node, "loaded").get(key, absent -> "old");
            keeping(node, "kept").get(key, absent -> "old");
            cache(node, "put").put(key, "old");
        });
        nodes.pass(ofMillis(1_500));
    }

    private long present(int node, String name) {
        return nodes.call(
                node,
                () -> KEYS.stream()
                        .filter(key -> cache(node, name).get(key).isPresent())
                        .count());
    }

    private void killAllAndStart() {
        nodes.machines().forEach(member -> member.crash(true));
        startAll();
    }

    private void startAll() {
        nodes.machines().forEach(SimulatedNode::start);
        nodes.awaitReady();
        nodes.pass(ofMillis(500));
    }

    private void stopGracefully(SimulatedNode member) {
        member.stop(ofSeconds(5).toNanos(), report -> {});
        nodes.until(() -> !member.isUp());
    }

    private boolean warns() {
        return nodes.machines().stream()
                .filter(SimulatedNode::isUp)
                .flatMap(member -> member.findings().stream())
                .anyMatch(FindingCode.CACHE_LOST_WRITES::matches);
    }

    @ParameterizedTest
    @EnumSource
    void aFullCrashDiscardsOnlyWhatCanBeReloaded(Memory memory) {
        start(3, memory);
        fill(0);
        killAllAndStart();
        assertTrue(warns());
        assertEquals(List.of(0L, 12L, 12L), List.of(present(1, "loaded"), present(1, "kept"), present(1, "put")));

        nodes.run(1, () -> cache(1, "loaded").get("k0", absent -> "new"));
        forKeys(1, key -> cache(1, "put").put(key, "x".repeat(2_000))); // causes snapshots
        for (SimulatedNode member : nodes.machines()) {
            stopGracefully(member);
            startAll();
        }
        assertEquals(1, present(2, "loaded"));
        assertFalse(warns(), "a restarted member has reported the past");
    }

    @ParameterizedTest
    @CsvSource({"REPLICATED, false", "REPLICATED, true", "EXTERNAL, false", "EXTERNAL, true"})
    void aTimeToLiveKeepsNoValueFromBeingDiscarded(Memory memory, boolean isClient) {
        start(3, memory);
        int node = isClient ? nodes.addClient() : 0;
        forKeys(node, key -> {
            expiring(node, "loaded", false).get(key, absent -> "old");
            expiring(node, "kept", true).get(key, absent -> "old");
        });
        nodes.pass(ofMillis(1_500));
        killAllAndStart();
        forKeys(node, key -> {
            assertEquals("new", expiring(node, "loaded", false).get(key, absent -> "new"));
            assertEquals("old", expiring(node, "kept", true).get(key, absent -> "new"));
            assertTrue(expiring(node, "kept", true).getEntry(key).orElseThrow().expiresAtMillis() > 0);
        });
    }

    private CoherentCache<String, String> expiring(int node, String name, boolean isKept) {
        return nodes.node(node)
                .cache(CacheConfig.builder(name)
                        .timeToLive(ofDays(20))
                        .keepLoaded(isKept)
                        .build());
    }

    @ParameterizedTest
    @EnumSource
    void survivorsAndTheirClientsDropTheirCopies(Memory memory) {
        start(5, memory);
        nodes.run(0, () -> nodes.node(0).cluster().transferLeadership("n1"));
        int client = nodes.addClient(List.of("n1"));
        fill(client);
        assertEquals(24, present(client, "loaded") + present(0, "loaded"));
        int member = nodes.memberOf(client);
        IntStream.range(1, 5)
                .filter(node -> node != member)
                .limit(2)
                .forEach(node -> nodes.machine(node).crash(false));
        nodes.until(this::warns);
        assertEquals(0, present(client, "loaded") + present(0, "loaded"));
        assertEquals(24, present(client, "put") + present(0, "kept"));
    }

    @ParameterizedTest
    @EnumSource
    void singleCrashesAndAnOrderlyStopLeaveTheCacheWarm(Memory memory) {
        start(3, memory);
        fill(0);
        for (SimulatedNode member : nodes.machines()) {
            member.crash(true);
            startAll();
        }
        nodes.machines().forEach(this::stopGracefully);
        startAll();
        assertEquals(12, present(1, "loaded"));
        assertFalse(warns());
    }

    @ParameterizedTest
    @EnumSource
    void aClusterWithoutCachesRestartsSilently(Memory memory) {
        start(3, memory);
        killAllAndStart();
        assertFalse(warns());
    }

    @Test
    void aLoadThatOutlivesALostRemovalIsNotStored() {
        start(3, Memory.REPLICATED);
        int client = nodes.addClient();
        AtomicReference<String> row = new AtomicReference<>("old");
        var slow = nodes.begin(
                client,
                () -> cache(client, "loaded").get("k", key -> {
                    String queried = row.get();
                    nodes.sleep(client, ofSeconds(queried.equals("old") ? 10 : 0));
                    return queried;
                }));
        nodes.pass(ofSeconds(2));
        row.set("new");
        nodes.run(0, () -> cache(0, "loaded").remove("k"));
        killAllAndStart();
        nodes.await(slow);
        assertEquals("new", nodes.call(0, () -> cache(0, "loaded").get("k", key -> row.get())));
    }

    private long putAsLoaded(PutOptions how, CallOptions options) {
        return nodes.await(nodes.call(0, () -> cache(0, "loaded").putAsync("k", "v", how.asLoaded(), options)));
    }

    @Test
    void aDiscardedValueKeepsItsIdempotencyKeyButMatchesNoCondition() {
        start(3, Memory.REPLICATED);
        CallOptions once = CallOptions.DEFAULT.idempotent("once");
        long version = putAsLoaded(PutOptions.DEFAULT, once);
        nodes.pass(ofMillis(1_500));
        killAllAndStart();
        assertEquals(version, putAsLoaded(PutOptions.DEFAULT, once));
        // The Spring starter stores a result in this way, at the version of its mark.
        assertThrows(
                VersionMismatchException.class,
                () -> putAsLoaded(PutOptions.DEFAULT.ifVersion(version), CallOptions.DEFAULT));
        assertEquals(Optional.empty(), nodes.call(1, () -> cache(1, "loaded").get("k")));
    }

    @Test
    void theRemovalOfADiscardedValueHoldsWhenTheCacheStartsToKeepValues() {
        start(3, Memory.REPLICATED);
        fill(0);
        killAllAndStart();
        forKeys(0, key -> assertFalse(cache(0, "loaded").remove(key)));
        nodes.run(1, () -> keeping(1, "loaded").put("other", "v"));
        assertEquals(0, present(2, "loaded"));
    }

    @ParameterizedTest
    @EnumSource
    void theRemovalOfAValueThatWouldReturnIsSavedAtOnce(Memory memory) {
        start(3, memory);
        fill(0);
        forKeys(0, key -> {
            cache(0, "put").remove(key);
            keeping(0, "kept").remove(key);
        });
        nodes.pass(ofMillis(50));
        killAllAndStart();
        assertEquals(0, present(1, "put") + present(1, "kept"));
    }

    @Test
    void aWriteDuringTheSaveOfItsPredecessorIsSavedNext() {
        start(3, Memory.REPLICATED);
        fill(0);
        nodes.machines().forEach(member -> member.disk().slowSyncs(ofMillis(30).toNanos()));
        nodes.run(0, () -> {
            cache(0, "put").put("k0", "new");
            cache(0, "put").remove("k0");
        });
        nodes.pass(ofMillis(300));
        killAllAndStart();
        assertEquals(11, present(1, "put"));
    }

    @Test
    void aHotKeyStillGathersItsWrites() {
        start(3, Memory.REPLICATED);
        fill(0);
        long before = nodes.host(0).status().commitIndex();
        for (int i = 0; i < 100; i++) {
            nodes.run(0, () -> cache(0, "put").put("k0", "new"));
            nodes.pass(ofMillis(20));
        }
        long entries = nodes.host(0).status().commitIndex() - before;
        assertTrue(entries <= 10, entries + " entries");
    }

    @Test
    void aMemberThatStopsWhileRedisIsAwayLeavesItsWritesWithTwoOwners() {
        start(5, Memory.EXTERNAL);
        fill(1);
        nodes.store().away(true);
        forKeys(1, key -> cache(1, "put").remove(key));
        var report = nodes.begin(1, () -> nodes.node(1).shutdown(ofSeconds(5)));
        nodes.pass(ofSeconds(1));
        assertFalse(nodes.host(0).status().active().members().get(1).isOwner());
        assertEquals(0, nodes.await(report).atRisk());
        nodes.machine(2).crash(false);
        nodes.store().away(false);
        assertEquals(0, present(0, "put"));
        assertFalse(warns());
    }

    @Test
    void aBacklogGetsNewBackupsInsteadOfCompetingWithTheTakeoverForTheStore() {
        nodes = new SimulatedNodes(Memory.EXTERNAL, options -> CacheImport.withHeap(options, 128));
        nodes.run(0, () -> nodes.node(0).cluster().transferLeadership("n1"));
        fill(1);
        nodes.store().full(true); // accepts only the saves for a new view
        forKeys(1, key -> cache(1, "put").put(key, "x".repeat(200_000)));
        nodes.machine(2).crash(false);
        nodes.until(() -> nodes.host(0).status().active().members().size() == 2);
        assertTrue(nodes.store().memoryBytes() < 200_000, nodes.store().memoryBytes() + " bytes");
    }

    @Test
    void aLossDuringTheShutdownIsReportedAfterTheRestart() {
        start(5, Memory.REPLICATED);
        nodes.run(0, () -> nodes.node(0).cluster().transferLeadership("n1"));
        fill(0);
        nodes.machines().subList(3, 5).forEach(member -> member.crash(false));
        nodes.machines()
                .subList(0, 3)
                .forEach(member -> member.stop(ofSeconds(10).toNanos(), report -> {}));
        nodes.until(() -> nodes.machines().stream().noneMatch(SimulatedNode::isUp));
        startAll();
        assertTrue(warns());
    }

    @Test
    void aReplayOfTheWholeLogDoesNotRepeatAReportedLoss() {
        nodes = new SimulatedNodes(3, SimulatedNodes.SEED);
        fill(0);
        killAllAndStart();
        assertTrue(warns());
        nodes.machines().forEach(this::stopGracefully);
        startAll();
        assertFalse(warns());
    }

    private void startWithBacklogAt(int writer, int valueBytes) {
        nodes = new SimulatedNodes(Memory.EXTERNAL, options -> CacheImport.withHeap(options, 128));
        nodes.run(0, () -> nodes.node(0).cluster().transferLeadership("n1"));
        fill(writer);
        forKeys(writer, key -> cache(writer, "import").put(key, "x".repeat(valueBytes)));
    }

    @Test
    void aStoppingMemberKeepsItsShareWhileItSavesABacklog() {
        startWithBacklogAt(1, 400_000);
        nodes.network().access().rate(nodes.machine(1).id(), 20);
        var report = nodes.begin(1, () -> nodes.node(1).shutdown(ofSeconds(20)));
        nodes.until(() -> !nodes.host(0).status().view().members().get(1).isOwner());
        assertTrue(nodes.store().memoryBytes() > 3_500_000, nodes.store().memoryBytes() + " bytes");
        assertEquals(0, nodes.await(report).unsaved());
    }

    @Test
    void aBacklogDoesNotWaitForARetryWhenItsHolderStops() {
        startWithBacklogAt(1, 200_000);
        var began = nodes.now();
        stopGracefully(nodes.machine(2));
        long millis = nodes.now().minus(began).toMillis();
        assertTrue(millis < 150, millis + " ms");
    }

    @Test
    void aViewDoesNotWaitForRedisWhenOnlyBackupsAreLost() {
        start(5, Memory.EXTERNAL);
        nodes.run(0, () -> nodes.node(0).cluster().transferLeadership("n1"));
        fill(1);
        nodes.store().away(true);
        forKeys(1, key -> cache(1, "put").remove(key));
        nodes.machine(2).crash(false);
        nodes.until(() -> nodes.host(0).status().active().members().size() == 4);
        nodes.machine(1).crash(false);
        nodes.run(
                3, () -> nodes.node(3).locks().lock("meanwhile", ofMillis(100)).close());
        nodes.store().away(false);
        assertEquals(0, present(0, "put"));
        assertFalse(warns());
    }
}
