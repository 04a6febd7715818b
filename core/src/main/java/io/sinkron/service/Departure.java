package io.sinkron.service;

import io.sinkron.BadRequestException;
import io.sinkron.CallOptions;
import io.sinkron.IndeterminateException;
import io.sinkron.Refusal;
import io.sinkron.SinkronException;
import io.sinkron.cluster.ChangeInProgressException;
import io.sinkron.cluster.ClusterService;
import io.sinkron.cluster.MembershipChange;
import io.sinkron.cluster.NodeStatus.MemberState;
import io.sinkron.common.Arguments;
import io.sinkron.runtime.Platform;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes this node out of its cluster for good, in two membership changes. The first makes it a learner (a non-voting
 * member). If the leader refuses that, the node serves as before. Once it is a learner, no majority depends on it, even
 * if the second change, its removal, fails. The <em>patience</em> is how long the caller is willing to wait.
 * Thread-safe.
 */
@NullMarked
public final class Departure {
    private static final Duration RETRY = Duration.ofMillis(100);
    private static final Duration SHORTEST = Duration.ofMillis(1);
    private static final Duration LONGEST = Duration.ofMinutes(10);

    private final ClusterService cluster;
    private final Platform platform;
    private volatile boolean isRemoved;
    private volatile @Nullable RuntimeException failure;

    public Departure(ClusterService cluster, Platform platform) {
        this.cluster = cluster;
        this.platform = platform;
    }

    /**
     * Makes this node a learner, and waits at most half of {@code patience} for that change.
     *
     * @return the unused part of {@code patience}
     */
    public Duration giveUpVote(Duration patience) {
        Arguments.millis("patience", patience, SHORTEST.toMillis(), LONGEST.toMillis());
        long began = platform.nanos();
        if (!hasLeft()) {
            try {
                change(MembershipChange.addLearner(cluster.self(), ""), patience.dividedBy(2));
            } catch (BadRequestException noVoterLeft) {
                throw Arguments.bad(
                        "node", cluster.self() + " is the last voter and can't leave: add another voter, or close it");
            }
        }
        return patience.minusNanos(Math.min(patience.toNanos(), platform.nanos() - began));
    }

    /**
     * Removes this node from the cluster. The node must stop even if the removal fails, so a failure is not thrown here
     * but reported later by {@link #checkLeft}.
     */
    public void remove(Duration patience) {
        try {
            if (!hasLeft()) {
                change(MembershipChange.remove(cluster.self()), patience);
            }
            isRemoved = true;
        } catch (SinkronException | BadRequestException failed) {
            failure = failed;
        }
    }

    /**
     * Checks that the node has left the cluster, and throws if its removal is unconfirmed. Called after the node has
     * stopped.
     */
    public void checkLeft() {
        if (!hasLeft()) {
            RuntimeException cause = failure;
            throw new IndeterminateException(new Refusal.OutcomeUnknown("Node " + cluster.self()
                    + " has given up its vote and has stopped, but may still be listed as a learner: remove it at"
                    + " another member. "
                    + (cause == null
                            ? "It was closed meanwhile"
                            : "The call to remove it failed: " + cause.getMessage())));
        }
    }

    private boolean hasLeft() {
        return isRemoved || cluster.status().memberState() == MemberState.REMOVED;
    }

    /** Makes a membership change, and retries it while another change is in progress. Interrupts don't end the wait. */
    private void change(MembershipChange change, Duration patience) {
        long end = platform.nanos() + patience.toNanos();
        while (true) {
            CallOptions options =
                    CallOptions.DEFAULT.within(Duration.ofNanos(Math.max(SHORTEST.toNanos(), end - platform.nanos())));
            try {
                Blocking.joinUninterruptibly(() -> cluster.reconfigureAsync(change, options));
                return;
            } catch (ChangeInProgressException busy) {
                if (end - platform.nanos() <= RETRY.toNanos()) {
                    throw busy;
                }
                platform.awaitUninterruptibly(new CompletableFuture<>(), RETRY.toNanos());
            }
        }
    }
}
