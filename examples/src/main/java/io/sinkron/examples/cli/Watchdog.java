package io.sinkron.examples.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A shell that kills a {@link Job} if this process dies, as after {@code kill -9}. It reads from a pipe whose only
 * writer is this process, so the end of its input means that nothing renews the job's lock. Thread-safe.
 */
@NullMarked
final class Watchdog {
    /**
     * {@code $0} is the job's mark, and the last line of input is the command's process id. A process is stopped before
     * its children are listed, so that it starts no others. Linux lists them in /proc, and other systems have pgrep.
     */
    private static final String SCRIPT = String.format(
            Locale.ROOT,
            """
            trap '' HUP INT QUIT TERM USR1 USR2
            while read -r line; do command=$line; done
            end() {
                kill -s STOP "$1" || return
                for child in $(%s); do end "$child"; done
                kill -s KILL "$1"
            }
            for pass in 1 2 3; do
                for each in $command $(grep -lsF "$0" /proc/[0-9]*/environ | cut -d/ -f3); do end "$each"; done
                command=
            done
            """,
            Job.SHOWS_VARIABLES ? "grep -lsx \"PPid:.$1\" /proc/[0-9]*/status | cut -d/ -f3" : "pgrep -P $1");

    /** Null on a platform without a shell. */
    private final @Nullable Process shell;

    /** @param mark the variable that the job's processes inherit, as {@code NAME=VALUE} */
    Watchdog(String mark) {
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", SCRIPT, mark)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        // If this process is itself part of a job, that job's watchdog must leave this one to do its work.
        builder.environment().remove(Job.MARK);
        shell = start(builder);
    }

    private static @Nullable Process start(ProcessBuilder builder) {
        try {
            return builder.start();
        } catch (IOException noShell) {
            return null;
        }
    }

    /** Names the job's command until it ends, after which another process may get its id. */
    void watch(Process command) {
        tell(Long.toString(command.pid()));
        var _ = command.onExit().thenRun(() -> tell(""));
    }

    private void tell(String line) {
        try {
            if (shell != null) {
                shell.getOutputStream().write((line + "\n").getBytes(StandardCharsets.US_ASCII));
                shell.getOutputStream().flush();
            }
        } catch (IOException ended) {
            // The watchdog was dismissed or killed.
        }
    }

    /** Ends the watchdog, which then kills nothing. */
    void dismiss() {
        if (shell != null) {
            shell.destroyForcibly();
        }
    }
}
