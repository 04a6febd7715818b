package io.sinkron.node.stores;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.cluster.View;
import io.sinkron.machine.cluster.ViewTable;
import io.sinkron.node.Outputs;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Warns operators of two problems that can follow the failure of a member: the next view is delayed while the member's
 * last cache writes are being saved, or some cache writes may have been lost. A <em>view</em> is the list of serving
 * members; it is first <em>prepared</em>, and becomes <em>active</em> when all of them are ready. Its <em>owners</em>
 * are the members that are assigned cache keys. Uses no threads, clocks or I/O.
 */
@NullMarked
final class TakeoverWatch {
    private static final String SUBJECT = "view";
    private static final String WAITING =
            "cache calls, and the queues of a member that is down, wait until its last cache writes are saved";

    private final NodeId self;
    private final long incarnation;
    private final long heldUpNanos;
    private final Outputs outputs;
    private View lastActive = View.EMPTY;
    private OptionalLong pendingSince = OptionalLong.empty();
    private @Nullable FindingCode reported;
    private long outdatedBelow;
    private @Nullable Finding loss;
    private boolean isSurvivor;

    /**
     * A warning about lost writes that is on hold, because a node warns only while it is a member of the active view.
     * The warning is released when a later view includes this node. It is discarded if a view without this node becomes
     * active and a majority of the Raft voters are owners in it, because that view's members give the warning.
     */
    private @Nullable Finding untold;

    TakeoverWatch(NodeId self, long incarnation, long heldUpNanos, Outputs outputs) {
        this.self = self;
        this.incarnation = incarnation;
        this.heldUpNanos = heldUpNanos;
        this.outputs = outputs;
    }

    /**
     * Whether the next view has been waiting to become active for so long that this was reported. A node that has
     * joined in the meantime then starts to serve locks and clients, which need no active view.
     */
    boolean isHeldUp() {
        return reported != null;
    }

    void observe(ViewTable views, boolean isMemoryExternal, boolean hasCaches, long now) {
        boolean isPending = !views.isActive() && views.current().has(self, incarnation);
        pendingSince = isPending ? OptionalLong.of(pendingSince.orElse(now)) : OptionalLong.empty();
        if (!isPending || now - pendingSince.getAsLong() < heldUpNanos) {
            report(null);
        } else if (isMemoryExternal) {
            report(FindingCode.STORE_UNAVAILABLE);
        } else if (hasCaches && !ViewTable.lost(views.active(), views.current()).isEmpty()) {
            // If this member has restarted, report it as not joined. If it looked ready, a rolling restart would go on
            // to stop the next member.
            report(views.active().has(self, incarnation) ? FindingCode.TAKEOVER_DELAYED : FindingCode.NOT_JOINED);
        }
    }

    private void report(@Nullable FindingCode code) {
        if (code == reported) {
            return;
        }
        if (reported != null) {
            outputs.resolve(reported, SUBJECT);
        }
        reported = code;
        if (code == FindingCode.STORE_UNAVAILABLE) {
            outputs.report(code.finding(SUBJECT, WAITING + " in the external store"));
        } else if (code != null) {
            Finding delayed = FindingCode.TAKEOVER_DELAYED.finding(WAITING);
            outputs.report(code.finding(SUBJECT, WAITING)
                    .withServices(delayed.services())
                    .withAction(delayed.action()));
        }
    }

    /**
     * Checks whether cache writes may have been lost, when a view becomes active. One sign of a loss is that two or
     * more owners of the previous view are gone, because one may have held the other's backups. The other sign is that
     * the view invalidates the loaded cache values. A node warns only if it is a member of the view, so replaying the
     * log after a restart raises no old warnings.
     *
     * @param hasMajority whether a majority of the Raft voters are owners in the view. If not, the cluster is probably
     *     shutting down and its warnings will be lost, so the members of the next view warn too
     */
    void activated(ViewTable views, boolean hasMajority) {
        List<NodeId> lost = ViewTable.lostOwners(lastActive, views.active());
        boolean hasOutdated = lastActive.epoch() > 0 && views.outdatedBelow() > outdatedBelow;
        if (lost.size() > 1 || hasOutdated) {
            String cause = lost.size() > 1
                    ? "the members " + lost + " were down together"
                    : "the cluster was restored, or several members were down together";
            untold = FindingCode.CACHE_LOST_WRITES.finding(cause + ", so recent cache writes and removals may be lost; "
                    + (views.outdatedBelow() > 0
                            ? "the loaded values of named caches were discarded, except with keepLoaded"
                            : "loaded values may be outdated too, because they were stored by a release before 0.9.0"));
        }
        boolean isMember = views.active().has(self, incarnation);
        if (untold != null && isMember) {
            loss = untold;
            isSurvivor = lastActive.has(self, incarnation);
        }
        untold = isMember || hasMajority ? null : untold;
        lastActive = views.active();
        outdatedBelow = views.outdatedBelow();
    }

    /**
     * Reports the possible loss that {@link #activated} has found, if the cluster has caches. A member that has just
     * started waits until it knows whether there are any.
     */
    void reportLoss(boolean hasCaches, boolean isKnown) {
        if (loss != null && (isKnown || isSurvivor)) {
            if (hasCaches) {
                outputs.happened(loss);
            }
            loss = null;
        }
    }

    /**
     * Called when the state was replaced by a snapshot. Views may have been skipped, so the next view must not be
     * compared with the last one seen.
     */
    void skipped() {
        untold = null;
        lastActive = View.EMPTY;
    }
}
