package io.sinkron.node;

import io.sinkron.NodeId;
import io.sinkron.cluster.NodeEvent;
import io.sinkron.cluster.NodeStatus.StateUse;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.node.ReplicatedState.StateBudget;
import java.time.Duration;
import java.util.Optional;

/**
 * Reports this node's room for the replicated state to the {@link StateBudget}, and warns operators when the state
 * fills up. The heap has a fixed part for the state. The disk must hold its snapshots, and other programs may fill or
 * free it at any time, so its room is reported again after a considerable change. Pure.
 */
final class StateGauge {
    /**
     * The {@link Proposer} repeats a lost report by itself. Another report is needed only if the disk's room has
     * changed, or if the state has dropped the last one, as when this node was removed and added again.
     */
    private static final long REPORT_NANOS = Duration.ofSeconds(5).toNanos();

    /** Changes of the disk's room below one part in this many are not reported. */
    private static final int CHANGE_PART = 16;

    private static final int WARN_PERCENT = 80;
    private static final int CALM_PERCENT = 75;

    private final NodeId self;
    private final long heapBytes;
    private final Outputs outputs;
    private long diskBytes;
    private long nextReportNanos;
    private boolean isWarned;
    private boolean isWarnedOfFull;

    StateGauge(NodeId self, long heapBytes, Outputs outputs, long now) {
        this.self = self;
        this.heapBytes = heapBytes;
        this.diskBytes = heapBytes;
        this.outputs = outputs;
        this.nextReportNanos = now;
    }

    /** Notes how large a state the disk can hold. */
    void diskHolds(long bytes) {
        long next = Math.max(1, Math.min(heapBytes, bytes));
        boolean isNews = Math.abs(next - diskBytes) > diskBytes / CHANGE_PART || next == heapBytes;
        if (isNews && next != diskBytes) {
            if (diskBytes == heapBytes || next == heapBytes) {
                outputs.publish(new NodeEvent.DiskRoom(next, heapBytes));
            }
            diskBytes = next;
        }
    }

    private boolean isReported(ReplicatedState state) {
        return state.budget()
                .members()
                .getOrDefault(self, StateBudget.MemberBudget.ANY)
                .equals(new StateBudget.MemberBudget(heapBytes, diskBytes));
    }

    /** Whether the state knows this node's heap budget, and so never exceeds it. */
    boolean isHeapReported(ReplicatedState state) {
        StateBudget.MemberBudget room = state.budget().members().get(self);
        return room != null && room.heapBytes() == heapBytes;
    }

    /** Returns the report if it is due. Call it only while this node is a member of the group and knows a leader. */
    Optional<ClusterCommand> due(ReplicatedState state, long now) {
        if (isReported(state) || now - nextReportNanos < 0) {
            return Optional.empty();
        }
        nextReportNanos = now + REPORT_NANOS;
        return Optional.of(new ClusterCommand.ReportBudget(heapBytes, diskBytes));
    }

    /** Returns when {@link #due} may have a report. */
    long deadline(ReplicatedState state, long far) {
        return isReported(state) ? far : nextReportNanos;
    }

    /** Returns how full the state is, and warns if it is nearly full. */
    StateUse observe(ReplicatedState state) {
        StateUse use = new StateUse(
                state.bytes(),
                state.budget().bytes(),
                state.fullAt() > 0,
                state.locks().sessionCount(),
                state.locks().lockCount(),
                state.locks().waitCount());
        int percent = use.percent();
        if (use.isFull() && !isWarnedOfFull || percent >= WARN_PERCENT && !isWarned) {
            outputs.publish(new NodeEvent.StateFilling(use));
            isWarned = true;
            isWarnedOfFull = use.isFull();
        } else if (percent < CALM_PERCENT) {
            isWarned = false;
            isWarnedOfFull = false;
        }
        return use;
    }
}
