package io.sinkron.spi;

import io.sinkron.NodeId;
import java.util.Objects;
import java.util.Optional;

/**
 * The part of a node's state that Raft must have on disk before it answers (Ongaro 2014, figure 3.1, "persistent
 * state"). A {@link LogStore} must keep all four components, and restore them with the constructor that takes all four.
 * It stores any value unchanged, including an identity of 0.
 *
 * @param term the current term, 0 before the first election
 * @param votedFor the candidate that got this node's vote in that term, if any
 * @param identity the identity of this disk in the group's membership: negative for a founding member, otherwise the incarnation in which the
 *     disk was first written to. A disk that was lost and begun anew has a greater one, and so is another server
 * @param cluster the random id of the cluster that this disk belongs to; 0 until that is certain
 */
public record HardState(long term, Optional<NodeId> votedFor, long identity, long cluster) {
    /** Before anything happened. */
    public static final HardState INITIAL = new HardState(0, Optional.empty(), 0, 0);

    /**
     * Rejects a missing part and a negative term.
     *
     * @param term the current term, 0 before the first election
     * @param votedFor the node that got this node's vote in that term, if any
     * @param identity which server this disk is, in the group's membership: negative for a founding member,
     *     otherwise the incarnation in which the disk was first written to
     * @param cluster the random id of the cluster that this disk belongs to
     */
    public HardState {
        Objects.requireNonNull(votedFor, "votedFor");
        if (term < 0) {
            throw new IllegalArgumentException("term " + term + " is negative");
        }
    }
}
