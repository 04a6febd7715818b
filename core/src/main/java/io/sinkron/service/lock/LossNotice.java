package io.sinkron.service.lock;

import io.sinkron.logging.Log;
import io.sinkron.logging.ServingThreads;
import io.sinkron.runtime.Callbacks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Runs the application's {@code onLost} actions once, when a lock, a session or a leadership has ended, and reports
 * when they have returned. The actions start within about 20 ms, even if the application's executor is busy.
 * Thread-safe.
 */
@NullMarked
final class LossNotice {
    /** How long a closing session, or a leader whose task has ended, waits for the {@code onLost} actions to return. */
    static final Duration PATIENCE = Duration.ofSeconds(1);

    private static final Log LOG = Log.of(LossNotice.class);

    private final Callbacks callbacks;
    private final List<Runnable> actions = new ArrayList<>(0);
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private final CompletableFuture<Void> told = new CompletableFuture<>();
    private boolean isTelling;

    LossNotice(Callbacks callbacks) {
        this.callbacks = callbacks;
    }

    /** Registers an action to run at the loss. If the loss has already been reported, the action starts immediately. */
    void onLost(Runnable action) {
        Objects.requireNonNull(action, "action");
        synchronized (this) {
            if (!isTelling) {
                actions.add(action);
                return;
            }
        }
        var _ = run(action);
    }

    /** Returns a future that completes at the loss, on the thread that calls {@link #tell}. */
    CompletableFuture<Void> whenLost() {
        return lost;
    }

    /**
     * Reports the loss and starts the actions, on the first call only. The future completes when they have returned.
     */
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
        var _ = all(due.stream().map(this::run).toList()).thenRun(() -> told.complete(null));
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

    /**
     * Tells the holders of a loss, and logs it. A {@linkplain ServingThreads serving thread} only queues the line, and
     * does so first, because a holder may react by exiting the process. Any other thread logs last, because it waits
     * for the logging backend, which may block.
     */
    static void tellAndLog(Runnable tell, Runnable log) {
        if (ServingThreads.isCurrent()) {
            log.run();
            tell.run();
        } else {
            tell.run();
            log.run();
        }
    }
}
