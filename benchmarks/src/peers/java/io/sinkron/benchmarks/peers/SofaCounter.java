package io.sinkron.benchmarks.peers;

import java.util.concurrent.ForkJoinPool;
import java.util.Optional;
import io.sinkron.wire.CommandWire;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.Command;
import io.sinkron.NodeId;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import io.sinkron.benchmarks.LoopbackCluster;
import io.sinkron.benchmarks.report.Contender;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A counter on SOFAJRaft with its default log, which is synced. SOFAJRaft doesn't forward, so all calls go to the leader.
 * An operation is two commands, one after the other, with the bytes of a lock pair. As in Sinkron, a continuation runs
 * on a pool, not on the thread that applies commands, and a blocked caller is woken directly.
 */
public class SofaCounter implements Contender {
    private static final CommandId ID = new CommandId(NodeId.of("n1"), 1L << 40, 100_000);
    private static final byte[] ACQUIRE = encoded(new LockCommand.Acquire(
            new LockOwner("0".repeat(32), "worker-100000"),
            "lock-1000",
            LockMode.EXCLUSIVE,
            30_000,
            "",
            DeadlockPolicy.REJECT,
            Optional.empty()));
    private static final byte[] RELEASE = encoded(new LockCommand.CloseGrant(ID));

    /** Of the kind and size of a Sinkron node's pool. */
    private final ForkJoinPool pool = new ForkJoinPool(
            Math.max(8, 2 * Runtime.getRuntime().availableProcessors()),
            ForkJoinPool.defaultForkJoinWorkerThreadFactory,
            null,
            true);

    private final List<RaftGroupService> members = new ArrayList<>();
    private final CompletableFuture<Void> elected = new CompletableFuture<>();

    /** Starts three members and waits for a leader. */
    public SofaCounter() throws Exception {
        List<PeerId> peers = LoopbackCluster.freePorts(3).stream()
                .map(port -> new PeerId("127.0.0.1", port))
                .toList();
        for (PeerId peer : peers) {
            Path directory = Files.createTempDirectory("sofa-jraft");
            NodeOptions options = new NodeOptions();
            options.setInitialConf(new Configuration(peers));
            options.setLogUri(directory.resolve("log").toString());
            options.setRaftMetaUri(directory.resolve("meta").toString());
            options.setFsm(new Counter());
            RaftGroupService member = new RaftGroupService("benchmark", peer, options);
            member.start();
            members.add(member);
        }
        elected.get(1, TimeUnit.MINUTES);
    }

    private static byte[] encoded(LockCommand body) {
        return CommandWire.encode(new Command(ID, ID.sequence(), body)).array();
    }

    /** Threads that wait for each command. */
    public static final class Blocking extends SofaCounter {
        /** Starts three members and waits for a leader. */
        public Blocking() throws Exception {}

        @Override
        public CompletionStage<?> operate(long number) {
            increment(ACQUIRE).join();
            increment(RELEASE).join();
            return DONE;
        }

        @Override
        public boolean isBlocking() {
            return true;
        }
    }

    private final class Counter extends StateMachineAdapter {
        private final AtomicLong count = new AtomicLong();

        @Override
        public void onApply(Iterator entries) {
            for (; entries.hasNext(); entries.next()) {
                count.incrementAndGet();
                if (entries.done() != null) {
                    entries.done().run(Status.OK());
                }
            }
        }

        @Override
        public void onLeaderStart(long term) {
            elected.complete(null);
        }
    }

    private Node leader() {
        for (RaftGroupService member : members) {
            if (member.getRaftNode().isLeader(false)) {
                return member.getRaftNode();
            }
        }
        throw new IllegalStateException("no leader");
    }

    @Override
    public CompletionStage<?> operate(long number) {
        return increment(ACQUIRE).thenComposeAsync(first -> increment(RELEASE), pool).thenRunAsync(() -> {}, pool);
    }

    CompletableFuture<Void> increment(byte[] command) {
        CompletableFuture<Void> applied = new CompletableFuture<>();
        leader().apply(new Task(ByteBuffer.wrap(command), status -> {
            if (status.isOk()) {
                applied.complete(null);
            } else {
                applied.completeExceptionally(new IllegalStateException(status.toString()));
            }
        }));
        return applied;
    }

    @Override
    public void close() {
        members.forEach(RaftGroupService::shutdown);
        pool.shutdown();
    }
}
