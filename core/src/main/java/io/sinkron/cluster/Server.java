package io.sinkron.cluster;

import io.sinkron.NodeId;
import io.sinkron.common.XxHash64;
import java.util.Comparator;
import java.util.Objects;

/**
 * A member of a Raft group: a node with one of its disks. A node that lost its disk and began a new one has forgotten its promises, so it is
 * another server under the same name; its votes and acknowledgements never count for the lost one. Immutable, ordered by name.
 *
 * <p>Internal: Raft works with this type. Applications read {@link ClusterService#members}.
 *
 * @param id the node
 * @param identity {@link io.sinkron.spi.HardState#identity} of its disk. That of a founder's is negative, and a later one's is the incarnation in which the disk was first written to, so a later disk of a
 *     node has a greater one. {@link #FOUNDER} for a founder whose disk the group doesn't know yet, {@link #UNKNOWN} for a node that has been added but not heard of yet
 * @hidden
 */
public record Server(NodeId id, long identity) implements Comparable<Server> {
    /** Stands for whichever disk a founder has, in a group that is about to be founded. */
    public static final long FOUNDER = 0;

    /** The identity of a member that hasn't been heard of; no disk has it. */
    public static final long UNKNOWN = Long.MIN_VALUE;

    /** Starts are counted up to 2^43, or wall clock milliseconds for 250 years. */
    private static final int START_BITS = 43;

    private static final int NAME_BITS = 20;

    private static final Comparator<Server> ORDER =
            Comparator.comparing(Server::id).thenComparingLong(Server::identity);

    /**
     * Rejects a missing name.
     *
     * @param id the node
     * @param identity {@link io.sinkron.spi.HardState#identity} of its disk
     */
    public Server {
        Objects.requireNonNull(id, "id");
    }

    /**
     * Returns a member that the group is about to be founded with, with whichever disk it has.
     *
     * @param id the node's name
     * @return a server of identity {@link #FOUNDER}
     */
    public static Server founder(NodeId id) {
        return new Server(id, FOUNDER);
    }

    /**
     * Returns the identity of a disk that becomes a founder's. Two founders that were first started in the same millisecond have different ones.
     *
     * @param id the node's name
     * @param incarnation the start in which it does, from 1
     * @return a negative number, which no other disk has
     */
    public static long founderIdentity(NodeId id, long incarnation) {
        long start = Math.min(incarnation, (1L << START_BITS) - 2);
        long name = XxHash64.hash(id.value(), incarnation) & (1L << NAME_BITS) - 1;
        return (start << NAME_BITS | name) - Long.MAX_VALUE;
    }

    /**
     * Returns whether this member of a membership has that disk. A founder whose disk the group doesn't know
     * yet may have any founder's disk.
     *
     * @param disk the {@link io.sinkron.spi.HardState#identity} of the disk
     * @return whether a node of this name with that disk is this member
     */
    public boolean hasDisk(long disk) {
        return identity == disk || identity == FOUNDER && disk < FOUNDER && disk != UNKNOWN;
    }

    /**
     * Returns whether this member of a membership is that node with that disk.
     *
     * @param other a node with the identity of its disk
     * @return whether its votes and acknowledgements count as this member's
     */
    public boolean is(Server other) {
        return hasDisk(other.identity) && id.equals(other.id);
    }

    @Override
    public int compareTo(Server other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return identity == FOUNDER
                ? id.value()
                : id.value() + "#" + (identity == UNKNOWN ? "?" : Long.toHexString(identity));
    }
}
