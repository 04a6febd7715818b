package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.Answer;
import io.sinkron.Finding;
import io.sinkron.NodeId;
import io.sinkron.Refusal;
import io.sinkron.Sinkron;
import io.sinkron.cluster.ConnectedClient;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.WakefulClock;
import io.sinkron.common.XxHash64;
import io.sinkron.node.Call;
import io.sinkron.node.ClientDriver;
import io.sinkron.node.Input;
import io.sinkron.node.Machine;
import io.sinkron.node.NodeEffect;
import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Findings;
import io.sinkron.runtime.LocalNode;
import io.sinkron.runtime.StatusFindings;
import io.sinkron.spi.Connection;
import io.sinkron.transport.inmemory.sim.world.SimulatedConnections.State;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * One simulated machine, which runs the process of a member or a client, and has its own clock. Not thread-safe.
 *
 * <p>It drives the production state machine as the runtime's event loop does. One <em>turn</em> of the loop drains the
 * mailbox of inputs, passes a timer <em>tick</em> if one is due, collects the resulting <em>effects</em> (such as
 * messages to send), and performs them in order. The host can crash at any event and between any two effects. It can
 * pause between turns, or after any input, tick or effect within a turn. <em>True time</em> is the simulation's global
 * time, from which the host's clock may drift.
 */
@NullMarked
@SuppressWarnings("NullAway.Init") // each start sets the clock and the loop's state
public abstract class SimulatedHost {
    static final long NANOS_PER_MILLI = 1_000_000;

    private static final long ORIGIN_RANGE_NANOS = 1L << 60;
    private static final long NOTICE_NANOS = 50 * NANOS_PER_MILLI;

    /** The longest delay between the end of a node's shutdown and the end of its process. */
    static final long STOP_NANOS = 2 * NANOS_PER_MILLI;

    /** The delay between a node stopping or being closed and the start of the process that replaces it. */
    static final long REPLACEMENT_NANOS = 1_000 * NANOS_PER_MILLI;

    private static final long NO_TIMER = Long.MAX_VALUE;
    private static final int NEVER = -1;

    /** After a pause of the process, the longest time until its socket threads deliver what has arrived meanwhile. */
    private static final long SOCKETS_NANOS = 2 * NANOS_PER_MILLI;

    /** The resolution with which Linux reports the time since boot. */
    private static final long BOOT_RESOLUTION_NANOS = 10 * NANOS_PER_MILLI;

    /** The part of a node that is paused. */
    public enum Stopped {
        /** Only the thread of the node's event loop pauses, so its mailbox fills up. */
        LOOP,
        /** The whole process pauses, so incoming messages wait in the sockets. */
        PROCESS,
        /** The machine is suspended. Its raw monotonic clock stops too, while its time since boot keeps running. */
        MACHINE
    }

    /** Creates a call, given its id and the time on the node's clock. */
    @FunctionalInterface
    public interface CallFactory {
        /** Creates the call. */
        Call make(long id, long nowNanos);
    }

    /** The loop's position within its turn, so that it can continue there after a pause. */
    private enum Phase {
        ASLEEP,
        TAKING_INPUTS,
        TICKING,
        TAKING_EFFECTS,
        PERFORMING
    }

    /** The kinds of event that are added to the hash by which two runs are compared. */
    enum Event {
        STARTED,
        MESSAGE,
        CALL,
        DURABLE,
        TURN,
        CRASH,
        STORE,
        SNAPSHOT,
        FETCHED,
        PROCESS
    }

    final World world;
    final SeededRandom random;

    private final NodeId id;
    private final long nameHash;
    private final ApplicationThreads threads;
    private final Deque<NodeInput> mailbox = new ArrayDeque<>();
    private final Deque<NodeInput> sockets = new ArrayDeque<>();
    private final Delays delays = new Delays();
    private Runnable pauseAfterEffect = () -> {};
    private NodeQuality quality = NodeQuality.PERFECT;
    private Optional<SimulatedProcess.Application> application = Optional.empty();
    private Duration lockTimeToLive = Duration.ZERO;
    /** The application in the currently running process; null if there is none. */
    private @Nullable SimulatedProcess process;
    /** Steps of the application's threads that wait for the end of a pause. */
    private final Deque<Runnable> held = new ArrayDeque<>();

    private boolean isUp;
    private boolean isOff;
    private NumberedConnections connections;
    private OpenCalls calls = new OpenCalls();
    private Findings findings;
    private long wallOffMillis;
    private NodeClock clock;
    private WakefulClock wakefulClock;
    private long readAtNanos;
    private long suspendedNanos;
    private long suspendedAtNanos;
    private int mostRatePpm;
    private int starts;
    private int processes;
    private boolean turnScheduled;
    private Phase phase = Phase.ASLEEP;
    private Iterator<NodeEffect> effects;
    private int effectsToCrash;
    private long heardUntil;
    private long lastInputNanos;
    private boolean paused;
    private boolean isStopping;
    private Optional<Stopped> stopped = Optional.empty();
    private long pausedUntilNanos = Long.MIN_VALUE;
    private int stepsToPause = NEVER;
    private boolean pausesAmongInputs;
    private Runnable pauseWithin;
    private long timerAtNanos;
    private long timerDeadline;

    SimulatedHost(NodeId id, World world, SeededRandom random) {
        this.id = id;
        this.nameHash = XxHash64.hash(id.value(), 0);
        this.world = world;
        this.random = random;
        this.threads = new ApplicationThreads(world, random.split("application"));
        world.network().connections().attach(id, new Side());
    }

    /** Limits this host's network link to a rate in Mbit/s. */
    public final void rate(int megabitsPerSecond) {
        world.network().access().rate(id, megabitsPerSecond);
    }

    /** Returns this host's name. */
    public final NodeId id() {
        return id;
    }

    /**
     * Sets the application that this host's process runs, beginning with the next start.
     *
     * @param lockTimeToLive as in {@link io.sinkron.Sinkron.Builder#lockTimeToLive}
     */
    public void application(SimulatedProcess.Application code, Duration lockTimeToLive) {
        application = Optional.of(code);
        this.lockTimeToLive = lockTimeToLive;
    }

    /** Returns the application in the running process; empty if the host is down or has no application. */
    public Optional<SimulatedProcess> process() {
        return Optional.ofNullable(process);
    }

    /** Returns whether the process is running, even if it is paused. */
    public boolean isUp() {
        return isUp;
    }

    /** Returns whether the node's event loop is paused. */
    public boolean isPaused() {
        return paused;
    }

    /** Returns whether the whole process is paused, so that not even other threads can read its cache. */
    public boolean isFrozen() {
        return stopped.isPresent() && stopped.get() != Stopped.LOOP;
    }

    /**
     * Returns when the latest pause ended or will end, in the simulation's global time; {@link Long#MIN_VALUE} if there
     * has been none since the process started.
     */
    public long pausedUntilNanos() {
        return pausedUntilNanos;
    }

    /** Returns a counter that grows with every start and every crash, and so identifies the running process. */
    public int starts() {
        return starts;
    }

    /** Returns the reading of this host's monotonic clock. */
    public long localNanos() {
        return localNanos(world.scheduler().nowNanos());
    }

    private long localNanos(long trueNanos) {
        readAtNanos = trueNanos;
        return wakefulClock.nanos();
    }

    private long withSuspensions() {
        return clock.local(readAtNanos);
    }

    /** Returns the reading of this host's wall clock. */
    public long wallMillis() {
        return SimulatedNode.WALL_EPOCH_MILLIS + world.scheduler().nowNanos() / NANOS_PER_MILLI + wallOffMillis;
    }

    /** Sets how far this host's wall clock is from the correct time. A member replaces this offset at each start. */
    public void setWallClock(long offMillis) {
        wallOffMillis = offMillis;
    }

    /** Returns the node's current findings, the worst first, as the production runtime would list them. */
    public List<Finding> findings() {
        return isUp
                ? findings.ofNode(status(), isStopping, wallMillis(), presentFindings())
                : List.of(StatusFindings.STOPPED);
    }

    /** Returns the node's status after its last turn. The host must have been started at least once. */
    public NodeStatus status() {
        return lastMachine().status();
    }

    /** Returns the object that collects the running process's findings. */
    final Findings reportedFindings() {
        return findings;
    }

    /**
     * Sets the process's timing and fault behaviour. It applies at once, except that the clock's rate changes only at
     * the next start.
     */
    public void quality(NodeQuality newQuality) {
        quality = newQuality;
        mostRatePpm = Math.max(mostRatePpm, newQuality.maxRatePpm());
    }

    /** Returns the largest clock drift that this host has been allowed so far in this run, in parts per million. */
    public int mostRatePpm() {
        return mostRatePpm;
    }

    /** Starts the process, unless it is already running. */
    public abstract void start();

    /** Returns the node's state machine or, if the process has ended, its last one. */
    abstract Machine lastMachine();

    /** Returns the findings that follow from the node's status and from its stores. */
    abstract List<Finding> presentFindings();

    /** Creates the production API on top of {@code port}, which leads to this host's node. */
    abstract Sinkron services(LocalNode port, Callbacks callbacks, Duration lockTimeToLive);

    /** Called when the process has ended. If the machine has failed too, the disk loses all unforced writes. */
    abstract void ended(boolean withMachine);

    /** Returns the driver that performs the state machine's effects. */
    abstract ClientDriver driver();

    /** Called when the loop has collected a turn's effects, before it performs them. */
    void decided() {}

    /** Called when the loop has finished a turn. */
    void turned() {}

    /** Prepares a start with a new clock and an empty loop. Call {@link #launch} once the state machine exists. */
    final void boot() {
        long now = world.scheduler().nowNanos();
        int most = quality.maxRatePpm();
        // Draw from twice the range and clamp, so that half of the clocks have the maximum drift.
        int ppm = Math.max(-most, Math.min(most, 2 * random.nextInt(-most, most + 1)));
        clock = new NodeClock(now, random.nextLong(-ORIGIN_RANGE_NANOS, ORIGIN_RANGE_NANOS), ppm);
        suspendedNanos = 0;
        readAtNanos = now;
        wakefulClock = new WakefulClock(
                () -> withSuspensions() - suspendedNanos,
                this::withSuspensions,
                () -> Math.floorDiv(withSuspensions(), BOOT_RESOLUTION_NANOS) * BOOT_RESOLUTION_NANOS);
        starts++;
        paused = false;
        isStopping = false;
        stopped = Optional.empty();
        pausedUntilNanos = Long.MIN_VALUE;
        stepsToPause = NEVER;
        phase = Phase.ASLEEP;
        lastInputNanos = now;
        turnScheduled = false;
        timerAtNanos = NO_TIMER;
        isOff = false;
        calls = new OpenCalls();
        findings = new Findings(this::localNanos);
        connections = newConnections();
        record(Event.STARTED);
    }

    final List<ConnectedClient> clients() {
        return connections.clients();
    }

    private NumberedConnections newConnections() {
        int start = starts;
        return new NumberedConnections(address -> world.network().connections().connect(id, address), input -> {
            if (start == starts) {
                arrived(input, () -> world.recorder().trace(id.value(), () -> "<- " + input));
            }
        });
    }

    /** Starts the loop and the application. */
    final void launch() {
        isUp = true;
        application.ifPresent(this::run);
        scheduleTurn();
    }

    /** Whether the loop is between two turns, and has nothing to do. */
    final boolean isIdle() {
        return phase == Phase.ASLEEP && !paused && mailbox.isEmpty();
    }

    /**
     * Called when a new state machine has replaced the old one. Ends the connections, and fails the open calls with an
     * unknown outcome.
     */
    final void replaced() {
        world.network().connections().ended(id, false);
        calls.crashed(world.scheduler(), random, NOTICE_NANOS);
        scheduleTurn();
    }

    /**
     * Delivers an input from the network. While the process is paused, the input waits in the sockets.
     *
     * @param entering runs when the loop takes the input from its mailbox
     */
    final void arrived(Input input, Runnable entering) {
        if (!isUp || delays.holds(input, () -> arrived(input, entering))) {
            return;
        }
        NodeInput arrival = (machine, now) -> {
            record(Event.MESSAGE);
            entering.run();
            // planted: time-02.3
            machine.step(input, now);
        };
        if (isFrozen()) {
            sockets.add(arrival);
        } else {
            put(arrival);
        }
    }

    private void run(SimulatedProcess.Application code) {
        held.clear();
        processes++;
        SimulatedProcess started =
                new SimulatedProcess(this, world, random.split("process" + processes), lockTimeToLive);
        process = started;
        started.start("main", () -> code.run(started));
    }

    /** Returns how many processes have run the application on this host. */
    int processes() {
        return processes;
    }

    /** Runs a step on a thread of the process other than the loop's, unless the process has ended by then. */
    void inProcess(SimulatedProcess of, long delayNanos, Runnable step) {
        world.scheduler().after(delayNanos, () -> {
            if (of.isOver()) {
                return;
            }
            if (of == process && isFrozen()) {
                held.add(step);
                return;
            }
            record(Event.PROCESS);
            step.run();
        });
    }

    /** Converts a duration on this host's monotonic clock to the simulation's true time. */
    long trueNanos(long localNanos) {
        long now = world.scheduler().nowNanos();
        return clock.trueTime(clock.local(now) + localNanos) - now;
    }

    /**
     * Delivers the answer of a store or of an application's cache function, unless the process that asked for it has
     * ended. {@code start} is the value that {@link #starts()} had in that process.
     */
    final void answered(int start, Input input) {
        if (start == starts && isUp && !delays.holds(input, () -> answered(start, input))) {
            put((machine, now) -> {
                record(Event.STORE);
                machine.step(input, now);
            });
        }
    }

    /** Kills the process immediately. With {@code withMachine}, the disk also loses all unforced writes. */
    public void crash(boolean withMachine) {
        if (!isUp) {
            return;
        }
        record(Event.CRASH);
        world.recorder().trace(id().value(), () -> withMachine ? "loses power" : "is killed");
        isUp = false;
        starts++;
        mailbox.clear();
        sockets.clear();
        delays.clear();
        delays.forgetPause();
        isOff = withMachine;
        world.network().connections().ended(id, withMachine);
        ended(withMachine);
        calls.crashed(world.scheduler(), random, NOTICE_NANOS);
        if (process != null) {
            process.kill();
            process = null;
        }
    }

    /** Ends the node immediately but lets the application's process run on, until a new process replaces it. */
    void endWithout(SimulatedProcess survivor) {
        if (process == survivor) {
            process = null;
            crash(false);
            world.scheduler().after(REPLACEMENT_NANOS, () -> {
                if (!survivor.isOver()) {
                    survivor.kill();
                    start();
                }
            });
        }
    }

    /** Sets whether the node publishes events about changes of locks. */
    void publishLocks(boolean isWanted) {
        put((machine, now) -> machine.step(new Input.PublishLocks(isWanted), now));
    }

    /**
     * Requests an orderly stop, as a termination signal does. The application then closes the node. If there is no
     * application, the node is closed directly.
     *
     * @param ended receives {@link io.sinkron.machine.cache.CacheAnswer.Flushed} when the process has ended, or an
     *     unknown outcome if it crashed first
     */
    public void stop(long patienceNanos, Consumer<Answer> ended) {
        if (process == null) {
            stopNode(patienceNanos, () -> crash(false), ended);
        } else {
            isStopping = true;
            process.terminate(patienceNanos, ended);
        }
    }

    /**
     * Stops the node in an orderly way, as the runtime does when it is closed. The node hands its work over for at most
     * {@code patienceNanos}, and then {@code end} runs.
     *
     * @param ended receives {@link io.sinkron.machine.cache.CacheAnswer.Flushed} when the node has stopped, or an
     *     unknown outcome if it crashed first
     */
    void stopNode(long patienceNanos, Runnable end, Consumer<Answer> ended) {
        isStopping = true;
        int start = starts;
        long id = calls.next();
        calls.add(id, (report, grant) -> {
            if (start != starts) {
                ended.accept(report);
                return;
            }
            after(random.nextLong(STOP_NANOS), () -> {
                end.run();
                ended.accept(report);
            });
        });
        mailbox.add((machine, now) -> {
            record(Event.CALL);
            world.recorder().hash().add(id);
            world.recorder().trace(id().value(), () -> "is asked to stop");
            machine.step(new Input.Shutdown(id, patienceNanos), now);
        });
        scheduleTurn();
    }

    /** Returns whether the node has been asked to stop, but is still running. */
    public boolean isStopping() {
        return isUp && isStopping;
    }

    /**
     * Pauses the process, including its loop and its timers. The network and the disk keep working, and arriving
     * messages wait in the sockets.
     */
    public void pause(long nanos) {
        pause(nanos, Stopped.PROCESS);
    }

    /**
     * Schedules a pause in the middle of a turn.
     *
     * @param steps how many opportunities to pause are skipped first. There is one after each input, after each effect,
     *     and between the phases of a turn
     * @param isAmongInputs whether to postpone the pause until the loop is taking inputs, so that messages that arrive
     *     during the pause are handled in the same turn
     */
    public void pauseWithin(long nanos, int steps, boolean isAmongInputs, Stopped what) {
        if (isUp) {
            stepsToPause = steps;
            pausesAmongInputs = isAmongInputs;
            pauseWithin = () -> pause(nanos, what);
        }
    }

    /**
     * Pauses the process right after its next effect of a randomly chosen kind, if one occurs within
     * {@code withinNanos}.
     */
    public void pauseAfterAStep(long nanos, long withinNanos, SeededRandom source) {
        delays.pauseAfterAKind(source);
        pauseAfterEffect = () -> pauseWithin(nanos, 0, false, Stopped.PROCESS);
        after(withinNanos, delays::forgetPause);
    }

    /** Holds back all inputs of one randomly chosen kind (see {@link Delays}) until {@code nanos} have passed. */
    public void delayAKind(long nanos, SeededRandom source) {
        if (isUp) {
            delays.delayAKind(source);
            after(nanos, delays::release);
        }
    }

    /** Called after each step of a turn. Starts the scheduled pause if it is due, and returns whether it did. */
    private boolean standsStill() {
        if (stepsToPause == NEVER) {
            return false;
        }
        if (stepsToPause > 0) {
            stepsToPause--;
            return false;
        }
        if (pausesAmongInputs && phase != Phase.TAKING_INPUTS) {
            return false;
        }
        stepsToPause = NEVER;
        world.recorder().marks().reached("pause within a turn");
        pauseWithin.run();
        return true;
    }

    /**
     * Pauses the loop, the process or the whole machine for the given time, unless the host is down or already paused.
     */
    public void pause(long nanos, Stopped what) {
        if (!isUp || paused) {
            return;
        }
        paused = true;
        stopped = Optional.of(what);
        suspendedAtNanos = world.scheduler().nowNanos();
        world.recorder().trace(id().value(), () -> "pauses for " + nanos / NANOS_PER_MILLI + " ms");
        pausedUntilNanos = world.scheduler().nowNanos() + nanos;
        after(nanos, this::goOn);
    }

    /** Ends the current pause and all delays, and cancels any scheduled pause. */
    public void resume() {
        delays.forgetPause();
        delays.release();
        stepsToPause = NEVER;
        goOn();
    }

    private void goOn() {
        if (isUp && paused) {
            paused = false;
            pausedUntilNanos = world.scheduler().nowNanos();
            if (stopped.equals(Optional.of(Stopped.MACHINE))) {
                suspendedNanos += clock.local(pausedUntilNanos) - clock.local(suspendedAtNanos);
            }
            stopped = Optional.empty();
            lastInputNanos = pausedUntilNanos;
            world.recorder().trace(id().value(), () -> "goes on");
            if (!sockets.isEmpty()) {
                after(random.nextLong(SOCKETS_NANOS), this::readSockets);
            }
            for (Runnable step = held.poll(); step != null; step = held.poll()) {
                inProcess(Objects.requireNonNull(process), random.nextLong(SOCKETS_NANOS), step);
            }
            scheduleTurn();
        }
    }

    private void readSockets() {
        for (NodeInput input = sockets.poll(); input != null; input = sockets.poll()) {
            put(input);
        }
    }

    final void put(NodeInput input) {
        lastInputNanos = world.scheduler().nowNanos();
        mailbox.add(input);
        scheduleTurn();
    }

    /**
     * Makes a call at this node.
     *
     * @param then receives the answer, once: a refusal if the node is down, or an unknown outcome if it dies before
     *     answering
     * @return the call's id, for {@link #cancel}; 0 if the node is down
     */
    public long call(CallFactory factory, Consumer<Answer> then) {
        long id = isUp ? nextCall() : 0;
        long madeNanos = isUp ? localNanos() : 0;
        call(id, () -> factory.make(id, madeNanos), (answer, grant) -> then.accept(answer));
        return id;
    }

    long nextCall() {
        return calls.next();
    }

    /**
     * Makes a call with the given id.
     *
     * @param then receives the answer and, if the call acquired a lock, the id of the granted command
     */
    void call(long id, Supplier<Call> factory, BiConsumer<Answer, Optional<CommandId>> then) {
        if (!isUp) {
            world.scheduler()
                    .after(
                            NANOS_PER_MILLI,
                            () -> then.accept(new Refusal.Unavailable("the node is down", 100), Optional.empty()));
            return;
        }
        calls.add(id, then);
        put((machine, now) -> {
            Call call = factory.get();
            record(Event.CALL);
            world.recorder().hash().add(id);
            world.recorder().trace(id().value(), () -> "call " + call);
            long takenNanos = world.scheduler().nowNanos();
            Findings ofStart = findings;
            calls.add(id, (answer, grant) -> {
                ofStart.callEnded(call, now, answer);
                world.observers().forEach(observer -> observer.ended(this, call, takenNanos, answer));
                then.accept(answer, grant);
            });
            // planted: time-01.3
            machine.step(call, now);
        });
    }

    /** Cancels a call, which still gets an answer. Does nothing if the call has already been answered. */
    public void cancel(long call) {
        if (calls.isOpen(call)) {
            cancelFinally(call);
        }
    }

    /** As {@link #cancel}, but also for an answered call, to tell the node that the caller won't use the result. */
    void cancelFinally(long call) {
        if (isUp) {
            put((machine, now) -> {
                record(Event.CALL);
                world.recorder().hash().add(-call);
                world.recorder().trace(id().value(), () -> "cancel " + call);
                machine.step(new Input.Cancel(call), now);
            });
        }
    }

    /** Whether a call made since the last start is still to be answered. */
    public boolean isOpen(long call) {
        return calls.isOpen(call);
    }

    private void scheduleTurn() {
        if (!turnScheduled && !paused) {
            turnScheduled = true;
            after(random.nextLong(quality.maxTurnDelayNanos() + 1), this::turn);
        }
    }

    private void turn() {
        turnScheduled = false;
        if (paused) {
            return;
        }
        record(Event.TURN);
        if (phase != Phase.PERFORMING && !guarded(this::decide)) {
            return;
        }
        int start = starts;
        while (effects.hasNext()) {
            if (effectsToCrash-- == 0) {
                world.recorder().marks().reached("crash between two effects");
                crash(random.nextBoolean());
                return;
            }
            NodeEffect effect = effects.next();
            world.recorder().trace(id().value(), () -> "   " + effect);
            driver().perform(effect);
            if (delays.pausesAfter(effect)) {
                world.recorder().marks().reached("pause after one kind of step");
                pauseAfterEffect.run();
            }
            if (start != starts || standsStill()) {
                return;
            }
        }
        phase = Phase.ASLEEP;
        turned();
        if (process != null) {
            process.turned(lastMachine());
        }
        scheduleTimer();
    }

    /**
     * Runs the first part of a turn: passes the inputs and a due tick to the state machine, and collects its effects.
     * Returns false if a pause interrupts it; the next turn then continues where it stopped.
     */
    private boolean decide() {
        if (phase == Phase.ASLEEP) {
            phase = Phase.TAKING_INPUTS;
            heardUntil = localNanos();
        }
        if (phase == Phase.TAKING_INPUTS) {
            if (!takeInputs()) {
                return false;
            }
            phase = Phase.TICKING;
            if (standsStill()) {
                return false;
            }
        }
        if (phase == Phase.TICKING) {
            long now = localNanos();
            if (lastMachine().deadline() - now <= 0) {
                // planted: time-03.2
                lastMachine().step(new Input.Tick(heardUntil), now);
            }
            phase = Phase.TAKING_EFFECTS;
            if (standsStill()) {
                return false;
            }
        }
        List<NodeEffect> taken = lastMachine().effects(localNanos());
        effects = taken.iterator();
        effectsToCrash =
                random.chance(quality.crashInTurnProbability()) ? random.nextInt(taken.size() + 1) : Integer.MAX_VALUE;
        phase = Phase.PERFORMING;
        decided();
        return !standsStill();
    }

    /**
     * Passes the mailbox's inputs to the state machine, and returns false if a pause interrupts that. Their timestamps
     * are spread evenly between the last arrival (or the end of a pause) and now, so that time passes between them.
     */
    private boolean takeInputs() {
        long step = (world.scheduler().nowNanos() - lastInputNanos) / (mailbox.size() + 1);
        long time = lastInputNanos;
        for (NodeInput input = mailbox.poll(); input != null; input = mailbox.poll()) {
            time += step;
            input.enter(lastMachine(), localNanos(time));
            if (standsStill()) {
                return false;
            }
        }
        return true;
    }

    /**
     * Sets the timer for the state machine's next deadline. A pending timer is replaced only if the new deadline is
     * earlier. If the deadline has moved later, the timer fires too early and then sets itself again.
     */
    private void scheduleTimer() {
        long deadline = lastMachine().deadline();
        if (timerAtNanos != NO_TIMER && deadline - timerDeadline >= 0) {
            return;
        }
        long now = world.scheduler().nowNanos();
        long due = clock.trueTime(deadline + clock.local(now) - localNanos())
                + random.nextLong(quality.maxTimerDelayNanos() + 1);
        timerDeadline = deadline;
        timerAtNanos = due;
        after(due - now, () -> {
            if (timerAtNanos == due) {
                timerAtNanos = NO_TIMER;
                if (lastMachine().deadline() - localNanos() <= 0) {
                    scheduleTurn();
                } else {
                    scheduleTimer();
                }
            }
        });
    }

    /**
     * Runs a step of the state machine, and reports any exception as a violated invariant, because no input may make
     * the state machine throw.
     */
    final <T> T guarded(Supplier<T> step) {
        try {
            return step.get();
        } catch (Violation e) {
            throw e;
        } catch (RuntimeException e) {
            throw new Violation("G0 the machine never throws", "node " + id() + ": " + e, e);
        }
    }

    @SuppressWarnings("EnumOrdinal") // hashes are compared within one build
    final void record(Event kind) {
        world.recorder().event(nameHash, kind.ordinal() + 1);
    }

    /** Schedules an action, which is skipped if the process has ended or restarted by then. */
    final void after(long delayNanos, Runnable action) {
        int start = starts;
        world.scheduler().after(delayNanos, () -> {
            if (start == starts && isUp) {
                action.run();
            }
        });
    }

    /** Returns this host's monotonic clock, for code that reads the node's local copies of cache entries. */
    public LongSupplier clock() {
        return this::localNanos;
    }

    /** Notifies the world's observers that the node has published an event. */
    abstract void published(NodeEvent event);

    private final class Side implements SimulatedConnections.Side {
        @Override
        public State state() {
            if (!isUp) {
                return isOff ? State.OFF : State.KILLED;
            }
            return isFrozen() ? State.FROZEN : State.RUNNING;
        }

        @Override
        public Connection.Listener listener() {
            return connections;
        }
    }

    /** Performs the effects that are common to members and clients. */
    class CommonEffects implements ClientDriver {
        @Override
        public void connection(NodeEffect.OfConnection effect) {
            connections.perform(effect);
        }

        @Override
        public void complete(NodeEffect.Complete complete) {
            world.recorder().hash().add(complete.call());
            world.recorder().hash().addContent(complete.answer());
            calls.complete(complete);
        }

        @Override
        public void publish(NodeEvent event) {
            world.recorder().hash().addContent(event);
            findings.published(event);
            published(event);
            if (process != null) {
                process.published(event);
            }
        }

        @Override
        public void finding(NodeEffect.OfFinding effect) {
            findings.perform(effect);
        }

        @Override
        public void lost(NodeEffect.Loss loss) {
            if (process != null) {
                process.lost(loss);
            }
        }

        @Override
        public void compute(NodeEffect.Compute compute) {
            world.recorder().hash().add(compute.call());
            int start = starts;
            threads.run(compute, quality.functionTroubleProbability(), input -> answered(start, input));
        }
    }
}
