package io.sinkron.transport.inmemory.sim;

import io.sinkron.NodeId;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.cluster.Role;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.core.Node;
import io.sinkron.transport.inmemory.sim.fault.FaultDraw;
import io.sinkron.transport.inmemory.sim.fault.FaultInjector;
import io.sinkron.transport.inmemory.sim.fault.FaultKind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.fault.PlannedFault;
import io.sinkron.transport.inmemory.sim.fault.SeededCluster;
import io.sinkron.transport.inmemory.sim.invariant.CacheInvariants;
import io.sinkron.transport.inmemory.sim.invariant.ClockInvariants;
import io.sinkron.transport.inmemory.sim.invariant.FindingInvariants;
import io.sinkron.transport.inmemory.sim.invariant.RaftInvariants;
import io.sinkron.transport.inmemory.sim.invariant.RaftSightings;
import io.sinkron.transport.inmemory.sim.workload.ApplicationWorkload;
import io.sinkron.transport.inmemory.sim.workload.MembershipWorkload;
import io.sinkron.transport.inmemory.sim.workload.Pace;
import io.sinkron.transport.inmemory.sim.workload.Workload;
import io.sinkron.transport.inmemory.sim.world.Marks;
import io.sinkron.transport.inmemory.sim.world.Recorder;
import io.sinkron.transport.inmemory.sim.world.Scheduler;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.World;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * One run: builds the world from the seed, lets it go wrong, heals it, waits until it serves again, and compares what everybody was told. Used
 * once.
 */
final class SimulationRun {
    /** So near to the others a node that was replaced has to come before it's counted on. */
    private static final long CAUGHT_UP_ENTRIES = 64;

    /** How long a gray fault lasts before the majority is probed, so that the probes can't slip through its beginning. */
    private static final long GRAY_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long FINDINGS_END_NANOS = Duration.ofSeconds(150).toNanos();

    private final SimulationPlan plan;
    private final SeededRandom seed;
    private final Scheduler scheduler;
    private final Recorder recorder;
    private final List<SimulatedNode> nodes;
    private final SeededCluster cluster;
    private final RaftInvariants raft;
    private final CacheInvariants cache;
    private final Faults chosenFaults;
    private final Decisions decisions;
    private final FaultInjector faults;
    private final List<Workload> workloads;
    private final Optional<MembershipWorkload> membership;
    private final World world;
    private boolean isDraining;

    SimulationRun(SimulationPlan plan) {
        this.plan = plan;
        this.seed = new SeededRandom(plan.seed());
        Swarm swarm = new Swarm(seed.split("swarm"));
        List<NodeId> ids = new ArrayList<>();
        Faults drawn = swarm.faults();
        this.chosenFaults = plan.faults().orElse(drawn);
        List<PlannedFault> planned =
                SeededCluster.plan(seed, chosenFaults, plan.nodes(), plan.clientNodes(), plan.durationNanos());
        this.decisions =
                plan.decisions().orElseGet(() -> new Decisions(plan.nodes(), Set.of(), Decisions.ALL_CLIENTS, planned));
        int joiners = decisions.has("membership") && plan.workloads().isEmpty()
                ? swarm.joiners(chosenFaults, decisions.nodes())
                : 0;
        for (int i = 1; i <= decisions.nodes() + joiners; i++) {
            ids.add(NodeId.of("n" + i));
        }
        List<NodeId> founders = List.copyOf(ids.subList(0, decisions.nodes()));
        this.cluster = new SeededCluster(
                seed,
                seed,
                chosenFaults.without(decisions::has),
                plan.throughCodec(),
                plan.trace(),
                parts -> observers(parts, founders, ids.subList(founders.size(), ids.size())));
        this.world = cluster.world();
        this.scheduler = world.scheduler();
        this.recorder = world.recorder();
        this.nodes = cluster.members();
        this.faults = cluster.faults();
        this.raft = observer(RaftInvariants.class);
        this.cache = observer(CacheInvariants.class);
        world.store().clockOff(swarm.storeClockOffMillis());
        recorder.trace("", () -> "seed " + plan.seed() + ", " + chosenFaults + ", " + decisions);
        Pace pace = swarm.pace(planned, plan.durationNanos(), plan.durationNanos() + plan.recoveryNanos());
        List<Workload> clients = plan.workloads().isEmpty()
                ? swarm.workloads(chosenFaults, decisions.maxClients(), pace)
                : plan.workloads().stream().map(Supplier::get).toList();
        this.membership = joiners > 0 ? Optional.of(swarm.membership(raft::inForce)) : Optional.empty();
        List<Workload> all = new ArrayList<>(clients);
        membership.ifPresent(all::add);
        if (joiners == 0 && plan.workloads().isEmpty()) {
            swarm.upgrade(chosenFaults).ifPresent(all::add);
        }
        this.workloads =
                all.stream().filter(workload -> decisions.has(workload.name())).toList();
        for (NodeId id : ids) {
            NodeOptions options = plan.nodeOptions().apply(swarm.node(id, founders));
            SimulatedNode member = cluster.addMember(options, swarm.log());
            if (joiners == 0) {
                member.staysMember();
            }
        }
        for (int i = 1; i <= plan.clientNodes(); i++) {
            cluster.addClient(NodeId.of("c" + i));
        }
        runApplications();
    }

    private List<WorldObserver> observers(SeededCluster.Parts parts, List<NodeId> founders, List<NodeId> joiners) {
        Marks marks = parts.recorder().marks();
        return List.of(
                new RaftInvariants(founders, joiners, marks),
                new CacheInvariants(parts.members()),
                new ClockInvariants(
                        parts.members(), parts.scheduler(), chosenFaults.nodes().maxRatePpm()),
                new FindingInvariants(parts.scheduler(), true),
                new AuditFindings(marks),
                new Sightings(marks),
                new GraySightings(marks, parts.scheduler()),
                new RaftSightings(marks));
    }

    private <T> T observer(Class<T> type) {
        return world.observers().stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }

    private void runApplications() {
        List<ApplicationWorkload> applications = workloads.stream()
                .filter(ApplicationWorkload.class::isInstance)
                .map(ApplicationWorkload.class::cast)
                .toList();
        applications.stream()
                .map(ApplicationWorkload::lockTimeToLive)
                .min(Comparator.naturalOrder())
                .ifPresent(lockTimeToLive -> cluster.hosts()
                        .forEach(node -> node.application(
                                process -> applications.forEach(
                                        each -> process.start(each.name(), () -> each.run(process))),
                                lockTimeToLive)));
    }

    /**
     * Runs it.
     *
     * @throws SimulationFailure if an invariant broke or the healed cluster didn't serve in time
     */
    SimulationReport run() {
        try (world) {
            begin();
            cluster.runFor(plan.durationNanos());
            if (replaceLostDisks()) {
                gather();
                if (plan.withOutsiders()) {
                    serveWithoutTheOthers();
                }
                faults.stop();
                drainWorkloads();
                recover();
                workloads.forEach(Workload::check);
                raft.compareStates(machines());
                awaitNoFindings();
            }
        } catch (Violation violation) {
            throw new SimulationFailure(
                    plan.seed(),
                    scheduler.executed(),
                    scheduler.nowNanos(),
                    plan.replayCommand(),
                    violation,
                    decisions);
        }
        return new SimulationReport(
                plan.seed(),
                recorder.hash().value(),
                scheduler.executed(),
                scheduler.nowNanos(),
                recorder.marks().counts());
    }

    private long uncommitted(List<SimulatedNode> members) {
        return members.stream()
                .flatMap(node -> node.machine().stream())
                .map(Node::status)
                .mapToLong(status -> raft.lastIndex(status.self()) - status.commitIndex())
                .sum();
    }

    private void drainWorkloads() {
        if (!isDraining) {
            isDraining = true;
            workloads.forEach(Workload::drain);
        }
    }

    private void begin() {
        faults.start(decisions.faults());
        cluster.start();
        observer(FindingInvariants.class).watch(cluster.hosts());
        for (Workload workload : workloads) {
            workload.start(new ClientSide(world, nodes, cluster.clients(), seed.split(workload.name())));
        }
    }

    /**
     * Liveness: once nothing breaks, the successors of lost disks become voters and catch up. A majority of the others need not serve before, as a lost
     * disk is one of those that a majority may do without.
     *
     * @return false if a majority of the disks is lost, so that the cluster can't serve again
     */
    private boolean replaceLostDisks() {
        if (!chosenFaults.has(FaultKind.WIPE)) {
            return true;
        }
        faults.stop();
        if (recovers(() -> raft.hasReplacedLostDisks() && mostBehind() <= CAUGHT_UP_ENTRIES, plan.recoveryNanos())) {
            return true;
        }
        Violation.check(
                raft.hasLostAMajority(), "G6 a healed group takes in all nodes", "in force is " + raft.inForce());
        recorder.marks().reached("a majority of the disks lost");
        return false;
    }

    /** Returns whether a condition of liveness holds in time. The time begins anew after help that the manual asks for. */
    private boolean recovers(BooleanSupplier condition, long nanos) {
        return cluster.runUntil(condition, nanos) || (introduceStrandedMembers() && cluster.runUntil(condition, nanos));
    }

    /**
     * Members that have moved can't find each other through a node that has lost its disk and has no vote yet. The
     * operator must supply their addresses (operations.md). Returns whether a voter could find no other one.
     */
    private boolean introduceStrandedMembers() {
        List<SimulatedNode> members = nodes.stream()
                .filter(node -> node.isUp() && raft.isVoterWithLog(node.id()))
                .toList();
        boolean wasNeeded = false;
        for (SimulatedNode node : members) {
            List<SimulatedNode> others = members.stream()
                    .filter(other -> !other.id().equals(node.id()))
                    .toList();
            if (members.size() < nodes.size()
                    && !others.isEmpty()
                    && others.stream().allMatch(other -> world.network().haveLostEachOther(node.id(), other.id()))) {
                others.forEach(other -> world.network().introduce(other.id(), node.id()));
                wasNeeded = true;
            }
        }
        return wasNeeded;
    }

    /** Returns the greatest difference between the applied indexes of two nodes. */
    private long mostBehind() {
        long[] applied = machines().stream()
                .mapToLong(machine -> machine.status().appliedIndex())
                .sorted()
                .toArray();
        return applied.length < nodes.size() ? Long.MAX_VALUE : applied[applied.length - 1] - applied[0];
    }

    /** Liveness: without faults, each started change of members ends, and all nodes can become voters. */
    private void gather() {
        if (membership.isEmpty()) {
            return;
        }
        faults.stop();
        membership.get().gather();
        // Earlier requests end first.
        cluster.runFor(MembershipWorkload.CALL_NANOS + 20 * SeededCluster.STEP_NANOS);
        if (!cluster.runUntil(membership.get()::isGathered, plan.recoveryNanos())) {
            throw new Violation(
                    "G6 a healed group takes in all nodes", membership.get().toString());
        }
    }

    /** Liveness: a working majority serves, regardless of the other nodes. */
    private void serveWithoutTheOthers() {
        SeededRandom random = seed.split("core");
        boolean careful = chosenFaults.oneNodeAtATime() || chosenFaults.isMemorySafe();
        // Nodes that have moved are found by those that stay once the log has their addresses.
        // The founding needs all nodes.
        if (careful
                || chosenFaults.has(FaultKind.ADDRESS)
                || machines().stream()
                        .noneMatch(machine -> machine.status().group().cluster() != 0)) {
            faults.stop();
            cluster.runFor(FaultDraw.RECOVERY_MILLIS * 1_000_000);
        }
        int minority = (nodes.size() - 1) / 2;
        int outside = careful ? Math.min(1, minority) : random.nextInt(minority + 1);
        List<SimulatedNode> shuffled = new ArrayList<>();
        nodes.forEach(node -> shuffled.add(random.nextInt(shuffled.size() + 1), node));
        if (Swarm.GRAY.stream().anyMatch(chosenFaults::has) && random.chance(0.7)) {
            leaveGrayFault(shuffled, outside);
        } else {
            faults.leaveOutside(shuffled.subList(0, outside), chosenFaults.mayDie());
        }
        List<CoreProbe> probes = new ArrayList<>();
        for (SimulatedNode node : shuffled.subList(outside, nodes.size())) {
            CoreProbe probe = new CoreProbe(new ClientSide(world, nodes, seed.split("probe")), node.id());
            probes.add(probe);
            probe.start();
        }
        BooleanSupplier areDone = () -> probes.stream().allMatch(CoreProbe::isDone);
        long nanos = plan.recoveryNanos() / 2;
        boolean isServed = recovers(areDone, nanos);
        List<SimulatedNode> outsiders = shuffled.subList(0, outside);
        if (!isServed && outsiders.stream().anyMatch(this::leadsWithAFullWindow)) {
            recorder.marks().reached("probes queued behind a slow leader's full window");
            probes.forEach(CoreProbe::waitLonger);
            isServed = recovers(areDone, nanos);
            if (!isServed && outsiders.stream().anyMatch(this::leadsWithAFullWindow)) {
                // The workloads ask for more than the window allows, so the queue shrinks only after they stop.
                // They first finish what they have begun. Then the probes may wait for as long as it shrinks.
                drainWorkloads();
                isServed = recovers(areDone, 2 * plan.recoveryNanos());
                for (long before = Long.MAX_VALUE; !isServed && uncommitted(outsiders) < before; ) {
                    before = uncommitted(outsiders);
                    isServed = recovers(areDone, 2 * plan.recoveryNanos());
                }
            }
        } else if (!isServed
                && probes.stream().allMatch(probe -> probe.isDone() || probe.cannotAwaitAWriteOf(slowWriteNanos()))) {
            probes.forEach(CoreProbe::waitLonger);
            isServed = recovers(areDone, nanos);
        }
        if (!isServed) {
            throw new Violation(
                    "G4 a majority serves without the others",
                    "after " + plan.recoveryNanos() / 2_000_000 + " ms: " + probes);
        }
        recorder.marks().reached("served without the others");
    }

    /**
     * Some seeds allow only a few entries in flight, so a slow leader commits only that many per round trip. Commands then
     * queue for longer than a probe waits, although the cluster serves as fast as its options allow.
     */
    private boolean leadsWithAFullWindow(SimulatedNode node) {
        int window = node.options().raft().maxInFlightEntries();
        return node.machine()
                .map(Node::status)
                .filter(status ->
                        status.role() == Role.LEADER && raft.lastIndex(node.id()) - status.commitIndex() > window)
                .isPresent();
    }

    /**
     * Returns the network delay of a cache write whose home is the slowest member: a round trip to the home, and one
     * from there to the second slowest. Only members that are still in the view count. The lease of a slow member can
     * lapse and return several times a second, so it says nothing at one instant.
     */
    private long slowWriteNanos() {
        List<Long> delays = nodes.stream()
                .filter(node -> node.machine()
                        .filter(machine ->
                                machine.status().active().member(node.id()).isPresent())
                        .isPresent())
                .map(node -> world.network().slownessNanos(node.id()))
                .sorted(Comparator.reverseOrder())
                .toList();
        // A tenth is added for the ordinary delays of these messages, and for a caller whose clock is fast.
        return delays.size() < 2 ? 0 : (4 * delays.get(0) + 2 * delays.get(1)) * 11 / 10;
    }

    /** Lets the first nodes limp. If there are none, it breaks a link between followers, which must both go on serving. */
    private void leaveGrayFault(List<SimulatedNode> shuffled, int limping) {
        faults.leaveLimping(shuffled.subList(0, limping));
        cluster.runFor(GRAY_NANOS);
        List<NodeId> followers = shuffled.stream()
                .flatMap(node -> node.machine().stream())
                .map(Node::status)
                .filter(status ->
                        status.role() == Role.FOLLOWER && status.leader().isPresent())
                .map(NodeStatus::self)
                .toList();
        if (limping == 0 && followers.size() >= 2) {
            faults.leaveBroken(followers.get(0), followers.get(1));
        }
    }

    /** Liveness: with everything whole, all clients end, all nodes serve, agree, and have settled, within the bound. */
    private void recover() {
        if (!recovers(() -> whatIsMissing().isEmpty(), plan.recoveryNanos())) {
            throw new Violation(
                    "G5 a healed cluster serves again",
                    "after " + plan.recoveryNanos() / 1_000_000 + " ms: "
                            + whatIsMissing().orElseThrow());
        }
        recorder.marks().reached("healed");
    }

    /** A finding ends with its cause. The slowest is that of a failed snapshot, which is tried again after a minute. */
    private void awaitNoFindings() {
        FindingInvariants findings = observer(FindingInvariants.class);
        if (!cluster.runUntil(() -> findings.falseAlarm().isEmpty(), FINDINGS_END_NANOS)) {
            throw new Violation(
                    "H2 a healed cluster has no finding", findings.falseAlarm().orElseThrow());
        }
    }

    private Optional<String> whatIsMissing() {
        for (SimulatedNode node : nodes) {
            Optional<Node> machine = node.machine();
            if (machine.isEmpty()) {
                return Optional.of(node.id() + " is down");
            }
            if (machine.get().status().leader().isEmpty()) {
                return Optional.of(node.id() + " knows no leader");
            }
            if (!machine.get().status().isLeaseValid(node.localNanos())) {
                return Optional.of(node.id() + " has no lease: " + machine.get().status());
            }
        }
        for (Workload workload : workloads) {
            if (!workload.isDone()) {
                return Optional.of("unfinished workload " + workload);
            }
        }
        long applied = nodes.get(0).machine().orElseThrow().status().appliedIndex();
        for (Node machine : machines()) {
            if (machine.status().appliedIndex() != applied) {
                return Optional.of("applied indexes differ: " + machine.status());
            }
        }
        List<String> unsettled = cache.unsettled();
        return unsettled.isEmpty() ? Optional.empty() : Optional.of("unsettled lines " + unsettled);
    }

    private List<Node> machines() {
        List<Node> machines = new ArrayList<>();
        nodes.forEach(node -> node.machine().ifPresent(machines::add));
        return machines;
    }
}
