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
 * Routes the messages of queues and caches around this member's broken links. Pulses always travel directly, so a
 * broken link stays a finding, and its repair is noticed. Pure.
 */
@NullMarked
public final class Detours {
    /** A silence of two pulses breaks a link. Most calls that wait for it can then still meet their deadline. */
    private static final long SILENCE_NANOS = Duration.ofSeconds(2).toNanos();

    /** How long a link gets to come up after a start: a transport redials within 2 s, and then two pulses must pass. */
    private static final long CONNECT_NANOS = Duration.ofSeconds(5).toNanos();

    private final NodeId self;
    private final Contacts contacts;

    /** From when on the link to each member should work. Never iterated. */
    private final Map<NodeId, Long> expectedNanos = new HashMap<>();

    /** The third member for each member whose link is broken. Never iterated. */
    private final Map<NodeId, NodeId> thirds = new HashMap<>();

    Detours(NodeId self, Contacts contacts) {
        this.self = self;
        this.contacts = contacts;
    }

    /** Notes the first direct message from a start of a member, whose other connections may not be there yet. */
    public void started(NodeId member) {
        expectedNanos.remove(member);
    }

    /** Chooses the routes. The leader is the preferred third member, because it reaches every member of the view. */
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

    /** Returns a turn's effects, in which the messages for broken links are addressed to third members. */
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
