package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.NodeId;
import io.sinkron.runtime.Platform;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool.ManagedBlocker;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * The threads of simulated applications. They are real threads, but one thread has the turn, and only that one runs. An
 * event of the scheduler gives the turn to a thread; virtual time stands still until that thread waits. So a seed decides
 * the order of all steps.
 *
 * <p>A thread that waits runs the scheduler's events itself until the turn is another thread's. That saves half of the
 * switches between threads, which take more time than all the rest.
 *
 * <p>A thread waits in virtual time wherever it waits for the library: in blocking calls, and in {@code get} and {@code
 * join} of the library's futures. It may also wait for a future of its own, such as {@code CompletableFuture.allOf}, but
 * without a time limit. Any other wait (for a monitor or a {@code java.util.concurrent} lock that another thread has,
 * {@link Thread#sleep}) stops the whole simulation; after some seconds the run fails and names the place.
 */
public final class SteppedThreads implements AutoCloseable {
    private static final long CHECK_NANOS = 500_000;
    private static final long MOST_BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MOST_RUNNING_NANOS = TimeUnit.SECONDS.toNanos(60);
    /** A longer gap between two checks is a pause of the JVM, which doesn't count against the watched thread. */
    private static final long MOST_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long END_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** The waits after the end of a run until a thread that catches everything is abandoned. */
    private static final int MOST_WAITS_AFTER_END = 100;

    private final Scheduler scheduler;
    private final LongSupplier realClock;
    private final Set<SteppedThread> alive = new LinkedHashSet<>();
    /** Threads that wait for a future that isn't the library's. */
    private final List<SteppedThread> waitingOutside = new ArrayList<>();

    private volatile Thread turn;
    /** The thread that runs the simulation. It has the turn while no application runs. */
    private Thread main;

    private Throwable failure;
    private long created;
    private volatile boolean isClosed;

    SteppedThreads(Scheduler scheduler, LongSupplier realClock) {
        this.scheduler = scheduler;
        this.realClock = realClock;
    }

    /** Ends a thread when the run is over. */
    private static final class RunIsOver extends Error {
        private static final long serialVersionUID = 1L;

        RunIsOver() {
            super("the simulation is over", null, false, false);
        }
    }

    /** The process of a thread: it drops its steps once it has ended. */
    interface Process {
        /** The node in this process. */
        NodeId node();

        /** Runs a step soon. */
        void soon(Runnable step);

        /** Runs a step after a duration of the process's clock. Returns what cancels it. */
        Runnable after(long nanos, Runnable step);
    }

    /** Creates a thread that isn't started yet. */
    SteppedThread create(String name, Runnable code, Process process) {
        return new SteppedThread(name, code, process, ++created);
    }

    /**
     * Returns the calling thread.
     *
     * @throws IllegalStateException if it is none of the simulation's
     */
    static SteppedThread current() {
        if (Thread.currentThread() instanceof SteppedThread thread) {
            thread.takeTurn();
            return thread;
        }
        throw new IllegalStateException("the thread " + Thread.currentThread().getName()
                + " isn't part of the simulation, so it can't wait in virtual time; use the executors of the simulated"
                + " world");
    }

    /** An event: gives the turn to a thread. Returns when the calling thread has it again. */
    private void step(SteppedThread thread) {
        thread.isWoken = true;
        Thread runner = Thread.currentThread();
        if (runner == thread) {
            return;
        }
        if (runner instanceof SteppedThread other) {
            giveTurn(thread);
            other.takeTurn();
        } else {
            main = runner;
            giveTurn(thread);
            watch();
        }
    }

    private void giveTurn(Thread next) {
        turn = next;
        if (next instanceof SteppedThread thread && !thread.isRunning) {
            thread.isRunning = true;
            alive.add(thread);
            thread.begin();
        } else {
            LockSupport.unpark(next);
        }
    }

    /** Returns a thread that waited for a future of its own, which is done now; null if there is none. */
    private SteppedThread released() {
        for (Iterator<SteppedThread> each = waitingOutside.iterator(); each.hasNext(); ) {
            SteppedThread thread = each.next();
            if (!isWaitingForFuture(thread)) {
                each.remove();
                return thread;
            }
        }
        return null;
    }

    /**
     * A thread whose future is done stays parked until the operating system runs it. It must not count as waiting, or it
     * could lose its turn just as it begins to run.
     */
    private static boolean isWaitingForFuture(Thread thread) {
        return thread.getState() == Thread.State.WAITING
                && LockSupport.getBlocker(thread) instanceof ManagedBlocker future
                && !future.isReleasable();
    }

    /** The main thread waits for its turn, and watches the one that has it. */
    private void watch() {
        Thread watched = null;
        long events = 0;
        long checkedAt = 0;
        long stalledNanos = 0;
        while (true) {
            if (turn == main) {
                throwFailure();
                SteppedThread next = released();
                if (next == null) {
                    return;
                }
                giveTurn(next);
            }
            LockSupport.parkNanos(this, CHECK_NANOS);
            Thread running = turn;
            if (running == main) {
                continue;
            }
            long now = realClock.getAsLong();
            if (isWaitingForFuture(running)) {
                waitingOutside.add((SteppedThread) running);
                turn = main;
            } else if (running != watched || scheduler.executed() != events) {
                watched = running;
                events = scheduler.executed();
                stalledNanos = 0;
            } else {
                stalledNanos += Math.min(now - checkedAt, MOST_GAP_NANOS);
                checkProgress(running, stalledNanos);
            }
            checkedAt = now;
        }
    }

    private void throwFailure() {
        Throwable thrown = failure;
        failure = null;
        if (thrown instanceof Error error) {
            throw error;
        }
        if (thrown instanceof Violation violation) {
            throw violation;
        }
        if (thrown != null) {
            throw new Violation("A0 no thread of an application dies", "it ended with " + thrown, thrown);
        }
    }

    private static void checkProgress(Thread thread, long nanos) {
        boolean isBlocked = thread.getState() != Thread.State.RUNNABLE;
        if (nanos < (isBlocked ? MOST_BLOCKED_NANOS : MOST_RUNNING_NANOS)) {
            return;
        }
        StringBuilder where = new StringBuilder("the thread ")
                .append(thread.getName())
                .append(isBlocked ? " has blocked" : " has run without waiting")
                .append(" for ")
                .append(TimeUnit.NANOSECONDS.toSeconds(nanos))
                .append(" s, while virtual time stands still. Let it wait by the clock and the futures of the simulated"
                        + " world, not by a monitor, lock or sleep of the JDK. It is at:");
        for (StackTraceElement frame : thread.getStackTrace()) {
            where.append(System.lineSeparator()).append("    ").append(frame);
        }
        throw new Violation("A1 an application waits in virtual time only", where.toString());
    }

    /** The run is over: ends the threads that wait, one after the other. */
    @Override
    public void close() {
        isClosed = true;
        main = Thread.currentThread();
        for (SteppedThread thread : List.copyOf(alive)) {
            thread.end();
        }
        alive.clear();
        waitingOutside.clear();
    }

    /** A thread of an application. */
    final class SteppedThread extends Thread {
        private final Runnable code;
        private final Process process;
        private final long number;
        private boolean isStarted;
        private boolean isRunning;
        private volatile boolean hasEnded;
        private boolean isWaiting;
        private boolean isWoken;
        private boolean isInterruptDue;
        private long waits;
        private int waitsAfterEnd;

        private SteppedThread(String name, Runnable code, Process process, long number) {
            super(null, null, name, 0, false);
            this.code = code;
            this.process = process;
            this.number = number;
            setDaemon(true);
        }

        /** In whose process it runs. */
        NodeId node() {
            return process.node();
        }

        /** {@inheritDoc} The thread runs when the scheduler comes to it. */
        @Override
        public synchronized void start() {
            if (isStarted) {
                throw new IllegalThreadStateException(getName() + " was started before");
            }
            isStarted = true;
            process.soon(() -> step(this));
        }

        private void begin() {
            super.start();
        }

        /** {@inheritDoc} It has terminated with its last turn, although the real thread takes a moment longer. */
        @Override
        public State getState() {
            return hasEnded ? State.TERMINATED : super.getState();
        }

        /** The same in each run of a seed, unlike the JDK's. */
        @Override
        @SuppressWarnings("deprecation") // Its replacement is final.
        public long getId() {
            return number;
        }

        @Override
        public void run() {
            try {
                code.run();
            } catch (RunIsOver over) {
                // Nothing is left to be done.
            } catch (Throwable thrown) {
                failure = isClosed ? null : thrown;
            } finally {
                // A future of the application may have woken this thread before its turn.
                takeTurn();
                alive.remove(this);
                hasEnded = true;
                giveTurn(main);
            }
        }

        /** Also for a thread that a future of the application has woken before its turn. */
        private void takeTurn() {
            while (turn != this) {
                LockSupport.park(SteppedThreads.this);
            }
            if (isClosed && waitsAfterEnd++ > MOST_WAITS_AFTER_END) {
                giveTurn(main);
                while (true) {
                    LockSupport.park(SteppedThreads.this);
                }
            }
        }

        /**
         * Waits until a future is done, the time is over, or the thread is interrupted. Its interrupt flag must be clear.
         *
         * @param nanos by the clock of its process; {@link Platform#FOREVER} for no limit
         */
        void await(CompletableFuture<?> future, long nanos) {
            long wait = ++waits;
            isWaiting = true;
            isWoken = false;
            future.whenComplete((value, error) -> wake(wait));
            Runnable cancellation = nanos == Platform.FOREVER ? () -> {} : process.after(nanos, () -> wake(wait));
            runEventsUntilWoken();
            cancellation.run();
        }

        private void wake(long wait) {
            if (isWaiting && waits == wait) {
                isWaiting = false;
                process.soon(() -> step(this));
            }
        }

        private void runEventsUntilWoken() {
            SteppedThread next = isClosed ? null : released();
            if (next != null) {
                giveTurn(next);
                takeTurn();
            }
            while (!isWoken && !isClosed) {
                runEvent();
            }
            if (isClosed) {
                throw new RunIsOver();
            }
            if (isInterruptDue) {
                isInterruptDue = false;
                super.interrupt();
            }
        }

        /** Runs the next event; if there is none for now, the main thread goes on. */
        private void runEvent() {
            boolean isDone;
            try {
                isDone = scheduler.runNext();
            } catch (RunIsOver over) {
                throw over;
            } catch (Throwable broken) {
                failure = broken;
                isDone = false;
            }
            if (!isDone) {
                giveTurn(main);
                takeTurn();
            }
        }

        @Override
        public void interrupt() {
            // A waiting thread runs the scheduler's events, and one of them may interrupt it.
            if (Thread.currentThread() == this && isWoken) {
                super.interrupt();
            } else {
                isInterruptDue = true;
                wake(waits);
            }
        }

        @Override
        public boolean isInterrupted() {
            return isInterruptDue || super.isInterrupted();
        }

        /** Ends it by an exception out of its wait. If it catches that and goes on, it is left behind. */
        private void end() {
            if (waitingOutside.contains(this)) {
                super.interrupt();
            }
            long until = System.nanoTime() + END_NANOS;
            giveTurn(this);
            while (turn != main && System.nanoTime() - until < 0) {
                LockSupport.parkNanos(this, CHECK_NANOS);
            }
        }
    }
}
