package io.sinkron.transport.inmemory.promise;

import io.sinkron.CallOptions;
import io.sinkron.Sinkron;
import io.sinkron.Subscription;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CacheEvent;
import io.sinkron.cache.CacheWriter;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** A cache at one node that runs a test's code as each kind of the application's code. */
final class CacheCode implements CacheWriter<String, String> {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final CallOptions PATIENT = CallOptions.DEFAULT.within(LONG);

    /** The writer doesn't get such a write. */
    private static final PutOptions UNWRITTEN = PutOptions.DEFAULT.asLoaded();

    enum Kind {
        LOADER,
        WRITER,
        FUNCTION,
        LISTENER
    }

    private final Map<String, Runnable> codes = new ConcurrentHashMap<>();
    private final CoherentCache<String, String> cache;

    CacheCode(Sinkron node, String name) {
        cache = node.cache(CacheConfig.builder(name)
                .loader(this::run)
                .loadTimeout(LONG)
                .writer(this)
                .writeTimeout(LONG)
                .build());
        // Once the members know of one listener, a further one gets the very next change.
        Subscription _ = cache.listen(event -> {});
    }

    /** Makes a call with a new key. The result completes when the code has run. */
    CompletableFuture<Void> offer(Kind kind, String key, Runnable code) {
        CompletableFuture<Void> ran = new CompletableFuture<>();
        codes.put(key, () -> {
            code.run();
            ran.complete(null);
        });
        CompletableFuture<?> call = switch (kind) {
            case LOADER -> cache.getAsync(key, PATIENT);
            case WRITER -> cache.putAsync(key, "value", PutOptions.DEFAULT, PATIENT);
            case FUNCTION -> cache.computeAsync(key, (same, old) -> run(key), UNWRITTEN, PATIENT);
            case LISTENER -> listenAndPut(key);
        };
        return call.thenCompose(answer -> ran);
    }

    private CompletableFuture<?> listenAndPut(String key) {
        Subscription _ = cache.listen(event -> {
            if (event instanceof CacheEvent.Changed<String> changed
                    && changed.key().equals(key)) {
                run(key);
            }
        });
        return cache.putAsync(key, "value", UNWRITTEN, PATIENT);
    }

    private String run(String key) {
        codes.get(key).run();
        return "value";
    }

    @Override
    public void write(String key, String value, long version) {
        run(key);
    }

    @Override
    public void delete(String key, long version) {
        run(key);
    }
}
