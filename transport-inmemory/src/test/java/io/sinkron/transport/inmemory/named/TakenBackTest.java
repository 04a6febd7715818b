package io.sinkron.transport.inmemory.named;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.IdempotencyMismatchException;
import io.sinkron.IndeterminateException;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.cache.WriterFailedException;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A write whose writer failed is repeated with its idempotency key: the store has it then, and once. */
class TakenBackTest {
    private static final CallOptions ONCE = CallOptions.DEFAULT.idempotent("request");

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);
    private final VersionedStore store = new VersionedStore();

    @AfterEach
    void stop() {
        three.close();
    }

    private CoherentCache<String, Long> cache(int node) {
        return three.node(node)
                .cache(CacheConfig.builder("rows", Codec.utf8(), Codec.longs())
                        .loader(store)
                        .writer(store)
                        .build());
    }

    private CompletableFuture<?> write(int node, String operation) {
        CoherentCache<String, Long> cache = cache(node);
        return switch (operation) {
            case "put" -> cache.putAsync("k", 11L, PutOptions.DEFAULT, ONCE);
            case "putIfAbsent" -> cache.putIfAbsentAsync("k", 11L, PutOptions.DEFAULT, ONCE);
            case "replace" -> cache.replaceAsync("k", 11L, PutOptions.DEFAULT, ONCE);
            case "merge" -> cache.mergeAsync("k", 1L, Long::sum, PutOptions.DEFAULT, ONCE);
            default -> cache.removeAsync("k", ONCE);
        };
    }

    private void fails(String operation) {
        store.beforeWrite = key -> {
            throw new IOException("the database is away");
        };
        assertThrows(WriterFailedException.class, () -> three.await(write(0, operation)));
        store.beforeWrite = key -> {};
    }

    @ParameterizedTest
    @ValueSource(strings = {"put", "putIfAbsent", "replace", "merge"})
    void theRepetitionAtAnotherNodeReachesTheStore(String operation) {
        if (!operation.equals("putIfAbsent")) {
            three.run(0, () -> cache(0).put("k", 10L));
        }
        fails(operation);
        three.await(write(1, operation));
        assertEquals(11L, store.value("k"));
        three.await(write(2, operation));
        assertEquals(11L, store.value("k"), "a repetition after the success has no effect");
        assertEquals(Optional.of(11L), three.call(0, () -> cache(0).get("k")));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConditionalPutThatIsRepeatedAfterARemovalGetsItsFirstAnswer(boolean isIfAbsent) {
        long seen = isIfAbsent ? 0 : three.await(cache(0).putAsync("k", 10L, PutOptions.DEFAULT, CallOptions.DEFAULT));
        IntFunction<CompletableFuture<?>> put = node -> isIfAbsent
                ? cache(node).putAsync("k", 11L, PutOptions.DEFAULT.ifVersion(0), ONCE)
                : cache(node).replaceIfVersionAsync("k", seen, 11L, PutOptions.DEFAULT, ONCE);
        Object first = three.await(put.apply(0));
        assertEquals(11L, store.value("k"));
        three.run(1, () -> cache(1).remove("k"));
        int writes = store.writes.get();
        assertEquals(first, three.await(put.apply(2)));
        assertEquals(writes, store.writes.get(), "the first attempt has reached the store");
        assertNull(store.value("k"));
        assertEquals(Optional.empty(), three.call(0, () -> cache(0).get("k")));
    }

    @Test
    void aRemovalOfAKeyThatOnlyTheStoreHasIsRepeated() {
        store.seed("k", 10);
        fails("remove");
        three.await(write(1, "remove"));
        assertNull(store.value("k"));
    }

    @Test
    @Tag("slow")
    void anUpdateThatTheStoreHasInSpiteOfTheFailureIsNotAppliedTwice() {
        three.run(0, () -> cache(0).put("k", 10L));
        fails("merge");
        store.seed("k", 11);
        three.await(write(1, "merge"));
        assertEquals(11L, store.value("k"));
    }

    /** The later update leaves the very value that the first one would have left. */
    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "true, true", "false, true"})
    void aRepetitionAfterAnotherWriteIsUnknown(boolean isLoaded, boolean losesPower) {
        if (isLoaded) {
            store.seed("k", 10);
        } else {
            three.run(0, () -> cache(0).put("k", 10L));
        }
        fails("merge");
        three.run(1, () -> cache(1).merge("k", 1L, Long::sum));
        if (losesPower) {
            three.machines().forEach(member -> member.crash(true));
            three.machines().forEach(member -> member.start());
            three.awaitReady();
        }
        assertThrows(IndeterminateException.class, () -> three.await(write(2, "merge")));
        assertEquals(11L, store.value("k"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsBetweenTheAttemptsDoNotPreventTheRepetition(boolean isStored) {
        three.run(0, () -> cache(0).put("k", 10L));
        for (int attempt = 0; attempt < 3; attempt++) {
            fails("merge");
            store.seed("k", isStored ? 11 : 10);
            assertEquals(Optional.of(store.value("k")), three.call(1, () -> cache(1).get("k")));
        }
        three.await(write(2, "merge"));
        assertEquals(11L, store.value("k"));
    }

    @Test
    void aRepetitionWaitsForTheFirstAttemptAndGetsItsAnswer() {
        store.seed("k", 10);
        store.beforeWrite = key -> three.sleep(0, Duration.ofSeconds(1));
        CompletableFuture<?> first = write(0, "remove");
        three.pass(Duration.ofMillis(200));
        assertEquals(three.await(write(1, "remove")), three.await(first));
        assertEquals(1, store.writes.get());
    }

    @Test
    void anIdempotencyKeyIsNotAcceptedForAnotherWrite() {
        three.await(write(0, "put"));
        assertThrows(
                IdempotencyMismatchException.class,
                () -> three.await(cache(1).putAsync("k", 12L, PutOptions.DEFAULT, ONCE)));
    }
}
