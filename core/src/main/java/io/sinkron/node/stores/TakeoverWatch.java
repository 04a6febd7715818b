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

/** Reports a view that waits for a lost member's cache writes to be saved, and one that may have lost some. Pure. */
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

    /** The last loss, until a view could report it and stay up. */
    private @Nullable Finding untold;

    TakeoverWatch(NodeId self, long incarnation, long heldUpNanos, Outputs outputs) {
        this.self = self;
        this.incarnation = incarnation;
        this.heldUpNanos = heldUpNanos;
        this.outputs = outputs;
    }

    /**
     * Whether the view has been prepared for long. A node that has joined meanwhile then serves locks and clients, which
     * need no active view.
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
            // A restarted member must not look ready, or a rolling restart would stop the next one.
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
     * Notes a loss if this view has lost two owners since the last active one, because one may have held the backups of
     * the other, or if it outdates loaded values. Only the members of that view warn, so a replay of the log is silent.
     *
     * @param hasMajority whether most voters are owners. If not, the cluster is stopping and its findings will vanish, so
     *     the members of the next view warn too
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
                            : "loaded values may be outdated too, because the feature level is below 7"));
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

    /** Warns of a noted loss if the cluster has caches. A member that has just started waits until it knows that. */
    void reportLoss(boolean hasCaches, boolean isKnown) {
        if (loss != null && (isKnown || isSurvivor)) {
            if (hasCaches) {
                outputs.happened(loss);
            }
            loss = null;
        }
    }

    /** Notes that a snapshot may have skipped views, so that the next one can't be compared with the last. */
    void skipped() {
        untold = null;
        lastActive = View.EMPTY;
    }
}
