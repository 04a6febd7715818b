package io.sinkron.transport.inmemory.promise;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.NodeId;
import io.sinkron.SinkronException;
import io.sinkron.cluster.ChangeInProgressException;
import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** Keeps executors busy, closes nodes, and lets voters leave and return, while the other activities work. */
final class LifeCycle implements Activity {
    private static final Duration CLOSE_TIME = Duration.ofSeconds(5);
    /** The longest job, and the second in which the cluster may take its end. */
    private static final Duration JOB_TIME = Duration.ofSeconds(2);
    /** A closed node is back and ready after this time. */
    private static final Duration BETWEEN_CLOSES = Duration.ofSeconds(3);

    private static final Duration LEAVING_TIME = Duration.ofSeconds(3);
    private static final int BLOCKED_TASKS = 10;

    private final Run run;
    private long lastClosedNanos;
    private SimulatedProcess closing;
    private SimulatedProcess operator;

    LifeCycle(Run run) {
        this.run = run;
    }

    @Override
    public void begin(Caller caller) {
        if (run.has(Habit.BUSY_EXECUTORS)) {
            caller.repeat("executor-user", 5_000, () -> occupyExecutor(caller));
        }
        if (run.has(Habit.CLOSING_NODES)) {
            caller.repeat("closer", 8_000, () -> close(caller.tolerant()));
        }
        if (run.has(Habit.RELOADING_PROXIES)
                && !run.hasFailingNodes()
                && Stream.of(Habit.CRASHING, Habit.LEAVING, Habit.CLOSING_NODES, Habit.ODD_ARGUMENTS)
                        .noneMatch(run::has)) {
            ClusterService cluster = caller.node().cluster();
            long term = cluster.status().term();
            caller.repeat(
                    "term-watcher",
                    1_000,
                    () -> run.check(
                            Promise.LEADER_STAYS,
                            cluster.status().term() == term,
                            () -> "a proxy has deposed the leader of the term " + term));
        }
        if (run.has(Habit.LEAVING)) {
            caller.repeat("operator", 6_000, () -> leave(caller));
        }
    }

    private static void occupyExecutor(Caller caller) {
        Duration time = Duration.ofMillis(caller.random().nextInt(4_000));
        for (int i = 0; i < BLOCKED_TASKS; i++) {
            caller.process().executor().execute(() -> caller.sleep(time));
        }
        caller.pause(time.multipliedBy(2));
    }

    private void close(Caller caller) {
        if ((closing != null && !closing.isOver()) || !run.hasPassed(lastClosedNanos, BETWEEN_CLOSES)) {
            return;
        }
        closing = caller.process();
        run.closes(closing);
        long began = run.now();
        if (caller.does(Habit.GIVING_UP, 0.3)) {
            Thread.currentThread().interrupt();
        }
        caller.node().close();
        Thread.interrupted();
        lastClosedNanos = run.now();
        Duration forJobs = run.has(Habit.SCHEDULES) ? JOB_TIME : Duration.ZERO;
        run.check(
                Promise.STOP_IN_TIME,
                !run.hasPassed(began, CLOSE_TIME.plusMillis(1_500).plus(forJobs)) || !run.hasRunSince(closing, began),
                () -> "close took " + Duration.ofNanos(run.now() - began));
        for (Callable<?> call : List.<Callable<?>>of(
                () -> caller.node().locks().tryLock("late"),
                () -> caller.node().queues().status("late"),
                () -> caller.node().cache().get(Bytes.utf8("late")))) {
            Ending<?> late = caller.patiently(Duration.ZERO, call);
            run.check(
                    Promise.CLOSED_NOT_RETRYABLE,
                    late.failure() instanceof SinkronException refused && !refused.isRetryable(),
                    () -> "a closed node answers " + late);
        }
        // The end of the run waits for the next process.
        caller.sleep(Duration.ofHours(1));
    }

    /** Lets one or two voters leave, often the leader among them: in one change, or each by its own call. Then adds them again. */
    private void leave(Caller caller) {
        ClusterService cluster = caller.node().cluster();
        if ((operator != null && !operator.isOver()) || !missing(cluster).isEmpty()) {
            return;
        }
        operator = caller.process();
        // A node that was just added refuses calls until it is ready.
        boolean areReady = run.environment().nodes().stream().allMatch(this::isReady);
        List<NodeId> others = new ArrayList<>(run.environment().nodes());
        others.remove(cluster.self());
        TreeSet<NodeId> leaving = new TreeSet<>(List.of(caller.pick(others)));
        leaving.add(cluster.status().leader().filter(others::contains).orElseGet(() -> caller.pick(others)));
        if (caller.chance(0.5)) {
            change(caller, new MembershipChange(new TreeMap<>(), new TreeMap<>(), leaving));
        } else {
            leaving.forEach(node -> run.environment().node(node).process().ifPresent(process -> {
                Caller leaver = new Caller(run, process, caller.random());
                leaver.start("leaver", () -> change(leaver, MembershipChange.remove(node)));
            }));
        }
        caller.sleep(LEAVING_TIME);
        // Each of the four views may wait for the lease of a client whose connection has broken.
        if (run.has(Habit.BROKEN_CONNECTIONS) && missing(cluster).size() < leaving.size()) {
            caller.sleep(LEAVING_TIME);
        }
        if (areReady && !run.hasFaults() && !run.has(Habit.CRASHING) && !run.has(Habit.CLOSING_NODES)) {
            run.check(
                    Promise.VOTERS_LEAVE,
                    missing(cluster).equals(List.copyOf(leaving)),
                    () -> leaving + " have not left " + cluster.status().group());
        }
        gather(caller);
        operator = null;
    }

    private boolean isReady(NodeId node) {
        return ClosingChecks.isReady(run.environment().node(node));
    }

    /** Asks for a change, and again while another one is under way or the outcome is unknown, as an operator would. */
    private void change(Caller caller, MembershipChange change) {
        long began = run.now();
        ClusterService cluster = caller.node().cluster();
        while (true) {
            Ending<?> ending = caller.patiently(
                    Duration.ZERO,
                    () -> cluster.reconfigureAsync(change, CallOptions.DEFAULT).get());
            boolean isOpen = ending.failure() instanceof ChangeInProgressException || ending.isUnknown();
            if (!isOpen || run.hasPassed(began, LEAVING_TIME)) {
                return;
            }
            caller.sleep(Duration.ofMillis(100));
        }
    }

    /** Makes each node a voter that isn't one, if this node is a member. */
    void gather(Caller caller) {
        ClusterService cluster = caller.node().cluster();
        TreeMap<NodeId, String> voters = new TreeMap<>();
        missing(cluster).forEach(node -> voters.put(node, ""));
        if (!voters.isEmpty() && cluster.isReady()) {
            change(caller, new MembershipChange(voters, new TreeMap<>(), new TreeSet<>()));
        }
    }

    /** Returns the nodes that aren't settled voters, as far as one node knows. */
    List<NodeId> missing(ClusterService cluster) {
        Configuration group = cluster.status().group();
        List<NodeId> missing = new ArrayList<>(run.environment().nodes());
        missing.removeAll(group.isSettled() ? group.votingNodes() : List.of());
        return missing;
    }
}
