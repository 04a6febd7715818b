package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Runs calls as an application does that starts them with {@code runAsync} from a task of the common pool. */
public final class CommonPool {
    private static final int TASKS = 100;

    private CommonPool() {}

    /** Runs a call in many tasks, and fails if one of them begins on a thread that is still within another. */
    public static void assertNoTaskRunsInside(IntConsumer call) throws Exception {
        Set<Thread> busy = ConcurrentHashMap.newKeySet();
        IntFunction<Runnable> task = number -> () -> {
            assertTrue(busy.add(Thread.currentThread()), "a task runs inside another one");
            call.accept(number);
            busy.remove(Thread.currentThread());
        };
        assertTrue(ForkJoinPool.getCommonPoolParallelism() > 1, "set the common pool's parallelism as the pom does");
        CompletableFuture.supplyAsync(() -> IntStream.range(0, TASKS)
                        .mapToObj(task)
                        .map(CompletableFuture::runAsync)
                        .toArray(CompletableFuture<?>[]::new))
                .thenCompose(CompletableFuture::allOf)
                .get(1, TimeUnit.MINUTES);
    }
}
