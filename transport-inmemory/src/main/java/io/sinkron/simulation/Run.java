package io.sinkron.simulation;

import io.sinkron.NodeId;
import io.sinkron.SinkronException;
import io.sinkron.lock.LockLimits;
import io.sinkron.machine.cache.CacheOptions;
import io.sinkron.machine.cluster.LeaseOptions;
import io.sinkron.machine.queue.QueueBrokerOptions;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.NodeLimits;
import io.sinkron.node.NodeOptions;
import io.sinkron.simulation.Choices.Break;
import io.sinkron.simulation.Choices.Step;
import io.sinkron.simulation.Story.Kind;
import io.sinkron.transport.inmemory.sim.fault.Faults;
import io.sinkron.transport.inmemory.sim.fault.PlannedFault;
import io.sinkron.transport.inmemory.sim.fault.SeededCluster;
import io.sinkron.transport.inmemory.sim.world.LinkQuality;
import io.sinkron.transport.inmemory.sim.world.Scheduler;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedNode;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import io.sinkron.transport.inmemory.sim.world.Violation;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import io.sinkron.wal.FileLogOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One run of a simulation: builds the world of a seed, lets the clients work while things break, heals everything, and
 * checks the invariants all along. Used once.
 */
final class Run {
    private static final long MILLI = 1_000_000;

    /** A dead node's locks are free after this time, so that a run has many lost locks. */
    private static final Duration LOCK_TIME_TO_LIVE = Duration.ofSeconds(2);

    /** So soon after everything works again all steps have ended, and what must hold in the end does. */
    private static final long RECOVERY_NANOS = 60_000 * MILLI;

    private static final long FIRST_STEP_NANOS = 2_000 * MILLI;
    private static final int SEGMENT_BYTES = 1 << 20;
    private static final int MOST_CLOCK_OFF_MILLIS = 2_000;

    /** Code of these isn't where an application failed. */
    private static final Pattern LIBRARIES =
            Pattern.compile("java\\.|jdk\\.|org\\.(junit|opentest4j|assertj|hamcrest)\\.");

    private final Plan plan;
    private final SeededRandom seed;
    private final Choices choices;
    private final Optional<Journal> journal;
    private final Scheduler scheduler;
    private final SeededCluster cluster;
    private final Surroundings surroundings;
    private final List<List<Step>> steps = new ArrayList<>();
    private final Map<Thread, Client> clients = new HashMap<>();
    private final BitSet busy = new BitSet();
    private final List<Invariant> unsettled;
    private final boolean isClockWrong;
    private boolean isHealed;
    private boolean isOver;
    private long begun;
    private long refused;

    /**
     * How a run broke an invariant.
     *
     * @param choices what happened in the run
     * @param invariant its name
     * @param detail the values that break it
     * @param atNanos when, in true time since the start
     * @param isInTheEnd whether it broke after everything had been healed
     * @param cause what was thrown; null if nothing was
     */
    record Failure(
            Choices choices, String invariant, String detail, long atNanos, boolean isInTheEnd, Throwable cause) {
        /** The same without what would have come later. */
        Failure cut() {
            Choices before = isInTheEnd ? choices : choices.until(atNanos);
            return new Failure(before, invariant, detail, atNanos, isInTheEnd, cause);
        }
    }

    /** @param hash of all events; the same for the same seed */
    record Result(SimulationReport report, long hash, Optional<Failure> failure) {}

    /** Ends the run from any of its threads. */
    private static final class Broken extends Error {
        private static final long serialVersionUID = 1L;

        private final String invariant;

        Broken(String invariant, String detail, Throwable cause) {
            super(detail, cause, false, false);
            this.invariant = invariant;
        }
    }

    /**
     * @param only what happens of all that the seed decides; empty: all
     * @param journal writes the run down, if wanted
     */
    Run(Plan plan, long seed, Optional<Choices> only, Optional<Journal> journal) {
        this.plan = plan;
        this.seed = new SeededRandom(seed);
        this.journal = journal;
        int variant = only.map(Choices::variant).orElse(0);
        SeededRandom delays = variant == 0 ? this.seed : this.seed.split("variant " + variant);
        FaultRates rates = new FaultRates(plan.faults(), this.seed.split("rates"));
        Faults drawn = rates.draw();
        this.choices = only.orElseGet(() -> draw(drawn));
        this.isClockWrong = drawn.nodes().maxRatePpm() > 0;
        Faults chosen = drawn.without(quality -> !choices.without().contains(quality));
        this.cluster = new SeededCluster(this.seed, delays, chosen, false, Optional.empty(), parts -> {
            journal.ifPresent(told -> told.follow(parts.scheduler()));
            return journal.stream().map(WorldObserver.class::cast).toList();
        });
        this.scheduler = cluster.world().scheduler();
        this.surroundings = new Surroundings(
                scheduler, delays.split("surroundings"), this::check, what -> begin(Kind.CALL, what), this::nextCall);
        surroundings.quality(chosen.links());
        for (int i = 0; i < plan.clients().size(); i++) {
            int client = i;
            steps.add(choices.steps().stream()
                    .filter(step -> step.client() == client)
                    .toList());
        }
        this.unsettled = new ArrayList<>(plan.invariants().stream()
                .filter(invariant -> invariant.when() == Invariant.When.IN_THE_END)
                .toList());
        plan.members().forEach(id -> addMember(id, rates.hasStore()));
        for (NodeId id : plan.others()) {
            int node = cluster.hosts().size();
            cluster.addClient(id).application(process -> live(process, node), LOCK_TIME_TO_LIVE);
        }
    }

    private Choices draw(Faults drawn) {
        List<Choices.Event> events = new ArrayList<>();
        SeededCluster.plan(seed, drawn, plan.nodes(), plan.clientNodes(), plan.durationNanos())
                .forEach(fault -> events.add(new Break(fault)));
        for (int client = 0; client < plan.clients().size(); client++) {
            SeededRandom pauses = seed.split("pauses of " + client);
            long at = FIRST_STEP_NANOS;
            for (int number = 1; at < plan.durationNanos(); number++) {
                // Bursts, in which clients meet, and times in which locks and deliveries run out.
                at += pauses.exponentialNanos(pauses.chance(0.7) ? 50 * MILLI : 4_000 * MILLI);
                events.add(new Step(client, number, at / MILLI));
            }
        }
        return new Choices(events, Set.of(), plan.durationNanos(), 0);
    }

    private void addMember(NodeId id, boolean hasStore) {
        SortedMap<NodeId, String> founders = new TreeMap<>();
        plan.members().forEach(member -> founders.put(member, ""));
        NodeOptions options = new NodeOptions(
                id,
                founders,
                new TreeSet<>(founders.keySet()),
                1,
                Map.of(),
                hasStore,
                hasStore,
                7,
                NodeLimits.DEFAULT,
                RaftOptions.DEFAULT,
                LeaseOptions.DEFAULT,
                LockLimits.DEFAULT,
                QueueBrokerOptions.DEFAULT,
                CacheOptions.DEFAULT);
        int index = cluster.members().size();
        SimulatedNode node = cluster.addMember(options, FileLogOptions.ofSegmentBytes(SEGMENT_BYTES));
        node.staysMember();
        node.application(process -> live(process, index), LOCK_TIME_TO_LIVE);
    }

    /** Starts the clients of a process. */
    private void live(SimulatedProcess process, int node) {
        surroundings.platform(process.platform());
        SeededRandom clocks = seed.split("clock of " + node + " at start " + process.start());
        int off = isClockWrong ? clocks.nextInt(-MOST_CLOCK_OFF_MILLIS, MOST_CLOCK_OFF_MILLIS + 1) : 0;
        for (int client : plan.clientsAt(process.id())) {
            busy.clear(client);
            if (isHealed || !steps.get(client).isEmpty()) {
                Client one = new Client(this, client, process, off, seed.split("client " + client));
                clients.put(process.start(one.name(), one), one);
            }
        }
    }

    /** Runs it. */
    Result go() {
        Optional<Failure> failure = Optional.empty();
        try {
            cluster.faults().start(choices.faults());
            choices.faults().forEach(this::tell);
            cluster.start();
            scheduler.runUntil(choices.untilNanos());
            heal();
            settle();
            check(Invariant.When.AFTER_THE_END);
        } catch (Broken broken) {
            failure = Optional.of(failure(broken.invariant, broken.getMessage(), broken.getCause()));
        } catch (Violation violation) {
            failure = Optional.of(failure(violation.invariant(), violation.getMessage(), violation));
        } finally {
            isOver = true;
            cluster.world().close();
        }
        SimulationReport report = new SimulationReport(
                1, surroundings.elapsed(), begun, refused, choices.faults().size());
        return new Result(report, cluster.world().recorder().hash().value(), failure);
    }

    /** Without a journal the same events happen, as each event of the scheduler draws from the seed. */
    private void tell(PlannedFault fault) {
        // Just after it has begun, so that cuts can be seen.
        scheduler.at(fault.atMillis() * MILLI + 1, () -> {
            SimulatedHost host = fault.node() == 0
                    ? cluster.members().get(0)
                    : cluster.faults().host(fault);
            boolean isSeen = fault.node() == 0 || host.isUp();
            Optional<Journal.Open> begun = isSeen
                    ? journal.flatMap(book ->
                            book.breaks(fault, host.id(), cluster.world().network()))
                    : Optional.empty();
            scheduler.after(fault.lastsMillis() * MILLI, () -> begun.ifPresent(one -> one.end("")));
        });
    }

    private Failure failure(String invariant, String detail, Throwable cause) {
        return new Failure(choices, invariant, detail, scheduler.nowNanos(), isHealed, cause);
    }

    private void heal() {
        isHealed = true;
        cluster.faults().stop();
        surroundings.quality(LinkQuality.PERFECT);
    }

    /** Waits until the steps that were under way have ended, and what must hold in the end has held. */
    private void settle() {
        BitSet stuck = (BitSet) busy.clone();
        long healedNanos = scheduler.nowNanos();
        BooleanSupplier isSettled = () -> {
            if (scheduler.nowNanos() > healedNanos) {
                stuck.and(busy);
                checkUnsettled();
            }
            return stuck.isEmpty() && unsettled.isEmpty();
        };
        if (!cluster.runUntil(isSettled, RECOVERY_NANOS)) {
            String invariant = unsettled.isEmpty()
                    ? "every step ends once everything works again"
                    : unsettled.get(0).name();
            String who = stuck.isEmpty() ? "" : Client.name(stuck.nextSetBit(0)) + " still runs its step\n";
            throw new Broken(invariant, who + surroundings.describe(), null);
        }
    }

    // For the clients

    Plan plan() {
        return plan;
    }

    Surroundings surroundings() {
        return surroundings;
    }

    long nowNanos() {
        return scheduler.nowNanos();
    }

    List<Step> steps(int client) {
        return steps.get(client);
    }

    long untilNanos() {
        return choices.untilNanos();
    }

    /**
     * Whether clients have steps to do after everything was healed: as long as something is to hold in the end, and
     * doesn't yet.
     */
    boolean goesOn() {
        return isHealed && !unsettled.isEmpty();
    }

    /**
     * Lets a client do something that may fail in an ordinary way.
     *
     * @param what for the story; empty for its start, which isn't told and doesn't count
     */
    void attempt(int client, String what, Runnable action) {
        Optional<Journal.Open> told = what.isEmpty() ? Optional.empty() : begin(Kind.STEP, what);
        busy.set(client);
        begun += what.isEmpty() ? 0 : 1;
        try {
            action.run();
        } catch (Throwable thrown) {
            if (isOver) {
                throw thrown;
            }
            if (!plan.isAllowed(thrown)) {
                throw new Broken("no client fails", thrown + at(thrown) + "\n" + surroundings.describe(), thrown);
            }
            refused += what.isEmpty() ? 0 : 1;
            if (!(thrown instanceof SinkronException || thrown instanceof ConnectionLostException)) {
                note("ends with " + thrown);
            }
        }
        busy.clear(client);
        told.ifPresent(step -> step.end(""));
        check();
    }

    private Optional<SeededRandom> nextCall() {
        return Optional.ofNullable(clients.get(Thread.currentThread())).map(Client::nextCall);
    }

    private static String at(Throwable thrown) {
        return Stream.of(thrown.getStackTrace())
                .filter(frame -> !LIBRARIES.matcher(frame.getClassName()).lookingAt())
                .findFirst()
                .map(frame -> " at " + frame)
                .orElse("");
    }

    private Optional<Journal.Open> begin(Kind kind, String what) {
        return journal.map(book -> book.begin(kind, Thread.currentThread(), what));
    }

    void note(String what) {
        begin(Kind.NOTE, what).ifPresent(note -> note.end(""));
    }

    private void check() {
        if (!isOver) {
            check(Invariant.When.ALWAYS);
            if (isHealed) {
                checkUnsettled();
            }
        }
    }

    private void checkUnsettled() {
        unsettled.removeIf(invariant -> invariant.check().apply(surroundings).isEmpty());
    }

    private void check(Invariant.When when) {
        for (Invariant invariant : plan.invariants()) {
            if (invariant.when() == when) {
                invariant.check().apply(surroundings).ifPresent(reason -> {
                    throw new Broken(invariant.name(), (reason + "\n" + surroundings.describe()).strip(), null);
                });
            }
        }
    }
}
