package io.sinkron.service.lock;

import io.sinkron.runtime.Callbacks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the application once that a lock, a session or a leadership has ended, and reports when its actions have
 * returned. The actions begin at once, even if the application's executor is busy. Thread-safe.
 */
@NullMarked
final class LossNotice {
    /** How long an orderly end waits for the actions, unless its caller names a time. */
    static final Duration PATIENCE = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(LossNotice.class);

    private final Callbacks callbacks;
    private final List<Runnable> actions = new ArrayList<>(0);
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private final CompletableFuture<Void> told = new CompletableFuture<>();
    private boolean isTelling;

    LossNotice(Callbacks callbacks) {
        this.callbacks = callbacks;
    }

    /** Runs an action of the application at the loss; at once if that has happened. */
    void onLost(Runnable action) {
        Objects.requireNonNull(action, "action");
        synchronized (this) {
            if (!isTelling) {
                actions.add(action);
                return;
            }
        }
        var unused = run(action);
    }

    /** Returns a future that completes at the loss, on a thread of the library. */
    CompletableFuture<Void> whenLost() {
        return lost;
    }

    /** Tells the loss, unless it was told before. The future completes when the actions have returned. */
    CompletableFuture<Void> tell() {
        List<Runnable> due;
        synchronized (this) {
            if (isTelling) {
                return told;
            }
            isTelling = true;
            due = List.copyOf(actions);
            actions.clear();
        }
        lost.complete(null);
        var unused = all(due.stream().map(this::run).toList()).thenRun(() -> told.complete(null));
        return told;
    }

    /** Returns a future that completes when all of these have. */
    static CompletableFuture<Void> all(List<CompletableFuture<Void>> futures) {
        return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> run(Runnable action) {
        CompletableFuture<Void> returned = new CompletableFuture<>();
        callbacks.runAtOnce(() -> {
            try {
                action.run();
            } catch (Exception failed) {
                LOG.warn(
                        "An onLost action of the application failed; check that the work under the lost lock"
                                + " has stopped",
                        failed);
            } finally {
                returned.complete(null);
            }
        });
        return returned;
    }
}
