package io.sinkron.service;

import io.sinkron.BadRequestException;
import io.sinkron.CancelledException;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.runtime.Failures;
import io.sinkron.runtime.LoopThread;
import io.sinkron.runtime.RevocableFuture;
import io.sinkron.runtime.TrackedFuture;
import io.sinkron.runtime.Waits;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Turns an asynchronous call into a blocking one. Sinkron's own exceptions are thrown directly, and any other failure
 * is wrapped in a {@link CompletionException}.
 */
@NullMarked
public final class Blocking {
    private Blocking() {}

    /**
     * The failure reported to an interrupted thread whose call can't be undone, and may therefore still take effect.
     */
    private record Interrupted() implements Refusal {
        @Override
        public String code() {
            return "cancelled";
        }

        @Override
        public String detail() {
            return "The calling thread was interrupted; the call may still take effect";
        }

        @Override
        public Effect effect() {
            return Effect.UNKNOWN;
        }
    }

    /** As {@link #join}, but an interrupt doesn't end the call. The thread's interrupt flag stays set. */
    public static <T> T joinUninterruptibly(Supplier<CompletableFuture<T>> call) {
        return join(() -> {
            CompletableFuture<T> stage = call.get();
            if (stage instanceof RevocableFuture<T> own) {
                own.awaitEndUninterruptibly();
            }
            return stage;
        });
    }

    /**
     * Makes a call and waits for its result on the calling thread, without using an executor. The wait ends soon after
     * the call's deadline, even if the node is stuck.
     *
     * @param call returns the future of an {@link Operation}, a stage derived from that future, or a future that is
     *     done
     * @throws IllegalStateException on a node's event loop thread, where waiting would stop the node: the call isn't
     *     made
     * @throws SinkronException if the call fails
     * @throws CancelledException if the thread is interrupted; the call is cancelled and the interrupt flag stays set
     */
    public static <T> T join(Supplier<CompletableFuture<T>> call) {
        if (LoopThread.isCurrent()) {
            throw new IllegalStateException("a blocking call on the node's own thread "
                    + Thread.currentThread().getName()
                    + " would stop the node; use the asynchronous form, or another thread");
        }
        CompletableFuture<T> stage = call.get();
        try {
            return stage instanceof TrackedFuture<T> own ? own.await() : Waits.get(stage);
        } catch (InterruptedException e) {
            stage.cancel(true);
            Thread.currentThread().interrupt();
            boolean isUndone = stage instanceof TrackedFuture<T> own && own.isGrant();
            throw new CancelledException(isUndone ? new Refusal.Cancelled() : new Interrupted());
        } catch (TimeoutException stuck) {
            throw new IndeterminateException(
                    new Refusal.OutcomeUnknown(
                            "The local node did not answer by the call's deadline; look for long pauses or a lack of CPU in this process"));
        } catch (ExecutionException e) {
            Throwable cause = Failures.cause(Objects.requireNonNull(e.getCause()));
            if (cause instanceof SinkronException || cause instanceof BadRequestException) {
                // The exception was created on a library thread; the caller's stack trace is more useful.
                throw (RuntimeException) cause.fillInStackTrace();
            }
            throw new CompletionException(cause);
        }
    }
}
