package io.sinkron.benchmarks.report;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** A running system that does one kind of work. It is made with its public constructor, in its system's JVM. Thread-safe. */
public interface Contender extends AutoCloseable {
    /** A stage that is complete. */
    CompletionStage<?> DONE = CompletableFuture.completedFuture(null);

    /** The number of locks or keys over which work is spread. */
    int KEYS = 1_024;

    /** The length of a message or value. */
    int VALUE_BYTES = 100;

    /** The number of operations that {@link #prepare} usually prepares. */
    int ROUND = 4_096;

    /**
     * Prepares the next {@linkplain #roundSize round} of operations while the clock is stopped, for work that uses something up, such as
     * copies to invalidate.
     *
     * @param first the number of the next operation
     * @return false if the work needs no preparation
     */
    default boolean prepare(long first) {
        return false;
    }

    /** Returns the number of operations after which {@link #prepare} is called again. */
    default int roundSize() {
        return ROUND;
    }

    /** Returns how often an operation counts in the rate, such as once for each message of a command. */
    default int weight() {
        return 1;
    }

    /** Runs the steps from 0 to {@code count - 1} of a preparation, many at a time, and waits for them. */
    static void forEach(long count, LongFunction<CompletionStage<?>> step) {
        int together = 512;
        for (long from = 0; from < count; from += together) {
            LongStream.range(from, Math.min(count, from + together))
                    .mapToObj(step)
                    .toList()
                    .forEach(stage -> stage.toCompletableFuture().join());
        }
    }

    /**
     * Does the work once.
     *
     * @param number differs from call to call, beginning with 0: it chooses the lock, queue or key
     */
    CompletionStage<?> operate(long number) throws Exception;

    /**
     * Does the work once, for one of several callers. Work whose callers stay at their node overrides this.
     *
     * @param caller the same for all operations of one caller; a lone caller gets {@code number}, and so visits all nodes
     */
    default CompletionStage<?> operate(long caller, long number) throws Exception {
        return operate(number);
    }

    /** Whether {@link #operate} blocks its thread, so that each operation in flight needs one. */
    default boolean isBlocking() {
        return false;
    }

    @Override
    void close() throws IOException;
}
