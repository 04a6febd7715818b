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
 * One machine with the process of a member or a client. It drives the production state machine as the runtime's event
 * loop does (drain the mailbox, tick if due, take the effects, perform them in order), by a clock of its own. It can
 * crash at any event and between any two effects. It can stand still, between two turns or between any two steps of
 * one: two inputs, the tick, two effects. Not thread-safe.
 */
@NullMarked
@SuppressWarnings("NullAway.Init") // each start sets the clock and the loop's state
public abstract class SimulatedHost {
    static final long NANOS_PER_MILLI = 1_000_000;

    private static final long ORIGIN_RANGE_NANOS = 1L << 60;
    private static final long NOTICE_NANOS = 50 * NANOS_PER_MILLI;

    /** So soon after the node has let it go its process ends. */
    static final long STOP_NANOS = 2 * NANOS_PER_MILLI;

    /** A process that has closed its node is replaced after this time. */
    static final long REPLACEMENT_NANOS = 1_000 * NANOS_PER_MILLI;

    private static final long NO_TIMER = Long.MAX_VALUE;
    private static final int NEVER = -1;

    /** How long after a pause of the process the threads that read its sockets may take to hand over what has come meanwhile. */
    private static final long SOCKETS_NANOS = 2 * NANOS_PER_MILLI;

    /** The time since boot is as exact as Linux tells it. */
    private static final long BOOT_RESOLUTION_NANOS = 10 * NANOS_PER_MILLI;

    /** The part of a node that is paused. */
    public enum Stopped {
        /** The thread of the node's loop: its mailbox fills. */
        LOOP,
        /** The process: what is sent to it waits in the sockets. */
        PROCESS,
        /** The machine, and with it the clock that doesn't count suspensions. */
        MACHINE
    }

    /** Makes a call from its id and the node's clock. */
    @FunctionalInterface
    public interface CallFactory {
        /** The call. */
        Call make(long id, long nowNanos);
    }

    /** Where the loop is in its turn, so that it can go on there after a pause. */
    private enum Phase {
        ASLEEP,
        TAKING_INPUTS,
        TICKING,
        TAKING_EFFECTS,
        PERFORMING
    }

    /** The kinds of events in a run's hash. */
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
    /** The application's side of the present start; null without an application. */
    private @Nullable SimulatedProcess process;
    /** Steps of the application's threads that wait until the process goes on. */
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

    /** Gives its link to the network a rate in Mbit/s. */
    public final void rate(int megabitsPerSecond) {
        world.network().access().rate(id, megabitsPerSecond);
    }

    /** Its name. */
    public final NodeId id() {
        return id;
    }

    /**
     * Runs an application in its process from its next start on.
     *
     * @param lockTimeToLive as in {@link io.sinkron.Sinkron.Builder#lockTimeToLive}
     */
    public void application(SimulatedProcess.Application code, Duration lockTimeToLive) {
        application = Optional.of(code);
        this.lockTimeToLive = lockTimeToLive;
    }

    /** The application's side of its present start; empty while it is down, and without an application. */
    public Optional<SimulatedProcess> process() {
        return Optional.ofNullable(process);
    }

    /** Whether it runs (paused or not). */
    public boolean isUp() {
        return isUp;
    }

    /** Returns whether its loop is paused. */
    public boolean isPaused() {
        return paused;
    }

    /** Whether the whole process stands still, so that no other thread reads its cache lines either. */
    public boolean isFrozen() {
        return stopped.isPresent() && stopped.get() != Stopped.LOOP;
    }

    /** Until when it stood still last, in true time; {@link Long#MIN_VALUE} if never since its start. */
    public long pausedUntilNanos() {
        return pausedUntilNanos;
    }

    /** How often it has been started. */
    public int starts() {
        return starts;
    }

    /** Returns the reading of its monotonic clock. */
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

    /** Returns the reading of its wall clock. */
    public long wallMillis() {
        return SimulatedNode.WALL_EPOCH_MILLIS + world.scheduler().nowNanos() / NANOS_PER_MILLI + wallOffMillis;
    }

    /** Sets its wall clock so far from the right time. A member draws another error at each start. */
    public void setWallClock(long offMillis) {
        wallOffMillis = offMillis;
    }

    /** Returns what is wrong at present, the worst first, as the runtime lists it. */
    public List<Finding> findings() {
        return isUp
                ? findings.ofNode(status(), isStopping, wallMillis(), presentFindings())
                : List.of(StatusFindings.STOPPED);
    }

    /** Returns the status of its last turn. It must have been started. */
    public NodeStatus status() {
        return lastMachine().status();
    }

    /** Returns the keeper of the present start's findings. */
    final Findings reportedFindings() {
        return findings;
    }

    /** How its process behaves from now on; the clock's rate from the next start. */
    public void quality(NodeQuality newQuality) {
        quality = newQuality;
        mostRatePpm = Math.max(mostRatePpm, newQuality.maxRatePpm());
    }

    /** Returns how fast its clock may be at any start of this run so far, in millionths. */
    public int mostRatePpm() {
        return mostRatePpm;
    }

    /** Starts it. Does nothing if it runs. */
    public abstract void start();

    /** Returns its state machine; after its end, the last one. */
    abstract Machine lastMachine();

    /** Returns the findings that follow from its status and from its stores. */
    abstract List<Finding> presentFindings();

    /** Returns the production services over a way to this host. */
    abstract Sinkron services(LocalNode port, Callbacks callbacks, Duration lockTimeToLive);

    /** The process has ended. With the machine, its disk loses what wasn't forced. */
    abstract void ended(boolean withMachine);

    /** Performs the effects of its turns. */
    abstract ClientDriver driver();

    /** The loop has decided what to do in a turn. */
    void decided() {}

    /** The loop has ended a turn. */
    void turned() {}

    /** Begins a start: a new clock, and an empty loop. {@link #launch} follows when there is a state machine. */
    final void boot() {
        long now = world.scheduler().nowNanos();
        int most = quality.maxRatePpm();
        // Half of the clocks are at the limit.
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

    /** Ends the open calls as unknown, because another state machine has taken over. */
    final void replaced() {
        world.network().connections().ended(id, false);
        calls.crashed(world.scheduler(), random, NOTICE_NANOS);
        scheduleTurn();
    }

    /**
     * Takes an input from the network. It waits in the sockets while the process stands still.
     *
     * @param entering is told when the loop takes the input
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

    /** How many processes have run its application. */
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

    /** Returns how long this duration of its monotonic clock takes. */
    long trueNanos(long localNanos) {
        long now = world.scheduler().nowNanos();
        return clock.trueTime(clock.local(now) + localNanos) - now;
    }

    /** A store or a function has answered the node that asked it. */
    final void answered(int start, Input input) {
        if (start == starts && isUp && !delays.holds(input, () -> answered(start, input))) {
            put((machine, now) -> {
                record(Event.STORE);
                machine.step(input, now);
            });
        }
    }

    /** Kills the process at once. With the machine, its disk loses what wasn't forced. */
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

    /** The node ends at once, but its process goes on without it until another one takes its place. */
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

    /** Sets whether the node tells of changes of locks. */
    void publishLocks(boolean isWanted) {
        put((machine, now) -> machine.step(new Input.PublishLocks(isWanted), now));
    }

    /**
     * Asks it to stop in order, as the operating system does. Its application closes the node; without one, the node is
     * closed directly.
     *
     * @param ended gets {@link io.sinkron.machine.cache.CacheAnswer.Flushed} when the process has ended, or that the outcome is unknown if it died before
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
     * Asks it to stop in order, as the runtime does when it is closed. It hands over what it has, for this time at most, and then its process ends.
     *
     * @param ended gets {@link io.sinkron.machine.cache.CacheAnswer.Flushed} when the process has ended, or that the outcome is unknown if it died before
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

    /** Whether it has been asked to stop, and runs still. */
    public boolean isStopping() {
        return isUp && isStopping;
    }

    /** The process stands still for a while: no turn, no timer; the network and the disk go on. Arriving messages wait in the sockets. */
    public void pause(long nanos) {
        pause(nanos, Stopped.PROCESS);
    }

    /**
     * Stands still for a while in the middle of a turn.
     *
     * @param steps after how many further steps: inputs, ticks, effects
     * @param isAmongInputs whether it then still goes on to the next input, so that what comes meanwhile is taken in the same turn
     */
    public void pauseWithin(long nanos, int steps, boolean isAmongInputs, Stopped what) {
        if (isUp) {
            stepsToPause = steps;
            pausesAmongInputs = isAmongInputs;
            pauseWithin = () -> pause(nanos, what);
        }
    }

    /** The process stands still right after its next effect of one kind, if there is one within {@code withinNanos}. */
    public void pauseAfterAStep(long nanos, long withinNanos, SeededRandom source) {
        delays.pauseAfterAKind(source);
        pauseAfterEffect = () -> pauseWithin(nanos, 0, false, Stopped.PROCESS);
        after(withinNanos, delays::forgetPause);
    }

    /** All messages or answers of one kind that arrive within this time wait until its end. */
    public void delayAKind(long nanos, SeededRandom source) {
        if (isUp) {
            delays.delayAKind(source);
            after(nanos, delays::release);
        }
    }

    /** After each step of a turn: whether the node stands still here. */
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

    /** The process, its loop alone, or the machine stands still for a while, between two turns. */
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

    /** Ends a pause and all delays, and forgets a pause that is still to come. */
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
     * @param then gets the answer, once; if the node dies first, that the outcome is unknown
     * @return names the call for {@link #cancel}; 0 if the node is down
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

    /** @param then gets also the command that was granted, if the call acquired a lock */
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

    /** The client of a call gives it up; it is answered all the same. Does nothing if it has been. */
    public void cancel(long call) {
        if (calls.isOpen(call)) {
            cancelFinally(call);
        }
    }

    /** As {@link #cancel}; if the call has been answered, its caller doesn't use the result. */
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

    /** Takes the inputs, ticks, and takes the effects. False if the node stands still before it has them; it goes on from there. */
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

    /** Time passes between the inputs: from when the last of them came, or the node went on, until now. */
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

    /** A timer that is set rings; what is due later by then sets it anew, and what is due earlier replaces it. */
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

    /** An exception out of the machine is a broken invariant whatever its type: nothing from outside may make it throw. */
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

    /** Runs unless the process is another one by then. */
    final void after(long delayNanos, Runnable action) {
        int start = starts;
        world.scheduler().after(delayNanos, () -> {
            if (start == starts && isUp) {
                action.run();
            }
        });
    }

    /** This node's clock as a reader of its cache lines sees it. */
    public LongSupplier clock() {
        return this::localNanos;
    }

    /** Tells the observers of an event that the node has published. */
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

    /** Performs the effects that members and clients have alike. */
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
