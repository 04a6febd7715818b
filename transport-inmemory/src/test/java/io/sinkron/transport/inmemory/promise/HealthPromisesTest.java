package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.cluster.ClusterMember;
import io.sinkron.cluster.ClusterService;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A member that has a lease but can't work says so, and the cluster goes on without it where it can. */
class HealthPromisesTest {
    private static final Duration WAIT = Duration.ofSeconds(20);
    private static final long HOUR_NANOS = Duration.ofHours(1).toNanos();

    private SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        three.close();
    }

    private ClusterService cluster(int node) {
        return three.node(node).cluster();
    }

    private LockService locks(int node) {
        return three.node(node).locks();
    }

    private String name(int node) {
        return three.host(node).id().value();
    }

    private void pass(int seconds) {
        three.pass(Duration.ofSeconds(seconds));
    }

    private List<String> messages(int node, FindingCode code) {
        return cluster(node).findings().stream()
                .filter(code::matches)
                .map(Finding::message)
                .toList();
    }

    private String adviceWithoutLease(int node) {
        return cluster(node).findings().stream()
                .filter(FindingCode.NO_LEASE::matches)
                .map(Finding::action)
                .findFirst()
                .orElse("");
    }

    private void awaitWell() {
        three.until(
                () -> IntStream.range(0, 3).allMatch(i -> cluster(i).findings().isEmpty()));
    }

    /** Makes a write, and doesn't wait for it. */
    private void write(int node) {
        var _ = three.begin(node, () -> locks(node).tryLock("written"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMemberWhoseDiskHangsIsLeftOutUntilTheDiskIsBack(boolean isLeader) {
        int client = three.addClient();
        int sick = three.memberOf(client);
        int well = (sick + 1) % 3;
        three.run(well, () -> cluster(well).transferLeadership(name(isLeader ? sick : well)));
        LockHandle held = three.call(client, () -> locks(client).lock("held", WAIT));

        three.machine(sick).disk().stall(HOUR_NANOS);
        write(well);
        pass(10);
        assertEquals(1, messages(sick, FindingCode.DISK_HANGS).size());
        assertFalse(cluster(sick).isReady());
        assertFalse(cluster(sick).isReady(ServiceKind.LOCKS));
        assertTrue(adviceWithoutLease(sick).contains("disk"), adviceWithoutLease(sick));
        assertFalse(cluster(sick).members().get(sick).live());
        for (int node : List.of(well, client)) {
            assertTrue(cluster(node).isReady());
            assertTrue(messages(node, FindingCode.DISK_SLOW)
                    .get(0)
                    .startsWith("the disk of member " + name(sick) + " hangs"));
            assertEquals(0, cluster(node).tolerableFailures());
        }
        assertTrue(three.memberOf(client) != sick);
        three.run(client, () -> {
            locks(client).lock("other", WAIT).close();
            for (int i = 0; i < 10; i++) {
                three.node(client).queue("q" + i, Codec.utf8()).send("one");
                three.node(client).cache("c", Codec.utf8(), Codec.utf8()).put("k" + i, "one");
            }
        });

        three.machine(sick).disk().goOn();
        Duration healed = three.now();
        awaitWell();
        SimulatedNodes.assertBetween(
                Duration.ZERO, Duration.ofSeconds(6), three.now().minus(healed));
        assertEquals(1, cluster(well).tolerableFailures());
        assertTrue(held.isValid());
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("seedsOfSlowDisks")
    void aClusterWhoseDisksAreAllSlowKeepsServingWithAnySeed(long seed) {
        three.close();
        three = new SimulatedNodes(Memory.REPLICATED, options -> options, seed);
        // Half of all seeds have a wrong wall clock, which its member announces with a view.
        pass(5);
        lockOnSlowDisks();
        three.until(() -> IntStream.range(0, 3)
                .allMatch(i -> cluster(i).findings().stream().allMatch(FindingCode.CLOCK_OFF::matches)));
    }

    static LongStream seedsOfSlowDisks() {
        return LongStream.range(60, 100);
    }

    @Test
    void aClusterWhoseDisksAreAllSlowKeepsServing() {
        lockOnSlowDisks();
        awaitWell();
    }

    private void lockOnSlowDisks() {
        // Each force takes up to 1.8 s, so one disk is often far behind the others.
        DiskQuality slow = new DiskQuality(20_000, 500_000, 1, 1_800_000_000L, 0, 0, 0, 0);
        three.machines().forEach(node -> node.disk().quality(slow));
        long epoch = cluster(0).status().view().epoch();
        boolean wasTold = false;
        for (int i = 0; i < 15; i++) {
            three.run(0, () -> locks(0).lock("a", WAIT).close());
            assertEquals(List.of(), messages(0, FindingCode.DISK_HANGS));
            wasTold |= !messages(0, FindingCode.DISK_SLOW).isEmpty();
        }
        assertTrue(wasTold);
        assertEquals(epoch, cluster(0).status().view().epoch());

        three.machines().forEach(node -> node.disk().quality(DiskQuality.PERFECT));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void whileNoMajorityCanWriteNodesAreReadyForLocksAloneAndHoldersKeepTheirLocks(int disks) {
        int leader = three.leader();
        int client = three.addClient();
        LockHandle held = three.call(client, () -> locks(client).lock("held", WAIT));
        IntStream.rangeClosed(1, disks)
                .forEach(i -> three.machine((leader + i) % 3).disk().stall(HOUR_NANOS));
        write(leader);
        pass(45);
        for (int node : List.of(0, 1, 2, client)) {
            assertEquals(disks, messages(node, FindingCode.DISK_HANGS).size());
            assertEquals(
                    List.of(ServiceKind.LOCKS),
                    Stream.of(ServiceKind.values())
                            .filter(cluster(node)::isReady)
                            .toList(),
                    () -> name(node) + " finds " + cluster(node).findings());
        }
        for (int node : List.of(leader, client, client)) {
            SinkronException failed = assertThrows(
                    SinkronException.class,
                    () -> three.call(node, () -> locks(node).tryLock("other")));
            assertTrue(failed.getMessage().contains("[disk-hangs] the disk of member"), failed.getMessage());
            assertEquals(List.of(), messages(node, FindingCode.CALLS_FAILING));
        }
        assertEquals(0, cluster(leader).tolerableFailures());
        assertTrue(held.isValid());

        three.machines().forEach(node -> node.disk().goOn());
        awaitWell();
    }

    /** Under load no two disks stop at the same write. */
    @ParameterizedTest
    @ValueSource(strings = {"0", "1", "01", "12"})
    void disksThatStopOneWriteApartCostNoLeaseAndNoLock(String firstAfterLeader) {
        int leader = three.leader();
        List<LockHandle> held = Stream.of(0, 1, 2)
                .map(node -> three.call(node, () -> locks(node).lock("held-" + node, WAIT)))
                .toList();
        firstAfterLeader.chars().forEach(digit -> stall((leader + digit - '0') % 3));
        write(leader);
        three.pass(Duration.ofMillis(20));
        IntStream.range(0, 3).forEach(this::stall);
        write((leader + 1) % 3);
        for (int second = 0; second < 20; second++) {
            pass(1);
            for (int node = 0; node < 3; node++) {
                assertTrue(
                        cluster(node).isReady(ServiceKind.LOCKS), cluster(node).findings()::toString);
            }
        }
        assertTrue(held.stream().allMatch(LockHandle::isValid));
    }

    private void stall(int node) {
        three.machine(node).disk().stall(HOUR_NANOS);
    }

    @Test
    void aPauseOfTheProcessIsNotBlamedOnItsDiskOrItsLinks() {
        int follower = (three.leader() + 1) % 3;
        three.machine(follower).disk().stall(Duration.ofMillis(8_200).toNanos());
        write(three.leader());
        three.pass(Duration.ofMillis(100));
        three.machine(follower).pause(Duration.ofSeconds(8).toNanos());
        for (int step = 0; step < 1_500; step++) {
            three.pass(Duration.ofMillis(10));
            for (FindingCode code :
                    List.of(FindingCode.DISK_HANGS, FindingCode.DISK_SLOW, FindingCode.MEMBER_UNREACHABLE)) {
                IntStream.range(0, 3).forEach(node -> assertEquals(List.of(), messages(node, code)));
            }
        }
    }

    @Test
    void allNodesNameALinkThatIsCutInOneDirection() {
        int client = three.addClient();
        int from = (three.leader() + 1) % 3;
        int to = (three.leader() + 2) % 3;
        three.network().cut(three.host(from).id(), three.host(to).id(), true);
        pass(10);
        for (int node : List.of(0, 1, 2, client)) {
            assertEquals(
                    List.of(name(from) + " can't reach " + name(to)), messages(node, FindingCode.MEMBER_UNREACHABLE));
        }
        three.heal();
        awaitWell();
    }

    @Test
    void aMemberThatDiesAndReturnsIsNeverCalledUnreachable() {
        for (int step = 0; step < 300; step++) {
            if (step == 0) {
                three.machine(2).crash(true);
            } else if (step == 150) {
                three.machine(2).start();
            }
            three.pass(Duration.ofMillis(100));
            assertEquals(List.of(), messages(0, FindingCode.MEMBER_UNREACHABLE));
        }
    }

    @Test
    void withoutAMajorityOnlyMembersThatAnswerAreLive() {
        int client = three.addClient();
        three.run(2, () -> cluster(2).transferLeadership(name(2)));
        pass(1);
        three.machine(0).crash(true);
        three.machine(1).crash(true);
        pass(6);
        assertEquals(
                List.of(false, false, true),
                cluster(2).members().stream().map(ClusterMember::live).toList());
        assertTrue(cluster(client).members().stream().noneMatch(ClusterMember::live));
        assertEquals(
                List.of("no leader is known; these voters don't answer: [n1, n2]"), messages(2, FindingCode.NO_LEADER));
    }

    /** The log shows the advice of the first moment, so that must not mislead either. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withoutAMajorityTheMissingLeasePointsToTheMissingMembers(boolean isLeader) {
        int left = (three.leader() + (isLeader ? 0 : 1)) % 3;
        List<Integer> others = Stream.of(0, 1, 2).filter(node -> node != left).toList();
        others.forEach(node -> three.machine(node).crash(true));
        // A follower's lease may expire a moment before it gives up on its leader.
        three.until(() -> !adviceWithoutLease(left).isEmpty()
                && !messages(left, FindingCode.NO_LEADER).isEmpty());
        assertTrue(adviceWithoutLease(left).contains("a majority of the members"), adviceWithoutLease(left));
        pass(5);
        List<String> missing = others.stream().map(this::name).toList();
        assertEquals(
                List.of("this node has no valid lease, because there is no majority without " + missing),
                messages(left, FindingCode.NO_LEASE));
        assertEquals(
                "Start the missing members " + missing + ", or repair the network to them.", adviceWithoutLease(left));
    }

    @Test
    void aLeaseThatEndsInAPausePointsToPauses() {
        int follower = (three.leader() + 1) % 3;
        three.machine(follower).pause(Duration.ofSeconds(8).toNanos());
        pass(7);
        assertTrue(adviceWithoutLease(follower).contains("garbage collection"), adviceWithoutLease(follower));
    }

    @Test
    void withoutAMajorityEveryFailureNamesTheCriticalFinding() {
        int client = three.addClient();
        Map<String, Consumer<Sinkron>> calls = new LinkedHashMap<>();
        calls.put("lock", node -> node.locks().lock("a", Duration.ofSeconds(1)).close());
        calls.put("runOnce", node -> node.locks().runOnce("job", 1, lock -> {}));
        calls.put("status", node -> node.locks().administration().status("a"));
        calls.put("set", node -> node.cluster().set("maxSessions", 1_000));
        for (String queue : List.of("orders", "mails", "jobs")) {
            calls.put("send " + queue, node -> node.queue(queue, Codec.utf8()).send("one"));
            calls.put(
                    "receive " + queue, node -> node.queue(queue, Codec.utf8()).receive(1, Duration.ZERO));
        }
        calls.put("put", node -> node.cache("c", Codec.utf8(), Codec.utf8()).put("k", "v"));
        calls.put("get", node -> node.cache("c", Codec.utf8(), Codec.utf8()).get("absent"));
        calls.put("load", node -> node.cache("c", Codec.utf8(), Codec.utf8()).get("loaded", key -> "v"));
        calls.put(
                "open",
                node -> node.cache("c" + three.now().toSeconds(), Codec.utf8(), Codec.utf8())
                        .put("k", "v"));
        for (int node : List.of(2, client)) {
            calls.values().forEach(call -> three.run(node, () -> call.accept(three.node(node))));
        }
        three.machine(0).crash(true);
        three.machine(1).crash(true);
        pass(5);
        for (int node : List.of(2, client)) {
            calls.forEach((name, call) -> {
                SinkronException failed = assertThrows(
                        SinkronException.class, () -> three.run(node, () -> call.accept(three.node(node))), name);
                String cause = node == client ? "[no-member]" : "[no-leader] no leader is known; these voters";
                String outcome = failed.effect() == Refusal.Effect.UNKNOWN ? "may have taken effect" : "had no effect";
                assertTrue(
                        failed.getMessage().contains(outcome + ". This node finds: " + cause),
                        name + ": " + failed.getMessage());
            });
        }
    }

    @Test
    void aFailingStoreIsNamedOnlyByTheFailuresOfItsService() {
        three.close();
        three = new SimulatedNodes(Memory.REPLICATED, SimulatedNodes::withExternalQueues);
        three.run(0, () -> cluster(0).set("maxSessions", 1));
        three.await(
                three.node(0).internals().clientSessions().openAsync(Duration.ofMinutes(1), "", CallOptions.DEFAULT));
        three.store().away(true);
        int owner = three.index(three.node(0).internals().ring().owner("q"));
        SinkronException ofQueue = assertThrows(
                SinkronException.class,
                () -> three.run(
                        owner, () -> three.node(owner).queue("q", Codec.utf8()).send("one")));
        assertTrue(ofQueue.getMessage().contains("[store-unavailable]"), ofQueue.getMessage());
        SinkronException ofLock = assertThrows(
                UnavailableException.class,
                () -> three.run(owner, () -> locks(owner).lock("a", WAIT)));
        assertEquals(ofLock.refusal().detail() + ". The request for lock 'a' had no effect", ofLock.getMessage());
    }

    @Test
    void callsThatKeepFailingOverASlowLinkAreAFindingUntilTheyWork() {
        int from = (three.leader() + 1) % 3;
        int to = (three.leader() + 2) % 3;
        String queue = IntStream.range(0, 100)
                .mapToObj(i -> "q" + i)
                .filter(name -> three.node(0)
                        .internals()
                        .ring()
                        .owner(name)
                        .equals(three.host(to).id()))
                .findFirst()
                .orElseThrow();
        three.network()
                .slow(
                        three.host(from).id(),
                        three.host(to).id(),
                        Duration.ofMillis(1_500).toNanos());
        CallOptions briefly = CallOptions.DEFAULT.within(Duration.ofSeconds(1));
        for (int second = 0; second < 8; second++) {
            assertEquals(second > 6, !messages(from, FindingCode.CALLS_FAILING).isEmpty());
            assertThrows(
                    SinkronException.class,
                    () -> three.await(three.node(from).queues().statusAsync(queue, briefly)));
        }
        assertTrue(messages(from, FindingCode.CALLS_FAILING)
                .get(0)
                .startsWith("8 calls of queues have failed within 8 s"));
        awaitWell();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void waitsThatTheirCallersCancelAreNoFailures(boolean isClient) {
        int node = isClient ? three.addClient() : (three.leader() + 1) % 3;
        three.call(three.leader(), () -> locks(three.leader()).lock("held", WAIT));
        for (int i = 0; i < 3; i++) {
            var asked = locks(node).lockAsync(LockRequest.exclusive("held").maxWait(WAIT));
            pass(4);
            assertTrue(asked.cancel(false));
        }
        pass(2);
        assertEquals(List.of(), messages(node, FindingCode.CALLS_FAILING));
    }

    @Test
    void aClientThatMovesDoesNotSayThatNoMemberMayFail() {
        int client = three.addClient();
        int member = three.memberOf(client);
        three.machine(member).stop(WAIT.toNanos(), report -> {});
        three.until(() -> {
            if (cluster(client).status().view().members().size() == 3) {
                assertEquals(List.of(), messages(client, FindingCode.NO_FAILURE_TOLERATED));
            }
            return !three.machine(member).isUp();
        });
    }

    private void tick(int node, long tick) {
        assertFalse(three.call(node, () -> locks(node).runOnce("report", tick, lock -> {})));
        pass(5);
    }

    @Test
    void allMembersListAJobWhoseLockIsNeverReleasedInAClient() {
        int client = three.addClient();
        LockHandle held = three.call(client, () -> locks(client).lock("report", WAIT));
        tick(client, 1);
        tick(client, 1);
        tick(0, 1);
        assertEquals(List.of(), cluster(0).findings(), "a job may overrun one tick");
        tick(client, 2);
        for (int node : List.of(0, 1, 2, client)) {
            String message = messages(node, FindingCode.JOB_STUCK).get(0);
            assertTrue(message.startsWith("the ticks 1 to 2 of the job 'report' have not run, because "), message);
        }
        three.run(client, held::close);
        awaitWell();
    }

    @Test
    void callersThatWaitForTheLockOfAJobCountToo() {
        var _ = three.begin(0, () -> locks(0).runOnce("report", 1, lock -> three.sleepUninterruptibly(0, WAIT)));
        for (long tick : List.of(2L, 3L)) {
            pass(5);
            LockRequest request = LockRequest.exclusive("report").maxWait(Duration.ofMinutes(5));
            var waiting = three.begin(1, () -> locks(1).runUntilDone(request, tick, lock -> {}));
            assertFalse(waiting.isDone());
        }
        pass(5);
        assertEquals(1, messages(2, FindingCode.JOB_STUCK).size());
        awaitWell();
    }

    @Test
    void allMembersListATickOfTheFutureThatAClientHasUsed() {
        int client = three.addClient();
        assertTrue(three.call(client, () -> locks(client).runOnce("report", 10, lock -> {})));
        List.of(7, 8, 9).forEach(tick -> tick(client, tick));
        assertEquals(
                List.of("the ticks 7 to 9 of the job 'report' are skipped, because the later tick 10 has run"),
                messages(0, FindingCode.RUN_ONCE_REFUSED));
        assertTrue(three.call(client, () -> locks(client).runOnce("report", 11, lock -> {})));
        awaitWell();
    }

    @Test
    void aRefusalAtALimitOfTheLockTableIsListedAtAllNodes() {
        int client = three.addClient();
        three.run(0, () -> cluster(0).set("maxSessions", 1));
        three.await(
                three.node(0).internals().clientSessions().openAsync(Duration.ofMinutes(1), "", CallOptions.DEFAULT));
        assertThrows(
                UnavailableException.class,
                () -> three.run(client, () -> locks(client).lock("a", WAIT)));
        pass(2);
        for (int node : List.of(0, 1, 2, client)) {
            assertEquals(
                    List.of("a call was refused, because the lock table has reached its limit maxSessions of 1"),
                    messages(node, FindingCode.LOCK_LIMIT));
        }
    }
}
