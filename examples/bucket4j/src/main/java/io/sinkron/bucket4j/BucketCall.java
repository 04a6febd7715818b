package io.sinkron.bucket4j;

import io.github.bucket4j.distributed.remote.CommandResult;
import io.github.bucket4j.distributed.remote.MutableBucketEntry;
import io.github.bucket4j.distributed.remote.Request;
import java.util.concurrent.CompletableFuture;

/** One command of Bucket4j for a bucket, from its caller to its result. Thread-safe. */
final class BucketCall<T> {
    final Request<T> request;

    /** By {@link System#nanoTime}. */
    final long deadlineNanos;

    final CompletableFuture<CommandResult<T>> result;

    /** Completes when a thread blocks on the result. */
    final CompletableFuture<Void> awaited;

    /** Wakes a blocked caller, because the call has ended or is the first in its queue. */
    final CompletableFuture<Void> signal = new CompletableFuture<>();

    BucketCall(Request<T> request, long deadlineNanos) {
        this.request = request;
        this.deadlineNanos = deadlineNanos;
        // Bucket4j creates an absent bucket by a second command, while its caller waits for a stage of the first.
        this.awaited = request.getCommand().isInitializationCommand()
                ? AwaitedFuture.ofComposing()
                : new CompletableFuture<>();
        this.result = new AwaitedFuture<>(awaited);
    }

    /** The last step of a call, which runs its continuations. Only its first run has an effect. */
    record End(BucketCall<?> call, Runnable completion) {
        void run() {
            completion.run();
            call.signal.complete(null);
        }
    }

    /** Runs the command, and returns the step that ends the call with its result. */
    End run(MutableBucketEntry bucket, long nowNanos) {
        CommandResult<T> answer = request.getCommand().execute(bucket, nowNanos);
        return new End(this, () -> result.complete(answer));
    }

    /** Returns the step that ends the call with a failure. */
    End failing(Throwable failure) {
        return new End(this, () -> result.completeExceptionally(failure));
    }
}
