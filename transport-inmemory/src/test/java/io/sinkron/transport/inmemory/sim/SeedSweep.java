package io.sinkron.transport.inmemory.sim;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assumptions;

/** Runs many seeds in parallel, and reports all that fail instead of stopping at the first. */
public final class SeedSweep {
    private static final String REPLAYED = "sinkron.sweep.seed";

    private SeedSweep() {}

    /**
     * Runs every seed. Call it on the thread of the test method, whose name goes into the replay commands.
     *
     * @throws AssertionError with the replay command of each failed seed, and their failures as suppressed exceptions
     */
    public static void run(LongStream seeds, LongConsumer check) {
        Long replayed = Long.getLong(REPLAYED);
        if (replayed != null) {
            check.accept(replayed);
            Assumptions.abort("Seed " + replayed + " passes; the rest of the test needs all seeds");
        }
        Map<Long, Throwable> failures = new ConcurrentSkipListMap<>();
        seeds.parallel().forEach(seed -> {
            try {
                check.accept(seed);
            } catch (RuntimeException | AssertionError failure) {
                failures.put(seed, failure);
            }
        });
        if (failures.isEmpty()) {
            return;
        }
        String test = StackWalker.getInstance()
                .walk(frames -> frames.takeWhile(frame -> frame.getClassName().startsWith("io.sinkron."))
                        .reduce((callee, caller) -> caller))
                .map(caller -> caller.getClassName().replaceAll(".*\\.", "") + "#" + caller.getMethodName())
                .orElseThrow();
        StringBuilder report = new StringBuilder("These seeds failed: " + failures.keySet());
        failures.forEach((seed, failure) -> report.append(String.format(
                "%n%s%n    mvn -B -pl transport-inmemory -am test -Plong \"-Dtest=%s\" \"-D%s=%d\"",
                failure.toString().lines().findFirst().orElseThrow(), test, REPLAYED, seed)));
        AssertionError all = new AssertionError(report);
        failures.values().forEach(all::addSuppressed);
        throw all;
    }
}
