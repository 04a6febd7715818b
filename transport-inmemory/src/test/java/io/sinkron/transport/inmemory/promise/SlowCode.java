package io.sinkron.transport.inmemory.promise;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.transport.inmemory.promise.CacheCode.Kind;
import io.sinkron.transport.inmemory.sim.SimulatedNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Blocks one kind of a cache's code at some hosts, and checks that all other code still runs there. */
final class SlowCode {
    /** The tasks of one kind that a cache runs at once, with its spare threads. */
    static final int BOUND = 8 + 64;

    static final int CALLS = 500;

    private SlowCode() {}

    static void begin(SimulatedNodes cluster, int hosts, Kind slowKind) {
        List<CacheCode> slow = open(cluster, hosts, "slow");
        List<CacheCode> healthy = open(cluster, hosts, "healthy");
        cluster.pass(Duration.ofSeconds(1));
        AtomicInteger blocked = new AtomicInteger();
        for (int i = 0; i < hosts; i++) {
            int host = i;
            cluster.run(host, () -> {
                for (int call = 0; call < CALLS; call++) {
                    var _ = slow.get(host).offer(slowKind, host + " " + call, () -> {
                        blocked.incrementAndGet();
                        cluster.sleepUninterruptibly(host, Duration.ofSeconds(60));
                    });
                }
            });
        }
        // A listener waits five seconds for each turn on a spare thread.
        cluster.until(() -> blocked.get() >= hosts * BOUND);
        cluster.pass(Duration.ofSeconds(3));

        Map<String, CompletableFuture<Void>> others = new TreeMap<>();
        for (int i = 0; i < hosts; i++) {
            int host = i;
            cluster.run(host, () -> {
                for (Kind kind : Kind.values()) {
                    String key = kind + " at " + host;
                    others.put("healthy " + key, healthy.get(host).offer(kind, key, () -> {}));
                    if (kind != slowKind) {
                        others.put("slow " + key, slow.get(host).offer(kind, key, () -> {}));
                    }
                }
            });
        }
        cluster.pass(Duration.ofMillis(900));
        others.values().removeIf(call -> call.isDone() && !call.isCompletedExceptionally());
        assertEquals(Map.of(), others, "code that waits behind each slow " + slowKind);
        assertEquals(hosts * BOUND, blocked.get(), "the bound protects the application's database");
    }

    private static List<CacheCode> open(SimulatedNodes cluster, int hosts, String name) {
        List<CacheCode> caches = new ArrayList<>();
        for (int i = 0; i < hosts; i++) {
            int host = i;
            caches.add(cluster.call(host, () -> new CacheCode(cluster.node(host), name + " " + host)));
        }
        return caches;
    }
}
