package io.sinkron.bucket4j;

import io.github.bucket4j.distributed.remote.CommandResult;
import io.github.bucket4j.distributed.remote.MutableBucketEntry;
import io.github.bucket4j.distributed.remote.Request;
import java.util.concurrent.CompletableFuture;

/** One Bucket4j command for a bucket, with its deadline and its future result. Thread-safe. */
final class BucketCall<T> {
    final Request<T> request;

    /** The time by which the call must end, as a value of {@link System#nanoTime}. */
    final long deadlineNanos;

    final CompletableFuture<CommandResult<T>> result = new CompletableFuture<>();

    /** Wakes a blocked caller, either because its call has ended or because the call is now first in its queue. */
    final CompletableFuture<Void> signal = new CompletableFuture<>();

    BucketCall(Request<T> request, long deadlineNanos) {
        this.request = request;
        this.deadlineNanos = deadlineNanos;
    }

    /** Runs the command, and returns an action that completes this call with the command's result. */
    Runnable run(MutableBucketEntry bucket, long nowNanos) {
        CommandResult<T> answer = request.getCommand().execute(bucket, nowNanos);
        return () -> {
            result.complete(answer);
            signal.complete(null);
        };
    }

    /** Returns an action that completes this call with a failure. */
    Runnable failing(Throwable failure) {
        return () -> {
            result.completeExceptionally(failure);
            signal.complete(null);
        };
    }
}
