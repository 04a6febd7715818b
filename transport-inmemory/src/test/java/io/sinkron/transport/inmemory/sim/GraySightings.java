package io.sinkron.transport.inmemory.sim;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.machine.raft.RaftMessage;
import io.sinkron.node.core.Node;
import io.sinkron.spi.Message;
import io.sinkron.transport.inmemory.sim.world.Marks;
import io.sinkron.transport.inmemory.sim.world.Scheduler;
import io.sinkron.transport.inmemory.sim.world.WorldObserver;
import io.sinkron.wire.Detour;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Counts the cluster's reactions to gray faults. */
final class GraySightings implements WorldObserver {
    /** More than the longest default election timeout on the slowest clock. */
    private static final long TIMEOUT_NANOS = 1_200_000_000;

    /** A successor that names its predecessor this soon has found it slow from the start. */
    private static final long NAMED_NANOS = 6_000_000_000L;

    private final Marks marks;
    private final Scheduler scheduler;
    private final Map<NodeId, Long> askedForVotesNanos = new HashMap<>();
    private final Map<NodeId, Node> machines = new HashMap<>();
    private final Map<NodeId, NodeId> predecessors = new HashMap<>();
    private long handedOverNanos;

    GraySightings(Marks marks, Scheduler scheduler) {
        this.marks = marks;
        this.scheduler = scheduler;
    }

    @Override
    public void sent(NodeId from, NodeId to, Message message) {
        if (message instanceof Detour detour && !detour.from().equals(from)) {
            marks.reached("detour passed on");
        } else if (message instanceof RaftMessage.VoteRequest) {
            askedForVotesNanos.put(from, scheduler.nowNanos());
        } else if (message instanceof RaftMessage.TimeoutNow) {
            predecessors.put(to, from);
            handedOverNanos = scheduler.nowNanos();
        }
    }

    @Override
    public void published(NodeId node, NodeEvent event) {
        long now = scheduler.nowNanos();
        if (event instanceof NodeEvent.LeaderChanged changed
                && changed.leader().equals(Optional.of(node))
                && now - askedForVotesNanos.getOrDefault(node, now) > TIMEOUT_NANOS) {
            marks.reached("elected after a longer wait");
        } else if (event instanceof NodeEvent.ViewChanged changed
                && machines.keySet().stream()
                        .anyMatch(member -> changed.view().member(member).isEmpty() && callsSlow(node, member))) {
            marks.reached("slow member excluded");
        }
    }

    @Override
    public void turned(NodeId node, Node machine) {
        machines.put(node, machine);
        NodeId predecessor = predecessors.get(node);
        if (predecessor != null
                && scheduler.nowNanos() - handedOverNanos < NAMED_NANOS
                && callsSlow(node, predecessor)) {
            predecessors.remove(node);
            marks.reached("slow leader handed over");
        }
    }

    private boolean callsSlow(NodeId leader, NodeId member) {
        return machines.containsKey(leader)
                && machines.get(leader).findings().stream()
                        .filter(FindingCode.MEMBER_SLOW::matches)
                        .map(Finding::subject)
                        .anyMatch(member.value()::equals);
    }
}
