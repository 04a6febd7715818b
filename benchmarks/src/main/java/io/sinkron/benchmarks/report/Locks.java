package io.sinkron.benchmarks.report;

import io.sinkron.Sinkron;
import io.sinkron.benchmarks.LockTableApply;
import io.sinkron.lock.LockRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Sinkron's locks. An operation takes an exclusive lock and releases it. Callers stay at their node. */
@NullMarked
public final class Locks {
    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private Locks() {}

    /** Takes an exclusive lock and gives it back. */
    private abstract static class LockPairs extends OnCluster {
        LockPairs(int nodes) throws IOException {
            super(nodes, builder -> {});
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return operate(number, number);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            LockRequest request = LockRequest.exclusive("lock-" + number % KEYS)
                    .owner("worker-" + number)
                    .maxWait(MAX_WAIT);
            return node(caller).locks().withLockAsync(request, lock -> CompletableFuture.completedFuture(null));
        }
    }

    /** Lock pairs on three nodes. */
    public static final class Pairs extends LockPairs {
        /** Starts the nodes. */
        public Pairs() throws IOException {
            super(3);
        }
    }

    /** Threads that block in {@code lock} and {@code close}. */
    private abstract static class ThreadPairs extends OnCluster {
        private final int locks;

        ThreadPairs(int locks, Consumer<Sinkron.Builder> more) throws IOException {
            super(more);
            this.locks = locks;
        }

        @Override
        public CompletionStage<?> operate(long number) {
            return operate(number, number);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            node(caller).locks().lock("lock-" + number % locks, MAX_WAIT).close();
            return DONE;
        }

        @Override
        public boolean isBlocking() {
            return true;
        }
    }

    /** Lock pairs of blocking threads. */
    public static final class Blocking extends ThreadPairs {
        /** Starts the nodes. */
        public Blocking() throws IOException {
            super(KEYS, builder -> {});
        }
    }

    /** Lock pairs of blocking threads, with the logs in memory. */
    public static final class Volatile extends ThreadPairs {
        /** Starts the nodes. */
        public Volatile() throws IOException {
            super(KEYS, Sinkron.Builder::volatileLog);
        }
    }

    /** As {@link Volatile}, but the threads move from node to node. */
    public static final class Rotating extends ThreadPairs {
        /** Starts the nodes. */
        public Rotating() throws IOException {
            super(KEYS, Sinkron.Builder::volatileLog);
        }

        @Override
        public CompletionStage<?> operate(long caller, long number) {
            return super.operate(number, number);
        }
    }

    /** Blocking threads that all want one lock, with the logs in memory. */
    public static final class Contended extends ThreadPairs {
        /** Starts the nodes. */
        public Contended() throws IOException {
            super(1, Sinkron.Builder::volatileLog);
        }
    }

    /** Lock pairs at one follower of three nodes. */
    public static final class AtFollower extends LockPairs {
        private final Sinkron follower = cluster.follower();

        /** Starts the nodes. */
        public AtFollower() throws IOException {
            super(3);
        }

        @Override
        Sinkron node(long number) {
            return follower;
        }
    }

    /** Lock pairs at a client of a follower, which is the longest way to the leader. */
    public static final class AtClient extends LockPairs {
        private final Sinkron client = cluster.clientOfAFollower();

        /** Starts the nodes and the client. */
        public AtClient() throws IOException {
            super(3);
        }

        @Override
        Sinkron node(long number) {
            return client;
        }

        @Override
        public void close() throws IOException {
            client.close();
            super.close();
        }
    }

    /** Lock pairs at many clients, which spread over the three members. */
    public static final class AtClients extends LockPairs {
        private final List<Sinkron> clients;

        /** Starts the nodes and the clients. */
        public AtClients(int count) throws IOException {
            super(3);
            clients = cluster.clients(count);
        }

        @Override
        Sinkron node(long number) {
            return clients.get((int) (number % clients.size()));
        }

        @Override
        public void close() throws IOException {
            clients.forEach(Sinkron::halt);
            super.close();
        }
    }

    /** Lock pairs on any number of nodes. */
    public static final class ManyNodes extends LockPairs {
        /** Starts the nodes. */
        public ManyNodes(int nodes) throws IOException {
            super(nodes);
        }
    }

    /** Lock pairs while other locks stay held. */
    public static final class AmongHeld extends LockPairs {
        /** Starts the nodes and takes the other locks. */
        public AmongHeld(int held) throws IOException {
            super(3);
            Contender.forEach(
                    held,
                    i -> node(i).locks()
                            .lockAsync(LockRequest.exclusive("held-" + i)
                                    .owner("holder")
                                    .maxWait(MAX_WAIT)));
        }
    }

    /** An acquire that would close a cycle of 10,000 owners, applied to a lock table. */
    public static final class Deadlocks implements Contender {
        private final LockTableApply table = new LockTableApply();

        /** Builds the chain. */
        public Deadlocks() {
            table.setUp();
        }

        @Override
        public CompletionStage<?> operate(long number) {
            table.refuseACycleOfTenThousand();
            return DONE;
        }

        @Override
        public void close() {}
    }
}
