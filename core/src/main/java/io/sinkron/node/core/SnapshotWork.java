package io.sinkron.node.core;

import io.sinkron.cluster.NodeEvent;
import io.sinkron.machine.raft.Raft;
import io.sinkron.node.Call;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.Outputs;
import io.sinkron.node.log.Applier;
import io.sinkron.node.log.SnapshotCalls;
import io.sinkron.node.log.SnapshotTaker;
import io.sinkron.node.state.SnapshotResult;
import io.sinkron.node.state.SnapshotTask;
import io.sinkron.snapshot.SnapshotStep;
import io.sinkron.spi.StoredSnapshot;
import org.jspecify.annotations.NullMarked;

/**
 * Asks the node's driver (the runtime that performs its effects) to write and restore snapshots outside the event loop,
 * in steps, and processes the result of each step. A <em>turn</em> is one iteration of the event loop. Uses no threads,
 * clocks or I/O.
 */
@NullMarked
final class SnapshotWork {
    private final Raft raft;
    private final Applier applier;
    private final SnapshotTaker snapshots;
    private final Outputs outputs;
    private final SnapshotCalls calls;

    SnapshotWork(Raft raft, Applier applier, SnapshotTaker snapshots, Outputs outputs) {
        this.raft = raft;
        this.applier = applier;
        this.snapshots = snapshots;
        this.outputs = outputs;
        this.calls = new SnapshotCalls(outputs);
    }

    /** Registers a call that is answered once a snapshot includes everything that this node has applied so far. */
    void call(Call.TakeSnapshot call) {
        calls.call(call, applier.state().appliedIndex());
    }

    /** Emits the snapshot steps that are due, for the driver to perform after this turn. */
    void endTurn(long now) {
        snapshots.want(calls.answer(raft.snapshot(), now));
        for (SnapshotStep step : snapshots.steps(applier.state(), raft::configAt, now)) {
            outputs.add(new NodeEffect.Offload(new SnapshotTask.Step(step)));
        }
        applier.restore().ifPresent(task -> outputs.add(new NodeEffect.Offload(task)));
    }

    /**
     * Processes the result of a step. Returns whether the node's state was replaced by one restored from a snapshot.
     */
    boolean done(SnapshotResult result, long now) {
        switch (result) {
            case SnapshotResult.Restored restored -> {
                return applier.restored(restored);
            }
            case SnapshotResult.Unreadable unreadable -> applier.unreadable(unreadable.index(), unreadable.reason());
            case SnapshotResult.Written written -> {
                if (written.outcome().file() > 0) {
                    raft.snapshotWritten(written.outcome(), now);
                } else {
                    taken(written.outcome(), now);
                }
            }
        }
        return false;
    }

    private void taken(SnapshotStep.Outcome outcome, long now) {
        boolean isWanted = snapshots.performed(outcome, now);
        switch (outcome) {
            case SnapshotStep.Outcome.Finished finished -> {
                StoredSnapshot snapshot = finished.snapshot();
                raft.compact(snapshot.index(), snapshot.state(), now);
                if (isWanted) {
                    outputs.publish(new NodeEvent.SnapshotTaken(
                            snapshot.index(), snapshot.state().size()));
                }
            }
            case SnapshotStep.Outcome.Failed failed
            when isWanted -> {
                outputs.publish(new NodeEvent.SnapshotFailed(snapshots.logBytes(), failed.reason()));
                calls.failed(failed.reason());
            }
            case SnapshotStep.Outcome.Written _, SnapshotStep.Outcome.Failed _ -> {}
        }
    }
}
