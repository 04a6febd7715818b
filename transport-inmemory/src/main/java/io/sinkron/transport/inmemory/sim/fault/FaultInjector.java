package io.sinkron.transport.inmemory.sim.fault;

import io.sinkron.NodeId;
import io.sinkron.machine.cache.CacheAnswer.Flushed;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.spi.LogStore;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.fault.PartitionShape.Cut;
import io.sinkron.transport.inmemory.sim.world.DiskQuality;
import io.sinkron.transport.inmemory.sim.world.NodeQuality;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost.Stopped;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import io.sinkron.transport.inmemory.sim.world.World;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Performs a list of faults and applies the rates of {@link Faults} to nodes, links, disks and the store, until
 * {@link #stop}, which repairs everything. A fault may have no effect, for example on a node that is already down. Not
 * thread-safe.
 */
public final class FaultInjector {
    /** The most free space on a disk that other programs have filled; it may be enough for a log segment. */
    private static final int MOST_BYTES_LEFT = 200_000;

    private static final long MILLI = 1_000_000;
    private static final long RESTART_NANOS = 500 * MILLI;
    private static final long LOOK_NANOS = MILLI / 5;
    private static final long SLOWEST_LINK_NANOS = 1_500 * MILLI;
    private static final long SLOWEST_TURN_NANOS = 400 * MILLI;

    /** How long a pause waits for its step; short, so that the node is back before the next one's fault. */
    private static final long STEP_WAIT_NANOS = 1_500 * MILLI;

    /** The most steps into a turn at which a pause begins; a busy turn has dozens. */
    private static final int MOST_STEPS_TO_PAUSE = 12;

    private final Faults faults;
    private final World world;
    private final List<SimulatedNode> nodes;
    private final List<? extends SimulatedHost> clients;
    private final ClientCuts clientCuts;
    private final SeededRandom random;
    private final ReturnedLeases returned;
    private final Outsiders outsiders;
    private final WrongStarts wrongStarts;
    private final GrayFaults gray;
    private boolean stopped;

    /**
     * @param nodes all nodes; a live view, filled before {@link #start}
     * @param clients all clients; a live view, too
     * @param returned one of the world's observers
     */
    public FaultInjector(
            Faults faults,
            World world,
            List<SimulatedNode> nodes,
            List<? extends SimulatedHost> clients,
            ReturnedLeases returned,
            SeededRandom random) {
        this.returned = returned;
        this.faults = faults;
        this.world = world;
        this.nodes = nodes;
        this.random = random;
        this.clients = clients;
        this.clientCuts = new ClientCuts(world.network().connections(), nodes, clients);
        this.outsiders = new Outsiders(world, nodes, random.split("outside"));
        this.gray = new GrayFaults(world);
        this.wrongStarts = new WrongStarts(world, nodes, random.split("wrong starts"));
    }

    /** Begins the faults. */
    public void start(List<PlannedFault> planned) {
        world.network().quality(faults.links());
        world.store().quality(faults.store());
        for (SimulatedNode node : nodes) {
            node.quality(faults.nodes());
            node.disk().quality(faults.disks());
        }
        clients.forEach(client -> client.quality(faults.nodes()));
        for (PlannedFault fault : planned) {
            world.scheduler().at(fault.atMillis() * MILLI, () -> {
                if (!stopped) {
                    happen(fault);
                }
            });
        }
        restartNowAndThen(random.split("restart"));
    }

    /**
     * Gives these nodes permanent faults, and repairs all others and their links.
     *
     * @param mayDie whether a permanent fault may be a crash
     */
    public void leaveOutside(List<SimulatedNode> outside, boolean mayDie) {
        stop();
        outsiders.leave(outside, mayDie);
    }

    /** Makes the network or the disk of these nodes slow until the next {@link #stop}, and repairs everything else. */
    public void leaveLimping(List<SimulatedNode> limping) {
        stop();
        limping.forEach(node -> gray.limp(node, random.split("limping " + node.id())));
    }

    /** Breaks the link between two members until the next {@link #stop}. */
    public void leaveBroken(NodeId from, NodeId to) {
        mark("left broken: a link");
        gray.brokenLink(from, to, random.split("left broken"));
    }

    /** Ends all faults and repairs everything. */
    public void stop() {
        stopped = true;
        outsiders.end();
        wrongStarts.end();
        world.network().heal();
        world.store().quality(StoreQuality.PERFECT);
        world.store().away(false);
        for (SimulatedNode node : nodes) {
            node.disk().quality(DiskQuality.PERFECT);
            node.disk().slowSyncs(0);
            node.disk().goOn();
            calm(node);
            if (node.disk().isDamaged()) {
                node.disk().repair();
            }
            node.start();
        }
        for (SimulatedHost client : clients) {
            calm(client);
            client.start();
        }
    }

    private void calm(SimulatedHost host) {
        host.quality(NodeQuality.PERFECT);
        host.resume();
        // A run in which no node fails relies on each hand-over having its time.
        if (host.isStopping() && faults.meanNanos().keySet().stream().anyMatch(FaultKind::takesANode)) {
            host.crash(false);
        }
    }

    private void happen(PlannedFault fault) {
        if (fault.node() > nodes.size() && !fault.isOfClient()) {
            return;
        }
        SeededRandom source = random.split(fault.kind().label() + fault.choice());
        long nanos = fault.lastsMillis() * MILLI;
        switch (fault.kind()) {
            case CRASH -> crash(host(fault), nanos, source);
            case STOP -> stopInOrder(host(fault), nanos, fault.choice() % 2 != 0, source);
            case OUTAGE -> outage(nanos, source);
            case PARTITION -> partition(fault, nanos, source);
            case RESET -> world.network().connections().reset(host(fault).id(), source.nextBoolean());
            case PROXY -> reloadProxy(node(fault).id(), nanos, source);
            case CLOG -> clog(host(fault), nanos, source);
            case SWIZZLE -> swizzle(node(fault), nanos, source);
            case SLOW_LINK -> slowLink(host(fault), nanos, source);
            case SLOW_NODE -> slowNode(host(fault), nanos, source);
            case PAUSE -> {
                mark("pause");
                pause(host(fault), nanos, Stopped.PROCESS, source);
            }
            case SUSPEND -> {
                mark("machine suspended");
                pause(host(fault), nanos, Stopped.MACHINE, source);
            }
            case STALL -> {
                mark("loop stalled");
                host(fault).pauseWithin(nanos, steps(source), source.nextInt(3) > 0, Stopped.LOOP);
            }
            case STEP_PAUSE -> host(fault).pauseAfterAStep(nanos, STEP_WAIT_NANOS, source);
            case LATE -> {
                mark("one kind of message late");
                host(fault).delayAKind(nanos, source);
            }
            case DISK_STALL, DISK_HANG -> {
                mark(fault.kind() == FaultKind.DISK_HANG ? "disk hangs" : "disk stalled");
                node(fault).disk().stall(nanos);
            }
            case DISK_FULL -> {
                mark("disk filled");
                node(fault).disk().fill(source.nextInt(MOST_BYTES_LEFT), nanos);
            }
            case DAMAGE -> damage(node(fault), nanos, source);
            case WIPE -> wipe(node(fault), nanos);
            case STORE_AWAY -> {
                mark("store goes away");
                world.store().away(true);
                world.scheduler().after(nanos, () -> world.store().away(false));
            }
            case STORE_MOVED -> {
                mark("store gets another primary");
                world.store().move(source.nextBoolean(), nanos);
            }
            case OPTIONS -> wrongStarts.withOtherOptions(node(fault), nanos, source);
            case FOREIGN_DISK -> wrongStarts.onForeignDisk(node(fault), nanos, fault.choice() % 2 != 0, source);
            case ADDRESS -> {
                if (fault.choice() % 4 == 0 && !faults.oneNodeAtATime()) {
                    wrongStarts.allElsewhere(nanos, source);
                } else {
                    wrongStarts.elsewhere(node(fault), nanos, source);
                }
            }
            case SLOW_MEMBER -> afterwards(nanos, gray.slowMember(node(fault).id(), source));
            case LOSSY_MEMBER -> afterwards(nanos, gray.lossyMember(node(fault).id(), source));
            case BROKEN_LINK -> {
                Cut link = link(node(fault), source);
                afterwards(nanos, gray.brokenLink(link.from(), link.to(), source));
            }
            case SLOW_DISK -> {
                boolean areAll = !faults.oneNodeAtATime() && source.nextBoolean();
                afterwards(nanos, gray.slowDisks(areAll ? nodes : List.of(node(fault)), source));
            }
            case CLOCK -> wrongStarts.withWrongClocks(nanos, source);
        }
    }

    private SimulatedNode node(PlannedFault fault) {
        return nodes.get(fault.node() - 1);
    }

    /** Returns the member or client that a fault of one node affects. */
    public SimulatedHost host(PlannedFault fault) {
        return fault.isOfClient() ? clients.get(fault.node() - PlannedFault.FIRST_CLIENT) : node(fault);
    }

    private void mark(String situation) {
        world.recorder().marks().reached(situation);
        world.recorder().trace("", () -> "--- " + situation);
    }

    /** Ends a fault, unless all faults have ended by then. Permanent faults stay. */
    private void afterwards(long nanos, Runnable end) {
        world.scheduler().after(nanos, () -> {
            if (!stopped) {
                end.run();
            }
        });
    }

    /** Pauses a node between two turns, or between two steps of one. */
    private static void pause(SimulatedHost victim, long nanos, Stopped what, SeededRandom source) {
        if (source.nextBoolean()) {
            victim.pause(nanos, what);
        } else {
            victim.pauseWithin(nanos, steps(source), source.nextInt(3) > 0, what);
        }
    }

    private static int steps(SeededRandom source) {
        return source.nextInt(MOST_STEPS_TO_PAUSE);
    }

    private void crash(SimulatedHost victim, long downNanos, SeededRandom source) {
        if (victim.isUp()) {
            mark("crash");
            victim.crash(source.nextBoolean());
            startAfter(victim, downNanos);
        }
    }

    /**
     * Stops a node, which is back after this time at the latest.
     *
     * @param isDeafened whether it receives nothing for a while after it has returned its lease, so that the others
     *     continue without it before it knows
     */
    private void stopInOrder(SimulatedHost victim, long nanos, boolean isDeafened, SeededRandom source) {
        if (!victim.isUp() || victim.isStopping()) {
            return;
        }
        mark("asked to stop in order");
        long end = world.scheduler().nowNanos() + nanos;
        if (isDeafened) {
            deafenWhenLeaseIsReturned(victim, nanos);
        }
        victim.stop(nanos, report -> {
            if (report.equals(Flushed.ALL)) {
                mark("stopped in order with all saved");
            }
            startAfter(
                    victim, source.nextLong(Math.max(0, end - world.scheduler().nowNanos()) + 1));
        });
    }

    private void deafenWhenLeaseIsReturned(SimulatedHost victim, long lastsNanos) {
        afterwards(LOOK_NANOS, () -> {
            if (returned.has(victim.id()) && victim.isStopping()) {
                mark("deaf when it had returned its lease");
                deafen(victim, true);
                afterwards(lastsNanos, () -> deafen(victim, false));
            } else if (victim.isStopping()) {
                deafenWhenLeaseIsReturned(victim, lastsNanos);
            }
        });
    }

    private void deafen(SimulatedHost victim, boolean isDeaf) {
        for (SimulatedNode other : nodes) {
            if (other != victim) {
                world.network().cut(other.id(), victim.id(), isDeaf);
            }
        }
    }

    private void startAfter(SimulatedHost node, long nanos) {
        afterwards(nanos, () -> {
            if (!node.isUp()
                    && !(node instanceof SimulatedNode member && member.disk().isDamaged())) {
                mark("restart");
                node.start();
            }
        });
    }

    /** Restarts nodes that crashed by themselves, in a turn or because of their disk. */
    private void restartNowAndThen(SeededRandom source) {
        world.scheduler().after(source.exponentialNanos(RESTART_NANOS), () -> {
            if (stopped) {
                return;
            }
            SimulatedNode node = nodes.get(source.nextInt(nodes.size()));
            if (!node.isUp() && !faults.oneNodeAtATime() && !node.disk().isDamaged()) {
                mark("restart");
                node.start();
            }
            if (!clients.isEmpty() && faults.nodes().crashInTurnProbability() > 0) {
                clients.get(source.nextInt(clients.size())).start();
            }
            restartNowAndThen(source);
        });
    }

    private void outage(long nanos, SeededRandom source) {
        mark("outage of all nodes");
        for (SimulatedNode node : nodes) {
            node.crash(true);
            startAfter(node, source.nextLong(nanos + 1));
        }
    }

    private void partition(PlannedFault fault, long nanos, SeededRandom source) {
        PartitionShape shape = fault.isOfClient()
                ? clientCuts.isolating(host(fault).id(), source)
                : clientCuts.joining(PartitionShape.draw(shuffled(source), faults.oneNodeAtATime(), source), source);
        mark(shape.name());
        shape.cuts().forEach(cut -> world.network().cut(cut.from(), cut.to(), true));
        resetSometimes(shape.cuts(), source);
        afterwards(nanos, () -> shape.cuts().forEach(cut -> world.network().cut(cut.from(), cut.to(), false)));
    }

    private void clog(SimulatedHost host, long nanos, SeededRandom source) {
        Cut link = link(host, source);
        mark("link clogged");
        world.network().clog(link.from(), link.to(), true);
        resetSometimes(List.of(link), source);
        afterwards(nanos, () -> world.network().clog(link.from(), link.to(), false));
    }

    /** Closes all connections of a member. Until the new ones are there, its messages are lost, or wait. */
    private void reloadProxy(NodeId member, long nanos, SeededRandom source) {
        mark("proxy reloaded");
        boolean losesMessages = source.nextBoolean();
        world.network().connections().reset(member, source.nextBoolean());
        for (SimulatedNode other : nodes) {
            if (!other.id().equals(member)) {
                interrupt(member, other.id(), nanos, losesMessages);
                interrupt(other.id(), member, nanos, losesMessages);
            }
        }
    }

    private void interrupt(NodeId from, NodeId to, long nanos, boolean losesMessages) {
        if (world.network().isCut(from, to)) {
            return;
        }
        Consumer<Boolean> block = losesMessages
                ? isOn -> world.network().cut(from, to, isOn)
                : isOn -> world.network().clog(from, to, isOn);
        world.network().reset(from, to);
        block.accept(true);
        afterwards(nanos, () -> block.accept(false));
    }

    /** A firewall or a proxy may close the connections that it blocks. Then a live member looks like a killed one. */
    private void resetSometimes(Collection<Cut> links, SeededRandom source) {
        if (source.split("reset").nextBoolean()) {
            mark("connections of a live member closed");
            links.forEach(link -> world.network().reset(link.from(), link.to()));
        }
    }

    /**
     * Blocks and frees each link separately, so that later messages may overtake earlier ones (FoundationDB's
     * swizzle-clogging).
     */
    private void swizzle(SimulatedNode node, long nanos, SeededRandom source) {
        mark("links swizzled");
        for (NodeId other : shuffled(source)) {
            if (!other.equals(node.id())) {
                swizzle(node.id(), other, nanos, source);
                swizzle(other, node.id(), nanos, source);
            }
        }
    }

    private void swizzle(NodeId from, NodeId to, long nanos, SeededRandom source) {
        long begins = source.nextLong(nanos / 2 + 1);
        afterwards(begins, () -> world.network().clog(from, to, true));
        afterwards(
                begins + source.nextLong(nanos / 2 + 1), () -> world.network().clog(from, to, false));
    }

    private void slowLink(SimulatedHost host, long nanos, SeededRandom source) {
        Cut link = link(host, source);
        NodeId from = link.from();
        NodeId to = link.to();
        long extra = source.exponentialNanos(SLOWEST_LINK_NANOS / 5) % SLOWEST_LINK_NANOS;
        boolean bothWays = source.nextBoolean();
        mark(bothWays ? "slow link" : "slow link in one direction");
        world.network().slow(from, to, extra);
        world.network().slow(to, from, bothWays ? extra : 0);
        afterwards(nanos, () -> {
            world.network().slow(from, to, 0);
            world.network().slow(to, from, 0);
        });
    }

    private void slowNode(SimulatedHost node, long nanos, SeededRandom source) {
        mark("slow node");
        node.quality(faults.nodes().withMaxTurnDelayNanos(source.nextLong(SLOWEST_TURN_NANOS) + 1));
        afterwards(nanos, () -> node.quality(faults.nodes()));
    }

    /** The node must detect the damage at its next start, and stays down until its disk is replaced. */
    private void damage(SimulatedNode node, long nanos, SeededRandom source) {
        if (!node.isUp() || node.disk().isForeign()) {
            return;
        }
        mark("crash");
        node.crash(true);
        if (node.disk().damage(source)) {
            node.start();
            afterwards(nanos, () -> {
                if (node.disk().isDamaged()) { // the disk may have been lost meanwhile
                    node.disk().repair();
                }
                node.start();
            });
        } else {
            startAfter(node, nanos);
        }
    }

    private void wipe(SimulatedNode node, long nanos) {
        if (node.disk().isForeign()) {
            return;
        }
        mark("disk replaced by an empty one");
        node.crash(true);
        node.disk().wipe();
        startAfter(node, nanos);
    }

    /** Draws a link from a member to another one, or a direction of a client's connection. */
    private Cut link(SimulatedHost node, SeededRandom source) {
        if (clients.contains(node)) {
            return clientCuts.link(node.id(), source);
        }
        List<NodeId> others = new ArrayList<>();
        nodes.forEach(other -> {
            if (other != node) {
                others.add(other.id());
            }
        });
        return new Cut(node.id(), others.get(source.nextInt(others.size())));
    }

    private List<NodeId> shuffled(SeededRandom source) {
        List<NodeId> ids = new ArrayList<>();
        nodes.forEach(node -> ids.add(source.nextInt(ids.size() + 1), node.id()));
        return ids;
    }

    /** Nodes with permanent faults of different kinds, while all other nodes and their links work. */
    static final class Outsiders {
        private static final long MILLI = 1_000_000;
        private static final long OUTSIDE_NANOS = 3_600_000 * MILLI;

        private final World world;
        private final List<SimulatedNode> nodes;
        private final SeededRandom random;
        private boolean isOver;

        Outsiders(World world, List<SimulatedNode> nodes, SeededRandom random) {
            this.world = world;
            this.nodes = nodes;
            this.random = random;
        }

        void leave(List<SimulatedNode> outside, boolean mayDie) {
            for (SimulatedNode node : outside) {
                switch (random.nextInt(mayDie ? 5 : 4)) {
                    case 0 -> {
                        mark("left outside: deaf");
                        others(node).forEach(other -> world.network().cut(other, node.id(), true));
                    }
                    case 1 -> {
                        mark("left outside: mute");
                        others(node).forEach(other -> world.network().cut(node.id(), other, true));
                    }
                    case 2 -> {
                        mark("left outside: flapping");
                        flap(node, true);
                    }
                    case 3 -> {
                        mark("left outside: paused");
                        node.pause(OUTSIDE_NANOS);
                    }
                    default -> {
                        mark("left outside: dead");
                        node.crash(true);
                    }
                }
            }
        }

        /** Ends the faults. The caller heals the links and starts the nodes. */
        void end() {
            isOver = true;
        }

        private void flap(SimulatedNode node, boolean cut) {
            others(node).forEach(other -> {
                world.network().cut(node.id(), other, cut);
                world.network().cut(other, node.id(), cut);
            });
            world.scheduler().after(100 * MILLI + random.nextLong(2_000 * MILLI), () -> {
                if (!isOver) {
                    flap(node, !cut);
                }
            });
        }

        private List<NodeId> others(SimulatedNode node) {
            return nodes.stream()
                    .filter(other -> other != node)
                    .map(SimulatedNode::id)
                    .toList();
        }

        private void mark(String situation) {
            world.recorder().marks().reached(situation);
            world.recorder().trace("", () -> "--- " + situation);
        }
    }

    /**
     * The nodes that have returned their leases since their start. From then on the others may continue without them.
     */
    public static final class ReturnedLeases implements WorldObserver {
        private final Set<NodeId> nodes = new HashSet<>();

        /** Creates an empty record. */
        public ReturnedLeases() {}

        boolean has(NodeId node) {
            return nodes.contains(node);
        }

        @Override
        public void started(NodeId node, LogStore.Recovered recovered) {
            nodes.remove(node);
        }

        @Override
        public void sent(NodeId from, NodeId to, Message message) {
            if (message instanceof ClusterMessage.LeaseReturned) {
                nodes.add(from);
            }
        }
    }
}
