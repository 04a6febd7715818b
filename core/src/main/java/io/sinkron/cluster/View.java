package io.sinkron.cluster;

import io.sinkron.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The live nodes of the cluster, agreed on through the log. Immutable.
 *
 * <p>Internal: the nodes share their work with this type. Applications read {@link ClusterService#members}.
 *
 * @param epoch grows by one with every change; 0 is the empty view before the first
 * @param members in order of their ids
 * @hidden
 */
public record View(long epoch, List<Member> members) {
    /** Before the first view. */
    public static final View EMPTY = new View(0, List.of());

    /**
     * Makes a sorted immutable copy.
     *
     * @param epoch grows by one with every change
     * @param members in order of their ids
     */
    public View {
        members = members.stream().sorted(Comparator.comparing(Member::id)).toList();
    }

    /**
     * {@return the member of this name, if it is live}
     *
     * @param id the node's name
     */
    public Optional<Member> member(NodeId id) {
        for (Member member : members) {
            if (member.id().equals(id)) {
                return Optional.of(member);
            }
        }
        return Optional.empty();
    }

    /**
     * {@return whether exactly this incarnation is live}
     *
     * @param id the node's name
     * @param incarnation which start of the node
     */
    public boolean has(NodeId id, long incarnation) {
        return member(id).filter(m -> m.incarnation() == incarnation).isPresent();
    }
}
