package io.sinkron.transport.inmemory.stall;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Effort;
import io.sinkron.SinkronException;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.NodeOptions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.stall.Race.Part;
import io.sinkron.transport.inmemory.stall.Race.Story;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** A cluster in which races are run with a stall after each step. One node makes the calls, another is the rival. */
final class Sweep implements AutoCloseable {
    private static final Duration SESSION = Duration.ofSeconds(6);

    /** A call that has ended may still take steps in the background. None follows after this time. */
    private static final Duration QUIET = Duration.ofMillis(30);

    /** A call that takes no further step for this long waits for its rival, or for its time to pass. */
    private static final Duration LONGEST_STEP = Duration.ofMillis(300);

    private static final int MAX_STEPS = 60;

    /** A call that takes more steps of the loop waits, and the steps are those of heartbeats. */
    private static final int MAX_LOOP_STEPS = 60;

    /** Where the stalled calls are made. */
    enum Place {
        FOLLOWER,
        LEADER,
        CLIENT
    }

    /** What stands still, and for how long. A lease lasts a second. */
    enum Stall {
        /** Only the call stands still, so its node keeps its lease and its session. The call's deadline is still ahead. */
        CALL_BRIEFLY(false, Duration.ofMillis(3_500)),
        CALL_BEYOND_ITS_DEADLINE(false, SESSION.plusSeconds(2)),
        PROCESS_BEYOND_ITS_LEASE(true, Duration.ofSeconds(3)),
        PROCESS_BEYOND_ITS_SESSION(true, SESSION.plusSeconds(3));

        private final boolean isOfProcess;
        private final Duration length;

        Stall(boolean isOfProcess, Duration length) {
            this.isOfProcess = isOfProcess;
            this.length = length;
        }
    }

    /** @param isExternal whether queues and the cache's memory are in the external store */
    record Setup(Place place, Stall stall, boolean isExternal) {}

    private final Setup setup;
    private final SimulatedNodes cluster;
    private final Gate gate = new Gate();
    private final int stalled;
    private final int rival;
    private int races;

    Sweep(Setup setup) {
        this.setup = setup;
        this.cluster = new SimulatedNodes(setup.isExternal() ? Memory.EXTERNAL : Memory.REPLICATED, this::options);
        this.stalled = setup.place() == Place.CLIENT ? cluster.addClient() : 0;
        this.rival = 1;
        SimulatedHost host = cluster.host(stalled);
        host.application(process -> {}, SESSION);
        host.crash(false);
        host.start();
        host.process().orElseThrow().crossing(gate);
    }

    private NodeOptions options(NodeOptions usual) {
        NodeOptions options = usual.withLimits(NodeLimits.DEFAULT.withStateBudgetBytes(64 << 20));
        return setup.isExternal() ? SimulatedNodes.withExternalQueues(options) : options;
    }

    /** Waits until all nodes serve, with the leader in its place and the node's own session open. */
    private void settle() {
        cluster.awaitReady();
        cluster.until(() -> cluster.node(stalled).cluster().isReady());
        int leader = setup.place() == Place.LEADER ? stalled : 2;
        if (cluster.leader() != leader) {
            cluster.run(
                    rival,
                    () -> cluster.node(rival)
                            .cluster()
                            .transferLeadership(cluster.machine(leader).id().value()));
        }
        cluster.run(
                stalled,
                () -> cluster.node(stalled).locks().lock("warm", SESSION).close());
        cluster.pass(QUIET);
    }

    private Race prepared(Story story) {
        Race race = new Race("race-" + ++races, setup.stall().isOfProcess, cluster, gate);
        story.script().accept(race);
        cluster.run(rival, () -> race.prepare.run(cluster.node(rival)));
        return race;
    }

    /**
     * Stops the story's call after each step between its service and its node. All these races share one stall, which
     * takes most of the time.
     */
    void betweenSteps(Story story) {
        settle();
        Map<Race, String> stopped = new LinkedHashMap<>();
        for (boolean hasStopped = true; hasStopped; ) {
            assertTrue(stopped.size() < MAX_STEPS, "the call of '" + story + "' has no last step");
            Race race = prepared(story);
            cluster.pass(race.age);
            gate.stopAfter(stopped.size());
            begin(stalled, race.call, race.callEnd);
            awaitStop(race);
            hasStopped = gate.stoppedAt().isPresent();
            stopped.put(race, "step " + stopped.size() + ", " + gate.stoppedAt().orElse("after its end"));
            gate.stopAfter(-1);
        }
        assertTrue(stopped.size() > 2, "the call of '" + story + "' has no steps");
        if (setup.stall().isOfProcess) {
            cluster.host(stalled).pause(setup.stall().length.multipliedBy(2).toNanos());
        }
        stopped.keySet().forEach(race -> begin(rival, race.rival, race.rivalEnd));
        cluster.pass(setup.stall().length);
        assertTrue(
                stopped.keySet().stream().anyMatch(Race::hasRivalActed),
                "no rival of '" + story + "' has acted during the stall");
        gate.open();
        cluster.host(stalled).resume();
        check(story, stopped);
    }

    private void awaitStop(Race race) {
        Duration end = cluster.now().plus(LONGEST_STEP);
        cluster.until(() -> gate.stoppedAt().isPresent()
                || race.callEnd.isDone()
                || cluster.now().compareTo(end) > 0);
        if (gate.stoppedAt().isEmpty()) {
            cluster.pass(QUIET);
        }
    }

    /**
     * Stops the whole process after a step of its node's loop: an input, a tick or an effect. That reaches the steps
     * inside the machines, such as the one between a grant and a backup. An effort of 10 tries every step.
     */
    void insideNode(Story story) {
        int stride = Math.max(1, MAX_LOOP_STEPS / Effort.scale(6));
        int steps = stride / 2;
        while (steps < MAX_LOOP_STEPS && insideNode(story, steps)) {
            steps += stride;
        }
    }

    /** Returns whether the call had not ended before the stall. */
    private boolean insideNode(Story story, int steps) {
        settle();
        Race race = prepared(story);
        cluster.pass(race.age);
        SimulatedHost host = cluster.host(stalled);
        host.pauseWithin(setup.stall().length.toNanos(), steps, false, SimulatedHost.Stopped.PROCESS);
        begin(stalled, race.call, race.callEnd);
        cluster.until(host::isPaused);
        boolean isUnderWay = !race.callEnd.isDone();
        begin(rival, race.rival, race.rivalEnd);
        cluster.until(() -> !host.isPaused());
        check(story, Map.of(race, "step " + steps + " of its node's loop"));
        return isUnderWay;
    }

    private void begin(int node, Part part, CompletableFuture<Void> end) {
        var _ = cluster.begin(node, () -> {
            try {
                part.run(cluster.node(node));
                return end.complete(null);
            } catch (ExecutionException | CompletionException failed) {
                return end.completeExceptionally(failed.getCause());
            } catch (Exception | AssertionError failed) {
                return end.completeExceptionally(failed);
            }
        });
    }

    private void check(Story story, Map<Race, String> stopped) {
        List<AssertionError> broken = new ArrayList<>();
        Duration end = cluster.now().plusSeconds(100);
        cluster.until(() -> cluster.now().compareTo(end) > 0
                || stopped.keySet().stream().allMatch(race -> race.callEnd.isDone() && race.rivalEnd.isDone()));
        cluster.until(() -> cluster.node(stalled).cluster().isReady());
        // A grant that nobody took is given back in the background, and a client may have to find a member for that.
        cluster.pass(Duration.ofSeconds(1));
        Map<Race, CompletableFuture<Void>> checks = new LinkedHashMap<>();
        stopped.keySet()
                .forEach(race -> begin(
                        stalled, node -> check(race), checks.computeIfAbsent(race, each -> new CompletableFuture<>())));
        cluster.until(() -> checks.values().stream().allMatch(CompletableFuture::isDone));
        checks.forEach((race, check) -> check.exceptionally(failure -> {
                    broken.add(new AssertionError(
                            "'" + story + "' stopped at " + stopped.get(race) + ", in " + setup + ": " + failure,
                            failure));
                    return null;
                })
                .join());
        if (!broken.isEmpty()) {
            broken.stream().skip(1).forEach(broken.get(0)::addSuppressed);
            throw broken.get(0);
        }
    }

    private void check(Race race) throws Exception {
        assertTrue(race.callEnd.isDone(), "the call doesn't end");
        assertTrue(race.rivalEnd.isDone(), "the rival doesn't end");
        Throwable failure = race.callEnd.handle((done, thrown) -> thrown).join();
        if (failure != null && !(failure instanceof SinkronException)) {
            throw new AssertionError("the call has failed: " + failure, failure);
        }
        Throwable ofRival = race.rivalEnd.handle((done, thrown) -> thrown).join();
        if (ofRival != null) {
            throw new AssertionError("the rival has failed: " + ofRival, ofRival);
        }
        race.check.run(cluster.node(stalled));
        assertEquals(
                List.of(),
                cluster.node(stalled)
                        .locks()
                        .administration()
                        .locks(race.name + "/", "", 10)
                        .locks(),
                "a lock is left without a handle");
    }

    @Override
    public void close() {
        cluster.close();
    }
}
