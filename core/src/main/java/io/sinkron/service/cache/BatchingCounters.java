package io.sinkron.service.cache;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Finding;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.ServiceKind;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEntry;
import io.sinkron.cache.Counters;
import io.sinkron.common.Arguments;
import io.sinkron.runtime.FailingCalls;
import io.sinkron.runtime.Failures;
import io.sinkron.runtime.Waits;
import io.sinkron.service.Blocking;
import io.sinkron.service.Calls;
import io.sinkron.service.Operation;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Counters} of one cache. Each key has at most one open write, which is an ordinary {@code compute}. When
 * its function first runs, the node owns the key, and the write takes the waiting additions as its <em>batch</em>. The
 * batch never changes afterwards, so the write adds the same sum however often the function runs. An addition that is
 * in no batch has certainly not been counted.
 *
 * <p>Starting and finishing a write runs the application's codecs, so that happens on the caller's thread or on the
 * cache's threads for adapters. These don't depend on the application's executor, whose threads may all be waiting in
 * {@link #add}. Thread-safe; no call is made and no future is completed while the monitor is held.
 */
@NullMarked
@SuppressWarnings("FutureReturnValueIgnored") // the whenComplete actions handle results and failures
final class BatchingCounters<K> implements Counters<K> {
    /** Delays an addition's timer, so that a write with the same deadline can report its more precise failure first. */
    private static final long TOLERANCE_NANOS = 10_000_000;

    /**
     * The heap of a write beyond that of an ordinary call. A write is charged by itself, because it stays in the node's
     * mailbox after its additions have timed out or were cancelled.
     */
    private static final int WRITE_BYTES = 2_048;

    /** A nested continuation takes about three stack frames of {@link CompletableFuture}. */
    private static final int MAX_FUTURE_FRAMES = 16;

    private final CacheParts<K, Long> parts;
    private final CacheWrites<K, Long> writes;
    private final Runnable checkWritable;
    private final Map<Bytes, BusyKey> busyKeys = new HashMap<>();

    /** It doesn't keep its caller's key, which may change or be reused while other calls still need the write. */
    private record Addition(long amount, long windowMillis, Operation<Long> call, CompletableFuture<Long> result) {}

    /** The open write of one key, and the additions that are not in its batch, in the order of their calls. */
    private final class BusyKey {
        final Bytes key;
        final Set<Addition> waiting = new LinkedHashSet<>();

        @Nullable
        Write write;

        BusyKey(Bytes key) {
            this.key = key;
        }
    }

    private final class Write {
        final BusyKey busy;
        final Operation<Supplier<Optional<CacheEntry<Long>>>> call;
        /** The additions that were waiting when this write began. It lasts until the latest of their deadlines. */
        List<Addition> initial;

        List<Addition> batch = List.of();
        /** Whether the batch is final, because the function has run or the write was given up. */
        boolean isSealed;

        Write(BusyKey busy) {
            this.busy = busy;
            this.initial = List.copyOf(busy.waiting);
            long nanos = initial.stream()
                    .mapToLong(addition -> addition.call.leftNanos())
                    .max()
                    .orElseThrow();
            // A flood of additions must not get their write refused. See start for how it is charged.
            this.call = parts.lines().begin(Duration.ofNanos(nanos));
            call.prepaid();
        }
    }

    /** @param checkWritable throws if the cache accepts no further calls */
    BatchingCounters(CacheParts<K, Long> parts, CacheWrites<K, Long> writes, Runnable checkWritable) {
        this.parts = parts;
        this.writes = writes;
        this.checkWritable = checkWritable;
    }

    @Override
    public long add(K key, long amount) {
        CallOptions options = CallOptions.DEFAULT.within(parts.config().timeout());
        return Blocking.join(() -> addAsync(key, amount, options));
    }

    @Override
    public long add(K key, long amount, Duration window) {
        CallOptions options = CallOptions.DEFAULT.within(parts.config().timeout());
        return Blocking.join(() -> addAsync(key, amount, window, options));
    }

    @Override
    public CompletableFuture<Long> addAsync(K key, long amount, Duration window, CallOptions options) {
        return Calls.checked(
                () -> begin(key, amount, Arguments.millis("window", window, 1, CacheConfig.MAX_TTL_MILLIS), options));
    }

    @Override
    public CompletableFuture<Long> addAsync(K key, long amount, CallOptions options) {
        return begin(key, amount, 0, options);
    }

    /** @param windowMillis 0 for none */
    private CompletableFuture<Long> begin(K key, long amount, long windowMillis, CallOptions options) {
        return Calls.checked(() -> {
            checkWritable.run();
            if (options.idempotencyKey().isPresent()) {
                throw Arguments.bad(
                        "idempotencyKey",
                        "counters do not support idempotency keys, because calls share a write; use mergeAsync of the"
                                + " cache '" + parts.config().name() + "' instead");
            }
            Bytes bytes = parts.format().key(key);
            parts.checkNotComputing(bytes);
            Operation<Long> call = parts.lines().begin(options);
            Addition addition = new Addition(amount, windowMillis, call, new CompletableFuture<>());
            parts.lines()
                    .openWrites
                    .add(call.holding(ServiceKind.CACHES, bytes.size(), () -> enter(bytes, addition)))
                    .whenComplete((value, failure) -> {
                        if (failure == null) {
                            call.complete(value);
                        } else {
                            // Operation.fail would replace the message, which already names the cache and the causes.
                            call.end().completeExceptionally(Failures.cause(failure));
                        }
                    });
            // A refusal isn't charged to any limit, so it must not wait for the application's executor.
            return call.end().isCompletedExceptionally() && !isDeepInContinuations() ? call.end() : call.future();
        });
    }

    /**
     * Whether this thread runs many nested continuations. The continuation of a completed future runs at once, so one
     * that retries a refusal would recurse until the stack overflows. Its refusal must go through the executor.
     */
    private static boolean isDeepInContinuations() {
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> frame.getClassName().equals(CompletableFuture.class.getName()))
                        .skip(MAX_FUTURE_FRAMES)
                        .findAny()
                        .isPresent());
    }

    @Override
    public String toString() {
        return "counters(" + parts.config().name() + ")";
    }

    /** Lets an addition wait, and starts a write unless the key has one. Returns the addition's result. */
    private CompletableFuture<Long> enter(Bytes key, Addition addition) {
        BusyKey busy;
        Write write;
        synchronized (this) {
            // The busy key may outlive this call, after which the caller may reuse the array that its codec has
            // returned.
            busy = busyKeys.computeIfAbsent(Bytes.wrap(key.array().clone()), BusyKey::new);
            busy.waiting.add(addition);
            write = busy.write == null ? next(busy) : null;
        }
        if (write != null) {
            start(write);
        }
        Runnable cancelTimer = parts.lines()
                .platform()
                .onTimeout(addition.call.leftNanos() + TOLERANCE_NANOS, () -> expire(busy, addition));
        addition.call.end().whenComplete((value, failure) -> {
            if (addition.call.end().isCancelled() && withdraw(busy, addition)) {
                addition.result.cancel(false);
            }
        });
        addition.result.whenComplete((value, failure) -> cancelTimer.run());
        return addition.result;
    }

    /** Returns the key's next write, which the caller must start. If nothing waits, forgets the key instead. */
    private synchronized @Nullable Write next(BusyKey busy) {
        busy.write = busy.waiting.isEmpty() ? null : new Write(busy);
        if (busy.write == null) {
            busyKeys.remove(busy.key);
        }
        return busy.write;
    }

    private void expire(BusyKey busy, Addition addition) {
        // A node that stops runs its timers early. The write then reports that the node is closed.
        if (addition.call.leftNanos() <= 0) {
            addition.result.completeExceptionally(timeout(withdraw(busy, addition)));
        }
    }

    /** Removes an addition and returns true, unless it is in a batch. Cancels a write that has nothing left to add. */
    private boolean withdraw(BusyKey busy, Addition addition) {
        Write write;
        synchronized (this) {
            if (!busy.waiting.remove(addition)) {
                return false;
            }
            write = busy.write;
            if (write == null || write.isSealed || !busy.waiting.isEmpty()) {
                return true;
            }
            write.isSealed = true;
        }
        write.call.cancel();
        return true;
    }

    private void start(Write write) {
        write.call
                .end()
                .whenComplete((entry, failure) -> parts.threads().adapters.execute(() -> finish(write)));
        try {
            K key = parts.format().keyOf(Bytes.wrap(write.busy.key.array().clone()));
            if (!parts.format().key(key).equals(write.busy.key)) {
                throw Arguments.bad(
                        "key",
                        "the key codec of the cache '" + parts.config().name() + "' decodes a key to one with other"
                                + " bytes; counters need a codec that can decode its keys");
            }
            write.call.endWith(write.call.retaining(
                    ServiceKind.CACHES,
                    WRITE_BYTES + 3L * write.busy.key.size(),
                    writes.add(write.call, key, old -> added(write, old), () -> window(write))));
        } catch (Throwable failure) {
            write.call.fail(failure);
        }
    }

    /** The function of a write's {@code compute}. */
    private @Nullable Long added(Write write, @Nullable Long old) {
        List<Addition> batch = seal(write);
        if (batch.isEmpty()) {
            write.call.cancel();
            return old;
        }
        return (old == null ? 0 : old) + sum(batch);
    }

    private synchronized List<Addition> seal(Write write) {
        if (!write.isSealed) {
            write.isSealed = true;
            // Leave an addition to the next write if it has over twice as much time left as this one. Otherwise, the
            // short timeout of another call could make its outcome unknown long before its own deadline.
            long latestNanos = write.call.deadlineNanos() + Math.max(0, write.call.leftNanos());
            write.batch = write.busy.waiting.stream()
                    .takeWhile(addition -> addition.call.deadlineNanos() - latestNanos <= 0)
                    .toList();
            write.batch.forEach(write.busy.waiting::remove);
        }
        return write.batch;
    }

    /** Returns the first window that an addition of a write's batch names; 0 for none. */
    private long window(Write write) {
        return seal(write).stream()
                .mapToLong(Addition::windowMillis)
                .filter(millis -> millis > 0)
                .findFirst()
                .orElse(0);
    }

    private long sum(List<Addition> batch) {
        return batch.stream().mapToLong(Addition::amount).sum();
    }

    /** Ends the additions of a write that has ended, and starts the key's next write. */
    private void finish(Write write) {
        List<Addition> ended;
        Write next;
        synchronized (this) {
            // A write that failed before its function ran ends only its initial additions. Later ones have time left.
            ended = write.isSealed
                    ? write.batch
                    : write.initial.stream()
                            .filter(write.busy.waiting::contains)
                            .toList();
            ended.forEach(write.busy.waiting::remove);
            write.isSealed = true;
            write.initial = List.of();
            next = next(write.busy);
        }
        if (next != null) {
            start(next);
        }
        try {
            long value = Waits.join(write.call.end())
                            .get()
                            .orElseThrow(this::overwritten)
                            .value()
                    - sum(ended);
            for (Addition addition : ended) {
                value += addition.amount;
                addition.result.complete(value);
            }
        } catch (Throwable failure) {
            ended.forEach(addition -> addition.result.completeExceptionally(Failures.cause(failure)));
        }
    }

    private RuntimeException overwritten() {
        return new IndeterminateException(new Refusal.OutcomeUnknown("A counter in the cache '"
                + parts.config().name() + "' changed again before its write was confirmed, so the amount may have been"
                + " counted"));
    }

    private RuntimeException timeout(boolean isWithdrawn) {
        List<Finding> causes = parts.lines().port().findings().stream()
                .filter(finding -> FailingCalls.isExplainedBy(finding, ServiceKind.CACHES))
                .toList();
        String counter = "a counter in the cache '" + parts.config().name() + "'";
        return isWithdrawn
                ? new UnavailableException(
                        new Refusal.Unavailable(
                                "the call's timeout expired while it waited for " + counter
                                        + ", so the amount was not counted; retry, or raise the timeout",
                                1),
                        causes)
                : new IndeterminateException(
                        new Refusal.OutcomeUnknown("The write of " + counter
                                + " was not confirmed within the call's timeout, so the amount may have been counted"),
                        causes);
    }
}
