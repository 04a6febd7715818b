package io.sinkron.transport.inmemory.promise;

import io.sinkron.NodeId;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.NodeOptions;
import io.sinkron.transport.inmemory.sim.Simulation;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.workload.ApplicationWorkload;
import io.sinkron.transport.inmemory.sim.workload.Environment;
import io.sinkron.transport.inmemory.sim.workload.RollingUpgrade;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedClient;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/** The workload of one seed: an application with the seed's habits in the processes of members and clients, and the closing checks. */
final class Applications implements ApplicationWorkload {
    private static final Duration DURATION = Duration.ofSeconds(12);
    /** Below the smallest segment of a simulated log, and small enough that the longest arguments cost little. */
    private static final int MAX_COMMAND_BYTES = 24 << 10;

    private static final long SECOND = 1_000_000_000;
    private static final Faults COMMON_FAULTS = new Faults(
            new LinkQuality(100_000, 2_000_000, 0, 0, 0.005, 0.005, 0),
            DiskQuality.PERFECT,
            NodeQuality.PERFECT,
            StoreQuality.PERFECT,
            Map.of(
                    FaultKind.CRASH,
                    12 * SECOND,
                    FaultKind.PARTITION,
                    6 * SECOND,
                    FaultKind.CLOG,
                    6 * SECOND,
                    FaultKind.PAUSE,
                    15 * SECOND,
                    FaultKind.LATE,
                    10 * SECOND,
                    FaultKind.STEP_PAUSE,
                    10 * SECOND,
                    FaultKind.OUTAGE,
                    60 * SECOND),
            false);

    private final Set<Habit> habits;
    private final List<Activity> activities = new ArrayList<>();
    private Run run;
    private LifeCycle lifeCycle;

    private Applications(Set<Habit> habits) {
        this.habits = habits;
    }

    /** Describes the run of a seed with these habits. */
    static Simulation.Builder simulation(long seed, Set<Habit> habits) {
        SeededRandom random = new SeededRandom(seed).split("cluster");
        int nodes = random.chance(0.1) ? 5 : 3;
        long budget = habits.contains(Habit.SMALL_BUDGET) ? random.nextLong(20_000, 60_000) : Long.MAX_VALUE;
        Simulation.Builder builder = Simulation.builder()
                .seed(seed)
                .nodes(nodes)
                .clientNodes(
                        habits.contains(Habit.CLIENTS) ? random.split("clients").nextInt(1, 4) : 0)
                .duration(DURATION)
                .withoutOutsiders()
                .nodeOptions(drawn -> withLimits(drawn, budget))
                .workload(() -> new Applications(habits));
        if (habits.contains(Habit.UPGRADING)) {
            builder.workload(() -> new RollingUpgrade(DURATION.dividedBy(nodes + 1)));
        }
        return habits.contains(Habit.ALL_FAULTS)
                ? builder
                : builder.faults(
                        habits.contains(Habit.COMMON_FAULTS)
                                ? withSurroundings(COMMON_FAULTS, habits)
                                : withSurroundings(forClients(habits), habits));
    }

    /** Adds the drift and the proxies, which must disturb nothing. */
    private static Faults withSurroundings(Faults faults, Set<Habit> habits) {
        Map<FaultKind, Long> means = new HashMap<>(faults.meanNanos());
        means.put(FaultKind.PROXY, habits.contains(Habit.RELOADING_PROXIES) ? SECOND : 0);
        int ppm = habits.contains(Habit.DRIFTING_CLOCKS) ? NodeQuality.MOST_RATE_PPM : 0;
        return new Faults(
                faults.links(),
                faults.disks(),
                faults.nodes().withMaxRatePpm(ppm),
                faults.store(),
                means,
                faults.oneNodeAtATime());
    }

    /** Returns the faults that only make clients move. */
    private static Faults forClients(Set<Habit> habits) {
        return new Faults(
                LinkQuality.PERFECT,
                DiskQuality.PERFECT,
                NodeQuality.PERFECT,
                StoreQuality.PERFECT,
                Map.of(
                        FaultKind.RESET, habits.contains(Habit.BROKEN_CONNECTIONS) ? SECOND / 2 : 0,
                        FaultKind.CRASH, habits.contains(Habit.DYING_MEMBERS) ? 5 * SECOND : 0),
                habits.contains(Habit.DYING_MEMBERS));
    }

    private static NodeOptions withLimits(NodeOptions drawn, long budgetBytes) {
        NodeLimits limits = drawn.limits().withMaxCommandBytes(MAX_COMMAND_BYTES);
        return drawn.withLimits(limits.withStateBudgetBytes(budgetBytes));
    }

    @Override
    public String name() {
        return "applications";
    }

    @Override
    public Duration lockTimeToLive() {
        return Locking.TIME_TO_LIVE;
    }

    @Override
    public void start(Environment environment) {
        run = new Run(environment, habits);
        // Beside the members, a client would hear of a write before it is acknowledged, even if none waited for it.
        SeededRandom distances = environment.random().split("distances");
        environment
                .clientNodes()
                .forEach(client ->
                        client.distance(Duration.ofMillis(distances.chance(0.3) ? 0 : distances.nextInt(30))));
        if (habits.contains(Habit.SLOW_LINKS)) {
            limitRates(environment);
        }
        if (habits.contains(Habit.BALANCER)) {
            environment.clientNodes().forEach(client -> putBehindABalancer(client, environment));
        }
        lifeCycle = new LifeCycle(run);
        Caches caches = new Caches(run);
        Ledger jobs = new Ledger(run, "jobs");
        Ledger mails = new Ledger(run, "mails");
        activities.add(new Locking(run));
        add(Habit.SCHEDULES, new Scheduling(run));
        add(Habit.SCHEDULES, new Finishing(run));
        add(Habit.CONSUMERS, new Messaging(run, jobs, new Handling(run, jobs)));
        add(Habit.RECEIVERS, new Messaging(run, mails, new Receiving(run, mails)));
        add(Habit.POSTPONING, new Postponing(run));
        add(Habit.RATES, new Pacing(run));
        add(Habit.LATEST_CHANGES, new Debouncing(run));
        add(Habit.LATEST_CHANGES, new Reconfiguring(run));
        add(Habit.CACHE, new Caching(run, caches));
        add(Habit.OWN_STORE, new OwnStore(run, caches));
        add(Habit.EVICTING, new Evicting(run, caches));
        add(Habit.NAMES_USED_ONCE, new NamesUsedOnce(run, caches));
        add(Habit.ODD_ARGUMENTS, new OddCalls(run, caches));
        if (!habits.contains(Habit.SMALL_BUDGET)) {
            add(Habit.SLOW_LINKS, new Exporting());
        }
        activities.add(caches);
        activities.add(lifeCycle);
    }

    /** The members share one log, in which all calls wait for the exports. So their links have 30 Mbit/s at least. */
    private static void limitRates(Environment environment) {
        SeededRandom rates = environment.random().split("rates");
        List<Integer> megabits = List.of(1, 1, 2, 8, 30, 100, 1_000);
        environment.clientNodes().forEach(client -> client.rate(megabits.get(rates.nextInt(megabits.size()))));
        environment.nodes().forEach(member -> environment.node(member).rate(megabits.get(rates.nextInt(4, 7))));
    }

    /** The balancer takes the members in turn, also those that are down. Each fifth connection gets no answer. */
    private static void putBehindABalancer(SimulatedClient client, Environment environment) {
        String address = "balancer-of-" + client.id();
        List<NodeId> members = environment.nodes();
        AtomicInteger turn =
                new AtomicInteger(environment.random().split(address).nextInt(15));
        members.forEach(member -> client.connections().route(member.value(), Optional::empty));
        client.connections()
                .route(
                        address,
                        () -> turn.incrementAndGet() % 5 == 0
                                ? Optional.empty()
                                : Optional.of(members.get((turn.get() - turn.get() / 5) % members.size())));
        client.servers(List.of(address));
    }

    private void add(Habit habit, Activity activity) {
        if (habits.contains(habit)) {
            activities.add(activity);
        }
    }

    @Override
    public void run(SimulatedProcess process) {
        Caller caller =
                new Caller(run, process, run.environment().random().split(process.id() + "/" + process.start()));
        if (!run.isEnding()) {
            process.sinkron().awaitReady(Duration.ofHours(1));
        }
        if (!run.isEnding()) {
            (works(caller) ? activities : List.of(lifeCycle)).forEach(activity -> activity.begin(caller));
        }
    }

    /** Returns whether a process runs the application. Beside clients, most members only serve. */
    private boolean works(Caller caller) {
        return !habits.contains(Habit.CLIENTS)
                || caller.isClient()
                || run.environment()
                        .random()
                        .split("work at " + caller.process().id())
                        .chance(0.4);
    }

    @Override
    public void drain() {
        run.end();
        gather();
    }

    /** Asks each node to add the missing voters, until all nodes know that none is missing. */
    private void gather() {
        if (isGathered()) {
            return;
        }
        if (run.working().isEmpty()) {
            processes().forEach(process -> {
                Caller caller = new Caller(run, process, run.environment().random());
                caller.start("gatherer", () -> lifeCycle.gather(caller));
            });
        }
        run.after(Duration.ofSeconds(1), this::gather);
    }

    private boolean isGathered() {
        return !habits.contains(Habit.LEAVING)
                || (run.working().isEmpty()
                        && processes().size() == run.environment().nodes().size()
                        && processes().stream()
                                .map(process -> process.sinkron().cluster())
                                // A node that has just started knows only the founders.
                                .allMatch(cluster -> cluster.isReady()
                                        && lifeCycle.missing(cluster).isEmpty()));
    }

    private List<SimulatedProcess> processes() {
        return run.environment().nodes().stream()
                .flatMap(node -> run.environment().node(node).process().stream())
                .toList();
    }

    @Override
    public boolean isDone() {
        return run.working().isEmpty() && isGathered();
    }

    @Override
    public void check() {
        new ClosingChecks(run, activities).check();
    }

    @Override
    public String toString() {
        return name() + " with the working threads " + run.working();
    }
}
