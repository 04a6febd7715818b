package io.sinkron.bucket4j;

import io.sinkron.CallOptions;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.ReadMode;
import io.sinkron.runtime.AdapterFunction;
import io.sinkron.runtime.Waits;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The calls that wait for one bucket at one proxy manager, in the order of their arrival. A queue holds either blocking
 * or asynchronous calls. They are served in steps, one step at a time, and each step is one call of the cache:
 *
 * <ul>
 * <li>A <em>read</em> comes first, and runs the calls on the bucket that it finds. If they change nothing, as when the
 *     bucket has no tokens, they are complete. Refused calls therefore don't invalidate the copies that other processes
 *     have cached.
 * <li>A <em>write</em> runs a batch of waiting calls in one {@code compute}. The cluster gives the key to the processes
 *     in turn, so none starves. As long as the calls change the bucket, further writes follow without a read.
 * </ul>
 *
 * <p>{@code compute} needs the entry's time to live before its function runs, so a write uses the value that the
 * previous step has calculated. If that value turns out not to suit the bucket, the write is abandoned and repeated
 * with a <em>reserve</em>: a time to live that is longer than necessary.
 *
 * <p>Each step ends by the deadline of the first call, which is the earliest deadline, so no call needs a timer of its
 * own. Calls may be added on any thread.
 */
final class BucketQueue<K> {
    /**
     * The maximum number of calls in this queue. A bucket has one queue for blocking calls, and one for asynchronous
     * calls.
     */
    static final int MAX_CALLS = 65_536;

    /**
     * The maximum number of calls in one step. It is limited because other processes wait for the key while the
     * commands run.
     */
    private static final int MAX_BATCH = 1_024;

    private static final long RESERVE_MILLIS = 500;
    private static final long UNKNOWN = 0;

    private final CoherentCache<K, byte[]> cache;
    private final K key;
    private final Rules rules;
    private final Deque<BucketCall<?>> calls = new ArrayDeque<>();

    /** The time to live of the next write; {@link #UNKNOWN} if a read comes next. */
    private long lifeMillis = UNKNOWN;

    /**
     * Whether a write was abandoned because its time to live didn't suit the bucket. Later writes then add a reserve.
     */
    private boolean needsReserve;

    /** The operations that depend on the options of the proxy manager. */
    interface Rules {
        /** Runs calls on a bucket's stored state, which is null if the bucket doesn't exist. */
        Batch run(List<BucketCall<?>> calls, byte @Nullable [] stored);

        /** Returns the exception for a call whose deadline has passed before the call had any effect. */
        RuntimeException tooLate(BucketCall<?> call);
    }

    /**
     * A step that has begun.
     *
     * @param done completes when the cache has answered
     * @param end waits for the answer, removes the finished calls from the queue, and returns the actions that complete
     *     those calls
     */
    record Step(CompletableFuture<?> done, Supplier<List<Runnable>> end) {}

    /** Thrown by the function of a {@code compute} to abort it, so that nothing is written. */
    private static final class NotWritten extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient Batch batch;

        NotWritten(Batch batch) {
            super("the bucket is unchanged, or needs another time to live", null, false, false);
            this.batch = batch;
        }
    }

    BucketQueue(CoherentCache<K, byte[]> cache, K key, Rules rules) {
        this.cache = cache;
        this.key = key;
        this.rules = rules;
    }

    /** Adds a call; throws {@link UnavailableException} if too many wait. */
    synchronized void add(BucketCall<?> call) {
        if (calls.size() >= MAX_CALLS) {
            throw new UnavailableException(new Refusal.Overloaded("waiting calls of one bucket", MAX_CALLS));
        }
        calls.add(call);
    }

    /** Returns the call that has waited longest; null if there is none. */
    synchronized @Nullable BucketCall<?> first() {
        return calls.peek();
    }

    private synchronized List<BucketCall<?>> waiting(long latestDeadlineNanos) {
        return calls.stream()
                .takeWhile(call -> call.deadlineNanos - latestDeadlineNanos <= 0)
                .limit(MAX_BATCH)
                .toList();
    }

    private synchronized List<Runnable> finish(Batch batch) {
        batch.ends.forEach(end -> calls.remove());
        return batch.ends;
    }

    private synchronized List<Runnable> fail(int count, Throwable failure) {
        List<Runnable> ends = new ArrayList<>();
        while (ends.size() < count) {
            ends.add(calls.remove().failing(failure));
        }
        return ends;
    }

    /** Begins the next step. The step before must have ended. */
    Step begin(BucketCall<?> first) {
        long leftNanos = first.deadlineNanos - System.nanoTime();
        // Leave a call to a later step if it has over twice as much time left as the first call. If this step timed out
        // with an unknown outcome, such a call would fail long before its own deadline.
        long latest = first.deadlineNanos + leftNanos;
        try {
            if (leftNanos <= 0) {
                throw rules.tooLate(first);
            }
            CallOptions options =
                    CallOptions.DEFAULT.within(Duration.ofNanos(leftNanos).plusMillis(1));
            return lifeMillis == UNKNOWN ? read(options, latest) : write(options, latest);
        } catch (Exception refused) {
            return new Step(CompletableFuture.completedFuture(null), () -> fail(1, refused));
        }
    }

    /**
     * Begins a read for the calls that are waiting now. A call that arrives later must not use this read, because the
     * bucket may have changed between the read and that call's arrival.
     */
    private Step read(CallOptions options, long latestDeadlineNanos) {
        List<BucketCall<?>> readers = waiting(latestDeadlineNanos);
        CompletableFuture<Optional<CacheEntry<byte[]>>> read = cache.getAsync(key, ReadMode.STRICT, options);
        return new Step(read, () -> {
            try {
                Batch batch = rules.run(
                        readers, Waits.join(read).map(CacheEntry::value).orElse(null));
                expect(batch);
                return batch.changed == null ? finish(batch) : List.of();
            } catch (Throwable failed) {
                return fail(1, cause(failed));
            }
        });
    }

    /**
     * Begins a write. Its function serves the calls that are waiting when the function runs. The cache runs the
     * function again if this process has lost ownership of the key meanwhile.
     */
    private Step write(CallOptions options, long latestDeadlineNanos) {
        long life = lifeMillis;
        List<Batch> runs = new CopyOnWriteArrayList<>();
        AdapterFunction<K, byte[]> function = (same, stored) -> {
            Batch batch = rules.run(waiting(latestDeadlineNanos), stored);
            if (batch.changed == null || !suits(life, batch.lifeMillis)) {
                throw new NotWritten(batch);
            }
            runs.add(batch);
            return batch.changed;
        };
        CompletableFuture<Optional<CacheEntry<byte[]>>> written = cache.computeAsync(
                key,
                function,
                PutOptions.DEFAULT.timeToLive(Duration.ofMillis(life == Batch.FOR_EVER ? 0 : life)),
                options);
        return new Step(written, () -> {
            try {
                Batch batch = madeBy(runs, Waits.join(written));
                expect(batch);
                return finish(batch);
            } catch (Throwable failed) {
                return failed(cause(failed), runs);
            }
        });
    }

    /**
     * Returns the batch whose result was stored. A write's function may run several times, with a new batch each time.
     * Throws {@link IndeterminateException} if no batch matches the stored value.
     */
    private static Batch madeBy(List<Batch> runs, Optional<CacheEntry<byte[]>> written) {
        byte[] bucket = written.map(CacheEntry::value).orElse(null);
        return runs.stream()
                .filter(run -> Arrays.equals(run.changed, bucket))
                .reduce((earlier, later) -> later)
                .orElseThrow(() -> new IndeterminateException(new Refusal.OutcomeUnknown(
                        "the rate limit's bucket was written, but changed again before the write was confirmed,"
                                + " so the tokens may have been consumed")));
    }

    private List<Runnable> failed(Throwable failure, List<Batch> runs) {
        if (failure.getCause() instanceof NotWritten unwritten) {
            needsReserve |= unwritten.batch.changed != null;
            expect(unwritten.batch);
            return unwritten.batch.changed == null ? finish(unwritten.batch) : List.of();
        }
        // UnavailableException means that nothing was written. Only the first call fails then, because the later ones
        // have time left for another step.
        int affected = failure instanceof UnavailableException
                ? 1
                : runs.stream().mapToInt(run -> run.ends.size()).max().orElse(1);
        return fail(affected, failure);
    }

    private static Throwable cause(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Chooses the next step and its time to live, assuming that the next calls behave like those of this batch. */
    private void expect(Batch batch) {
        if (batch.changed == null) {
            lifeMillis = UNKNOWN;
        } else {
            lifeMillis = needsReserve ? withReserve(batch.lifeMillis) : batch.lifeMillis;
        }
    }

    private static long withReserve(long millis) {
        return millis == Batch.FOR_EVER ? millis : Math.min(2 * millis + RESERVE_MILLIS, CacheConfig.MAX_TTL_MILLIS);
    }

    /**
     * Whether the time to live {@code millis} is at least what the bucket needs, and at most that time with
     * {@link #withReserve} applied twice.
     */
    private static boolean suits(long millis, long neededMillis) {
        return millis >= neededMillis && millis <= withReserve(withReserve(neededMillis));
    }
}
