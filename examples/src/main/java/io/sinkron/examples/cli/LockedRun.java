package io.sinkron.examples.cli;

import io.sinkron.runtime.SystemClock;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Runs a command while a lock is held: from the grant until the last process of the job has ended. The job is ended early only when the
 * lock can't be kept: it gets SIGTERM while the lock is still held, and SIGKILL before anybody else can have it. For one use.
 */
final class LockedRun {
    /** SIGQUIT isn't among them: the JVM keeps it for its thread dumps. */
    private static final List<String> PASSED_ON = List.of("HUP", "INT", "TERM", "USR1", "USR2");

    private static final int LOST = 1;
    private static final int NOT_STARTED = 127;
    private static final int BY_SIGNAL = 128;
    private static final long TICK_MILLIS = 100;

    private final ApiClient api;
    private final HeldLock.Wanted wanted;
    private final List<String> command;
    private final PrintStream err;

    /** Interrupted by a signal while there is no job. */
    private final Thread runner = Thread.currentThread();

    private Job job;
    private volatile Signals.Signal stoppedBy;

    LockedRun(ApiClient api, HeldLock.Wanted wanted, List<String> command, PrintStream err) {
        this.api = api;
        this.wanted = wanted;
        this.command = command;
        this.err = err;
    }

    /** Returns the status to exit with: the command's own, if it was started and the lock kept. */
    int run() throws InterruptedException {
        Signals signals = new Signals(PASSED_ON, this::onSignal);
        try {
            HeldLock lock = HeldLock.acquire(api, wanted, SystemClock::nanos);
            int status = runUnder(lock);
            if (!lock.release()) {
                say("no server confirmed the release of the lock '" + wanted.name() + "'; it expires within "
                        + wanted.timeToLive().toSeconds() + " s");
            }
            return status;
        } catch (CommandFailure failure) {
            if (stoppedBy == null) {
                throw failure;
            }
            return BY_SIGNAL + stoppedBy.number();
        } finally {
            signals.close();
            // A signal that came late has interrupted nothing.
            Thread.interrupted();
        }
    }

    private int runUnder(HeldLock lock) throws InterruptedException {
        Job started = start(lock);
        if (started == null) {
            return stoppedBy == null ? NOT_STARTED : BY_SIGNAL + stoppedBy.number();
        }
        boolean isTold = false;
        while (!started.awaitEnd(TICK_MILLIS)) {
            boolean isOver = lock.isOver();
            if (!isOver && (isTold || !lock.isEnding())) {
                continue;
            }
            if (!isTold) {
                isTold = true;
                say("the lock '" + wanted.name() + "' is lost, so its command is being stopped: " + lock.loss());
            }
            started.signal(isOver ? "KILL" : "TERM");
        }
        synchronized (this) {
            job = null;
        }
        return isTold ? LOST : started.status();
    }

    /** Null if the command can't be started, or a signal came first. */
    private synchronized Job start(HeldLock lock) {
        if (stoppedBy != null) {
            // It has done its work; the release needs this thread.
            Thread.interrupted();
            return null;
        }
        try {
            job = Job.start(command, Map.of("SINKRON_FENCING_TOKEN", Long.toString(lock.token())));
        } catch (IOException e) {
            say(e.getMessage());
        }
        return job;
    }

    private void say(String line) {
        err.println("sinkron: " + line);
    }

    /** Passes a signal on; one that comes while there is no job ends the wait for the lock, or for its release. */
    private synchronized void onSignal(Signals.Signal signal) {
        if (job == null) {
            stoppedBy = signal;
            runner.interrupt();
        } else if (!signal.name().equals("INT") || !isInForeground()) {
            job.signal(signal.name());
        }
    }

    /** Whether Ctrl-C means this process: then the terminal has sent the signal to the job too, which must not get it twice. */
    private static boolean isInForeground() {
        try {
            // After the name, which may contain anything: state, parent, process group, session, terminal, its
            // foreground group.
            String status = Files.readString(Path.of("/proc/self/stat"), StandardCharsets.ISO_8859_1);
            String[] fields = status.substring(status.lastIndexOf(')') + 2).split(" ");
            return fields[2].equals(fields[5]);
        } catch (IOException noProc) {
            return System.console() != null;
        }
    }
}
