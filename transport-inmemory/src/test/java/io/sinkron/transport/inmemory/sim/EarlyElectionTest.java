package io.sinkron.transport.inmemory.sim;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.NodeId;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.lock.LockService;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.NodeOptions;
import io.sinkron.service.ClientSessions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The voters replace a leader whose connections have closed at once, and shorten nothing that it has promised. */
class EarlyElectionTest {
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(500);
    private static final Duration HEARTBEAT = Duration.ofMillis(100);
    private static final Duration LEASE = Duration.ofSeconds(1);
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(2);
    private static final Duration LONG = Duration.ofSeconds(30);

    private SimulatedNodes nodes;
    private int leader;
    private int follower;

    @AfterEach
    void stop() {
        nodes.close();
    }

    private void start(SimulatedNodes started) {
        nodes = started;
        nodes.pass(Duration.ofSeconds(1));
        leader = nodes.leader();
        follower = (leader + 1) % nodes.machines().size();
    }

    private NodeStatus status(int node) {
        return nodes.node(node).cluster().status();
    }

    private NodeId id(int node) {
        return nodes.machine(node).id();
    }

    private LockService locks(int node) {
        return nodes.node(node).locks();
    }

    /** Kills the leader's process, and returns how long a lock and a read at each of these nodes wait. */
    private Duration pauseAfterKill(List<Integer> callers) {
        for (int caller : callers) {
            nodes.run(caller, () -> locks(caller).lock("warm", LONG).close());
        }
        Duration killed = nodes.now();
        nodes.machine(leader).crash(false);
        List<CompletableFuture<?>> calls = new ArrayList<>();
        for (int caller : callers) {
            calls.add(nodes.begin(caller, () -> locks(caller).lock("of" + caller, LONG)));
            calls.add(nodes.begin(caller, () -> locks(caller).administration().locks("", "", 10)));
        }
        calls.forEach(nodes::await);
        return nodes.now().minus(killed);
    }

    /** Cuts the leader off and closes its connections. It lives on, and believes in its quorum. */
    private void deposeUnnoticed() {
        nodes.isolate(leader);
        nodes.machines().forEach(other -> nodes.network().reset(id(leader), other.id()));
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "3, 2", "3, 3", "5, 4", "5, 5"})
    void callsAtMembersAndClientsContinueWithinHalfAnElectionTimeoutOfAKill(int voters, long seed) {
        start(new SimulatedNodes(voters, seed));
        List<Integer> callers = new ArrayList<>(List.of(follower, (leader + 2) % voters));
        boolean isAtLeader = false;
        boolean isElsewhere = false;
        while (!isAtLeader || !isElsewhere) {
            int client = nodes.addClient();
            callers.add(client);
            isAtLeader |= nodes.memberOf(client) == leader;
            isElsewhere |= nodes.memberOf(client) != leader;
        }
        assertBetween(Duration.ZERO, ELECTION_TIMEOUT.dividedBy(2), pauseAfterKill(callers));
    }

    @Test
    void theVotersKeepTheirPromiseToALeaderThatReadsByLease() {
        start(new SimulatedNodes(
                Memory.REPLICATED,
                options -> with(
                        options, options.raft().withReads(true, options.raft().maxPendingReads()))));
        assertBetween(ELECTION_TIMEOUT.minus(HEARTBEAT), LONG, pauseAfterKill(List.of(follower)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void earlyElectionsCanBeSwitchedOffAtTheLeaderOrAtItsVoters(boolean isAtLeader) {
        start(new SimulatedNodes(
                Memory.REPLICATED,
                options -> with(
                        options,
                        options.raft().withEarlyElections(options.self().value().equals("n1") != isAtLeader))));
        nodes.run(0, () -> nodes.node(0).cluster().transferLeadership("n1"));
        start(nodes);
        assertBetween(ELECTION_TIMEOUT.minus(HEARTBEAT), LONG, pauseAfterKill(List.of(follower)));
    }

    private static NodeOptions with(NodeOptions from, RaftOptions raft) {
        return new NodeOptions(
                from.self(),
                from.founders(),
                from.seeds(),
                from.weight(),
                from.metadata(),
                from.externalQueues(),
                from.externalMemory(),
                from.ringSeed(),
                from.limits(),
                raft,
                from.lease(),
                from.locks(),
                from.queues(),
                from.cache(),
                from.level(),
                from.upgradeDelayNanos());
    }

    @Test
    void oneVoterThatLosesItsConnectionsDeposesNoLeader() {
        start(new SimulatedNodes(Memory.REPLICATED));
        long term = status(leader).term();
        nodes.network().cut(id(leader), id(follower), true);
        nodes.network().reset(id(leader), id(follower));
        nodes.pass(ELECTION_TIMEOUT);
        nodes.heal();
        nodes.pass(ELECTION_TIMEOUT);
        assertEquals(leader, nodes.leader());
        assertEquals(term, status(follower).term());
    }

    /** The proxy of each member in turn drops its connections, and carries new ones 100 ms later. */
    @ParameterizedTest
    @CsvSource({"3, 1", "3, 2", "5, 3"})
    void aLeaderStaysWhileProxiesReload(int voters, long seed) {
        start(new SimulatedNodes(voters, seed));
        long term = status(leader).term();
        for (int reload = 0; reload < 4 * voters; reload++) {
            nodes.isolate(reload % voters);
            for (SimulatedNode other : nodes.machines()) {
                nodes.network().reset(id(reload % voters), other.id());
                nodes.network().reset(other.id(), id(reload % voters));
            }
            nodes.pass(Duration.ofMillis(100));
            nodes.heal();
            nodes.pass(Duration.ofMillis(333));
        }
        assertEquals(term, status(follower).term());
    }

    @Test
    void aDeposedLeaderLeavesTheViewOnlyAfterTheLeasesThatItStillGranted() {
        start(new SimulatedNodes(Memory.REPLICATED));
        Duration deposed = nodes.now();
        deposeUnnoticed();
        nodes.pass(ELECTION_TIMEOUT.dividedBy(2));
        assertNotEquals(status(leader).term(), status(follower).term());
        nodes.until(() -> status(follower).view().member(id(leader)).isEmpty());
        Duration promisesAndLease = ELECTION_TIMEOUT.plus(LEASE);
        assertBetween(
                promisesAndLease.minus(HEARTBEAT),
                promisesAndLease.plus(HEARTBEAT.multipliedBy(2)),
                nodes.now().minus(deposed));
    }

    @Test
    void aSessionLivesItsTimeAfterAKeepaliveThatADeposedLeaderAnswered() {
        start(new SimulatedNodes(Memory.REPLICATED));
        String session = open(leader);
        deposeUnnoticed();
        nodes.pass(HEARTBEAT.multipliedBy(3));
        Duration keptAlive = nodes.now();
        nodes.call(leader, () -> keepAlive(leader, session));
        assertNotEquals(status(leader).term(), status(follower).term());
        nodes.until(() -> status(follower).state().sessions() == 0);
        assertBetween(
                TIME_TO_LIVE, TIME_TO_LIVE.plus(ELECTION_TIMEOUT), nodes.now().minus(keptAlive));
    }

    @Test
    void aDeposedLeaderCallsNoSessionExpiredThatItsSuccessorOpened() {
        start(new SimulatedNodes(Memory.REPLICATED));
        Duration deposed = nodes.now();
        deposeUnnoticed();
        String session = open(follower);
        assertBetween(Duration.ZERO, ELECTION_TIMEOUT.dividedBy(2), nodes.now().minus(deposed));
        CompletableFuture<String> answer = nodes.begin(leader, () -> keepAlive(leader, session));
        nodes.pass(HEARTBEAT);
        assertTrue(!answer.isDone(), answer::toString);
        nodes.heal();
        assertEquals(session, nodes.await(answer));
    }

    private String open(int node) {
        ClientSessions sessions = nodes.node(node).internals().clientSessions();
        return nodes.call(
                        node,
                        () -> sessions.openAsync(TIME_TO_LIVE, "", CallOptions.DEFAULT)
                                .get())
                .id();
    }

    private String keepAlive(int node, String session) throws Exception {
        return nodes.node(node)
                .internals()
                .clientSessions()
                .keepAliveAsync(session, CallOptions.DEFAULT)
                .get()
                .id();
    }
}
