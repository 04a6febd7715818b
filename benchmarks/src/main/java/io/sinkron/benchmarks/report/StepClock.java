package io.sinkron.benchmarks.report;

import io.sinkron.runtime.Loop;
import io.sinkron.runtime.SystemClock;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Runs in a server, and measures the processor time of each turn that begins with a valid lease. Turns never overlap. */
@NullMarked
public final class StepClock {
    /** Names the file to which each new maximum is appended, in milliseconds. */
    static final String FILE_PROPERTY = "sinkron.stepFile";

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private static boolean isServing;
    private static long beganNanos;
    private static long longestMillis;

    private StepClock() {}

    /** Begins a turn. */
    public static void begin(Loop<?> loop) {
        isServing = loop.status().isLeaseValid(SystemClock.nanos());
        beganNanos = THREADS.getCurrentThreadCpuTime();
    }

    /** Ends the turn, on the same thread. */
    public static void end() throws IOException {
        long millis = (THREADS.getCurrentThreadCpuTime() - beganNanos) / 1_000_000;
        if (isServing && millis > longestMillis) {
            longestMillis = millis;
            Files.write(
                    Path.of(System.getProperty(FILE_PROPERTY)),
                    List.of(Long.toString(millis)),
                    StandardOpenOption.APPEND);
        }
    }
}
