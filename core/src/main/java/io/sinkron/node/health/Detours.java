package io.sinkron.node.health;

import io.sinkron.NodeId;
import io.sinkron.node.NodeEffect;
import io.sinkron.wire.Detour;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Routes the messages of queues and caches around this member's broken links, by sending them in a {@link Detour} to a
 * third member that forwards them. The <em>pulses</em>, which members send each other every second, always travel
 * directly. A broken link is therefore still reported, and its repair is noticed. Uses no threads, clocks or I/O.
 */
@NullMarked
public final class Detours {
    /**
     * A link counts as broken after this much silence, which is two pulse intervals. That is early enough for most
     * calls that need the link to meet their deadlines through a detour.
     */
    private static final long SILENCE_NANOS = Duration.ofSeconds(2).toNanos();

    /**
     * How long a link may take to come up after a member has started, before a detour is used. The transport needs time
     * to reconnect, and a pulse must then travel in each direction.
     */
    private static final long CONNECT_NANOS = Duration.ofSeconds(5).toNanos();

    private final NodeId self;
    private final Contacts contacts;

    /** The time from which the link to each member is expected to work. Used only for lookups. */
    private final Map<NodeId, Long> expectedNanos = new HashMap<>();

    /** Maps each member whose link is broken to the member that forwards messages to it. Used only for lookups. */
    private final Map<NodeId, NodeId> thirds = new HashMap<>();

    Detours(NodeId self, Contacts contacts) {
        this.self = self;
        this.contacts = contacts;
    }

    /**
     * Called when the first direct message arrives from a member that has just started. Its link gets time to come up
     * before a detour is used, because its other connections may not be open yet.
     */
    public void started(NodeId member) {
        expectedNanos.remove(member);
    }

    /**
     * Chooses a forwarding member for each broken link. The leader is preferred, because it reaches every member of the
     * view (the members that currently serve).
     *
     * @param heardUntil the time up to which this node has processed all incoming messages
     */
    void choose(SortedSet<NodeId> members, Optional<NodeId> leader, long heardUntil) {
        long since = heardUntil - SILENCE_NANOS;
        thirds.clear();
        expectedNanos.keySet().retainAll(members);
        for (NodeId to : members) {
            if (to.equals(self) || contacts.isLinked(to, since)) {
                expectedNanos.put(to, heardUntil);
                continue;
            }
            Optional<NodeId> third = Stream.concat(leader.stream(), members.stream())
                    .filter(member -> contacts.isLinked(member, since) && contacts.hears(member, to))
                    .findFirst();
            if (third.isEmpty()) {
                expectedNanos.remove(to);
            } else if (heardUntil - expectedNanos.computeIfAbsent(to, first -> heardUntil + CONNECT_NANOS) >= 0) {
                thirds.put(to, third.get());
            }
        }
    }

    /**
     * Returns the effects, with the messages for broken links wrapped and addressed to the forwarding members. Only
     * messages that a detour {@linkplain Detour#carries carries} are redirected.
     */
    public List<NodeEffect> route(List<NodeEffect> effects, long incarnation) {
        return thirds.isEmpty()
                ? effects
                : effects.stream().map(effect -> route(effect, incarnation)).toList();
    }

    private NodeEffect route(NodeEffect effect, long incarnation) {
        if (effect instanceof NodeEffect.Send send && Detour.carries(send.message())) {
            NodeId third = thirds.get(send.to());
            if (third != null) {
                return new NodeEffect.Send(third, new Detour(self, incarnation, send.to(), send.message()));
            }
        }
        return effect;
    }
}
