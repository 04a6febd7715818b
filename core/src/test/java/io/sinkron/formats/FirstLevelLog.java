package io.sinkron.formats;

import io.sinkron.Answer;
import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.Server;
import io.sinkron.common.Command;
import io.sinkron.common.Command.CommandBody;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.queue.QueueReply;
import io.sinkron.machine.queue.QueueTables.QueueCommand;
import io.sinkron.machine.raft.ConfigurationFormat;
import io.sinkron.node.NodeOptions;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.state.StateCodec;
import io.sinkron.node.state.StateSink;
import io.sinkron.spi.HardState;
import io.sinkron.spi.LogEntry;
import io.sinkron.spi.QueueAnswer;
import io.sinkron.spi.QueueOp;
import io.sinkron.wire.CommandWire;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The log of a cluster at feature level 1, which no running node can write. It begins with the founding and an active
 * view of all founders, and a test appends the rest.
 */
public final class FirstLevelLog {
    private static final long CLUSTER = 77;

    private final List<LogEntry> entries = new ArrayList<>();
    private final ReplicatedState state = new ReplicatedState();
    private final NodeId first;
    private final long stampMillis;

    /** Founds a cluster with the voters, the settings and the budget of these options. */
    public FirstLevelLog(NodeOptions options, long stampMillis) {
        this.stampMillis = stampMillis;
        List<NodeId> voters = options.voters();
        first = voters.get(0);
        Configuration founded = options.withLevel(FeatureLevel.V1)
                .founding()
                .founded(CLUSTER)
                .withFounders(voters.stream().collect(Collectors.toMap(id -> id, FirstLevelLog::identity)));
        add(LogEntry.Kind.CONFIG, ConfigurationFormat.encode(founded));
        append(new ClusterCommand.PrepareView(
                0, voters.stream().map(id -> new Member(id, 1, 1)).toList()));
        append(new ClusterCommand.ActivateView(1));
        append(new ClusterCommand.ReportBudget(options.limits().stateBudgetBytes(), Long.MAX_VALUE));
    }

    private static long identity(NodeId id) {
        return Server.founderIdentity(id, 1);
    }

    private void add(LogEntry.Kind kind, Bytes payload) {
        LogEntry entry = new LogEntry(entries.size() + 1, 1, stampMillis, kind, payload);
        entries.add(entry);
        state.apply(entry, StateCodec.command(entry), StateSink.NOBODY);
    }

    /** Appends a command of the first founder, and returns its answer. */
    public Answer append(CommandBody body) {
        return append(first, body);
    }

    /** Appends a command of this founder, and returns its answer. */
    public Answer append(NodeId origin, CommandBody body) {
        CommandId id = new CommandId(origin, 1, entries.size() + 1);
        add(LogEntry.Kind.COMMAND, CommandWire.encode(new Command(id, id.sequence(), body)));
        return state.answers().answer(id).orElseThrow();
    }

    /** Appends an operation of a queue's owner, and returns its answer. */
    public QueueAnswer execute(String queue, QueueOp operation) {
        Answer answer = append(new QueueCommand.Execute(queue, 1, List.of(new QueueOp.Claim(), operation)));
        return ((QueueReply.Executed) answer).answers().get(1);
    }

    public List<LogEntry> entries() {
        return List.copyOf(entries);
    }

    /** Returns the hard state of a founder's disk. */
    public HardState hardState(NodeId id) {
        return new HardState(1, Optional.of(first), identity(id), CLUSTER);
    }

    /** Returns the state after the last entry. */
    public ReplicatedState state() {
        return state;
    }
}
