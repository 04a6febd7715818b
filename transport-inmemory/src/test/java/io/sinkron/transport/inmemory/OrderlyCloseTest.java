package io.sinkron.transport.inmemory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.CallOptions;
import io.sinkron.Codec;
import io.sinkron.NodeId;
import io.sinkron.NodeTuning;
import io.sinkron.Sinkron;
import io.sinkron.SinkronException;
import io.sinkron.UnavailableException;
import io.sinkron.cache.CacheClosedException;
import io.sinkron.cache.Durability;
import io.sinkron.cache.PutOptions;
import io.sinkron.lock.LockHandle;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockSession;
import io.sinkron.machine.cluster.LeaseOptions;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.queue.Delivery;
import io.sinkron.queue.MessageQueue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Whole nodes that are closed one after the other, with real threads and files. Their leases last longer than any call may take: a call that had to wait for one would fail.
 */
@Tag("slow")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OrderlyCloseTest {
    private static final LeaseOptions LONG_LEASES = new LeaseOptions(
            TimeUnit.SECONDS.toNanos(20),
            TimeUnit.MILLISECONDS.toNanos(250),
            100_000,
            TimeUnit.SECONDS.toNanos(20),
            TimeUnit.SECONDS.toNanos(20),
            TimeUnit.SECONDS.toNanos(20),
            TimeUnit.MILLISECONDS.toNanos(500));

    /** Slower than the pauses of a busy machine. */
    private static final RaftOptions PATIENT = RaftOptions.DEFAULT.withTimes(
            TimeUnit.MILLISECONDS.toNanos(1_500),
            TimeUnit.MILLISECONDS.toNanos(2_500),
            TimeUnit.MILLISECONDS.toNanos(100));

    private static final List<String> NAMES = List.of("n1", "n2", "n3");
    private static final int CALLS_BETWEEN = 15;

    private Path directory;
    private final InMemoryNetwork network = new InMemoryNetwork();
    private final AtomicReferenceArray<Sinkron> nodes = new AtomicReferenceArray<>(NAMES.size());

    private Sinkron start(int index, Executor callbacks) throws IOException {
        Sinkron.Builder builder = Sinkron.builder()
                .node(NAMES.get(index))
                .members(NAMES)
                .transport(network.transport(NodeId.of(NAMES.get(index))))
                .dataDirectory(directory.resolve(NAMES.get(index)))
                .callbacks(callbacks);
        Sinkron node =
                NodeTuning.raft(NodeTuning.lease(builder, LONG_LEASES), PATIENT).start();
        nodes.set(index, node);
        return node;
    }

    private Sinkron start(int index) throws IOException {
        return start(index, ForkJoinPool.commonPool());
    }

    private static void awaitReady(Sinkron node) throws Exception {
        node.whenReady().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @BeforeAll
    void startAll(@TempDir Path files) throws Exception {
        directory = files;
        for (int i = 0; i < NAMES.size(); i++) {
            start(i);
        }
        for (int i = 0; i < NAMES.size(); i++) {
            awaitReady(nodes.get(i));
        }
    }

    @AfterAll
    void stopAll() {
        for (int i = 0; i < NAMES.size(); i++) {
            nodes.get(i).halt();
        }
    }

    /** Calls all three services at one node after the other, none with a key by which it could be repeated. */
    private final class Client implements Runnable {
        private final int at;
        private final Queue<String> failures;
        private final AtomicInteger done = new AtomicInteger();
        private volatile boolean isStopped;
        private volatile Sinkron shutDown;

        Client(int at, Queue<String> failures) {
            this.at = at;
            this.failures = failures;
        }

        @Override
        public void run() {
            for (int i = 0; !isStopped; i++) {
                Sinkron node = nodes.get(at);
                try {
                    call(node, i);
                    done.incrementAndGet();
                } catch (UnavailableException refused) {
                    if (!refused.getMessage().contains("stop")) {
                        failures.add(NAMES.get(at) + ": " + refused);
                    }
                    Thread.onSpinWait();
                } catch (CacheClosedException refused) {
                    // A node's shutdown closes its caches before it refuses the other calls.
                    if (!node.equals(shutDown)) {
                        failures.add(NAMES.get(at) + ": " + refused);
                    }
                } catch (RuntimeException failure) {
                    failures.add(NAMES.get(at) + ": " + failure);
                }
            }
        }

        private void call(Sinkron node, int number) {
            String name = "x" + number % 16;
            MessageQueue<byte[]> queue = node.queue(name, Codec.bytes());
            queue.send(new byte[] {1});
            for (Delivery<byte[]> delivery : queue.receive(10, Duration.ZERO)) {
                delivery.ack();
            }
            node.cache().put(Bytes.utf8(name), Bytes.utf8("v" + number));
            node.cache().get(Bytes.utf8("x" + number % 5)).map(Bytes::asUtf8);
            Optional<LockHandle> handle = node.locks().tryLock(name);
            handle.ifPresent(LockHandle::close);
        }
    }

    @Test
    void noCallFailsWhileEachNodeIsRestartedInTurn() throws Exception {
        Queue<String> failures = new ConcurrentLinkedQueue<>();
        List<Client> clients = new ArrayList<>();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < NAMES.size(); i++) {
            Client client = new Client(i, failures);
            clients.add(client);
            threads.add(new Thread(client, "client-" + NAMES.get(i)));
        }
        threads.forEach(Thread::start);
        try {
            for (int i = 0; i < NAMES.size(); i++) {
                awaitCalls(clients);
                clients.get(i).shutDown = nodes.get(i);
                assertTrue(nodes.get(i).shutdown(Duration.ofSeconds(20)).isClean());
                awaitReady(start(i));
            }
            awaitCalls(clients);
        } finally {
            clients.forEach(client -> client.isStopped = true);
            for (Thread thread : threads) {
                thread.join();
            }
        }
        assertEquals(List.of(), List.copyOf(failures));
    }

    private static void awaitCalls(List<Client> clients) throws InterruptedException {
        for (Client client : clients) {
            int before = client.done.get();
            while (client.done.get() < before + CALLS_BETWEEN) {
                Thread.sleep(1);
            }
        }
    }

    /** As a worker's thread is after shutdownNow(), in an application that ends its threads before its node. */
    @Test
    void aNodeThatIsClosedOnAnInterruptedThreadLosesNothing() throws Exception {
        ExecutorService callbacks = Executors.newFixedThreadPool(2);
        nodes.get(0).close();
        Sinkron node = start(0, callbacks);
        awaitReady(node);
        List<CompletableFuture<?>> writes = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            writes.add(node.cache()
                    .putAsync(
                            Bytes.utf8("k" + i),
                            Bytes.utf8("v"),
                            PutOptions.DEFAULT.durable(Durability.WRITE_BACK),
                            CallOptions.DEFAULT)
                    .toCompletableFuture());
        }
        for (CompletableFuture<?> write : writes) {
            write.get(20, TimeUnit.SECONDS);
        }
        callbacks.shutdownNow();
        Thread.currentThread().interrupt();
        boolean isClean = node.shutdown(Duration.ofSeconds(20)).isClean();
        assertTrue(Thread.interrupted(), "the flag stays set");
        assertTrue(isClean);
        for (int i = 0; i < 100; i++) {
            assertEquals(
                    Optional.of("v"),
                    nodes.get(1).cache().get(Bytes.utf8("k" + i)).map(Bytes::asUtf8));
        }
        awaitReady(start(0));
    }

    @Test
    void locksOfAClosedNodeAreFreeAtOnceAndItsWaitsEnd() throws Exception {
        Sinkron node = nodes.get(0);
        LockHandle held = node.locks().lock("held", Duration.ofSeconds(5));
        LockSession session = node.locks().openSession();
        session.lock("kept", Duration.ofSeconds(5));
        LockHandle others = nodes.get(1).locks().lock("others", Duration.ofSeconds(5));
        CompletableFuture<?> waiting =
                node.locks().lockAsync(LockRequest.exclusive("others").maxWait(Duration.ofSeconds(60)));
        CompletableFuture<?> receiving = node.internals()
                .clientQueues()
                .dequeueAsync("empty", 1, Duration.ofSeconds(30), Duration.ZERO, "", CallOptions.DEFAULT)
                .toCompletableFuture();
        node.close();
        assertTrue(nodes.get(1).locks().tryLock("held").isPresent(), "long before its session would have ended");
        assertTrue(nodes.get(2).locks().tryLock("kept").isPresent());
        assertEquals(false, held.isValid());
        assertEquals(false, session.isValid());
        assertTrue(others.isValid());
        for (CompletableFuture<?> call : List.of(waiting, receiving)) {
            try {
                call.get(20, TimeUnit.SECONDS);
                throw new AssertionError("a wait at a closed node has succeeded");
            } catch (ExecutionException ended) {
                assertInstanceOf(SinkronException.class, ended.getCause());
            }
        }
        others.close();
        awaitReady(start(0));
    }
}
