package io.sinkron.transport.inmemory.named;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.TestLog;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

/** An update doesn't load an absent key. A cache that has both a loader and a writer warns of that once. */
@Timeout(30)
@ExtendWith(SharedNodes.class)
class AbsentKeyWarningTest {
    private static final Map<String, Consumer<CoherentCache<String, Long>>> UPDATES = Map.of(
            "merge", cache -> cache.merge("k", -3L, Long::sum),
            "compute", cache -> cache.compute("k", (key, old) -> 5L),
            "computeIfAbsent", cache -> cache.computeIfAbsent("k", key -> 5L),
            "computeIfPresent", cache -> cache.computeIfPresent("k", (key, old) -> 5L),
            "putIfAbsent", cache -> cache.putIfAbsent("k", 5L),
            "replace", cache -> cache.replace("k", 5L));

    private final Logger logger = (Logger) LoggerFactory.getLogger("io.sinkron.service.cache.WriteThrough");
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private final VersionedStore store = new VersionedStore();
    private ThreeNodes three;

    @BeforeEach
    void listen(ThreeNodes shared) {
        three = shared;
        logger.setLevel(Level.WARN);
        log.start();
        logger.addAppender(log);
    }

    @AfterEach
    void stopListening() {
        logger.detachAppender(log);
        logger.setLevel(null);
    }

    private CoherentCache<String, Long> cache(UnaryOperator<CacheConfig.Builder<String, Long>> options) {
        return three.open(options.apply(CacheConfig.builder(three.freshName(), Codec.utf8(), Codec.longs()))
                        .build())
                .get(0);
    }

    private CoherentCache<String, Long> cacheWithBoth() {
        return cache(options -> options.loader(store).writer(store));
    }

    private List<String> warnings(CoherentCache<?, ?> cache) {
        TestLog.awaitWritten();
        synchronized (log) {
            return log.list.stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .filter(line -> line.contains("'" + cache.name() + "'"))
                    .toList();
        }
    }

    @Test
    void eachKindOfUpdateWarnsOnceAndDoesNotLoad() {
        UPDATES.forEach((name, update) -> {
            CoherentCache<String, Long> cache = cacheWithBoth();
            update.accept(cache);
            cache.invalidateAll();
            update.accept(cache);
            List<String> warnings = warnings(cache);
            assertEquals(1, warnings.size(), name);
            assertTrue(warnings.get(0).startsWith(name + " "), warnings.get(0));
        });
        assertEquals(0, store.loads.get());
    }

    @Test
    void callsThatIgnoreNoStoredValueDoNotWarn() {
        CoherentCache<String, Long> cache = cacheWithBoth();
        cache.put("k", 1L);
        UPDATES.values().forEach(update -> update.accept(cache));
        cache.compute("k", (key, old) -> null);
        cache.remove("absent");
        cache.removeIfVersion("absent", 1);
        cache.replaceIfVersion("absent", 1, 2L);
        cache.putIfAbsentAsync("loaded", 1L, PutOptions.DEFAULT.asLoaded(), CallOptions.DEFAULT)
                .join();
        assertEquals(List.of(), warnings(cache));
    }

    @Test
    void aCacheWithOnlyALoaderOrOnlyAWriterDoesNotWarn() {
        for (CoherentCache<String, Long> cache :
                List.of(cache(options -> options.loader(store)), cache(options -> options.writer(store)))) {
            assertEquals(Optional.of(1L), cache.merge("k", 1L, Long::sum));
            assertEquals(List.of(), warnings(cache));
        }
    }
}
