package io.sinkron.transport.inmemory.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.NodeId;
import io.sinkron.cache.CacheConfig;
import io.sinkron.cache.CoherentCache;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.cluster.Setting;
import io.sinkron.machine.cache.CacheAnswer;
import io.sinkron.machine.cache.CacheRequest;
import io.sinkron.machine.cluster.ClusterMessage;
import io.sinkron.machine.cluster.Ring;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.node.Call;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.core.Node;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.spi.MemoryAnswer;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.SimulatedNodes.Memory;
import io.sinkron.transport.inmemory.sim.world.StoreQuality;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * A home reads its own replica of main memory only when that is safe. In each story the home is a follower whose log
 * arrives late, while its other messages are quick. No node has a copy of the key, so the value must come from main
 * memory.
 */
class LocalReadsTest implements WorldObserver {
    private static final Duration LAG = Duration.ofMillis(400);
    private static final PutOptions THROUGH = PutOptions.DEFAULT.durable(Durability.WRITE_THROUGH);
    private static final Bytes NEW = Bytes.utf8("new");

    private SimulatedNodes cluster;
    private int leader;
    private int home;
    private int reader;
    private String key;

    /** How late each member gets the messages of Raft. */
    private final Duration[] lags = {Duration.ZERO, Duration.ZERO, Duration.ZERO};

    /** Whether the home gets no messages of Raft at all. */
    private boolean isLogLost;

    /** Whether the home begins to lag as soon as it has installed a view. */
    private boolean lagsOnceInstalled;

    @Override
    public void sent(NodeId from, NodeId to, Message message) {
        if (cluster != null) {
            if (message instanceof ClusterMessage.ViewInstalled && lagsOnceInstalled && cluster.index(from) == home) {
                lags[home] = LAG;
            }
            boolean isLog = message instanceof RaftMessage;
            cluster.network().slow(from, to, isLog ? lags[cluster.index(to)].toNanos() : 0);
            cluster.network().cut(from, to, isLog && isLogLost && cluster.index(to) == home);
        }
    }

    private void start(Memory memory, UnaryOperator<NodeOptions> change) {
        cluster = new SimulatedNodes(memory, change, this);
        cluster.pass(Duration.ofSeconds(3));
        leader = cluster.leader();
        home = (leader + 1) % 3;
        reader = (leader + 2) % 3;
        key = keyAt(home);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private CoherentCache<String, String> cache(int node) {
        return cluster.node(node).cache(CacheConfig.builder("c").maxEntries(1).build());
    }

    private String keyAt(int node) {
        return cluster.call(
                reader,
                () -> IntStream.range(0, 1_000)
                        .mapToObj(i -> "k" + i)
                        .filter(name -> cluster.index(cluster.node(reader)
                                        .internals()
                                        .lineStates(cache(reader), name)
                                        .home())
                                == node)
                        .findFirst()
                        .orElseThrow());
    }

    /** Writes the key to main memory, and then pushes the writer's copy out of its cache. */
    private void store(String value) {
        String another = keyAt(leader);
        cluster.run(reader, () -> {
            cache(reader).putAsync(key, value, THROUGH, CallOptions.DEFAULT).join();
            cache(reader).get(another);
            assertEquals(Optional.empty(), cache(reader).getIfLocal(key));
        });
    }

    private ReplicatedState stateOf(int node) {
        return (ReplicatedState) ReflectionSupport.invokeMethod(
                ReflectionSupport.findMethod(Node.class, "state").orElseThrow(),
                cluster.machine(node).machine().orElseThrow());
    }

    private Optional<String> read() {
        return cluster.call(reader, () -> cache(reader).get(key));
    }

    @Test
    void aHomeThatLagsAnswersWithoutTheLeader() {
        start(Memory.REPLICATED, options -> options);
        store("new");
        isLogLost = true;
        Duration began = cluster.now();
        assertEquals(Optional.of("new"), read());
        SimulatedNodes.assertBetween(
                Duration.ZERO, Duration.ofMillis(20), cluster.now().minus(began));
    }

    @Test
    void aWriteIsAcknowledgedOnlyAfterItsHomeHasAppliedIt() {
        start(Memory.REPLICATED, options -> options);
        store("old");
        lags[home] = LAG;
        store("new");
        assertEquals(Optional.of("new"), read());
    }

    /** Another member stores the backups of the home's former process, and the home hears of that after the view. */
    @Test
    void aRestartedHomeWaitsForTheFenceOfItsView() {
        start(Memory.REPLICATED, options -> options);
        Bytes line = lineAt(home, reader);
        ask(home, new CacheRequest.Put(line, NEW, -1, 0, Durability.BACKED_UP, Optional.empty()));
        cluster.machine(home).crash(false);
        lags[reader] = Duration.ofMillis(50);
        lagsOnceInstalled = true;
        cluster.machine(home).start();
        Answer read = ask(reader, new CacheRequest.Get(line));
        assertTrue(read instanceof CacheAnswer.Value value && value.value().equals(NEW), read::toString);
    }

    /** The other members already use the new place, and the home has the move's fence but not the copied values. */
    @Test
    void aHomeWaitsForTheEndOfAMove() {
        start(Memory.EXTERNAL, options -> options);
        store("new");
        cluster.store().quality(new StoreQuality(10_000_000, 0, 0, 0, 0));
        var move = cluster.begin(leader, () -> {
            cluster.node(leader).cluster().set("externalMemory", 0);
            return true;
        });
        cluster.until(() -> stateOf(home).isMoving(Setting.EXTERNAL_MEMORY)
                && stateOf(home).memory().snapshot().fence()
                        == stateOf(home).view().current().epoch());
        lags[home] = LAG;
        cluster.await(move);
        cluster.pass(Duration.ofMillis(10));
        assertEquals(Optional.of("new"), read());
    }

    @Test
    void aHomeWaitsForTheRestoreOfASnapshot() {
        start(Memory.REPLICATED, SimulatedNodes::withShortLog);
        store("new");
        String another = keyAt(leader);
        isLogLost = true;
        cluster.run(leader, () -> {
            for (int i = 0; i < 40; i++) {
                cache(leader)
                        .putAsync(another, "x".repeat(1_000), THROUGH, CallOptions.DEFAULT)
                        .join();
            }
        });
        isLogLost = false;
        // A node has no hash of its state while it restores a snapshot.
        cluster.until(
                () -> cluster.machine(home).machine().orElseThrow().stateHash().isEmpty());
        assertEquals(Optional.of("new"), read());
    }

    /** A peek doesn't go through the key's home, so its node may lack acknowledged writes. */
    @Test
    void aPeekAsksTheLeader() {
        start(Memory.REPLICATED, options -> options);
        Bytes line = lineAt(leader, reader);
        lags[home] = LAG;
        ask(leader, new CacheRequest.Put(line, NEW, -1, 0, Durability.WRITE_THROUGH, Optional.empty()));
        Answer peeked = ask(home, new CacheRequest.Peek(line));
        assertTrue(
                peeked instanceof MemoryAnswer.Fetched fetched
                        && fetched.value().value().equals(NEW),
                peeked::toString);
    }

    /** Returns a line with this home, whose own writes are backed up at the other node. */
    private Bytes lineAt(int first, int second) {
        List<NodeId> nodes =
                List.of(cluster.host(first).id(), cluster.host(second).id());
        Ring ring = cluster.node(leader).internals().ring();
        return IntStream.range(0, 1_000)
                .mapToObj(i -> Bytes.utf8("k" + i))
                .filter(line -> ring.preference(line, 2).equals(nodes))
                .findFirst()
                .orElseThrow();
    }

    private Answer ask(int node, CacheRequest request) {
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        cluster.host(node).call((id, now) -> new Call.Cache(id, now + 20_000_000_000L, request), answer::complete);
        return cluster.await(answer);
    }
}
