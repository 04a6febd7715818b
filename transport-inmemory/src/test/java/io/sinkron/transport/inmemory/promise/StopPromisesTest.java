package io.sinkron.transport.inmemory.promise;

import static io.sinkron.transport.inmemory.sim.SimulatedNodes.assertBetween;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.ShutdownReport;
import io.sinkron.Sinkron;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockRequest;
import io.sinkron.service.ClientSessions;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of a node that is closed. The seeded applications check that no call elsewhere fails. */
class StopPromisesTest {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final PutOptions WRITE_BACK = PutOptions.DEFAULT.durable(Durability.WRITE_BACK);

    private final SimulatedNodes three = new SimulatedNodes(Memory.REPLICATED);

    @AfterEach
    void stop() {
        three.close();
    }

    private CoherentCache<String, String> cache(int node) {
        return three.node(node).cache("c", Codec.utf8(), Codec.utf8());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void writesAndMessagesAreKeptAlthoughAnotherNodeDiesRightAfter(int closed) {
        int dying = (closed + 1) % 3;
        int survivor = (closed + 2) % 3;
        three.run(
                closed,
                () -> cache(closed)
                        .putAsync("own", "v", WRITE_BACK, CallOptions.DEFAULT)
                        .get());
        three.run(closed, () -> three.node(closed).queue("q", Codec.utf8()).send("m"));
        // The closing node has the backups of some of these.
        Map<String, String> others = IntStream.range(0, 20).boxed().collect(Collectors.toMap(i -> "k" + i, i -> "v"));
        three.run(dying, () -> cache(dying).putAll(new TreeMap<>(others)).orThrow());
        three.run(closed, three.node(closed)::close);
        three.machine(dying).crash(true);
        three.machine(dying).start();
        three.awaitReady();
        for (String key :
                Stream.concat(Stream.of("own"), others.keySet().stream()).toList()) {
            assertEquals(
                    Optional.of("v"), three.call(survivor, () -> cache(survivor).get(key)), key);
        }
        assertEquals(
                1,
                three.call(survivor, () -> three.node(survivor).queues().status("q"))
                        .stats()
                        .ready());
    }

    @Test
    void ownLocksAreFreeClientsSessionsGoOnAndWaitsEnd() {
        Sinkron node = three.node(0);
        ClientSessions clients = node.internals().clientSessions();
        three.run(0, () -> node.locks().lock("own", LONG));
        three.run(0, () -> {
            String session =
                    clients.openAsync(LONG, "", CallOptions.DEFAULT).get().id();
            clients.acquireAsync(session, LockRequest.exclusive("client"), CallOptions.DEFAULT)
                    .get();
        });
        String other = three.call(
                0, () -> clients.openAsync(LONG, "", CallOptions.DEFAULT).get().id());
        LockRequest taken = LockRequest.exclusive("client").maxWait(LONG);
        List<CompletableFuture<?>> waits = List.of(
                three.begin(
                        0,
                        () -> clients.acquireAsync(other, taken, CallOptions.DEFAULT)
                                .join()),
                three.begin(
                        0,
                        () -> node.internals()
                                .clientQueues()
                                .dequeueAsync("q", 1, LONG, Duration.ZERO, "", CallOptions.DEFAULT)
                                .join()));
        three.pass(Duration.ofMillis(100));
        three.run(0, node::close);

        assertTrue(three.call(1, () -> three.node(1).locks().tryLock("own")).isPresent());
        assertTrue(three.call(1, () -> three.node(1).locks().tryLock("client")).isEmpty());
        for (CompletableFuture<?> wait : waits) {
            UnavailableException refused = assertThrows(UnavailableException.class, () -> three.await(wait));
            assertTrue(refused.getMessage().contains("another"), refused::getMessage);
        }
    }

    @Test
    void aNodeThatIsCutOffEndsInTimeAndNamesItsUnsavedWrites() {
        three.run(0, () -> three.node(0).locks().lock("own", LONG));
        three.run(
                0,
                () -> cache(0).putAsync("k", "v", WRITE_BACK, CallOptions.DEFAULT)
                        .get());
        three.isolate(0);
        Duration began = three.now();
        Sinkron node = three.node(0);
        ShutdownReport report = three.call(0, () -> {
            Thread.currentThread().interrupt();
            return node.shutdown(Duration.ofSeconds(5));
        });
        assertBetween(Duration.ZERO, Duration.ofMillis(5_050), three.now().minus(began));
        assertEquals(
                List.of(Bytes.utf8("k")),
                report.first().stream().map(ShutdownReport.Unsaved::key).toList());
    }

    @Test
    void ifAllNodesStopAtOnceEachWriteIsKeptOrNamed() {
        List<CompletableFuture<ShutdownReport>> reports = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            int node = i;
            three.run(
                    node,
                    () -> cache(node)
                            .putAsync("k" + node, "v", WRITE_BACK, CallOptions.DEFAULT)
                            .get());
        }
        for (int i = 0; i < 3; i++) {
            Sinkron node = three.node(i);
            reports.add(three.begin(i, () -> node.shutdown(Duration.ofSeconds(5))));
        }
        reports.forEach(three::await);
        three.awaitReady();
        for (int i = 0; i < 3; i++) {
            String key = "k" + i;
            assertTrue(
                    three.call(0, () -> cache(0).get(key)).isPresent()
                            || reports.get(i).join().unsaved() == 1,
                    key);
        }
    }
}
