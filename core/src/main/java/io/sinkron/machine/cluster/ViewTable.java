package io.sinkron.machine.cluster;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import io.sinkron.machine.cluster.ClusterCommand.ActivateView;
import io.sinkron.machine.cluster.ClusterCommand.PassEpoch;
import io.sinkron.machine.cluster.ClusterCommand.PrepareView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The replicated view: the current one, which may still be in preparation, and the active one. Every node applies the
 * same commands in the same order and so has the same views. An unsuitable command (another epoch, no members, a member
 * named twice) has no effect. A member with an older incarnation than the table has seen of that node is ignored,
 * because the command is outdated.
 *
 * <p>Pure and single-threaded; the returned views are immutable.
 */
public final class ViewTable {
    /** A limit that no cluster reaches by itself; versions of cache values have room for twice as many epochs. */
    private static final long MAX_PASSED = 1 << 20;

    private final TreeMap<NodeId, Long> incarnations = new TreeMap<>();
    private View current = View.EMPTY;
    private View active = View.EMPTY;
    private long outdatedBelow;

    /** Creates a table before the first view. */
    public ViewTable() {}

    /** Restores a table from a snapshot. */
    public static ViewTable restore(Snapshot snapshot) {
        ViewTable table = new ViewTable();
        table.current = snapshot.current();
        table.active = snapshot.active();
        table.outdatedBelow = snapshot.outdatedBelow();
        for (Known known : snapshot.known()) {
            table.incarnations.put(known.node(), known.incarnation());
        }
        return table;
    }

    /** The newest view, active or still to be installed by its members. */
    public View current() {
        return current;
    }

    /** Returns the newest view that all of its members have installed. Nodes act by this view. */
    public View active() {
        return active;
    }

    /** Whether the current view is the active one. */
    public boolean isActive() {
        return current.epoch() == active.epoch();
    }

    /** Returns the members of a view that a later view lacks, or has replaced by a later start. */
    public static List<Member> lost(View earlier, View later) {
        return earlier.members().stream()
                .filter(member -> !later.has(member.id(), member.incarnation()))
                .toList();
    }

    /**
     * Returns the {@linkplain #lost lost} members that had a share of the ring. Only those can have had acknowledged cache
     * writes that weren't saved, and each such write was on two of them.
     */
    public static List<NodeId> lostOwners(View earlier, View later) {
        return lost(earlier, later).stream()
                .filter(Member::isOwner)
                .map(Member::id)
                .toList();
    }

    /** Returns the version below which a loaded cache value is outdated, because its removal may have been lost. */
    public long outdatedBelow() {
        return outdatedBelow;
    }

    /** Raises {@link #outdatedBelow}. From feature level 7 on. */
    public void outdateBelow(long version) {
        outdatedBelow = Math.max(outdatedBelow, version);
    }

    /** Applies a command; returns whether it had an effect. */
    public boolean apply(ClusterCommand command) {
        if (command instanceof PrepareView prepare) {
            return prepare(prepare);
        }
        if (command instanceof PassEpoch pass) {
            return pass.epoch() >= current.epoch() && renew(pass.epoch());
        }
        return activate((ActivateView) command);
    }

    /**
     * Skips epochs, because views that this table never saw may have used them. No effect before the first view.
     *
     * @param count how many, at least 1
     */
    public void skipEpochs(int count) {
        if (current.epoch() > 0) {
            View next = new View(current.epoch() + count, current.members());
            active = isActive() ? next : active;
            current = next;
        }
    }

    /**
     * Begins a view of the same members, with an epoch above both this one and the current one.
     *
     * @param epoch an epoch to exceed; 0 for any
     * @return false before the first view, and for an epoch above 2^20
     */
    public boolean renew(long epoch) {
        if (current.epoch() == 0 || epoch > MAX_PASSED) {
            return false;
        }
        current = new View(Math.max(current.epoch(), epoch) + 1, current.members());
        return true;
    }

    /** Returns a complete and independent copy of the table. */
    public Snapshot snapshot() {
        List<Known> known = new ArrayList<>(incarnations.size());
        for (Map.Entry<NodeId, Long> entry : incarnations.entrySet()) {
            known.add(new Known(entry.getKey(), entry.getValue()));
        }
        return new Snapshot(current, active, known, outdatedBelow);
    }

    private boolean prepare(PrepareView prepare) {
        if (prepare.expectedEpoch() != current.epoch()) {
            return false;
        }
        TreeMap<NodeId, Member> next = new TreeMap<>();
        for (Member member : prepare.members()) {
            if (next.containsKey(member.id())) {
                return false;
            }
            if (member.incarnation() >= incarnations.getOrDefault(member.id(), Long.MIN_VALUE)) {
                next.put(member.id(), member);
            }
        }
        if (next.isEmpty()) {
            return false;
        }
        for (Member member : next.values()) {
            incarnations.put(member.id(), member.incarnation());
        }
        current = new View(current.epoch() + 1, List.copyOf(next.values()));
        return true;
    }

    private boolean activate(ActivateView activate) {
        if (activate.epoch() != current.epoch() || isActive()) {
            return false;
        }
        active = current;
        return true;
    }

    /**
     * The table as a value.
     *
     * @param current the newest view
     * @param active the newest active view
     * @param known the highest incarnation of every node that was ever in a view, in order of the nodes
     * @param outdatedBelow see {@link ViewTable#outdatedBelow()}
     */
    public record Snapshot(View current, View active, List<Known> known, long outdatedBelow) {
        /** Rejects missing parts and takes an immutable copy. */
        public Snapshot {
            Objects.requireNonNull(current, "current");
            Objects.requireNonNull(active, "active");
            known = List.copyOf(known);
        }
    }

    /** The highest incarnation of a node that was ever in a view. */
    public record Known(NodeId node, long incarnation) {}
}
