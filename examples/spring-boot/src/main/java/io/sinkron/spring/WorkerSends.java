package io.sinkron.spring;

import io.micrometer.observation.Observation;
import io.sinkron.runtime.SystemPlatform;
import io.sinkron.spring.support.Futures;
import java.lang.ScopedValue.CallableOp;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The committed messages that one run of a listener or job couldn't send in time. The run must wait for them, because a
 * retry would skip the committed work. It does so at its end: within its transaction, it would keep the connection and
 * the locks that the consumers of a full queue may need. Only the run's thread changes an instance.
 */
@NullMarked
final class WorkerSends implements AutoCloseable {
    private static final ScopedValue<WorkerSends> CURRENT = ScopedValue.newInstance();
    private static final Set<WorkerSends> RUNNING = ConcurrentHashMap.newKeySet();

    private final Thread thread = Thread.currentThread();
    private final CompletableFuture<Boolean> hasFailed = new CompletableFuture<>();
    private final Observation observation;
    private @Nullable CommittedSends late;
    private CompletableFuture<Boolean> sent = CompletableFuture.completedFuture(true);

    private WorkerSends(Observation observation) {
        this.observation = observation;
    }

    /** Runs the method of a listener or job, and then waits until its committed messages are sent. */
    static <T extends @Nullable Object, X extends Throwable> T run(Observation observation, CallableOp<T, X> method)
            throws X {
        if (current().isPresent()) {
            return method.call();
        }
        try (WorkerSends sends = new WorkerSends(observation)) {
            return ScopedValue.where(CURRENT, sends).<T, X>call(() -> {
                RUNNING.add(sends);
                try {
                    return method.call();
                } catch (Throwable failed) {
                    resend(failed, new HashSet<>());
                    sends.hasFailed.complete(true);
                    throw failed;
                } finally {
                    RUNNING.remove(sends);
                }
            });
        }
    }

    /** Takes over the messages that the method's other threads have given up, since they can't see this run. */
    private static void resend(@Nullable Throwable failure, Set<Throwable> seen) {
        if (failure != null && seen.add(failure)) {
            if (failure instanceof UnsentMessagesException unsent && unsent.resend != null) {
                unsent.resend.run();
            }
            resend(failure.getCause(), seen);
            Stream.of(failure.getSuppressed()).forEach(other -> resend(other, seen));
        }
    }

    /** Returns a future for each present run, which completes if that run's method fails. */
    static List<CompletableFuture<Boolean>> failures() {
        return RUNNING.stream().map(run -> run.hasFailed).toList();
    }

    /** Starts a thread that may call the application's observation handlers, which the library's threads must not. */
    static void startThread(Runnable task) {
        SystemPlatform.shared().start(new Thread(task, "sinkron-late-messages"));
    }

    static Optional<WorkerSends> current() {
        return CURRENT.isBound() && CURRENT.get().thread.equals(Thread.currentThread())
                ? Optional.of(CURRENT.get())
                : Optional.empty();
    }

    boolean isIdle() {
        return sent.isDone();
    }

    boolean hasMessageFor(String queue) {
        return late != null && late.hasMessageFor(queue);
    }

    /**
     * Adds messages after the earlier ones, and sends them on a new thread, in the run's trace.
     *
     * @return a future that completes when these messages are sent or given up
     */
    CompletableFuture<Boolean> continueWith(CommittedSends more, Consumer<CommittedSends> sender) {
        CommittedSends all = late == null ? more : late.addAll(more);
        late = all;
        sent = sent.whenCompleteAsync((_, _) -> observation.scoped(() -> sender.accept(all)), WorkerSends::startThread);
        return sent;
    }

    /** Waits for all sends, and throws {@link UnsentMessagesException} if they were given up. */
    @Override
    public void close() {
        Futures.join(sent);
    }
}
