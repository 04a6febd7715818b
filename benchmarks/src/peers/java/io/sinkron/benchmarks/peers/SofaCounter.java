package io.sinkron.benchmarks.peers;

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

/** A counter on SOFAJRaft with its default log, which is synced. SOFAJRaft doesn't forward, so all calls go to the leader. An operation is two commands, one after the other, as a lock pair is. */
public class SofaCounter implements Contender {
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

    /** Threads that wait for each command. */
    public static final class Blocking extends SofaCounter {
        /** Starts three members and waits for a leader. */
        public Blocking() throws Exception {}

        @Override
        public CompletionStage<?> operate(long number) {
            increment().join();
            increment().join();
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
        return increment().thenCompose(first -> increment());
    }

    CompletableFuture<Void> increment() {
        CompletableFuture<Void> applied = new CompletableFuture<>();
        leader().apply(new Task(ByteBuffer.allocate(Long.BYTES), status -> {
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
    }
}
