package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.ServiceKind;
import io.sinkron.cluster.ClusterMember;
import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.Server;
import io.sinkron.common.FeatureLevel;
import io.sinkron.node.NodeOptions;
import io.sinkron.queue.MessageQueue;
import io.sinkron.queue.QueueSettings;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Findings begin with their causes and end with them, at members and at clients. */
class FindingPromisesTest {
    private static final Duration LONG = Duration.ofSeconds(30);

    private SimulatedNodes three;

    @AfterEach
    void stop() {
        three.close();
    }

    private void start() {
        three = new SimulatedNodes(Memory.REPLICATED);
        awaitExactly(0);
    }

    private ClusterService cluster(int node) {
        return three.node(node).cluster();
    }

    private MessageQueue<String> queue(int node) {
        return three.node(node).queue("q", Codec.utf8());
    }

    private void awaitExactly(int node, FindingCode... codes) {
        Set<String> expected = Stream.of(codes).map(FindingCode::code).collect(Collectors.toSet());
        // The simulator now and then starts a member with a wrong clock, which is rightly reported.
        boolean mayBeOff = three.machines().stream().anyMatch(SimulatedNode::hadWrongWallClock);
        await(
                node,
                found -> found.stream()
                        .filter(finding -> !(mayBeOff && FindingCode.CLOCK_OFF.matches(finding)))
                        .map(Finding::code)
                        .collect(Collectors.toSet())
                        .equals(expected));
    }

    private void await(int node, Predicate<List<Finding>> condition) {
        for (int step = 0; step < 3_000 && !condition.test(cluster(node).findings()); step++) {
            three.pass(Duration.ofMillis(10));
        }
        assertTrue(condition.test(cluster(node).findings()), cluster(node).findings()::toString);
    }

    private String awaitMessage(int node, FindingCode code) {
        await(node, found -> found.stream().anyMatch(code::matches));
        return cluster(node).findings().stream()
                .filter(code::matches)
                .findFirst()
                .orElseThrow()
                .message();
    }

    @Test
    void membersThatFailAreFirstAWarningAndThenCritical() {
        start();
        int client = three.addClient();
        three.machine(2).crash(true);
        for (int node : List.of(0, client)) {
            awaitExactly(node, FindingCode.MEMBER_DOWN, FindingCode.NO_FAILURE_TOLERATED);
            assertTrue(cluster(node).isReady());
        }
        assertEquals(
                "the cluster stops if another voter fails: the voters are [n1, n2, n3], and [n1, n2] are live",
                awaitMessage(0, FindingCode.NO_FAILURE_TOLERATED));

        three.machine(1).crash(true);
        awaitExactly(0, FindingCode.NO_LEADER, FindingCode.NO_LEASE);
        awaitExactly(client, FindingCode.NO_MEMBER);
        assertFalse(cluster(0).isReady(ServiceKind.LOCKS));
        assertFalse(cluster(client).isReady(ServiceKind.LOCKS));

        three.machine(1).start();
        three.machine(2).start();
        awaitExactly(0);
        awaitExactly(client);
    }

    @Test
    void aRemovedNodeSaysSoUntilItHasJoinedAgain() {
        start();
        three.run(0, () -> cluster(0).remove("n3"));
        awaitMessage(2, FindingCode.REMOVED);
        awaitExactly(0, FindingCode.NO_FAILURE_TOLERATED);

        SimulatedNode node = three.machine(2);
        node.crash(true);
        node.disk().wipe();
        three.pass(Duration.ofSeconds(10));
        node.reconfigure(withFounders(node.options()));
        node.start();
        awaitMessage(2, FindingCode.NOT_JOINED);
        three.run(0, () -> cluster(0).addVoter("n3", ""));
        awaitExactly(2);
        awaitExactly(0);
    }

    /** Each new disk starts below the identity of the lost one, whose last start the restarted peers have forgotten. */
    @Test
    void aJoinedVoterGetsItsVoteBackAfterEachLostDisk() {
        three = SimulatedNodes.starting(options ->
                options.self().value().equals("n3") ? withFounders(options) : withFounders(options, "n1", "n2"));
        awaitExactly(0, FindingCode.NO_FAILURE_TOLERATED);
        three.run(0, () -> cluster(0).addVoter("n3", ""));
        awaitExactly(2);
        SimulatedNode joined = three.machine(2);
        for (int disk = 0; disk < 2; disk++) {
            List<Server> before = cluster(0).status().group().voters();
            three.machines().forEach(member -> member.crash(true));
            joined.disk().wipeWithClockBehind();
            three.machine(0).start();
            three.machine(1).start();
            three.pass(Duration.ofSeconds(5));
            joined.start();
            three.until(() -> cluster(0).tolerableFailures() == 1
                    && !cluster(0).status().group().voters().equals(before));
            awaitExactly(2);
        }
        three.machine(1).crash(true);
        three.pass(Duration.ofSeconds(6));
        three.run(0, () -> three.node(0).locks().lock("l", LONG).close());
    }

    @Test
    void aNewDiskThatHasItsVoteDoesNotMissItWhenItRestartsAlone() {
        start();
        SimulatedNode node = three.machine(2);
        replaceDisk(node);
        three.pass(Duration.ofSeconds(1));

        three.machines().forEach(member -> member.crash(true));
        node.start();
        three.pass(Duration.ofSeconds(10));
        assertFalse(cluster(2).status().isVoteMissing());
    }

    @Test
    void aVoterThatReturnsToAReplacedDiskSaysThatItHasNoVote() {
        start();
        SimulatedNode node = three.machine(2);
        replaceDisk(node);

        three.run(0, () -> cluster(0).transferLeadership("n1"));
        three.pass(Duration.ofSeconds(2));
        node.crash(true);
        node.disk().undoWipe();
        node.start();
        three.pass(Duration.ofSeconds(10));
        // A leader that has heard the later disk sends nothing to the earlier one, but the next leader does.
        awaitMessage(2, FindingCode.NO_LEASE);
        three.run(0, () -> cluster(0).transferLeadership("n2"));
        assertEquals("member n3 is a voter, but its disk has no vote", awaitMessage(2, FindingCode.VOTE_MISSING));
        assertTrue(cluster(2).isReady());
        assertEquals(0, cluster(2).tolerableFailures());
        assertEquals(
                "the cluster stops if another voter fails: the voters are [n1, n2, n3], and [n1, n2] are live",
                awaitMessage(2, FindingCode.NO_FAILURE_TOLERATED));

        node.crash(true);
        node.disk().wipe();
        node.start();
        awaitExactly(2);
        assertEquals(1, cluster(2).tolerableFailures());
    }

    private void replaceDisk(SimulatedNode node) {
        List<Server> founders = cluster(0).status().group().voters();
        node.crash(true);
        node.disk().wipe();
        node.start();
        three.until(() -> cluster(0).tolerableFailures() == 1
                && !cluster(0).status().group().voters().equals(founders));
    }

    private static NodeOptions withFounders(NodeOptions from, String... names) {
        TreeMap<NodeId, String> founders = new TreeMap<>();
        Stream.of(names).forEach(name -> founders.put(NodeId.of(name), ""));
        return new NodeOptions(
                from.self(),
                founders,
                from.seeds(),
                from.weight(),
                from.metadata(),
                false,
                false,
                from.ringSeed(),
                from.limits(),
                from.raft(),
                from.lease(),
                from.locks(),
                from.queues(),
                from.cache());
    }

    @Test
    void foundersDifferUntilTheOddOneIsStartedWithTheRightList() {
        three = SimulatedNodes.starting(
                options -> options.self().value().equals("n3") ? withFounders(options, "n2", "n3") : options);
        three.pass(Duration.ofSeconds(1));
        assertTrue(awaitMessage(1, FindingCode.FOUNDERS_DIFFER)
                .startsWith("the nodes [n3] were started with a different member list"));

        SimulatedNode odd = three.machine(2);
        odd.crash(true);
        odd.disk().wipe();
        odd.reconfigure(withFounders(odd.options(), "n1", "n2", "n3"));
        odd.start();
        IntStream.range(0, 3).forEach(this::awaitExactly);
    }

    @Test
    void releasesDifferDuringAnUpgrade() {
        three = new SimulatedNodes(Memory.REPLICATED, options -> options.withLevel(FeatureLevel.V7));
        awaitExactly(0);
        upgrade(2);
        assertEquals(
                "the members run different releases: 0.7.0 at [n1, n2], 0.8.0 at [n3]",
                awaitMessage(0, FindingCode.RELEASES_DIFFER));
        assertEquals(
                List.of("0.7.0", "0.7.0", "0.8.0"),
                cluster(0).members().stream().map(ClusterMember::release).toList());
        upgrade(1);
        upgrade(0);
        awaitExactly(2);
    }

    private void upgrade(int index) {
        SimulatedNode node = three.machine(index);
        node.crash(true);
        node.start(node.options().withLevel(FeatureLevel.V8));
        three.pass(Duration.ofSeconds(3));
        three.awaitReady();
    }

    @Test
    void theBudgetFillsIsFullAndIsFreed() {
        start();
        three.fillWithMessages("q");
        awaitExactly(1, FindingCode.STATE_FILLING);
        three.fillBudget();
        awaitExactly(1, FindingCode.STATE_FULL, FindingCode.STATE_FILLING);
        String sizes = ", " + (cluster(1).status().state().bytes() >> 20) + " MiB of 1 MiB; it holds messages ";
        for (Finding finding : cluster(1).findings()) {
            assertTrue(finding.message().contains(sizes), finding::message);
        }
        assertTrue(cluster(1).isReady(), "consumers must still reach the node");
        assertTrue(
                cluster(1).findings().stream()
                        .filter(FindingCode.STATE_FULL::matches)
                        .anyMatch(full -> full.services().contains(ServiceKind.LOCKS)),
                "the first run of a job is refused too");
        three.run(0, () -> three.node(0).queues().purge("q"));
        awaitExactly(1);
    }

    @Test
    void deadLettersInADefaultQueueAreReportedUntilTheyAreGone() {
        start();
        three.run(0, () -> {
            queue(0).configure(QueueSettings.defaults().deadLetterQueue("dead"));
            queue(0).send("expected");
            queue(0).receive(1, LONG).get(0).reject("bad");
        });
        three.pass(Duration.ofSeconds(1));
        assertEquals(List.of(), deadLetterFindings());

        three.run(0, () -> {
            queue(0).configure(QueueSettings.defaults());
            List.of("first", "second").forEach(queue(0)::send);
            queue(0).receive(2, LONG).forEach(message -> message.reject("bad"));
        });
        List<String> waiting = List.of("failed messages of the queue 'q' wait in 'sinkron:dead:q'");
        three.pass(Duration.ofMinutes(16));
        assertEquals(waiting, deadLetterFindings());

        three.run(0, () -> three.node(0).queues().redrive("sinkron:dead:q", "q", 1));
        three.pass(Duration.ofSeconds(1));
        assertEquals(waiting, deadLetterFindings());
        three.run(
                1,
                () -> three.node(1)
                        .queue("sinkron:dead:q", Codec.utf8())
                        .receive(1, LONG)
                        .get(0)
                        .ack());
        three.pass(Duration.ofSeconds(1));
        assertEquals(List.of(), deadLetterFindings());
    }

    private List<String> deadLetterFindings() {
        return Stream.of(0, 1, 2)
                .flatMap(node -> cluster(node).findings().stream())
                .filter(FindingCode.DEAD_LETTERS::matches)
                .map(Finding::message)
                .toList();
    }

    @Test
    void aFullDiskIsListedAtItsNodeAndItsEffectAtAll() {
        start();
        three.machine(2).disk().fill(0, Duration.ofHours(1).toNanos());
        awaitExactly(2, FindingCode.DISK_FULL, FindingCode.DISK_FILLING, FindingCode.STATE_FULL);
        awaitExactly(0, FindingCode.STATE_FULL);
        three.machine(2).disk().goOn();
        awaitExactly(2);
        awaitExactly(0);
    }
}
