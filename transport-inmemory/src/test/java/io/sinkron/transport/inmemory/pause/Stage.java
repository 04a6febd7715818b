package io.sinkron.transport.inmemory.pause;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Codec;
import io.sinkron.Sinkron;
import io.sinkron.cache.CoherentCache;
import io.sinkron.lock.LockRequest;
import io.sinkron.lock.LockService;
import io.sinkron.queue.MessageQueue;
import io.sinkron.transport.inmemory.TestCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** The node of some trials: a single member, or a client of one. */
final class Stage implements AutoCloseable {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    /** Keeps the caches and sessions of the trials far below a node's limits. */
    private static final int MAX_TRIALS = 100;

    private final String id = "stage" + NUMBERS.incrementAndGet() + "x";
    private final Optional<TestCluster> cluster;
    private final Sinkron node;
    private int trials;

    /** Starts a client of the cluster, or a member if there is no cluster. */
    Stage(Optional<TestCluster> cluster) throws IOException {
        this.cluster = cluster;
        this.node = cluster.isPresent()
                ? cluster.get().addClient(id)
                : Sinkron.builder().node(id).volatileLog().start();
        node.awaitReady(LONG);
    }

    /** Ends a trial, and returns whether the node can serve another one. */
    boolean nextTrial() {
        return ++trials < MAX_TRIALS && !node.whenStopped().isDone();
    }

    /** Returns the name of this trial's lock, queue and cache. */
    String name() {
        return id + trials;
    }

    Sinkron node() {
        return node;
    }

    LockService locks() {
        return node.locks();
    }

    LockRequest request() {
        return LockRequest.exclusive(name()).maxWait(LONG);
    }

    boolean isLockFree() {
        Sinkron member = cluster.map(members -> members.node("n1")).orElse(node);
        return member.locks().administration().status(name()).holders().isEmpty();
    }

    MessageQueue<String> queue() {
        return node.queue(name(), Codec.utf8());
    }

    CoherentCache<String, Long> cache() {
        return node.cache(name(), Codec.utf8(), Codec.longs());
    }

    /** Returns the names of the node's threads that contain a text. */
    List<String> threads(String text) {
        Thread[] all = new Thread[2 * Thread.activeCount()];
        return Arrays.stream(all, 0, Thread.enumerate(all))
                .map(Thread::getName)
                .filter(name -> name.contains(id) && name.contains(text))
                .toList();
    }

    /** Closes the node, and checks that its threads end. */
    @Override
    public void close() {
        cluster.ifPresentOrElse(members -> members.removeClient(id), node::close);
        assertTrue(Trial.eventually(() -> threads("").isEmpty()), () -> "threads are left: " + threads(""));
    }
}
