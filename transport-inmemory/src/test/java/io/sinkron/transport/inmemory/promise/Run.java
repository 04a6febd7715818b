package io.sinkron.transport.inmemory.promise;

import io.sinkron.transport.inmemory.sim.workload.Environment;
import io.sinkron.transport.inmemory.sim.world.SimulatedHost;
import io.sinkron.transport.inmemory.sim.world.SimulatedProcess;
import io.sinkron.transport.inmemory.sim.world.Violation;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** The state that all parts of the application share in one run: its habits, its phase and its verdict. */
final class Run {
    private final Environment environment;
    private final Set<Habit> habits;
    private final Map<Thread, SimulatedProcess> working = new LinkedHashMap<>();
    private final Set<SimulatedProcess> closing = new HashSet<>();
    private boolean isEnding;
    private long names;

    Run(Environment environment, Set<Habit> habits) {
        this.environment = environment;
        this.habits = habits;
    }

    Environment environment() {
        return environment;
    }

    boolean has(Habit habit) {
        return habits.contains(habit);
    }

    /** Returns whether nodes or their links fail for reasons outside of the applications. */
    boolean hasFaults() {
        // A proxy that reloads loses messages, so a call with a short deadline may be refused.
        return hasFailingNodes() || has(Habit.RELOADING_PROXIES);
    }

    /** Returns whether nodes crash, pause, restart or are cut off for reasons outside of the applications. */
    boolean hasFailingNodes() {
        return has(Habit.COMMON_FAULTS) || has(Habit.ALL_FAULTS) || has(Habit.UPGRADING) || has(Habit.DYING_MEMBERS);
    }

    /** Returns whether nodes end only by {@code close}. Promises of time hold in such a run. */
    boolean isOrderly() {
        return !hasFaults() && !has(Habit.CRASHING) && !has(Habit.LEAVING);
    }

    /** Returns whether all nodes serve during the whole run. */
    boolean isCalm() {
        return isOrderly() && !has(Habit.CLOSING_NODES) && !has(Habit.BROKEN_CONNECTIONS);
    }

    /** Returns the true time in nanoseconds. */
    long now() {
        return environment.nowNanos();
    }

    /** Returns whether this much time has passed since a reading of {@link #now}. */
    boolean hasPassed(long sinceNanos, Duration time) {
        return now() - sinceNanos > time.toNanos();
    }

    /** As {@link #hasPassed}, for a duration of the cluster's time: a fast leader and a hand-over may shorten it a little. */
    boolean hasLasted(long sinceNanos, Duration time) {
        Duration gain = has(Habit.DRIFTING_CLOCKS) ? time.dividedBy(20) : Duration.ZERO;
        return hasPassed(sinceNanos, time.minus(gain).minusMillis(50));
    }

    /** Runs a check later, outside of all processes. */
    void after(Duration delay, Runnable check) {
        environment.after(delay.toNanos(), check);
    }

    /** Returns a name that no other call of this method returns. */
    String newName(String prefix) {
        return prefix + ++names;
    }

    /** Counts a check of a promise, and ends the run if the promise is broken. */
    void check(Promise promise, boolean holds, Supplier<String> detail) {
        environment.mark(promise.id());
        if (!holds) {
            Violation violation = new Violation(promise.id(), detail.get());
            // The scheduler throws it, because the library catches what handlers and tasks throw.
            environment.after(0, () -> {
                throw violation;
            });
        }
    }

    /** Returns whether a process lives and has not stood still since this time. */
    boolean hasRunSince(SimulatedProcess process, long nanos) {
        SimulatedHost node = process.host();
        return !process.isOver() && !node.isPaused() && node.pausedUntilNanos() < nanos;
    }

    /** Notes that the application closes the node of its process. */
    void closes(SimulatedProcess process) {
        closing.add(process);
    }

    boolean isClosing(SimulatedProcess process) {
        return closing.contains(process);
    }

    /** Starts a thread that the end of the run waits for. */
    void start(SimulatedProcess process, String name, Runnable code) {
        Thread thread = process.start(name, () -> {
            code.run();
            working.remove(Thread.currentThread());
        });
        working.put(thread, process);
    }

    /** Returns the names of the threads that still work. */
    List<String> working() {
        working.values().removeIf(SimulatedProcess::isOver);
        return working.entrySet().stream()
                .map(each -> each.getValue().id() + "/" + each.getKey().getName())
                .toList();
    }

    /** Tells the applications to end their work. */
    void end() {
        isEnding = true;
    }

    boolean isEnding() {
        return isEnding;
    }
}
