package io.sinkron.examples.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.runtime.Callbacks;
import io.sinkron.runtime.Platform;
import io.sinkron.runtime.RevocableFuture;
import io.sinkron.runtime.SystemPlatform;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PendingTest {
    @Test
    void cancellingReachesTheCall() {
        CompletableFuture<Integer> call = new CompletableFuture<>();
        Pending<String> pending = Pending.of(call).map(String::valueOf).recover(failure -> "recovered");
        pending.cancel();
        assertTrue(call.isCancelled());
        assertEquals("recovered", pending.join());
    }

    @Test
    void cancellingReachesTheSecondCall() {
        CompletableFuture<Integer> first = new CompletableFuture<>();
        CompletableFuture<Integer> second = new CompletableFuture<>();
        Pending<Integer> pending = Pending.of(first).then(value -> Pending.of(second));
        first.complete(1);
        pending.cancel();
        assertTrue(second.isCancelled());
    }

    @Test
    void aSecondCallIsNotMadeAfterTheCancel() {
        CompletableFuture<Integer> first = new CompletableFuture<>() {
            @Override
            public boolean cancel(boolean mayInterrupt) {
                return false;
            }
        };
        boolean[] made = {false};
        Pending<Integer> pending = Pending.of(first).then(value -> {
            made[0] = true;
            return Pending.of(value);
        });
        pending.cancel();
        first.complete(1);
        assertThrows(CompletionException.class, pending::join);
        assertFalse(made[0]);
    }

    @Test
    void theStepsOfACallRunOnTheExecutorOfItsAnswer() {
        CompletableFuture<String> call = new CompletableFuture<>();
        Queue<Runnable> pool = new ConcurrentLinkedQueue<>();
        Queue<Runnable> own = new ConcurrentLinkedQueue<>();
        List<String> answers = new ArrayList<>();
        Pending.of(futureOf(call, pool::add))
                .map(value -> value + "!")
                .recover(failure -> "failed")
                .whenDone((value, failure) -> answers.add(value), own::add);

        call.complete("done");
        assertEquals(List.of(), answers, "nothing runs on the thread that ends the call");
        while (!own.isEmpty()) {
            own.remove().run();
        }

        assertEquals(List.of("done!"), answers);
        assertEquals(List.of(), List.copyOf(pool));
    }

    @Test
    void aCallEndsOnThePoolIfTheExecutorOfItsAnswerHasStopped() throws Exception {
        CompletableFuture<String> call = new CompletableFuture<>();
        CompletableFuture<String> seen = new CompletableFuture<>();
        Pending.of(futureOf(call, task -> new Thread(task).start()))
                .map(seen::complete)
                .whenDone((value, failure) -> {}, task -> {
                    throw new RejectedExecutionException("stopped");
                });

        call.complete("done");

        assertEquals("done", seen.get(20, TimeUnit.SECONDS));
    }

    private static CompletableFuture<String> futureOf(CompletableFuture<String> call, Platform.Pool pool) {
        SystemPlatform platform = new SystemPlatform("test");
        long deadline = platform.nanos() + TimeUnit.HOURS.toNanos(1);
        return RevocableFuture.of(
                call, value -> value, () -> {}, new Callbacks(platform, "test", pool), deadline, false);
    }

    @Test
    void resultsAndFailuresArrive() {
        assertEquals(
                3,
                Pending.of(1)
                        .then(value -> Pending.of(value + 1))
                        .map(value -> value + 1)
                        .join());
        Pending<Integer> failed =
                Pending.<Integer>failed(new IllegalStateException("x")).map(value -> value + 1);
        assertEquals(
                7,
                failed.recover(failure -> failure instanceof IllegalStateException ? 7 : 0)
                        .join());
    }
}
