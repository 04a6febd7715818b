package io.sinkron.transport.netty;

import io.netty.channel.Channel;
import io.sinkron.NodeId;
import io.sinkron.spi.Message.Lane;
import io.sinkron.spi.Transport;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Decides which nodes may talk to this one: those that belong to its cluster and mean it, each by one connection a lane, and none by an earlier start than the
 * latest one seen, in whichever lane. Also bounds how many connections may be in their handshake. Thread-safe.
 *
 * <p>The cluster's id proves that a node belongs to it, whatever its name: the lists of members differ between nodes while members come and go, and a node that
 * was down must accept a leader that it doesn't know. Raft decides which messages count. A node that doesn't know the id yet has a new disk; it needs a
 * name that is known here, and is replaced by a node of that name that knows the id. If this node itself doesn't know the id yet, {@link ClusterIdentity} decides which nodes it accepts.
 */
final class Admission {
    /** The missing signs of life after which a node counts as dead, so that a later start of it is admitted. */
    private static final int SIGNS_OF_LIFE = 3;

    /**
     * How long a second node of one name is refused after the first one's last sign of life, once both have lived at the same time: a restart of the first one is no chance for
     * the second one.
     */
    static final long REPLACED_AFTER_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final Transport.Context context;
    private final ClusterIdentity identity;
    private final Predicate<NodeId> known;
    private final HalfOpen halfOpen;
    private final long signNanos;
    private final Map<NodeId, Guest> guests = new HashMap<>();
    private int level;

    Admission(
            Transport.Context context,
            ClusterIdentity identity,
            Predicate<NodeId> known,
            NettyTransportOptions options) {
        this.context = context;
        this.identity = identity;
        this.known = known;
        this.halfOpen = new HalfOpen(options.maxHalfOpen());
        this.signNanos = TimeUnit.MILLISECONDS.toNanos(options.keepAliveMillis());
    }

    /** From now on, a node must know this version of messages. */
    synchronized void featureLevelIs(int atLeast) {
        level = atLeast;
    }

    /** The places for the handshakes of members. */
    HalfOpen halfOpen() {
        return halfOpen;
    }

    /**
     * The decision about a connection: admitted, with the peer's name, or refused, with the reason.
     *
     * @param latest the latest start of the node, if this one is over; else 0
     * @param isEarly whether the refusal may pass soon: this node is about to find out which cluster it belongs to
     */
    record Verdict(Optional<String> refusal, Guest guest, long latest, boolean isEarly) {}

    private static Verdict refused(String why) {
        return new Verdict(Optional.of(why), null, 0, false);
    }

    /**
     * Admits the connection, in place of an earlier one of the same node and lane, or returns the reason for the refusal.
     *
     * @param now by {@link System#nanoTime}
     */
    synchronized Verdict admit(Hello hello, Channel channel, long now) {
        if (!hello.cluster().equals(context.cluster())) {
            return refused("this node belongs to another cluster than '" + hello.cluster() + "'");
        }
        if (!hello.to().equals(context.self())) {
            return refused("the node at this address is not " + hello.to() + "; check the members' addresses");
        }
        if (hello.from().equals(context.self()) || hello.clusterId() == 0 && !known.test(hello.from())) {
            return refused("this node knows no other node " + hello.from()
                    + ": a new node needs a name in --peers of the founders, or must be added to the cluster");
        }
        if (hello.messages().max() < level) {
            return refused("node " + hello.from() + " knows feature levels up to "
                    + hello.messages().max() + ", and the cluster has the level " + level
                    + ": start a newer release on that node");
        }
        ClusterIdentity.Answer answer = identity.judge(hello.from(), hello.clusterId());
        if (answer != ClusterIdentity.Answer.FITS) {
            String why = identity.refusal(hello.from(), hello.clusterId());
            return new Verdict(Optional.of(why), null, 0, answer == ClusterIdentity.Answer.UNKNOWN);
        }
        Guest guest = guests.get(hello.from());
        if (guest == null || guest.incarnation != hello.incarnation()) {
            Optional<Verdict> refusal = guest == null ? Optional.empty() : refusal(guest, hello, now);
            if (refusal.isPresent()) {
                return refusal.get();
            }
            Guest next = new Guest(hello.incarnation());
            if (guest != null) {
                next.rival = guest.rival;
                next.rivalSinceNanos = guest.rivalSinceNanos;
                dismiss(hello.from());
            }
            guest = next;
            guests.put(hello.from(), guest);
        }
        guest.heard(now);
        guest.belongsTo(hello.clusterId());
        Channel before = guest.channels.put(hello.lane(), channel);
        if (before != null) {
            before.close();
        }
        return new Verdict(Optional.empty(), guest, 0, false);
    }

    /** Why a connection of another start of a node isn't taken for the node. */
    private Optional<Verdict> refusal(Guest guest, Hello hello, long now) {
        if (guest.clusterId == 0 && hello.clusterId() != 0) {
            return Optional.empty(); // a member comes, and what was taken for it has a new disk
        }
        if (guest.isAlive(now, SIGNS_OF_LIFE * signNanos)) {
            if (guest.rival != hello.incarnation()) {
                guest.rival = hello.incarnation();
                guest.rivalSinceNanos = now;
            }
            return Optional.of(refused("another node " + hello.from() + " is alive, at " + guest.address()
                    + ": two nodes must not have one name, nor one a copy of the other's data directory"));
        }
        boolean wereBothAlive =
                guest.rival == hello.incarnation() && guest.heardNanos - guest.rivalSinceNanos >= signNanos;
        // planted: start-05
        if (wereBothAlive && now - guest.heardNanos < REPLACED_AFTER_NANOS) {
            return Optional.of(refused("another node " + hello.from() + " was alive "
                    + TimeUnit.NANOSECONDS.toSeconds(now - guest.heardNanos)
                    + " s ago and may come back; this one can take its place after "
                    + TimeUnit.NANOSECONDS.toSeconds(REPLACED_AFTER_NANOS) + " s"));
        }
        if (guest.incarnation > hello.incarnation()) {
            String why = "node " + hello.from() + " has restarted as incarnation " + guest.incarnation
                    + ", so its earlier incarnation " + hello.incarnation()
                    + " is over; stop the older process if it still runs";
            return Optional.of(new Verdict(Optional.of(why), null, guest.incarnation, false));
        }
        return Optional.empty();
    }

    /** A node that was admitted with a new disk has learned which cluster it belongs to. */
    synchronized void joined(Hello hello) {
        Guest guest = guests.get(hello.from());
        if (guest != null && guest.incarnation == hello.incarnation()) {
            guest.belongsTo(hello.clusterId());
        }
    }

    /** Sets this node's cluster. Closes connections of nodes of other clusters, which were accepted while this node's disk was new. */
    synchronized void belongsTo(long id) {
        guests.values().stream()
                .filter(guest -> guest.clusterId != 0 && guest.clusterId != id)
                .forEach(Guest::close);
    }

    /** Whether a node that has proved to belong to the cluster is connected. */
    synchronized boolean isHere(NodeId node) {
        Guest guest = guests.get(node);
        return guest != null && guest.clusterId != 0 && guest.isConnected();
    }

    /** Whether this start of a node has a connection in any lane. */
    synchronized boolean isConnected(Guest guest) {
        return guest.isConnected();
    }

    /** Closes all connections of a node. */
    synchronized void dismiss(NodeId node) {
        Guest guest = guests.remove(node);
        if (guest != null) {
            guest.close();
        }
    }

    /** One start of a node, with its connections. */
    static final class Guest {
        private final long incarnation;
        private final Map<Lane, Channel> channels = new EnumMap<>(Lane.class);
        private volatile long heardNanos;
        private long clusterId;
        /** The latest other start of the node that was refused because this one was alive, and since when; 0 if there was none. */
        private long rival;

        private long rivalSinceNanos;

        private Guest(long incarnation) {
            this.incarnation = incarnation;
        }

        void heard(long now) {
            heardNanos = now;
        }

        /** A lane's handshake may be older than another one's, so an id stays. */
        private void belongsTo(long id) {
            clusterId = id == 0 ? clusterId : id;
        }

        /** The system closes the connections of a process that has ended; those of a machine that has died fall silent. */
        private boolean isAlive(long now, long silenceNanos) {
            return now - heardNanos < silenceNanos && isConnected();
        }

        private void close() {
            channels.values().forEach(Channel::close);
        }

        private boolean isConnected() {
            return channels.values().stream().anyMatch(Channel::isActive);
        }

        private String address() {
            return channels.values().stream()
                    .map(channel -> String.valueOf(channel.remoteAddress()))
                    .findFirst()
                    .orElse("an unknown address");
        }
    }
}
