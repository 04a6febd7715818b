package io.sinkron.service;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheMismatchException;
import io.sinkron.cache.Durability;
import io.sinkron.cache.ReadMode;
import io.sinkron.common.CacheKeys;
import io.sinkron.machine.cache.CacheAnswer.NoSuchKey;
import io.sinkron.machine.cache.CacheAnswer.Swept;
import io.sinkron.machine.cache.CacheAnswer.Updated;
import io.sinkron.machine.cache.CacheAnswer.Value;
import io.sinkron.machine.cache.CacheRequest.Get;
import io.sinkron.machine.cache.CacheRequest.Remember;
import io.sinkron.machine.cache.CacheRequest.Sweep;
import io.sinkron.machine.cache.CacheRequest.Update;
import io.sinkron.machine.cache.CacheRequest.Updater;
import io.sinkron.machine.cache.CacheRequest.Updater.Change;
import io.sinkron.machine.cache.LineTable.Found;
import io.sinkron.service.LineCalls.CacheCall;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The present generation of a named cache, read by every access to it. It is an ordinary cache line, so reading it is nearly always a local
 * hit. Raising it invalidates every node's copy before the call returns; from then on no read finds an entry of an older generation.
 *
 * <p>An access that read the generation before it was raised may still use entries of the old generation. It began before the call that raised the generation
 * returned, so it counts as an earlier access. Thread-safe.
 */
final class CacheGeneration extends EntryLines {
    private final String cache;
    private final Bytes name;
    private final Bytes line;
    private final String format;
    private final LineCalls lines;
    private final CacheSweep sweep;

    /** The line's last content, decoded. Its bytes are compared by identity. */
    private volatile Known known = new Known(Bytes.EMPTY, 0);

    private record Known(Bytes value, long generation) {}

    CacheGeneration(CacheConfig<?, ?> config, LineCalls lines) {
        this.cache = config.name();
        this.name = CacheKeys.nameBytes(cache);
        this.line = CacheKeys.generationKey(cache);
        this.format = config.format();
        this.lines = lines;
        this.sweep = CacheSweep.of(cache, lines);
    }

    @Override
    Bytes line(long generation, Bytes key) {
        return CacheKeys.named(name, generation, key);
    }

    /**
     * The generation, if this node knows it without asking; 0 if it must ask.
     *
     * @throws CacheMismatchException if the cache is used with another format
     */
    @Override
    long ifLocal(ReadMode mode) {
        Value copy = lines.local(line, mode);
        return copy == null ? 0 : generation(copy.value());
    }

    @Override
    Found find(Bytes entry) {
        Found found = lines.table().find(line, entry);
        return found == null || generation(found.generation()) != CacheKeys.generation(entry) ? null : found;
    }

    @Override
    long generationOf(Bytes line) {
        return CacheKeys.generation(line);
    }

    @Override
    long lastKnown() {
        return known.generation();
    }

    private long generation(Bytes value) {
        Known last = known;
        if (last.value() == value) {
            return last.generation();
        }
        CacheDescriptor descriptor = CacheDescriptor.decode(value);
        if (descriptor.format().isEmpty()) {
            return 0;
        }
        if (!descriptor.format().equals(format)) {
            throw new CacheMismatchException(new CacheRefusal.Mismatch(cache, format, descriptor.format()));
        }
        known = new Known(value, descriptor.generation());
        return descriptor.generation();
    }

    /** The generation; the first to ask for it founds the cache. Fails with {@link CacheMismatchException} if it is used with another format. */
    @Override
    CompletableFuture<Long> read(CacheCall call) {
        long local;
        try {
            local = ifLocal(ReadMode.STRICT);
        } catch (CacheMismatchException mismatch) {
            return CompletableFuture.failedFuture(mismatch);
        }
        if (local > 0) {
            return CompletableFuture.completedFuture(local);
        }
        return call.ask(new Get(line), this::found)
                .thenCompose(present -> present > 0
                        ? CompletableFuture.completedFuture(present)
                        : change(call, Optional.empty(), this::founded));
    }

    private long found(Answer answer) {
        return answer instanceof NoSuchKey
                ? 0
                : generation(Refusals.expect(answer, Value.class).value());
    }

    private CacheDescriptor founded(CacheDescriptor present) {
        return present.format().isEmpty() ? new CacheDescriptor(present.generation(), format) : present;
    }

    @Override
    CompletableFuture<Long> raise(CacheCall call) {
        return read(call)
                .thenCompose(checked -> change(call, call.remember("invalidateAll", cache), CacheDescriptor::emptied))
                .thenApply(this::given);
    }

    @Override
    CompletableFuture<Void> destroy(CacheCall call) {
        return read(call)
                .thenCompose(checked -> update(call, call.remember("destroy", cache), CacheDescriptor::destroyed))
                .thenAccept(done -> done.value()
                        .ifPresent(value -> given(CacheDescriptor.decode(value).generation())));
    }

    private long given(long generation) {
        sweep.raisedTo(generation);
        return generation;
    }

    private CompletableFuture<Long> change(
            CacheCall call, Optional<Remember> remember, UnaryOperator<CacheDescriptor> to) {
        return update(call, remember, to)
                .thenApply(updated -> updated.value().map(this::generation).orElse(0L));
    }

    /** Written through to main memory: a generation that fell back would bring back what was there before. */
    private CompletableFuture<Updated> update(
            CacheCall call, Optional<Remember> remember, UnaryOperator<CacheDescriptor> to) {
        Updater updater = (present, clusterMillis) -> {
            Optional<CacheDescriptor> before = present.map(p -> CacheDescriptor.decode(p.value()));
            CacheDescriptor after = to.apply(before.orElse(new CacheDescriptor(1, "")));
            return before.isPresent() && before.get().equals(after)
                    ? new Change.Keep()
                    : new Change.Replace(after.encode(), 0);
        };
        return call.ask(
                new Update(line, updater, lines.maxValueBytes(), Durability.WRITE_THROUGH, remember),
                answer -> Refusals.expect(answer, Updated.class));
    }

    /**
     * The shared description of a named cache, stored in a line of the cache itself. Immutable.
     *
     * @param generation part of every entry's key, 1 at least: raising it empties the cache at one instant, at all nodes
     * @param format what every user of the cache must agree on; empty after the cache was destroyed, until it is used again
     */
    record CacheDescriptor(long generation, String format) {
        private static final byte VERSION = 1;

        /** A version byte, the generation in eight, the format in UTF-8. */
        Bytes encode() {
            byte[] text = format.getBytes(StandardCharsets.UTF_8);
            return Bytes.wrap(ByteBuffer.allocate(1 + Long.BYTES + text.length)
                    .put(VERSION)
                    .putLong(generation)
                    .put(text)
                    .array());
        }

        static CacheDescriptor decode(Bytes bytes) {
            if (bytes.size() <= Long.BYTES || bytes.at(0) != VERSION) {
                throw new IllegalStateException("no descriptor of a cache that this release can read: " + bytes);
            }
            ByteBuffer buffer = bytes.buffer();
            long generation = buffer.getLong(1);
            return new CacheDescriptor(
                    generation,
                    StandardCharsets.UTF_8
                            .decode(buffer.position(1 + Long.BYTES))
                            .toString());
        }

        /** The next generation, in the same format. */
        CacheDescriptor emptied() {
            return new CacheDescriptor(generation + 1, format);
        }

        /** Returns the next generation, open for any format. The number keeps growing, so that old entries never reappear. */
        CacheDescriptor destroyed() {
            return new CacheDescriptor(generation + 1, "");
        }
    }

    /**
     * Takes the entries of a cache's older generations out of main memory, an hour after they were given up: no call lasts that long, so by then nobody can name
     * their keys. A write-back that comes even later makes garbage of one entry, which goes with the next sweep.
     *
     * <p>The node that raised the generation sweeps. If that node goes before, or main memory is away for long, what is left goes when the generation is raised the next
     * time, for a sweep takes all generations below. Thread-safe.
     */
    static final class CacheSweep {
        static final Duration DELAY = Duration.ofHours(1);
        private static final Duration STEP_TIMEOUT = Duration.ofSeconds(30);
        private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

        private final String cache;
        private final Function<Sweep, CompletionStage<Swept>> steps;
        private final Executor later;
        private final Executor soon;
        private long wanted;
        private boolean isPlanned;

        /**
         * @param steps does one step
         * @param later runs what it is given when no call from before can be under way any more
         * @param soon runs what it is given after a pause, for the others that use main memory
         */
        CacheSweep(String cache, Function<Sweep, CompletionStage<Swept>> steps, Executor later, Executor soon) {
            this.cache = cache;
            this.steps = steps;
            this.later = later;
            this.soon = soon;
        }

        /** Through this node. */
        static CacheSweep of(String cache, LineCalls lines) {
            CallOptions options = CallOptions.DEFAULT.within(STEP_TIMEOUT);
            return new CacheSweep(
                    cache,
                    step -> lines.inside(step, options, answer -> Refusals.expect(answer, Swept.class)),
                    task -> lines.platform().after(DELAY.toNanos(), task),
                    task -> lines.platform().after(PAUSE_NANOS, task));
        }

        /** This is the cache's generation now; nothing for the first one, below which there is none. */
        synchronized void raisedTo(long generation) {
            if (generation <= 1) {
                return;
            }
            wanted = Math.max(wanted, generation);
            plan();
        }

        private void plan() {
            if (!isPlanned) {
                isPlanned = true;
                long below = wanted;
                later.execute(() -> step(below, ""));
            }
        }

        private void step(long below, String cursor) {
            Bytes from = CacheKeys.prefix(cache, 1);
            Bytes to = CacheKeys.prefix(cache, below);
            steps.apply(new Sweep(from, to, cursor)).whenComplete((swept, error) -> {
                if (error != null || swept.cursor().isEmpty()) {
                    done(below);
                } else {
                    soon.execute(() -> step(below, swept.cursor()));
                }
            });
        }

        private synchronized void done(long below) {
            isPlanned = false;
            if (wanted > below) {
                plan();
            }
        }
    }
}
