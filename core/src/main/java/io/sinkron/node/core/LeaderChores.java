package io.sinkron.node.core;

import io.sinkron.common.Command.CommandBody;
import io.sinkron.machine.cache.MemoryTable.MemoryCommand;
import io.sinkron.machine.cluster.ClusterCommand;
import io.sinkron.machine.raft.Raft;
import io.sinkron.node.group.DeadKeys;
import io.sinkron.node.group.LeaderDuties;
import io.sinkron.node.log.Applier;
import io.sinkron.node.log.ClusterClock;
import io.sinkron.node.log.Proposer;
import io.sinkron.node.state.ReplicatedState;
import io.sinkron.node.state.ReplicatedState.StoreMove;
import io.sinkron.node.stores.StoreMover;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Proposes the commands that a leader issues on its own initiative: those of {@link LeaderDuties}, such as session
 * expiries and changes of the <em>view</em> (the list of serving members), and the cleanup of dead cache keys that
 * {@link DeadKeys} schedules. Uses no threads, clocks or I/O.
 */
@NullMarked
final class LeaderChores {
    private final Raft raft;
    private final Applier applier;
    private final ClusterClock clock;
    private final LeaderWatch watch;
    private final LeaderDuties duties;
    private final StoreMover mover;
    private final Proposer proposer;
    private final DeadKeys deadKeys = new DeadKeys();

    LeaderChores(
            Raft raft,
            Applier applier,
            ClusterClock clock,
            LeaderWatch watch,
            LeaderDuties duties,
            StoreMover mover,
            Proposer proposer) {
        this.raft = raft;
        this.applier = applier;
        this.clock = clock;
        this.watch = watch;
        this.duties = duties;
        this.mover = mover;
        this.proposer = proposer;
    }

    void tick(long heardUntil, long now) {
        ReplicatedState state = applier.state();
        duties.observe(watch.isReadyLeader(), raft.term(), raft.earlierQuorumEndNanos(), state, now);
        duties.due(raft.term(), state, watch.isSure(now), clock.estimate(now), heardUntil)
                .forEach(command -> perform(command, now));
        deadKeys.observe(watch.isSure(now), now);
        if (deadKeys.areDue(state, clock.estimate(now), now)) {
            proposer.housekeeping(new MemoryCommand(List.of()), true, now);
        }
    }

    /** Returns when {@link #tick} is next needed. */
    long deadline(long now, long far) {
        ReplicatedState state = applier.state();
        long clusterMillis = clock.estimate(now);
        long ofDuties = duties.deadline(state, watch.isSure(now), clusterMillis, now, far);
        long ofKeys = deadKeys.deadline(state, clusterMillis, now, far);
        return ofDuties - ofKeys < 0 ? ofDuties : ofKeys;
    }

    /**
     * Proposes a command that is due. While data is being moved to or from an external store, a command that activates
     * a view is not proposed. The {@link StoreMover} runs instead, and the view becomes active when the move has ended.
     */
    private void perform(CommandBody command, long now) {
        Optional<StoreMove> move = applier.state().move();
        if (command instanceof ClusterCommand.ActivateView view && move.isPresent()) {
            mover.ready(view.epoch(), move.get(), now);
        } else {
            proposer.housekeeping(command, true, now);
        }
    }
}
