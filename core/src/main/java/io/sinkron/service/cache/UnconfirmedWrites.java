package io.sinkron.service.cache;

import io.sinkron.Bytes;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.UnavailableException;
import io.sinkron.logging.Log;
import io.sinkron.runtime.Failures;
import io.sinkron.service.Refusals;
import io.sinkron.service.cache.EntryFormat.Labelled;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one cache whose latest value may not have reached its writer, because a write ended with an unknown
 * outcome. Each is <em>followed up</em> until the cluster answers, or the node closes. A key is listed once, however
 * many of its writes are in doubt. Thread-safe.
 */
@NullMarked
final class UnconfirmedWrites<K> {
    private static final Log LOG = Log.of(UnconfirmedWrites.class);

    /** With so many keys, new writes are refused. Only the writes that are already open can add more. */
    private static final int MAX_KEYS = 10_000;

    /** The most follow-ups at a time, so that the end of an outage doesn't flood the application's database. */
    private static final int MAX_RUNNING = 8;

    private static final Duration PAUSE = Duration.ofMillis(200);

    private final CacheParts<K, ?> parts;
    private final BiFunction<Labelled<K>, Bytes, CompletableFuture<?>> followUp;
    private final Map<Bytes, Labelled<K>> waiting = new LinkedHashMap<>();
    private int running;

    /** @param followUp takes a key and its line; it is repeated while it fails for a temporary reason */
    UnconfirmedWrites(CacheParts<K, ?> parts, BiFunction<Labelled<K>, Bytes, CompletableFuture<?>> followUp) {
        this.parts = parts;
        this.followUp = followUp;
    }

    /** Refuses a new write if there is no room to follow it up. */
    synchronized void checkRoom() {
        if (waiting.size() + running >= MAX_KEYS) {
            throw Refusals.exception(new Refusal.Overloaded("unconfirmed writes of a cache with a writer", MAX_KEYS));
        }
    }

    void add(Labelled<K> key, Bytes line) {
        synchronized (this) {
            waiting.put(line, key);
            if (running == MAX_RUNNING) {
                return;
            }
            running++;
        }
        next();
    }

    private synchronized Map.@Nullable Entry<Bytes, Labelled<K>> take() {
        if (waiting.isEmpty()) {
            running--;
            return null;
        }
        Bytes line = waiting.keySet().iterator().next();
        return Map.entry(line, waiting.remove(line));
    }

    private void next() {
        Map.Entry<Bytes, Labelled<K>> taken = take();
        if (taken != null) {
            var unused = followUp.apply(taken.getValue(), taken.getKey()).whenComplete((done, failure) -> {
                boolean isRepeated = failure != null && keep(taken.getValue(), taken.getKey(), Failures.cause(failure));
                var unusedNext =
                        parts.lines().pause(isRepeated ? PAUSE.toNanos() : 0).thenRun(this::next);
            });
        }
    }

    /** Lists a key again if its follow-up has failed for a temporary reason, and otherwise reports it. */
    private boolean keep(Labelled<K> key, Bytes line, Throwable failure) {
        if (failure instanceof IndeterminateException
                || (failure instanceof UnavailableException refused && refused.isRetryable())) {
            synchronized (this) {
                waiting.put(line, key);
            }
            return true;
        }
        LOG.warn(
                "The cache '{}' may have a value of the key {} that its writer never got; write the key again. {}",
                parts.config().name(),
                key.label(),
                failure.getMessage());
        return false;
    }
}
