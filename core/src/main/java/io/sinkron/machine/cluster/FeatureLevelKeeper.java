package io.sinkron.machine.cluster;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cluster.ClusterCommand.RaiseLevel;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when to automatically raise the feature level, the number that selects the cluster's rules and data formats.
 * Every member of the Raft group must support the new level, even a member that is down: if it returned with an older
 * release, it could not read what was written meanwhile. A member reports the highest level that it supports when it
 * enters the {@link View}, the list of live members.
 *
 * <p>Once the level is raised, a rollback to the older release is impossible. All members must therefore first have
 * been in the view with the new release for a configured delay, without interruption. Every member measures that time,
 * so that a change of the leader doesn't restart it. Not thread-safe.
 */
@NullMarked
public final class FeatureLevelKeeper {
    private final long delayNanos;
    private final long retryNanos;
    private List<NodeId> group = List.of();
    private View active = View.EMPTY;
    private int known;
    private long dueNanos;

    /**
     * @param delayNanos how long all members must have supported a level before the cluster is raised to it
     * @param retryNanos how long to wait before {@link RaiseLevel} is proposed again if the level hasn't risen
     */
    public FeatureLevelKeeper(long delayNanos, long retryNanos) {
        this.delayNanos = delayNanos;
        this.retryNanos = retryNanos;
    }

    /** Returns the highest level that a member supports; 0 if it isn't in the view. */
    public static int levelOf(NodeId member, View active) {
        // planted: own-34
        return active.member(member).map(Member::level).orElse(0);
    }

    /** Sets the members of the group. */
    public void groupChanged(Collection<NodeId> members, long now) {
        group = List.copyOf(members);
        count(now);
    }

    /** Sets the view that is currently in force. */
    public void observe(View view, long now) {
        if (view.epoch() != active.epoch()) {
            active = view;
            count(now);
        }
    }

    private void count(long now) {
        int least = group.stream().mapToInt(node -> levelOf(node, active)).min().orElse(0);
        if (least != known) {
            known = least;
            dueNanos = now + delayNanos;
        }
    }

    /**
     * Returns the command that the leader should propose now to raise the level; empty if none is due.
     *
     * @param level the cluster's current feature level
     */
    public Optional<RaiseLevel> due(int level, long now) {
        if (known <= level || now - dueNanos < 0) {
            return Optional.empty();
        }
        dueNanos = now + retryNanos;
        return Optional.of(new RaiseLevel(known));
    }
}
