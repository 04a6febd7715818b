package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.BadRequestException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of {@code refreshAfter}. */
class RefreshPromisesTest {
    private static final Duration AGE = Duration.ofSeconds(2);
    private static final Duration LOAD = Duration.ofMillis(200);

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);
    private CoherentCache<String, String> rates;
    private int node;
    private String source = "old";
    private int loads;

    @AfterEach
    void stop() {
        three.close();
    }

    private void load(UnaryOperator<CacheConfig.Builder<String, String>> options) {
        CacheConfig<String, String> config = options.apply(CacheConfig.builder("rates"))
                .refreshAfter(AGE)
                .loader(key -> {
                    String value = source;
                    loads++;
                    three.sleep(node, LOAD);
                    if ("broken".equals(value)) {
                        throw new IllegalStateException("the store is down");
                    }
                    return value;
                })
                .build();
        rates = three.call(node, () -> three.node(node).cache(config));
        assertEquals(Optional.of("old"), read());
    }

    private Optional<String> read() {
        return three.call(node, () -> rates.get("EUR"));
    }

    @ParameterizedTest
    @CsvSource({"0, 0, false", "60, 0, false", "0, 2, false", "60, 2, false", "0, 0, true"})
    void aReadOfAnAgeingEntryReturnsAtOnceAndRenewsItOnce(int ttlSeconds, int idleSeconds, boolean isClient) {
        node = isClient ? three.addClient() : 1;
        load(options -> options.timeToLive(Duration.ofSeconds(ttlSeconds)).maxIdle(Duration.ofSeconds(idleSeconds)));
        source = "new";
        three.pass(AGE.minus(LOAD));
        read();
        read();
        assertEquals(1, loads);

        three.pass(LOAD.multipliedBy(2));
        Duration began = three.now();
        assertEquals(Optional.of("old"), read());
        assertEquals(Optional.of("old"), read());
        assertTrue(three.now().minus(began).compareTo(LOAD) < 0);
        three.pass(LOAD.multipliedBy(2));
        assertEquals(Optional.of("new"), read());
        assertEquals(2, loads);
        assertEquals(
                Optional.of("new"),
                three.call(
                        0,
                        () -> three.node(0)
                                .cache(CacheConfig.builder("rates").build())
                                .get("EUR")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"put", "remove", "invalidateAll"})
    void aRefreshUndoesNoWriteAndNoRemoval(String change) {
        load(options -> options);
        three.pass(AGE);
        read();
        CoherentCache<String, String> other = three.call(
                1, () -> three.node(1).cache(CacheConfig.builder("rates").build()));
        three.run(1, () -> {
            switch (change) {
                case "put" -> other.put("EUR", "put");
                case "remove" -> other.remove("EUR");
                default -> other.invalidateAll();
            }
        });
        three.pass(AGE.multipliedBy(2));
        assertEquals(
                change.equals("put") ? Optional.of("put") : Optional.empty(), three.call(1, () -> other.get("EUR")));
        if (change.equals("put")) {
            read();
            three.pass(AGE);
        }
        assertEquals(2, loads, "a value that was put is not refreshed");
    }

    @Test
    void afterAFailedRefreshTheValueStaysUntilItsEnd() {
        load(options -> options.timeToLive(Duration.ofSeconds(5)));
        source = "broken";
        three.pass(AGE);
        for (int i = 0; i < 25; i++) {
            assertEquals(Optional.of("old"), read());
            three.pass(Duration.ofMillis(100));
        }
        assertEquals(2, rates.statistics().loadFailures(), "a second lies between two attempts");
        source = "new";
        three.pass(Duration.ofSeconds(1));
        assertEquals(Optional.of("new"), read());
    }

    @Test
    void aRefreshThatFindsNothingRemovesTheEntry() {
        load(options -> options);
        source = null;
        three.pass(AGE);
        assertEquals(Optional.of("old"), read());
        three.pass(LOAD.multipliedBy(2));
        assertEquals(Optional.empty(), three.call(node, () -> rates.getIfLocal("EUR")));
    }

    @Test
    void aRefreshNeedsALoaderAndComesBeforeTheEnd() {
        CacheConfig.Builder<String, String> config =
                CacheConfig.builder("rates").refreshAfter(AGE);
        assertThrows(BadRequestException.class, config::build);
        assertThrows(BadRequestException.class, config.loader(key -> key).timeToLive(AGE)::build);
    }
}
