package io.sinkron.node.group;

import io.sinkron.NodeId;
import io.sinkron.cluster.Setting;
import io.sinkron.common.FeatureLevel;
import io.sinkron.machine.cluster.LeaseHolder;
import io.sinkron.machine.raft.Raft;
import io.sinkron.machine.raft.RaftOptions;
import io.sinkron.node.state.ReplicatedState;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this node gives up a leader whose connections have closed. A killed process and a proxy that reloads
 * close them alike, so the leader has a third of the election timeout to be heard again. Meanwhile this node asks it
 * for a lease again and again, which a live leader answers as soon as it has new connections. Pure.
 */
@NullMarked
public final class EarlyElections {
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int GRACES_PER_TIMEOUT = 3;
    private static final int PROBES_PER_GRACE = 8;

    private final Raft raft;
    private final LeaseHolder lease;
    private final RaftOptions options;

    /** The latest start of each node that has allowed early elections as the leader. Never iterated. */
    private final Map<NodeId, Long> allowing = new HashMap<>();

    private @Nullable NodeId suspect;
    private long graceNanos;
    private long closedNanos;
    private long probeNanos;

    public EarlyElections(Raft raft, LeaseHolder lease, RaftOptions options) {
        this.raft = raft;
        this.lease = lease;
        this.options = options;
    }

    /** Whether this node may be replaced early as the leader. Reads by lease rely on the voters' promises. */
    boolean isReplaceable() {
        return options.earlyElections() && !options.leaseReads();
    }

    /** Notes that this start of a leader may be replaced early. */
    void allowedBy(NodeId leader, long incarnation) {
        allowing.put(leader, incarnation);
    }

    /** Notes that all connections from this start of a peer have closed. */
    public void closed(NodeId peer, long incarnation, ReplicatedState state, long now) {
        // A leader of level 1 doesn't wait for withdrawn promises.
        boolean isAllowed = options.earlyElections()
                && state.level() >= FeatureLevel.V2
                && Long.valueOf(incarnation).equals(allowing.get(peer));
        if (isAllowed && !peer.equals(suspect) && raft.leader().equals(Optional.of(peer))) {
            suspect = peer;
            graceNanos = state.settings().get(Setting.ELECTION_MIN_MILLIS) * NANOS_PER_MILLI / GRACES_PER_TIMEOUT;
            closedNanos = now;
            probeNanos = now;
        }
    }

    /** Notes a message. It came on a connection that is newer than those that have closed, so its sender lives. */
    public void heard(NodeId peer) {
        if (peer.equals(suspect)) {
            suspect = null;
        }
    }

    /**
     * Asks the leader again, or gives it up.
     *
     * @param heardUntil a time up to which all received messages have been processed
     */
    public void tick(long heardUntil, long now) {
        if (suspect != null && heardUntil - closedNanos >= graceNanos) {
            raft.connectionsClosed(suspect, now);
            suspect = null;
        } else if (suspect != null && now - probeNanos >= 0) {
            lease.askSoon(now);
            probeNanos = now + graceNanos / PROBES_PER_GRACE;
        }
    }

    /** Returns when {@link #tick} is next needed; {@code far} if it isn't. */
    public long deadline(long far) {
        if (suspect == null) {
            return far;
        }
        return probeNanos - closedNanos < graceNanos ? probeNanos : closedNanos + graceNanos;
    }
}
