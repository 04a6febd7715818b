package io.sinkron.transport.inmemory.promise;

import io.sinkron.Codec;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.queue.Message;
import io.sinkron.queue.MessageQueue;
import java.time.Duration;

/** Makes a queue or a cache for one request, and removes it afterwards. The closing checks find what stays behind. */
final class NamesUsedOnce implements Activity {
    private final Run run;
    private final Caches caches;

    NamesUsedOnce(Run run, Caches caches) {
        this.run = run;
        this.caches = caches;
    }

    @Override
    public void begin(Caller caller) {
        caller.repeat("requester", 1_500, () -> {
            if (caller.chance(0.6)) {
                useQueue(caller, run.newName("reply-"));
            } else {
                useCache(caller, run.newName("scratch-"));
            }
        });
    }

    private static void useQueue(Caller caller, String name) {
        MessageQueue<String> queue = caller.node().queue(name, Codec.utf8());
        if (caller.chance(0.8)) {
            caller.withKey(Duration.ZERO, options -> queue.sendAsync(Message.of("reply"), options));
        }
        Duration wait = Duration.ofMillis(50);
        caller.block(wait, () -> queue.receive(1, wait));
        caller.unrepeatable()
                .await(
                        Duration.ZERO,
                        caller.options(),
                        options -> caller.node().queues().dropAsync(name, options));
    }

    private void useCache(Caller caller, String name) {
        Ending<CoherentCache<String, String>> opened = caller.patiently(
                Duration.ZERO,
                () -> caller.node()
                        .cache(caches.config(CacheConfig.builder(name), name).build()));
        if (!opened.isDone()) {
            return;
        }
        CoherentCache<String, String> cache = opened.value();
        // While a full cluster evicts entries, a client can't find out what became of its write of a missing key.
        Caller writer = run.has(Habit.SMALL_BUDGET) ? caller.unrepeatable() : caller;
        Ending<Long> put = Caller.outcome(
                writer.withKey(Duration.ZERO, options -> cache.putAsync("k", "v", PutOptions.DEFAULT, options)));
        boolean isDestroyed = caller.await(Duration.ZERO, caller.options(), cache::destroyAsync)
                .isDone();
        if (isDestroyed && !put.isUnknown()) {
            caches.destroyed(name);
        }
    }
}
