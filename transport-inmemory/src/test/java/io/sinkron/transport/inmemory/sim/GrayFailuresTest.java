package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.common.FeatureLevel;
import io.sinkron.common.Limits;
import io.sinkron.lock.LockHandle;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.node.NodeOptions;
import io.sinkron.queue.MessageQueue;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import io.sinkron.wire.Detour;
import io.sinkron.wire.MessageWire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A member or a link limps for long, and the others keep serving. The first member leads when the fault begins. */
class GrayFailuresTest {
    private static final Duration WAIT = Duration.ofSeconds(5);
    private static final long MILLI = 1_000_000;

    /** The detours that have arrived at a third member. */
    private final List<Detour> detours = new ArrayList<>();

    private SimulatedNodes three;
    private NodeStatus before;
    private Ring ring;

    private void start() {
        start(Memory.REPLICATED, options -> options);
    }

    private void start(Memory memory, UnaryOperator<NodeOptions> change) {
        three = new SimulatedNodes(memory, change, new WorldObserver() {
            @Override
            public void received(NodeId node, NodeId from, Message message) {
                if (message instanceof Detour detour && !detour.to().equals(node)) {
                    detours.add(detour);
                }
            }
        });
        three.run(0, () -> cluster(0).transferLeadership("n1"));
        pass(3);
        before = status();
        ring = three.node(0).internals().ring();
    }

    @AfterEach
    void stop() {
        three.close();
    }

    @Test
    void aSlowLeaderHandsOverAndHoldersKeepTheirLocks() {
        start(Memory.REPLICATED, options -> options);
        int client = three.addClient();
        LockHandle held = three.call(client, () -> three.node(client).locks().lock("held", WAIT));
        slow(0, 250);
        within(5, () -> status().term() > before.term());
        pass(35);
        work(0, 1, 2, client);
        assertTrue(held.isValid());
        assertEquals(List.of("n1"), named(FindingCode.MEMBER_SLOW));
        assertChanges(1, 0);
    }

    @Test
    void aBusyLeaderWithUnevenRoundTripsStays() {
        start();
        for (int burst = 0; burst < 12; burst++) {
            slow(0, 200);
            beBusy(5);
            slow(0, 0);
            beBusy(5);
        }
        pass(10);
        assertChanges(0, 0);
    }

    @Test
    void aBusyLeaderWhoseRoundTripsAreAllLateHandsOver() {
        start();
        slow(0, 250);
        beBusy(55);
        assertEquals(before.term() + 1, status().term());
    }

    @Test
    void aLeaderStaysIfItsFollowersAreSlowOneAfterTheOther() {
        start();
        slow(1, 400);
        pass(3);
        slow(1, 0);
        pass(1);
        slow(2, 250);
        pass(8);
        assertEquals(before.term(), status().term());
    }

    @Test
    void aSpikeOnAnotherLinkDoesNotMakeTheSlowMemberLeader() {
        start();
        slow(2, 200);
        pass(4);
        slow(1, 220);
        pass(3);
        slow(1, 0);
        pass(5);
        assertNotEquals(id(2), status().leader().orElseThrow());
    }

    @ParameterizedTest
    @ValueSource(ints = {600, 800})
    void aHighSpikeDoesNotOutweighALastingDelay(int millisEachWay) {
        start();
        slow(2, 200);
        pass(9);
        slow(1, millisEachWay);
        pass(4);
        slow(1, 0);
        pass(8);
        assertNotEquals(id(2), status().leader().orElseThrow());
    }

    @Test
    void aMemberThatBecomesSlowTogetherWithTheLeaderIsNotItsSuccessor() {
        start();
        pass(8);
        slow(0, 200);
        slow(2, 400);
        pass(4);
        slow(0, 0);
        slow(2, 200);
        pass(8);
        assertNotEquals(id(2), status().leader().orElseThrow());
    }

    /** Lets the first member's turns take long, for so many tenths of a second. */
    private void beBusy(int tenths) {
        for (int i = 0; i < tenths; i++) {
            three.machine(0).pauseWithin(60 * MILLI, 0, true, SimulatedHost.Stopped.LOOP);
            three.pass(Duration.ofMillis(100));
        }
    }

    @Test
    void aSlowLeaderStepsDownIfNoSuccessorCanCatchUp() {
        start();
        three.host(0).rate(1);
        slow(0, 250);
        var _ = three.begin(0, () -> queue(0, 0).send("m".repeat(700_000)));
        within(6, () -> status().term() > before.term());
    }

    @Test
    void aSlowLeaderStepsDownEvenIfItHasJustBeenElectedAgain() {
        start();
        IntStream.range(0, 3).forEach(three::isolate);
        // With the longest log, and no link between the others, only the first member can win.
        var _ = three.begin(0, () -> queue(0, 0).send("one"));
        pass(2);
        three.heal();
        three.network().cut(id(1), id(2), true);
        three.until(() -> status().term() > before.term() && status().leader().equals(Optional.of(id(0))));
        three.heal();
        three.pass(Duration.ofMillis(500));
        three.host(0).rate(1);
        slow(0, 250);
        var unusedToo = three.begin(0, () -> queue(0, 0).send("m".repeat(700_000)));
        within(6, () -> status().term() > before.term() + 1);
    }

    @Test
    @Tag("slow")
    void aLeaderThatLosesPacketsIsReplaced() {
        start();
        three.network().lossy(id(0), 0.2);
        three.until(
                () -> status().leader().filter(leader -> !leader.equals(id(0))).isPresent());
        three.until(() -> named(FindingCode.MEMBER_SLOW).equals(List.of("n1")));
    }

    @Test
    @Tag("slow")
    void aSuccessorThatCannotServeHandsOverAgain() {
        start();
        slow(2, 250);
        three.run(0, () -> cluster(0).transferLeadership("n3"));
        // Its vote requests can arrive after the election timeout. Another member then leads first, and transfers
        // again.
        within(1, () -> status().leader().equals(Optional.of(id(2))));
        long slowTerm = status().term();
        pass(15);
        work(0, 1);
        assertEquals(slowTerm + 1, status().term());
        assertNotEquals(id(2), status().leader().orElseThrow());
    }

    @Test
    @Tag("slow")
    void aSlowLeaderThatCanServeStaysIfAnElectionWouldWaitForSlowDisks() {
        start();
        three.machines().forEach(member -> member.disk().slowSyncs(1_100 * MILLI));
        IntStream.range(0, 3).forEach(node -> slow(node, 95));
        for (int second = 0; second < 25; second++) {
            var _ = three.begin(0, () -> queue(0, 0).send("one"));
            pass(1);
        }
        assertEquals(before.term(), status().term());
    }

    @Test
    void aLeaderThatStopsPrefersAQuickSuccessor() {
        start();
        slow(1, 200);
        pass(4);
        three.machine(0).stop(WAIT.toNanos(), report -> {});
        three.until(() -> status().term() > before.term() && status().leader().isPresent());
        assertEquals(Optional.of(id(2)), status().leader());
    }

    @Test
    void aLeaderWithASlowDiskPrefersAQuickSuccessor() {
        start();
        slow(1, 170);
        pass(2);
        three.machine(0).disk().slowSyncs(4_000 * MILLI);
        three.run(0, () -> cluster(0).set("leaseMillis", 1_100));
        three.until(() -> status().term() > before.term() && status().leader().isPresent());
        assertEquals(Optional.of(id(2)), status().leader());
    }

    @Test
    @Tag("slow")
    void ifTheWholeNetworkIsSlowTheLeaderChangesOnce() {
        start();
        IntStream.range(0, 3).forEach(node -> slow(node, 95));
        pass(60);
        assertEquals(before.term() + 1, status().term());
    }

    @Test
    @Tag("slow")
    void shortSpikesAndPausesAreNotSlowness() {
        start();
        for (int spike = 0; spike < 3; spike++) {
            slow(0, 200);
            pass(1);
            slow(0, 0);
            pass(9);
        }
        assertChanges(0, 0);
        three.machine(2).pause(12_000 * MILLI);
        pass(14);
        assertEquals(List.of(), named(FindingCode.MEMBER_SLOW));
        assertTrue(isInView(2));
    }

    @Test
    @Tag("slow")
    void aSlowDiskIsNotBlamedOnTheNetwork() {
        start();
        three.machine(2).disk().slowSyncs(1_100 * MILLI);
        for (int second = 0; second < 12; second++) {
            work(0);
            pass(1);
        }
        assertEquals(List.of(), named(FindingCode.MEMBER_SLOW));
        assertChanges(0, 0);
    }

    @Test
    void aDistantMemberIsNamedButStaysAndALongerLeaseEndsTheWarning() {
        start();
        slow(2, 150);
        pass(5);
        assertEquals(List.of(), named(FindingCode.MEMBER_SLOW));
        slow(2, 310);
        pass(20);
        assertEquals(List.of("n3"), named(FindingCode.MEMBER_SLOW));
        three.run(0, () -> cluster(0).set("leaseMillis", 3_000));
        within(2, () -> named(FindingCode.MEMBER_SLOW).isEmpty());
        assertChanges(0, 0);
    }

    @Test
    void aDistantMemberCatchesUpFromASnapshot() {
        start(Memory.REPLICATED, SimulatedNodes::withShortLog);
        three.machine(2).crash(false);
        pass(3);
        work(0, 1, 0, 1, 0, 1);
        pass(2);
        slow(2, 150);
        three.machine(2).start();
        within(20, () -> isInView(2));
    }

    @Test
    void aMemberWithALongLeaseGetsASnapshotAlthoughItsRoundTripsOutlastTheElectionTimeout() {
        start(
                Memory.REPLICATED,
                options -> SimulatedNodes.withLease(SimulatedNodes.withShortLog(options), Duration.ofSeconds(3)));
        three.machine(2).crash(false);
        pass(6);
        work(0, 1, 0, 1, 0, 1);
        pass(2);
        slow(2, 600);
        three.machine(2).start();
        within(30, () -> isInView(2));
    }

    @ParameterizedTest
    @EnumSource(Memory.class)
    void aMemberThatCannotHoldALeaseIsExcludedOnceUntilItRecovers(Memory memory) {
        start(memory, options -> memory == Memory.EXTERNAL ? SimulatedNodes.withExternalQueues(options) : options);
        work(0, 1, 2);
        three.run(2, () -> IntStream.range(0, 20).forEach(i -> cache(2).put("unsaved" + i, "v")));
        slow(2, 600);
        // The member keeps asking the store for these keys under the view that it knows, and is told of a newer one.
        for (int tenth = 0; tenth < 120; tenth++) {
            var _ = cache(tenth % 3).getAsync("absent" + tenth, CallOptions.DEFAULT);
            three.pass(Duration.ofMillis(100));
            assertTrue(tenth > 70 || isInView(2));
        }
        assertFalse(isInView(2));
        work(0, 1);
        pass(5);
        assertEquals(List.of("n3"), named(FindingCode.MEMBER_SLOW));
        three.run(1, () -> cluster(1).transferLeadership("n2"));
        pass(5);
        assertChanges(1, 1);
        assertEquals(Optional.of("v"), three.call(0, () -> cache(0).get("unsaved19")));
        slow(2, 0);
        within(5, () -> cluster(2).isReady());
        work(2);
    }

    @Test
    @Tag("slow")
    void noMemberIsExcludedUnlessAMajorityIsQuicker() {
        start(Memory.REPLICATED, options -> SimulatedNodes.withLease(options, Duration.ofMillis(400)));
        IntStream.range(0, 3).forEach(node -> slow(node, 75));
        pass(25);
        assertChanges(1, 0);
    }

    @Test
    void aDeliveryThatAnExcludedOwnerCouldNotSendIsGivenBackWhenItReturns() {
        start();
        // Links keep their order, as TCP does. An owner forgets the reply if a new request overtakes the question.
        LinkQuality ordered = new LinkQuality(MILLI, 0, 0, 0, 0, 0, 0);
        three.network().quality(ordered);
        three.machines().forEach(node -> node.rate(1_000));
        var received = three.begin(0, () -> queue(0, 2).receive(1, Duration.ofSeconds(20)));
        pass(1);
        three.run(1, () -> cluster(1).transferLeadership("n2"));
        three.network().cut(id(2), id(0), true);
        three.run(2, () -> queue(2, 2).send("one"));
        three.pass(Duration.ofMillis(100));
        three.isolate(2);
        pass(3);
        assertFalse(isInView(2) || received.isDone());
        three.heal();
        three.network().quality(ordered);
        within(5, received::isDone);
        assertEquals(1, three.await(received).size());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @Tag("slow")
    void aLeaderIsElectedAlthoughSyncsOutlastTheElectionTimeout(int slowDisks) {
        start();
        IntStream.rangeClosed(1, slowDisks)
                .forEach(node -> three.machine(node).disk().slowSyncs(1_100 * MILLI));
        three.machine(0).crash(true);
        within(30, () -> status().term() > before.term() && cluster(1).isReady());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void callsGoAroundABrokenLinkUntilItHeals(boolean isOneWay) {
        start(isOneWay ? Memory.REPLICATED : Memory.EXTERNAL, SimulatedNodes::withExternalQueues);
        int client = three.addClient();
        three.network().cut(id(1), id(2), true);
        three.network().cut(id(2), id(1), !isOneWay);
        pass(isOneWay ? 6 : 0);
        work(1, 2, 0, client);
        pass(10);
        work(1, 2);
        assertEquals(isOneWay ? List.of("n2") : List.of("n2", "n3"), named(FindingCode.MEMBER_UNREACHABLE));
        three.heal();
        pass(4);
        detours.clear();
        work(0, 1, 2);
        assertEquals(List.of(), detours);
        assertChanges(0, 0);
    }

    @Test
    void aMemberStopsInOrderBehindABrokenLink() {
        start();
        breakLink();
        three.machine(2).stop(30_000 * MILLI, report -> {});
        within(2, () -> !three.machine(2).isUp());
    }

    @Test
    void aLinkThatComesUpLateAfterAStartCausesNoDetour() {
        start();
        three.machine(2).crash(false);
        pass(7);
        three.network().cut(id(1), id(2), true);
        three.machine(2).start();
        var working = three.begin(1, () -> {
            for (int i = 0; i < 60; i++) {
                cache(1).put("k" + i, "v");
                three.sleep(1, Duration.ofMillis(100));
            }
            return true;
        });
        pass(2);
        three.heal();
        three.await(working);
        assertEquals(List.of(), detours);
    }

    @Test
    @Tag("slow")
    void lateAndRepeatedDetoursChangeNoDataAndKeepNoMemberInTheView() {
        start(Memory.REPLICATED, SimulatedNodes::withExternalQueues);
        breakLink();
        work(1, 2);
        List<Detour> old = List.copyOf(detours);
        assertFalse(old.isEmpty());
        three.run(0, () -> cache(0).put("k0", "newest"));
        three.machine(2).crash(false);
        replay(old);
        assertFalse(isInView(2));
        three.machine(2).start();
        replay(old);
        pass(6);
        replay(old);
        for (int node : List.of(0, 1, 2)) {
            assertEquals(
                    Optional.of("newest"), three.call(node, () -> cache(node).get("k0")));
            assertEquals(2, three.call(node, () -> queue(node, node).stats().ready()));
        }
    }

    @Test
    @Tag("slow")
    void theLargestValueAndTheLargestSendTakeADetourAndTheSendIsNotRepeated() {
        start(Memory.EXTERNAL, SimulatedNodes::withExternalQueues);
        breakLink();
        NodeOptions options = three.machine(0).options();
        String value = "v".repeat(options.limits().maxCommandBytes() / 2 - 9);
        for (int i = 0; i < 40 && largeDetours().isEmpty(); i++) {
            String key = "k" + i;
            three.run(1, () -> cache(1).put(key, value));
            assertTrue(three.call(2, () -> cache(2).get(key)).orElseThrow().equals(value));
        }
        assertTrue(largeDetours().get(0) <= options.longestMessageBytes());
        pass(5);
        detours.clear();
        // Each hop takes half a second, in which the sender repeats its request.
        three.host(0).rate(100);
        String body = "m".repeat(Limits.MAX_SEND_BYTES);
        three.run(1, () -> queue(1, 2).send(body));
        pass(3);
        assertEquals(1, largeDetours().size());
        assertTrue(
                three.call(1, () -> queue(1, 2).receive(1, WAIT)).get(0).value().equals(body));
        assertTrue(largeDetours().stream().allMatch(bytes -> bytes <= options.longestMessageBytes()));
        assertChanges(0, 0);
    }

    private List<Integer> largeDetours() {
        return detours.stream()
                .map(detour -> new MessageWire().encode(detour, FeatureLevel.HIGHEST).length)
                .filter(bytes -> bytes > 1 << 20)
                .toList();
    }

    /** Lets the leader pass these messages on again and again, for two seconds. */
    private void replay(List<Detour> old) {
        for (int i = 0; i < 4; i++) {
            old.forEach(
                    detour -> three.network().send(id(0), cluster(0).status().incarnation(), detour.to(), detour));
            three.pass(Duration.ofMillis(500));
        }
    }

    private void breakLink() {
        three.network().cut(id(1), id(2), true);
        three.network().cut(id(2), id(1), true);
        pass(3);
    }

    /** Calls every service at these nodes, with keys and queues of every member. */
    private void work(int... nodes) {
        for (int node : nodes) {
            three.run(node, () -> {
                three.node(node).locks().lock("lock", WAIT).close();
                IntStream.range(0, 3).forEach(owner -> queue(node, owner).send("one"));
                IntStream.range(0, 8).forEach(key -> cache(node).put("k" + key, "from " + node));
            });
        }
    }

    private CoherentCache<String, String> cache(int node) {
        return three.node(node).cache("c", Codec.utf8(), Codec.utf8());
    }

    private MessageQueue<String> queue(int node, int owner) {
        return three.node(node).queue(queueOf(owner), Codec.utf8());
    }

    /** Returns the name of a queue that a member owned before the fault. */
    private String queueOf(int owner) {
        return IntStream.range(0, 100)
                .mapToObj(i -> "q" + i)
                .filter(name -> ring.owner(name).equals(id(owner)))
                .findFirst()
                .orElseThrow();
    }

    private List<String> named(FindingCode code) {
        return IntStream.range(0, 3)
                .boxed()
                .flatMap(node -> cluster(node).findings().stream())
                .filter(code::matches)
                .map(Finding::subject)
                .distinct()
                .sorted()
                .toList();
    }

    private void assertChanges(int terms, int views) {
        assertEquals(terms, status().term() - before.term(), "new terms");
        assertEquals(views, status().view().epoch() - before.view().epoch(), "new views");
    }

    private void within(int seconds, BooleanSupplier condition) {
        Duration began = three.now();
        three.until(condition);
        SimulatedNodes.assertBetween(
                Duration.ZERO, Duration.ofSeconds(seconds), three.now().minus(began));
    }

    private void slow(int node, long millisEachWay) {
        three.network().slow(id(node), millisEachWay * MILLI);
    }

    private void pass(int seconds) {
        three.pass(Duration.ofSeconds(seconds));
    }

    private boolean isInView(int node) {
        return status().view().member(id(node)).isPresent();
    }

    private NodeStatus status() {
        return three.machine(1).status();
    }

    private ClusterService cluster(int node) {
        return three.node(node).cluster();
    }

    private NodeId id(int node) {
        return three.host(node).id();
    }
}
