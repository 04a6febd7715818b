package io.sinkron.spring;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import reactor.core.publisher.Mono;

/** Counts pieces of reactive work, and the most that have run concurrently. */
final class Overlap {
    final AtomicInteger running = new AtomicInteger();
    final AtomicInteger most = new AtomicInteger();
    final AtomicInteger done = new AtomicInteger();

    <T> Mono<T> around(Mono<T> work) {
        return Mono.using(
                () -> most.accumulateAndGet(running.incrementAndGet(), Math::max),
                any -> work.doOnSuccess(value -> done.incrementAndGet()),
                any -> running.decrementAndGet());
    }

    Mono<Long> work(long millis) {
        return around(Mono.delay(Duration.ofMillis(millis)));
    }

    @Override
    public String toString() {
        return done + " done, " + most + " at a time";
    }
}
