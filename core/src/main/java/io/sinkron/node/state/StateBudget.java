package io.sinkron.node.state;

import io.sinkron.NodeId;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the size of the replicated state to the room of its smallest member. Each member reports its room through the
 * log, so all replicas refuse the same commands although their heaps and disks differ. A member that is down counts as
 * long as it belongs to the group, because it must be able to return.
 *
 * <pre>
 *   0 ───────────────────────────── {@link #dataBytes} ──────────── {@link #heapBytes}
 *   everything goes                 no messages, no queues,         no sessions and locks
 *                                   no longer cache values          either
 * </pre>
 *
 * <p>Commands that remove data are never refused. The range between the two limits is reserved for consumers: a backlog
 * can't use it, so there is always room for the sessions and locks that its consumers need. A disk that other programs
 * have filled also stops messages and cache values, but not sessions and locks, because they are small. A part of the
 * replicated state: deterministic.
 */
@NullMarked
public final class StateBudget {
    /** How the message of {@link #tooSmall} begins. */
    public static final String TOO_SMALL = "the cluster's replicated state occupies ";

    /** The limit while no member has reported one. */
    static final long UNBOUNDED = Long.MAX_VALUE;

    /** One part in this many of the heap budget is the reserve. */
    private static final int RESERVE_PART = 16;

    /** Deduplication ids and idempotency keys may take one part in this many of the budget. */
    private static final int ID_PART = 3;

    private static final int OVERDRAFT_PART = 4;

    /**
     * The room that one member has.
     *
     * @param heapBytes the part of its heap for the state
     * @param diskBytes the largest state that its disk can hold, at most {@code heapBytes}
     */
    public record MemberBudget(long heapBytes, long diskBytes) {
        /** The room of a member that has reported nothing. */
        public static final MemberBudget ANY = new MemberBudget(UNBOUNDED, UNBOUNDED);
    }

    private final TreeMap<NodeId, MemberBudget> members = new TreeMap<>();
    private long heapBytes = UNBOUNDED;
    private long diskBytes = UNBOUNDED;

    /** Returns the message for a node that has less memory than the state occupies. */
    public static String tooSmall(long stateBytes, long heapBytes) {
        return TOO_SMALL + stateBytes + " bytes, and this node has " + heapBytes
                + " for it: start it with more heap (-Xmx) or a greater state budget (--state-budget), or let consumers"
                + " take messages first";
    }

    /**
     * Whether a member with this heap can't hold a state of this size. Commands that are never refused may push the
     * state slightly over the budget, and the smallest member holds that as well. So a heap is too small only if it
     * would also lower the budget.
     */
    public boolean isTooSmall(long memberHeapBytes, long stateBytes) {
        return memberHeapBytes < stateBytes && memberHeapBytes < heapBytes;
    }

    /** Sets the room of a member. */
    public void put(NodeId member, MemberBudget room) {
        members.put(member, room);
        count();
    }

    /** Forgets nodes that are no longer members of the group. */
    public void groupChanged(Collection<NodeId> group) {
        if (members.keySet().retainAll(group)) {
            count();
        }
    }

    private void count() {
        heapBytes = UNBOUNDED;
        diskBytes = UNBOUNDED;
        for (MemberBudget room : members.values()) {
            heapBytes = Math.min(heapBytes, room.heapBytes);
            diskBytes = Math.min(diskBytes, room.diskBytes);
        }
    }

    /** Returns the members' reports. */
    public SortedMap<NodeId, MemberBudget> members() {
        return Collections.unmodifiableSortedMap(members);
    }

    /** Returns the budget as users see it: the smallest room of all heaps and disks. */
    public long bytes() {
        return Math.min(heapBytes, diskBytes);
    }

    /**
     * Returns the most bytes of deduplication ids and idempotency keys.
     *
     * @param hasRoom whether the state is below its budget. Only then do disks count, so that a disk that is full
     *     for a while doesn't cost all ids
     */
    long idBytes(boolean hasRoom) {
        return (hasRoom ? bytes() : heapBytes) / ID_PART;
    }

    /** Returns the size from which on sessions and locks are refused. */
    public long heapBytes() {
        return heapBytes;
    }

    /**
     * Returns by how much messages and data may exceed their limit while loaded values are being evicted for them. A
     * heap has that room for a moment; a disk that sets the budget may not.
     */
    long overdraftBytes() {
        return diskBytes < heapBytes ? 0 : heapBytes / OVERDRAFT_PART;
    }

    /** Returns the bytes that are reserved for sessions and locks. */
    long reserveBytes() {
        return heapBytes / RESERVE_PART;
    }

    /** Returns the size from which on messages, queues and cache values are refused. */
    public long dataBytes() {
        return heapBytes == UNBOUNDED ? diskBytes : Math.min(diskBytes, heapBytes - reserveBytes());
    }
}
