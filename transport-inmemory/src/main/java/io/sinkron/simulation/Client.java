package io.sinkron.simulation;

import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.simulation.Choices.Step;
import io.sinkron.transport.inmemory.sim.world.SeededRandom;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ScheduledExecutorService;
import java.util.random.RandomGenerator;

/**
 * One client from a start of its process to its end: waits until the node serves, makes the application's object, and
 * runs its steps. Runs on a thread of its process.
 */
final class Client implements ClientWorld, Runnable {
    private static final long MILLI = 1_000_000;
    private static final Duration LONGEST_WAIT = Duration.ofDays(1);
    private static final Duration BETWEEN_STARTS = Duration.ofMillis(500);

    /** The pauses of the clients once everything works again. */
    private static final double MEAN_LAST_PAUSE_NANOS = 500 * MILLI;

    private final Run run;
    private final int index;
    private final SimulatedProcess process;
    private final SeededRandom seed;
    private final ScheduledExecutorService scheduler;
    private final InstantSource clock;

    /**
     * The application's source of randomness; each step has a generator of its own, so one step less doesn't change the
     * others.
     */
    private SeededRandom random;

    private SeededRandom ofStep;
    private int callsInStep;

    private final RandomGenerator drawn = () -> random.nextLong();

    /**
     * @param clockOffMillis how wrong the wall clock of its machine is
     * @param seed of this client in the whole run; only split
     */
    Client(Run run, int index, SimulatedProcess process, long clockOffMillis, SeededRandom seed) {
        this.run = run;
        this.index = index;
        this.process = process;
        this.seed = seed;
        this.ofStep = seed.split("start");
        this.random = ofStep;
        this.scheduler = new ClientScheduler(process.platform(), name());
        this.clock = () -> run.surroundings().clock().instant().plusMillis(clockOffMillis);
    }

    static String name(int index) {
        return "client " + (index + 1);
    }

    @Override
    public void run() {
        try {
            process.sinkron().awaitReady(LONGEST_WAIT);
        } catch (SinkronException stopping) {
            return;
        }
        Runnable client = make();
        for (Step step : run.steps(index)) {
            // A client that is busy, or was started later, misses steps.
            if (step.atMillis() * MILLI >= run.nowNanos()) {
                sleepUntil(step.atMillis() * MILLI);
                perform(client, step.number());
            }
        }
        sleepUntil(run.untilNanos());
        SeededRandom pauses = seed.split("last pauses");
        for (int number = -1; run.goesOn(); number--) {
            perform(client, number);
            sleep(Duration.ofNanos(pauses.exponentialNanos(MEAN_LAST_PAUSE_NANOS)));
        }
    }

    private Runnable make() {
        Runnable[] made = new Runnable[1];
        while (made[0] == null) {
            run.attempt(
                    index, "", () -> made[0] = run.plan().clients().get(index).apply(this));
            if (made[0] == null) {
                sleep(BETWEEN_STARTS);
            }
        }
        return made[0];
    }

    private void perform(Runnable client, int number) {
        ofStep = seed.split("step" + number);
        random = ofStep.split("application");
        callsInStep = 0;
        run.attempt(index, label(client), client);
    }

    /** Decides what happens to the next call to something outside of the cluster. */
    SeededRandom nextCall() {
        return ofStep.split("call" + callsInStep++);
    }

    /** The client's own name for itself, or that of its class. */
    private static String label(Runnable client) {
        Class<?> type = client.getClass();
        return type.isHidden() || type.isSynthetic() || type.isAnonymousClass()
                ? "run()"
                : type.getSimpleName() + ".run()";
    }

    private void sleepUntil(long nanos) {
        sleep(Duration.ofNanos(Math.max(0, nanos - run.nowNanos())));
    }

    @Override
    public Sinkron node() {
        return process.sinkron();
    }

    @Override
    public String name() {
        return name(index);
    }

    @Override
    public InstantSource clock() {
        return clock;
    }

    @Override
    public Duration elapsed() {
        return run.surroundings().elapsed();
    }

    @Override
    public RandomGenerator random() {
        return drawn;
    }

    @Override
    public ScheduledExecutorService scheduler() {
        return scheduler;
    }

    @Override
    public <T> T state(Class<T> type) {
        return run.surroundings().state(type);
    }

    @Override
    public Remote remote(String name) {
        return run.surroundings().remote(name);
    }

    @Override
    public void sleep(Duration time) {
        try {
            process.sleep(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void note(String what) {
        run.note(what);
    }
}
