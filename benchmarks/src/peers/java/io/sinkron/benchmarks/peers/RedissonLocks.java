package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.report.Contender;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;

/** Redisson's lock. */
public final class RedissonLocks implements Contender {
    private final RedissonClient client = Redissons.connect();
    private final List<RLock> locks =
            IntStream.range(0, KEYS).mapToObj(i -> client.getLock("lock-" + i)).toList();

    @Override
    public CompletionStage<?> operate(long number) {
        RLock lock = locks.get((int) (number % KEYS));
        return lock.lockAsync(number).thenCompose(locked -> lock.unlockAsync(number));
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
