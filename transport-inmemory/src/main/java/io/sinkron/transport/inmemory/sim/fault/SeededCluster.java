package io.sinkron.transport.inmemory.sim.fault;

import io.sinkron.NodeId;
import io.sinkron.node.NodeOptions;
import io.sinkron.transport.inmemory.sim.fault.FaultInjector.ReturnedLeases;
import io.sinkron.transport.inmemory.sim.world.Recorder;
import io.sinkron.transport.inmemory.sim.world.Scheduler;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedClient;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedNetwork;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.SimulatedStore;
import io.sinkron.transport.inmemory.sim.world.World;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import io.sinkron.wal.FileLogOptions;
import io.sinkron.wire.MessageWire;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Runs one simulated cluster from a random seed: builds its {@link World}, starts its processes and its faults, and
 * advances simulated time. The simulations of applications and those of Sinkron itself both use this class, and add
 * their own workload and checks. An instance serves one run.
 */
@NullMarked
public final class SeededCluster {
    /**
     * The period within which all processes start, and the interval at which {@link #runUntil} checks its condition.
     */
    public static final long STEP_NANOS = 100_000_000;

    private final SeededRandom seed;
    private final SeededRandom delays;
    private final List<SimulatedNode> members = new ArrayList<>();
    private final List<SimulatedClient> clients = new ArrayList<>();
    private final World world;
    private final FaultInjector faults;

    /** The parts of a run that its observers are built from. The list of members is a live view. */
    public record Parts(Scheduler scheduler, Recorder recorder, List<SimulatedNode> members) {}

    /**
     * Builds a world without processes.
     *
     * @param seed decides the injected faults, and when the processes first start
     * @param delays decides the delays and other random choices of the network, the store and the processes; it is
     *     separate so that a search for a shorter failing run can vary these and keep the planned faults
     * @param throughCodec whether messages are encoded and decoded on their way
     * @param trace gets a line for each event
     */
    public SeededCluster(
            SeededRandom seed,
            SeededRandom delays,
            Faults chosen,
            boolean throughCodec,
            Optional<Consumer<String>> trace,
            Function<Parts, List<WorldObserver>> observers) {
        this.seed = seed;
        this.delays = delays;
        Scheduler scheduler = new Scheduler(delays.split("ties"));
        Recorder recorder = trace.map(lines -> new Recorder(scheduler, lines)).orElseGet(() -> new Recorder(scheduler));
        ReturnedLeases returned = new ReturnedLeases();
        List<WorldObserver> all = new ArrayList<>(List.of(returned));
        all.addAll(observers.apply(new Parts(scheduler, recorder, members)));
        this.world = new World(
                scheduler,
                new SimulatedNetwork(scheduler, delays.split("network"), recorder, new MessageWire(), throughCodec),
                new SimulatedStore(scheduler, delays.split("store"), recorder),
                recorder,
                all);
        this.faults = new FaultInjector(chosen, world, members, clients, returned, seed.split("faults"));
    }

    /** Plans the time and target of each fault, using random numbers from {@code seed}. */
    public static List<PlannedFault> plan(SeededRandom seed, Faults faults, int members, int clients, long nanos) {
        FaultDraw draw = new FaultDraw(members, seed.split("faults"));
        List<PlannedFault> planned = new ArrayList<>(draw.draw(faults, nanos));
        planned.addAll(draw.drawForClients(faults, clients, nanos));
        return planned;
    }

    /** Adds a member, which doesn't run yet. */
    public SimulatedNode addMember(NodeOptions options, FileLogOptions log) {
        SimulatedNode member = new SimulatedNode(
                options, log, world, delays.split(options.self().value()));
        members.add(member);
        return member;
    }

    /** Adds a client, which doesn't run yet. Its options are derived from the first member's. */
    public SimulatedClient addClient(NodeId id) {
        SimulatedClient client = new SimulatedClient(id, members.get(0).options(), world, delays.split(id.value()));
        clients.add(client);
        return client;
    }

    /** Schedules each process to start at a random time within {@link #STEP_NANOS}. */
    public void start() {
        SeededRandom starts = seed.split("starts");
        hosts().forEach(host -> world.scheduler().after(starts.nextLong(STEP_NANOS), host::start));
    }

    /** Lets time pass. */
    public void runFor(long nanos) {
        world.scheduler().runUntil(world.scheduler().nowNanos() + nanos);
    }

    /**
     * Runs the simulation until a condition holds. Returns false if it still doesn't hold at the first check after more
     * than {@code nanos} of simulated time.
     */
    public boolean runUntil(BooleanSupplier condition, long nanos) {
        long end = world.scheduler().nowNanos() + nanos;
        while (!condition.getAsBoolean()) {
            if (world.scheduler().nowNanos() > end) {
                return false;
            }
            runFor(STEP_NANOS);
        }
        return true;
    }

    /** Returns the world, which the caller closes. */
    public World world() {
        return world;
    }

    /** Returns the injector that starts and ends the faults. */
    public FaultInjector faults() {
        return faults;
    }

    /** Returns a live view of the members. */
    public List<SimulatedNode> members() {
        return members;
    }

    /** Returns a live view of the clients. */
    public List<SimulatedClient> clients() {
        return clients;
    }

    /** Returns the members, then the clients. */
    public List<SimulatedHost> hosts() {
        return Stream.<SimulatedHost>concat(members.stream(), clients.stream()).toList();
    }
}
