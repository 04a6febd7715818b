package io.sinkron.node.stores;

import io.sinkron.Finding;
import io.sinkron.FindingCode;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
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
     * Warns if this view has lost two members since the last active one, because one may have held the backups of the
     * other. A member that stops gracefully has no share by then. Only survivors warn, so a restart of the whole cluster
     * and a restore stay silent.
     */
    void activated(View view, boolean hasCaches) {
        List<NodeId> lost = ViewTable.lost(lastActive, view).stream()
                .filter(Member::isOwner)
                .map(Member::id)
                .toList();
        if (lost.size() > 1 && hasCaches && lastActive.has(self, incarnation) && view.has(self, incarnation)) {
            outputs.happened(FindingCode.CACHE_LOST_WRITES.finding("the members " + lost + " failed together, so recent"
                    + " cache writes and removals may be lost, unless their durability was WRITE_THROUGH"));
        }
        lastActive = view;
    }

    /** Notes that a snapshot may have skipped views, so that the next one can't be compared with the last. */
    void skipped() {
        lastActive = View.EMPTY;
    }
}
