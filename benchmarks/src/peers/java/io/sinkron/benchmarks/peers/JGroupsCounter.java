package io.sinkron.benchmarks.peers;

import io.sinkron.benchmarks.report.Contender;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jgroups.JChannel;
import org.jgroups.blocks.atomic.AsyncCounter;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FRAG4;
import org.jgroups.protocols.MFC;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.raft.blocks.CounterService;

/** A counter of jgroups-raft: each increment is one command in the log, which is synced. An operation is two. */
public final class JGroupsCounter implements Contender {
    private static final int PORT = 17_800;
    private static final List<String> MEMBERS = List.of("A", "B", "C");

    private final List<JChannel> channels = new ArrayList<>();
    private final List<AsyncCounter> counters = new ArrayList<>();

    /** Starts three members and waits for a leader. */
    public JGroupsCounter() throws Exception {
        Path directory = Files.createTempDirectory("jgroups-raft");
        List<InetSocketAddress> addresses = new ArrayList<>();
        for (int i = 0; i < MEMBERS.size(); i++) {
            addresses.add(new InetSocketAddress("127.0.0.1", PORT + i));
        }
        List<CounterService> services = new ArrayList<>();
        List<RAFT> rafts = new ArrayList<>();
        for (int i = 0; i < MEMBERS.size(); i++) {
            TCP tcp = new TCP();
            tcp.tcpNodelay(true);
            tcp.setBindAddress(InetAddress.getByName("127.0.0.1"))
                    .setBindPort(PORT + i)
                    .setPortRange(0);
            RAFT raft = new RAFT()
                    .members(MEMBERS)
                    .raftId(MEMBERS.get(i))
                    .logDir(directory.toString())
                    .logClass("org.jgroups.protocols.raft.FileBasedLog")
                    .logUseFsync(true);
            JChannel channel = new JChannel(
                    tcp,
                    new TCPPING().initialHosts(addresses),
                    new FD_ALL3(),
                    new NAKACK2().useMcastXmit(false),
                    new UNICAST3(),
                    new STABLE(),
                    new NO_DUPES(),
                    new GMS().setJoinTimeout(1_000),
                    new UFC(),
                    new MFC(),
                    new FRAG4(),
                    new ELECTION(),
                    raft,
                    new REDIRECT());
            channel.name(MEMBERS.get(i));
            services.add(new CounterService(channel).raftId(MEMBERS.get(i)));
            channel.connect("benchmark");
            channels.add(channel);
            rafts.add(raft);
        }
        while (rafts.stream().noneMatch(RAFT::isLeader)) {
            Thread.onSpinWait();
        }
        for (CounterService service : services) {
            counters.add(service.getOrCreateCounter("work", 0).async());
        }
    }

    @Override
    public CompletionStage<?> operate(long number) {
        AsyncCounter counter = counters.get((int) (number % counters.size()));
        return counter.incrementAndGet().thenCompose(first -> counter.incrementAndGet());
    }

    @Override
    public void close() {
        channels.forEach(JChannel::close);
    }
}
