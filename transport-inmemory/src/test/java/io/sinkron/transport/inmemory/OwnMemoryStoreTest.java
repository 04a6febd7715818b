package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.ServiceKind;
import io.sinkron.Sinkron;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockHandle;
import io.sinkron.machine.cache.MemoryTable;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.MemoryOp;
import io.sinkron.spi.MemoryStore;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members on a store that implements only the abstract methods of {@link MemoryStore}. */
class OwnMemoryStoreTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final InMemoryNetwork network = new InMemoryNetwork();
    private final List<Sinkron> nodes = new ArrayList<>();
    private final MemoryTable table = new MemoryTable();
    private volatile boolean isAway;

    private final class PlainStore implements MemoryStore {
        @Override
        public CompletionStage<List<MemoryAnswer>> execute(List<MemoryOp> operations) {
            if (isAway) {
                OwnMemoryStoreTest.<RuntimeException>throwAsKotlinDoes(new SQLException("the database is away"));
            }
            synchronized (table) {
                return CompletableFuture.completedFuture(
                        operations.stream().map(table::apply).toList());
            }
        }

        @Override
        public CompletionStage<Page> keys(String cursor, int limit) {
            synchronized (table) {
                return CompletableFuture.completedFuture(table.keys(cursor, limit));
            }
        }

        @Override
        public void close() {}

        @Override
        public CompletionStage<Void> belongsTo(long clusterId) {
            return CompletableFuture.completedFuture(null);
        }
    }

    @AfterEach
    void stop() {
        isAway = false;
        for (int i = nodes.size() - 1; i >= 0; i--) {
            nodes.get(i).close();
        }
    }

    @Test
    void aMemberKeepsItsLocksWhileItsStoreThrows() throws Exception {
        Sinkron member = startMembers("n1");
        CoherentCache<String, String> cache = member.cache("c", Codec.utf8(), Codec.utf8());
        try (LockHandle held = member.locks().lock("held", PATIENCE)) {
            isAway = true;
            CompletableFuture<?> put =
                    cache.putAsync("k", "v", PutOptions.DEFAULT, CallOptions.DEFAULT.within(PATIENCE));
            await(() -> !member.cluster().isReady(ServiceKind.CACHES));
            member.locks().lock("another", PATIENCE).close();

            isAway = false;
            put.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            assertTrue(held.isValid());
        }
    }

    @Test
    void aMemberWarnsOfTheCachesThatHaveALimit() throws Exception {
        Sinkron member = startMembers("n1");
        member.cache("unlimited", Codec.utf8(), Codec.utf8()).put("k", "v");
        limited(member, "limited", 1 << 20).put("k", "v");

        await(() -> !warnings(member).isEmpty());
        String message = warnings(member).get(0).message();
        assertTrue(message.contains("[limited]") && message.contains("upkeep"), message);
        assertTrue(member.cluster().isReady());
    }

    @Test
    @Tag("slow")
    void aLimitThatOnlyAClientHasSetIsReportedUntilItIsLiftedOrItsCacheIsDestroyed() throws Exception {
        startMembers("n1", "n2", "n3");
        Sinkron client = startClient("c1");
        CoherentCache<String, String> destroyed = limited(client, "destroyed", 1 << 20);
        destroyed.put("k", "v");
        limited(client, "lifted", 1 << 20).put("k", "v");
        await(() -> warnings(client).toString().contains("[destroyed, lifted]"));
        assertFalse(
                nodes.subList(0, 3).stream().allMatch(member -> warnings(member).isEmpty()));

        destroyed.destroy();
        await(() -> warnings(client).toString().contains("[lifted]"));
        limited(startClient("c2"), "lifted", Long.MAX_VALUE).put("k", "w");
        await(() -> nodes.stream().allMatch(node -> warnings(node).isEmpty()));
        assertEquals(
                "w", client.cache("lifted", Codec.utf8(), Codec.utf8()).get("k").orElseThrow());
    }

    private static CoherentCache<String, String> limited(Sinkron node, String name, long bytes) {
        return node.cache(CacheConfig.builder(name, Codec.utf8(), Codec.utf8())
                .maxStoredBytes(bytes)
                .build());
    }

    private static List<Finding> warnings(Sinkron node) {
        return node.cluster().findings().stream()
                .filter(FindingCode.CACHE_LIMIT_IGNORED::matches)
                .toList();
    }

    private Sinkron startMembers(String... names) throws IOException {
        for (String name : names) {
            nodes.add(Sinkron.builder()
                    .node(name)
                    .members(List.of(names))
                    .transport(network.transport(NodeId.of(name)))
                    .volatileLog()
                    .memoryStore(new PlainStore())
                    .start());
        }
        nodes.forEach(member -> member.awaitReady(PATIENCE));
        return nodes.get(0);
    }

    private Sinkron startClient(String name) throws IOException {
        Sinkron client = Sinkron.client()
                .node(name)
                .servers(List.of("n1", "n2", "n3"))
                .transport(network.transport(NodeId.of(name)))
                .start();
        nodes.add(client);
        client.awaitReady(PATIENCE);
        return client;
    }

    private void await(BooleanSupplier condition) throws InterruptedException {
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (!condition.getAsBoolean()) {
            assertTrue(
                    System.nanoTime() - end < 0,
                    () -> nodes.stream()
                            .map(node -> node.cluster().findings())
                            .toList()
                            .toString());
            Thread.sleep(10);
        }
    }

    @SuppressWarnings("unchecked")
    private static <E extends Exception> void throwAsKotlinDoes(Exception checked) throws E {
        throw (E) checked;
    }
}
