package io.sinkron.transport.inmemory.sim.world;

import io.sinkron.NodeId;
import io.sinkron.spi.MalformedMessageException;
import io.sinkron.spi.Message;
import io.sinkron.spi.Message.MessageCodec;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The network: one link for each ordered pair of nodes, each with its own generator. It may lose, delay, repeat and reorder, also messages of
 * long ago; it never invents or changes one. Messages pass through the real codec, unless told otherwise. Not thread-safe.
 */
public final class SimulatedNetwork {
    private static final int REMEMBERED = 64;

    /** TCP repeats a lost packet after this time, at the earliest. */
    private static final long RETRANSMISSION_NANOS = 200_000_000;

    private static final int MAX_RETRANSMISSIONS = 5;

    /** Takes what arrives at a node. */
    public interface Receiver {
        /** A message has arrived. */
        void arrived(NodeId from, long incarnation, Message message, long contentHash);

        /** Returns whether the node's transport runs, and so opens connections. */
        default boolean isRunning() {
            return true;
        }

        /** A connection shows that a node, this one or another, listens at an address to which it has moved. */
        default void reached(NodeId node, String address) {}

        /** A peer refuses this start of the node, as it has heard of one with this greater number. */
        default void outnumbered(long incarnation, long latest) {}

        /** All connections from this start of a peer have closed. */
        default void closed(NodeId peer, long incarnation) {}
    }

    private record Link(NodeId from, NodeId to) implements Comparable<Link> {
        @Override
        public int compareTo(Link other) {
            int byFrom = from.compareTo(other.from);
            return byFrom != 0 ? byFrom : to.compareTo(other.to);
        }
    }

    private record Packet(
            NodeId from,
            long clusterId,
            long incarnation,
            NodeId to,
            Message message,
            byte[] encoded,
            long contentHash) {}

    /** The members that a node has told its transport; no members if it has told nothing yet, and talks to the nodes that it was configured with: all. */
    private record Told(long clusterId, Set<NodeId> members) {
        static final Told NOTHING = new Told(0, Set.of());

        boolean knows(NodeId node) {
            return members.isEmpty() || members.contains(node);
        }
    }

    private static final class LinkState {
        private final LaneQueues lanes;
        private final SeededRandom random;
        private final Deque<Packet> remembered = new ArrayDeque<>();
        private final List<Packet> held = new ArrayList<>();
        private final Map<Message.Lane, Long> stalledUntilNanos = new EnumMap<>(Message.Lane.class);
        private boolean cut;
        private boolean clogged;
        private long extraNanos;
        private long lastArrivalNanos;

        LinkState(Scheduler scheduler, SeededRandom random) {
            this.lanes = new LaneQueues(scheduler);
            this.random = random;
        }
    }

    private final Scheduler scheduler;
    private final SeededRandom random;
    private final Recorder recorder;
    private final MessageCodec codec;
    private final boolean throughCodec;
    private final Map<NodeId, Receiver> receivers = new TreeMap<>();
    private final Map<NodeId, Told> told = new TreeMap<>();
    private final Addresses addresses = new Addresses();
    private final Map<NodeId, Map<NodeId, Long>> incarnations = new TreeMap<>();
    private final Map<Link, LinkState> links = new TreeMap<>();
    private final Map<NodeId, Long> slowNodes = new TreeMap<>();
    private final Map<NodeId, Double> lossyNodes = new TreeMap<>();
    private final AccessLinks access = new AccessLinks();
    private final SimulatedConnections connections;
    private LinkQuality quality = LinkQuality.PERFECT;

    /** @param throughCodec whether messages are encoded and decoded on the way, as on a real wire */
    public SimulatedNetwork(
            Scheduler scheduler, SeededRandom random, Recorder recorder, MessageCodec codec, boolean throughCodec) {
        this.scheduler = scheduler;
        this.random = random;
        this.recorder = recorder;
        this.codec = codec;
        this.throughCodec = throughCodec;
        this.connections = new SimulatedConnections(scheduler, recorder, new ClientLinks(), access);
    }

    /** Returns the connections between clients and members. The faults of the links apply to them, too. */
    public SimulatedConnections connections() {
        return connections;
    }

    /** Returns the rates and distances of the machines' links. */
    public AccessLinks access() {
        return access;
    }

    /** Says where a node's messages go. */
    public void attach(NodeId node, Receiver receiver) {
        receivers.put(node, receiver);
    }

    /**
     * A node starts.
     *
     * @param clusterId that of its disk, 0 if it doesn't know it
     * @param options addresses of nodes that have moved, from its start options
     */
    public void started(NodeId node, long clusterId, Collection<String> options) {
        told.put(node, new Told(clusterId, Set.of()));
        addresses.started(node, options);
        incarnations.remove(node);
    }

    /** A node names its cluster's id, 0 if it doesn't know it, and the members with their addresses: see {@link #isAdmitted}. */
    public void peers(NodeId node, long clusterId, Map<NodeId, String> members) {
        told.put(node, new Told(clusterId, Set.copyOf(members.keySet())));
        addresses.told(node, members.values());
    }

    /** A node that is down will listen at another address. */
    public void moved(NodeId node, String address) {
        addresses.moved(node, address);
    }

    /**
     * Whether a message gets through, by the rules of the real transports: a node that names another cluster's id is refused; one of the two nodes must know the other,
     * to open a connection; and a node that doesn't know the cluster's id is heard only if the receiver knows its name.
     */
    private boolean isAdmitted(NodeId from, long clusterId, NodeId to) {
        Told sender = told.getOrDefault(from, Told.NOTHING);
        Told receiver = told.getOrDefault(to, Told.NOTHING);
        // planted: start-03.2
        if (clusterId != 0 && receiver.clusterId != 0 && clusterId != receiver.clusterId) {
            recorder.marks().reached("node of another cluster refused");
            return false;
        }
        return receiver.knows(from) || sender.clusterId != 0 && sender.knows(to);
    }

    /** Whether two nodes have both moved, and neither knows the other's address. */
    public boolean haveLostEachOther(NodeId one, NodeId other) {
        return !addresses.isFound(one, other) && !addresses.isFound(other, one);
    }

    /** Tells a node the address to which another one has moved, as an operator does with a start option. */
    public void introduce(NodeId moved, NodeId to) {
        addresses.introduce(moved, to);
    }

    /** How all links behave from now on. */
    public void quality(LinkQuality newQuality) {
        quality = newQuality;
    }

    /** Loses everything in this direction, or no more. */
    public void cut(NodeId from, NodeId to, boolean cut) {
        link(from, to).cut = cut;
    }

    /** Whether everything is lost in this direction. */
    public boolean isCut(NodeId from, NodeId to) {
        return link(from, to).cut;
    }

    /** Holds everything in this direction; when ended, all that was held arrives at once. */
    public void clog(NodeId from, NodeId to, boolean clogged) {
        LinkState link = link(from, to);
        link.clogged = clogged;
        if (!clogged) {
            link.held.forEach(packet -> scheduler.after(0, () -> deliver(packet)));
            link.held.clear();
        }
    }

    /** Adds to the delay of everything that is sent in this direction; 0 for no more. */
    public void slow(NodeId from, NodeId to, long extraNanos) {
        link(from, to).extraNanos = extraNanos;
    }

    /** Adds to the delay of everything that a node sends or receives; 0 for no more. */
    public void slow(NodeId node, long extraNanos) {
        slowNodes.put(node, extraNanos);
    }

    /** Returns the delay that {@link #slow(NodeId, long)} has set, plus one retransmission if the node loses packets. */
    public long slownessNanos(NodeId node) {
        return slowNodes.getOrDefault(node, 0L) + (lossyNodes.getOrDefault(node, 0.0) > 0 ? RETRANSMISSION_NANOS : 0);
    }

    /** Loses this share of the packets that a node sends or receives, which TCP then repeats; 0 for no more. */
    public void lossy(NodeId node, double probability) {
        lossyNodes.put(node, probability);
    }

    /** The process of a member has ended and its machine runs: its peers see its connections close, unless a link is blocked. */
    void ended(NodeId node) {
        for (NodeId peer : receivers.keySet()) {
            if (!peer.equals(node) && !link(node, peer).cut && !link(node, peer).clogged) {
                reset(node, peer);
            }
        }
    }

    /** Closes the connections from one member to another, behind the messages in flight. The sender notices nothing. */
    public void reset(NodeId from, NodeId to) {
        Long incarnation = incarnations.getOrDefault(to, Map.of()).get(from);
        if (incarnation != null) {
            LinkState link = link(from, to);
            long inFlightNanos = Math.max(0, link.lastArrivalNanos - scheduler.nowNanos());
            scheduler.after(
                    inFlightNanos + quality.minDelayNanos(),
                    () -> receivers.get(to).closed(from, incarnation));
        }
    }

    /** Ends all partitions and clogs, and makes every link perfect. Messages in flight stay in flight. */
    public void heal() {
        quality = LinkQuality.PERFECT;
        slowNodes.clear();
        lossyNodes.clear();
        for (Link link : List.copyOf(links.keySet())) {
            cut(link.from, link.to, false);
            clog(link.from, link.to, false);
            slow(link.from, link.to, 0);
        }
    }

    /**
     * Sends a message.
     *
     * @return a hash of its content
     */
    public long send(NodeId from, long incarnation, NodeId to, Message message) {
        return link(from, to)
                .lanes
                .withoutRepeats(message)
                .map(rest -> transmit(from, incarnation, to, rest))
                .orElse(0L);
    }

    private long transmit(NodeId from, long incarnation, NodeId to, Message message) {
        byte[] encoded = codec.encode(message, codec.versions().max());
        EventHash content = new EventHash();
        content.add(encoded);
        long clusterId = told.getOrDefault(from, Told.NOTHING).clusterId;
        Packet packet = new Packet(from, clusterId, incarnation, to, message, encoded, content.value());
        LinkState link = link(from, to);
        LinkQuality now = quality;
        remember(link, packet);
        if (link.cut || link.random.chance(now.lossProbability())) {
            recorder.marks().reached(link.cut ? "message lost to a cut" : "message lost");
        } else {
            underWay(link, packet, delay(link, now));
        }
        if (link.random.chance(now.duplicateProbability())) {
            recorder.marks().reached("message duplicated");
            underWay(link, packet, delay(link, now));
        }
        if (link.random.chance(now.replayProbability())) {
            recorder.marks().reached("old message replayed");
            underWay(link, nth(link.remembered, link.random.nextInt(link.remembered.size())), delay(link, now));
        }
        return packet.contentHash;
    }

    private static Packet nth(Deque<Packet> packets, int n) {
        int left = n;
        for (Packet packet : packets) {
            if (left-- == 0) {
                return packet;
            }
        }
        throw new IllegalArgumentException("there is no packet " + n);
    }

    /** Keeps a sample that reaches far back: when full, one of the older half makes room. */
    private static void remember(LinkState link, Packet packet) {
        if (link.remembered.size() >= REMEMBERED) {
            if (link.random.nextInt(8) == 0) {
                link.remembered.removeFirst();
            } else {
                link.remembered.removeLast();
            }
        }
        link.remembered.addLast(packet);
    }

    private static long delay(LinkState link, LinkQuality quality) {
        long delay = link.extraNanos + quality.minDelayNanos() + link.random.exponentialNanos(quality.meanExtraNanos());
        return link.random.chance(quality.slowProbability())
                ? delay + link.random.nextLong(quality.slowMaxNanos() + 1)
                : delay;
    }

    /** Returns the delay that slow and lossy ends add. A lost packet holds up its lane, twice as long each time. */
    private long limpNanos(LinkState link, NodeId from, NodeId to, Message.Lane lane) {
        double loss = Math.max(lossyNodes.getOrDefault(from, 0.0), lossyNodes.getOrDefault(to, 0.0));
        long stall = Math.max(0, link.stalledUntilNanos.getOrDefault(lane, 0L) - scheduler.nowNanos());
        if (stall == 0 && loss > 0) {
            for (int lost = 0; lost < MAX_RETRANSMISSIONS && link.random.chance(loss); lost++) {
                stall += RETRANSMISSION_NANOS << lost;
            }
            link.stalledUntilNanos.put(lane, scheduler.nowNanos() + stall);
        }
        return stall + slowNodes.getOrDefault(from, 0L) + slowNodes.getOrDefault(to, 0L);
    }

    private void underWay(LinkState link, Packet packet, long delayNanos) {
        long sendingNanos = access.sendingNanos(packet.from, packet.to, packet.encoded.length);
        long travelNanos = delayNanos
                + access.distanceNanos(packet.from, packet.to)
                + limpNanos(link, packet.from, packet.to, packet.message.lane());
        if (sendingNanos == 0) {
            travel(link, packet, travelNanos);
        } else if (!link.lanes.add(
                packet.message,
                packet.encoded.length,
                sendingNanos,
                2 * travelNanos,
                () -> travel(link, packet, travelNanos))) {
            recorder.marks().reached("message lost to a full lane");
        }
    }

    private void travel(LinkState link, Packet packet, long delayNanos) {
        if (link.clogged) {
            link.held.add(packet);
        } else {
            link.lastArrivalNanos = Math.max(link.lastArrivalNanos, scheduler.nowNanos() + delayNanos);
            scheduler.after(delayNanos, () -> deliver(packet));
        }
    }

    private void deliver(Packet packet) {
        Receiver receiver = receivers.get(packet.to);
        if (receiver == null || link(packet.from, packet.to).cut) {
            return;
        }
        if (!isAdmitted(packet.from, packet.clusterId, packet.to)) {
            recorder.marks().reached("stranger refused");
            return;
        }
        if (!addresses.isFound(packet.from, packet.to) && !dials(packet.to, packet.from)) {
            recorder.marks().reached("message sent to an old address");
            return;
        }
        connected(packet.from, packet.to);
        long latest = incarnations
                .computeIfAbsent(packet.to, start -> new TreeMap<>())
                .merge(packet.from, packet.incarnation, Math::max);
        if (latest > packet.incarnation) {
            receivers.get(packet.from).outnumbered(packet.incarnation, latest);
        }
        receiver.arrived(packet.from, packet.incarnation, opened(packet), packet.contentHash);
    }

    /**
     * Lets a node connect to a member if it can, and returns whether it did. The real transports connect without waiting
     * for a message, and their handshake tells the new address of a node that has nothing to send.
     */
    private boolean dials(NodeId from, NodeId to) {
        Told dialler = told.getOrDefault(from, Told.NOTHING);
        boolean connects = receivers.get(from).isRunning()
                && dialler.knows(to)
                && !link(from, to).cut
                && addresses.isFound(from, to)
                && isAdmitted(from, dialler.clusterId, to);
        if (connects) {
            connected(from, to);
        }
        return connects;
    }

    private void connected(NodeId from, NodeId to) {
        String address = addresses.connected(from, to);
        if (!address.isEmpty()) {
            receivers.get(to).reached(to, address);
            receivers.get(from).reached(to, address);
        }
    }

    private Message opened(Packet packet) {
        if (!throughCodec) {
            return packet.message;
        }
        try {
            Message decoded = codec.decode(
                    ByteBuffer.wrap(packet.encoded), codec.versions().max());
            if (!decoded.equals(packet.message)) {
                throw new Violation("G2 a message survives the codec", packet.message + " became " + decoded);
            }
            return decoded;
        } catch (MalformedMessageException e) {
            throw new Violation("G2 a message survives the codec", packet.message + " cannot be read", e);
        }
    }

    private LinkState link(NodeId from, NodeId to) {
        return links.computeIfAbsent(
                new Link(from, to), link -> new LinkState(scheduler, random.split(from + ">" + to)));
    }

    private final class ClientLinks implements SimulatedConnections.Links {
        @Override
        public Optional<NodeId> memberAt(String address) {
            return receivers.keySet().stream()
                    .filter(member -> addresses.isAt(member, address))
                    .findFirst();
        }

        @Override
        public boolean isBlocked(NodeId from, NodeId to) {
            LinkState link = link(from, to);
            return link.cut || link.clogged;
        }

        @Override
        public long delayNanos(NodeId from, NodeId to) {
            LinkState link = link(from, to);
            return delay(link, quality)
                    + limpNanos(link, from, to, Message.Lane.DATA)
                    + (link.random.chance(quality.lossProbability()) ? RETRANSMISSION_NANOS : 0);
        }
    }
}
