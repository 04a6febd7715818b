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

    final CompletableFuture<CommandResult<T>> result = new CompletableFuture<>();

    /** Wakes a blocked caller, because the call has ended or is the first in its queue. */
    final CompletableFuture<Void> signal = new CompletableFuture<>();

    BucketCall(Request<T> request, long deadlineNanos) {
        this.request = request;
        this.deadlineNanos = deadlineNanos;
    }

    /** Runs the command, and returns the step that ends the call with its result. */
    Runnable run(MutableBucketEntry bucket, long nowNanos) {
        CommandResult<T> answer = request.getCommand().execute(bucket, nowNanos);
        return () -> {
            result.complete(answer);
            signal.complete(null);
        };
    }

    /** Returns the step that ends the call with a failure. */
    Runnable failing(Throwable failure) {
        return () -> {
            result.completeExceptionally(failure);
            signal.complete(null);
        };
    }
}
