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
import java.util.ArrayList;
import java.util.List;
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

    private SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);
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

    /** Opens the cache at another process, whose loader takes this long. */
    private CoherentCache<String, String> open(int at, Duration timeToLive, Duration load) {
        CacheConfig<String, String> config = CacheConfig.builder("rates")
                .refreshAfter(AGE)
                .timeToLive(timeToLive)
                .loadTimeout(Duration.ofSeconds(3))
                .loader(key -> {
                    loads++;
                    three.sleep(at, load);
                    if ("broken".equals(source)) {
                        throw new IllegalStateException("the store is down");
                    }
                    return source;
                })
                .build();
        return three.node(at).cache(config);
    }

    /** Reads the key ten times a second at each of these processes. */
    private void poll(List<Integer> users, Duration time) {
        for (long i = 0; i < time.toMillis() / 100; i++) {
            for (int user : users) {
                three.run(
                        user,
                        () -> three.node(user)
                                .cache(CacheConfig.builder("rates").build())
                                .get("EUR"));
            }
            three.pass(Duration.ofMillis(100));
        }
    }

    @Test
    void allProcessesTogetherAskABrokenStoreOnceASecond() {
        load(options -> options);
        List<Integer> users = new ArrayList<>(List.of(1, 2, three.addClient(), three.addClient()));
        users.forEach(user -> open(user, Duration.ZERO, LOAD));
        source = "broken";
        three.pass(AGE);
        poll(users, Duration.ofSeconds(4));
        assertTrue(loads >= 1 + 2 && loads <= 1 + 4, loads + " loads");
    }

    @Test
    void anotherProcessTakesOverFromOneThatDiesInARefresh() {
        load(options -> options);
        int client = three.addClient();
        open(client, Duration.ZERO, Duration.ofMinutes(1));
        source = "new";
        three.pass(AGE);
        poll(List.of(client), LOAD);
        three.host(client).crash(true);
        poll(List.of(node), Duration.ofSeconds(4));
        assertEquals(2, loads, "the claim lasts for the loader's timeout and two seconds");
        poll(List.of(node), Duration.ofMillis(2_500));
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
