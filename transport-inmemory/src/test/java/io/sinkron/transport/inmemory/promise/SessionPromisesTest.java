package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Effort;
import io.sinkron.lock.SessionStatus;
import io.sinkron.service.ClientSessions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The life of sessions while the leader changes more often than their time to live. */
class SessionPromisesTest {
    private static final Duration TIME_TO_LIVE = Duration.ofSeconds(4);
    private static final Duration LONGEST = TIME_TO_LIVE.multipliedBy(2).plusSeconds(2);
    private static final Duration STEP = Duration.ofMillis(50);
    private static final int STEPS_OF_A_LEADER = 20;

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    private enum Change {
        TRANSFER,
        LONG_RESET,
        KILL
    }

    @AfterEach
    void stop() {
        three.close();
    }

    private ClientSessions sessions(int node) {
        return three.node(node).internals().clientSessions();
    }

    private String open() {
        return three.call(
                        0,
                        () -> sessions(0)
                                .openAsync(TIME_TO_LIVE, "", CallOptions.DEFAULT)
                                .get())
                .id();
    }

    private void keepAlive(String session) {
        three.run(
                0,
                () -> sessions(0).keepAliveAsync(session, CallOptions.DEFAULT).get());
    }

    private long openSessions() {
        return three.node(three.leader()).cluster().status().state().sessions();
    }

    private void changeLeader(Change change) {
        int old = three.leader();
        SimulatedNode leader = three.machine(old);
        SimulatedNode next = three.machine((old + 1) % 3);
        long term = three.node(old).cluster().status().term();
        switch (change) {
            case TRANSFER ->
                three.run(
                        old,
                        () -> three.node(old)
                                .cluster()
                                .transferLeadership(next.id().value()));
            case LONG_RESET -> {
                three.isolate(old);
                three.machines().forEach(other -> three.network().reset(leader.id(), other.id()));
            }
            case KILL -> leader.crash(false);
        }
        three.until(() -> next.machine().orElseThrow().status().term() > term);
        three.heal();
        leader.start();
        three.until(() -> three.machines().stream()
                .map(node -> node.machine().orElseThrow().status())
                .allMatch(status -> status.term() > term && status.leader().isPresent()));
    }

    /** Changes the leader every second until only so many sessions are left, and returns when that was. */
    private Duration changeLeadersUntil(int left, Change change, Runnable withEachLeader) {
        Duration end = three.now().plus(LONGEST.multipliedBy(2));
        for (int step = 1; openSessions() > left; step++) {
            assertTrue(three.now().compareTo(end) < 0, "the session outlives all leaders");
            three.pass(STEP);
            if (step % STEPS_OF_A_LEADER == 0) {
                changeLeader(change);
                withEachLeader.run();
            }
        }
        return three.now();
    }

    @ParameterizedTest
    @EnumSource
    void aDeadSessionEndsHoweverOftenTheLeaderChangesAndALiveOneStays(Change change) {
        String live = open();
        Duration opened = three.now();
        open();
        assertBetween(
                TIME_TO_LIVE,
                LONGEST,
                changeLeadersUntil(1, change, () -> keepAlive(live)).minus(opened));
        Duration keptAlive = three.now();
        keepAlive(live);
        assertBetween(
                TIME_TO_LIVE, LONGEST, changeLeadersUntil(0, change, () -> {}).minus(keptAlive));
    }

    @Test
    void aKeepaliveThatOnlyOneLeaderHasSeenCountsAtTheNext() {
        String session = open();
        changeLeader(Change.TRANSFER);
        three.pass(TIME_TO_LIVE.minusSeconds(1));
        Duration keptAlive = three.now();
        keepAlive(session);
        assertBetween(Duration.ZERO, STEP, three.now().minus(keptAlive));
        changeLeader(Change.KILL);
        three.pass(TIME_TO_LIVE.minus(three.now().minus(keptAlive)));
        assertEquals(1, openSessions());
    }

    /** A session whose caller sends keepalives at odd times, often more than half of its time apart, and then dies. */
    private final class Mortal {
        private final Duration timeToLive;
        private final String label;
        private final String id;
        private Duration keptAlive = three.now();
        private Duration next;
        private int left;

        Mortal(String label, Duration timeToLive, int keepalives) {
            this.label = label;
            this.timeToLive = timeToLive;
            this.id = three.await(sessions(0).openAsync(timeToLive, label, CallOptions.DEFAULT))
                    .id();
            this.next = keptAlive;
            this.left = keepalives;
        }

        /** Returns whether the session has ended. */
        boolean step(List<String> alive, SeededRandom random) {
            Duration silence = three.now().minus(keptAlive);
            if (!alive.contains(label)) {
                assertTrue(silence.compareTo(timeToLive) >= 0, timeToLive + " has ended after " + silence);
                return true;
            }
            assertBetween(Duration.ZERO, timeToLive.multipliedBy(3).plusSeconds(2), silence);
            if (left > 0 && three.now().compareTo(next) >= 0 && silence.compareTo(timeToLive.minus(STEP)) < 0) {
                left--;
                keptAlive = three.now();
                keepAlive(id);
                next = keptAlive.plusMillis(random.nextLong(timeToLive.toMillis()));
            }
            return false;
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void sessionsEndNeitherEarlyNorLateUnderLeadersOfAnyDuration(Change change) {
        for (long seed = Effort.firstSeed(); seed < Effort.firstSeed() + Effort.scale(2); seed++) {
            SeededRandom random = new SeededRandom(seed).split(change.name());
            List<Mortal> open = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                open.add(new Mortal("s" + i, Duration.ofSeconds(3 + random.nextInt(8)), random.nextInt(5)));
            }
            while (!open.isEmpty()) {
                for (int steps = 1 + random.nextInt(random.nextBoolean() ? 10 : 120); steps > 0; steps--) {
                    List<String> alive = three
                            .call(
                                    0,
                                    () -> three.node(0).locks().administration().sessions())
                            .stream()
                            .map(SessionStatus::label)
                            .toList();
                    open.removeIf(session -> session.step(alive, random));
                    three.pass(STEP);
                }
                changeLeader(change);
            }
        }
    }
}
