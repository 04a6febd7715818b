package io.sinkron.cluster;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.XxHash64;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The members of a Raft group and their votes (Ongaro 2014, chapter 4; joint consensus: section 4.3). It does all quorum arithmetic. Immutable; lists are
 * sorted.
 *
 * <p>While {@code outgoing} isn't empty the configuration is <em>joint</em>: whatever needs a majority needs one of {@code voters} and one of
 * {@code outgoing}.
 *
 * <p>Internal: Raft works with this type. Applications read {@link ClusterService#members}.
 *
 * @param voters the members that vote
 * @param outgoing the members that voted before, in a joint configuration; else empty
 * @param learners the members that get the log without voting; in a joint configuration, and before it, a voter among them is to be one of them afterwards
 * @param target the members that will vote as soon as all of them have caught up; empty if no change is in work
 * @param addresses where the members' transports listen, of those for whom it is known
 * @param cluster the cluster's random id, from its founding on; 0 before it is founded
 * @param settings the settings of the founding, encoded by the replicated machine. The same in every later configuration
 * @param timeouts the election timeouts, which the leader can change in two steps
 * @hidden
 */
public record Configuration(
        List<Server> voters,
        List<Server> outgoing,
        List<Server> learners,
        List<Server> target,
        SortedMap<NodeId, String> addresses,
        long cluster,
        Bytes settings,
        ElectionTimeouts timeouts) {
    /** The most voters. */
    public static final int MAX_VOTERS = 7;

    /** The most members. */
    public static final int MAX_MEMBERS = 32;

    /** The empty configuration, with which a joining node begins. */
    public static final Configuration EMPTY = founding(List.of(), Map.of());

    private static final long FOUNDERS = 0xffff_ffffL;

    /**
     * The result of an election so far.
     *
     * @hidden
     */
    public enum Outcome {
        /** Either may still happen. */
        PENDING,
        /** A majority is for it. */
        WON,
        /** No majority can be for it any more. */
        LOST
    }

    /**
     * Makes immutable sorted copies.
     *
     * @param voters the members that vote
     * @param outgoing the members that voted before, in a joint configuration
     * @param learners the members that get the log without voting
     * @param target the members that will vote as soon as all of them have caught up
     * @param addresses where the members' transports listen, of those for whom it is known
     * @param cluster the cluster's random id, from its founding on
     * @param settings the settings that the members agreed on at the founding, as the replicated machine encodes them
     * @param timeouts the election timeouts, which the leader can change in two steps
     * @throws IllegalArgumentException if a list names a node twice or is longer than allowed; the message
     *     names the list
     */
    public Configuration {
        voters = sorted("voters", voters, MAX_VOTERS);
        outgoing = sorted("outgoing voters", outgoing, MAX_VOTERS);
        learners = sorted("learners", learners, MAX_MEMBERS);
        target = sorted("wanted voters", target, MAX_VOTERS);
        addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    }

    private static List<Server> sorted(String what, Collection<Server> servers, int max) {
        Set<NodeId> ids = new TreeSet<>();
        servers.forEach(server -> ids.add(server.id()));
        if (ids.size() != servers.size() || ids.size() > max) {
            throw new IllegalArgumentException("the cluster's " + what + " are " + servers + ", but at most " + max
                    + " are allowed, and no node may appear twice");
        }
        return servers.stream().sorted().toList();
    }

    /**
     * Returns the configuration of a group that is to be founded and agrees on nothing but its members.
     *
     * @param voters the founding members, 1 to {@link #MAX_VOTERS}; all of them vote
     * @param addresses where their transports listen, of those for whom it is known
     * @return the configuration, without a cluster id yet
     */
    public static Configuration founding(Collection<NodeId> voters, Map<NodeId, String> addresses) {
        return founding(voters, addresses, Bytes.EMPTY, ElectionTimeouts.NONE);
    }

    /**
     * Returns the configuration of a group that is to be founded.
     *
     * @param voters the founding members, 1 to {@link #MAX_VOTERS}; all of them vote
     * @param addresses where their transports listen, of those for whom it is known
     * @param settings what the members agree on, encoded; opaque to the group
     * @param timeouts the election timeouts, or {@link ElectionTimeouts#NONE}
     * @return the configuration, without a cluster id yet
     */
    public static Configuration founding(
            Collection<NodeId> voters, Map<NodeId, String> addresses, Bytes settings, ElectionTimeouts timeouts) {
        List<Server> founders = voters.stream().map(Server::founder).toList();
        return new Configuration(
                founders, List.of(), List.of(), List.of(), new TreeMap<>(addresses), 0, settings, timeouts);
    }

    /**
     * Returns this configuration for a cluster that is founded now.
     *
     * @param id the cluster's random id, not 0
     * @return the changed copy
     */
    public Configuration founded(long id) {
        return founded(id, settings);
    }

    /**
     * Returns this configuration as the first one of a cluster with these settings.
     *
     * @param id the cluster's random id, not 0
     * @param agreed the settings of the founding
     * @return the changed copy
     */
    public Configuration founded(long id, Bytes agreed) {
        return new Configuration(voters, outgoing, learners, target, addresses, id, agreed, timeouts);
    }

    /**
     * Returns this configuration with the disks of founders whose disks weren't known yet.
     *
     * @param disks identities by node; others than founders' are passed over
     * @return the changed copy
     */
    public Configuration withFounders(Map<NodeId, Long> disks) {
        return new Configuration(
                named(voters, disks),
                named(outgoing, disks),
                named(learners, disks),
                named(target, disks),
                addresses,
                cluster,
                settings,
                timeouts);
    }

    /** {@return whether the disk of a founder isn't known yet} */
    public boolean hasUnknownFounders() {
        return voters.stream().anyMatch(voter -> voter.identity() == Server.FOUNDER);
    }

    private static List<Server> named(List<Server> servers, Map<NodeId, Long> disks) {
        return servers.stream()
                .map(server -> {
                    long disk = disks.getOrDefault(server.id(), server.identity());
                    return server.hasDisk(disk) ? new Server(server.id(), disk) : server;
                })
                .toList();
    }

    /**
     * Returns this configuration with other election timeouts.
     *
     * @param next the timeouts that count from now on
     * @return the changed copy
     */
    public Configuration with(ElectionTimeouts next) {
        return new Configuration(voters, outgoing, learners, target, addresses, cluster, settings, next);
    }

    /**
     * Returns a hash by which two nodes notice that they were started differently.
     *
     * @return the lower half is the hash of the founders, the upper half that of the settings
     */
    public long fingerprint() {
        long founders = XxHash64.hash(votingNodes().toString(), 0);
        return founders & FOUNDERS | XxHash64.hash(settings.array(), 0) & ~FOUNDERS;
    }

    /**
     * Returns whether two fingerprints are of the same founders, whatever their settings.
     *
     * @param fingerprint this node's {@link #fingerprint}
     * @param other the other node's
     * @return whether the lower halves are equal
     */
    public static boolean isOfSameFounders(long fingerprint, long other) {
        return ((fingerprint ^ other) & FOUNDERS) == 0;
    }

    /** {@return whether the configuration is joint, so that two majorities are needed} */
    public boolean isJoint() {
        return !outgoing.isEmpty();
    }

    /** {@return whether no change of the membership is under way} */
    public boolean isSettled() {
        return outgoing.isEmpty() && target.isEmpty();
    }

    /**
     * Returns whether this server votes, before or after a change that is under way.
     *
     * @param server a node with a certain disk
     * @return whether its vote counts
     */
    public boolean isVoter(Server server) {
        return has(voters, server) || has(outgoing, server);
    }

    /**
     * Returns whether a server of this node votes, before or after a change that is under way.
     *
     * @param node the node's name
     * @return whether it votes, with whichever disk
     */
    public boolean isVoter(NodeId node) {
        return names(voters, node) || names(outgoing, node);
    }

    private static boolean has(List<Server> members, Server server) {
        for (Server member : members) {
            if (member.is(server)) {
                return true;
            }
        }
        return false;
    }

    private static boolean names(List<Server> servers, NodeId node) {
        for (Server server : servers) {
            if (server.id().equals(node)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether this server is a member: a voter or a learner.
     *
     * @param server a node with a certain disk
     * @return whether it gets the log
     */
    public boolean lists(Server server) {
        return isVoter(server) || has(learners, server);
    }

    /**
     * Returns whether a server of this node is a member: a voter or a learner.
     *
     * @param node the node's name
     * @return whether it gets the log, with whichever disk
     */
    public boolean contains(NodeId node) {
        return isVoter(node) || names(learners, node);
    }

    /** {@return all nodes that get the log, each once, in order} */
    public List<NodeId> members() {
        TreeSet<NodeId> ids = new TreeSet<>();
        for (List<Server> list : List.of(voters, outgoing, learners)) {
            list.forEach(server -> ids.add(server.id()));
        }
        return List.copyOf(ids);
    }

    /** {@return the nodes that vote, before or after a change that is under way, in order} */
    public List<NodeId> votingNodes() {
        TreeSet<NodeId> ids = new TreeSet<>();
        voters.forEach(server -> ids.add(server.id()));
        outgoing.forEach(server -> ids.add(server.id()));
        return List.copyOf(ids);
    }

    /** {@return where the members listen; the address is empty for a member whose address isn't known} */
    public Map<NodeId, String> memberAddresses() {
        TreeMap<NodeId, String> known = new TreeMap<>();
        members().forEach(id -> known.put(id, addresses.getOrDefault(id, "")));
        return known;
    }

    /**
     * The highest value that a majority of the voters has reached (in a joint configuration, a majority of each half), given each voter's
     * own. Values are compared as numbers. Without voters it is {@link Long#MIN_VALUE}.
     *
     * <p>O(n²) for a handful of voters, without a list that must be kept in order: a progress list that lost its order has committed
     * without a quorum elsewhere (openraft 1802).
     *
     * @param value a voter's own value, such as the last index that it has on its disk
     * @return the value that counts as agreed
     */
    public long agreed(ToLongFunction<Server> value) {
        // planted: raft-18
        long agreed = agreed(voters, value);
        // planted: own-04
        return isJoint() ? Math.min(agreed, agreed(outgoing, value)) : agreed;
    }

    private static long agreed(List<Server> half, ToLongFunction<Server> value) {
        int n = half.size();
        if (n == 0) {
            return Long.MIN_VALUE;
        }
        long[] values = new long[n];
        for (int i = 0; i < n; i++) {
            long v = value.applyAsLong(half.get(i));
            int at = i;
            while (at > 0 && values[at - 1] < v) {
                values[at] = values[at - 1];
                at--;
            }
            values[at] = v;
        }
        return values[majority(n) - 1];
    }

    /**
     * Returns how many of n voters are a majority: any two majorities share a voter.
     *
     * @param n the number of voters, from 1
     * @return more than half of them
     */
    public static int majority(int n) {
        // planted: raft-03
        return n / 2 + 1;
    }

    /** Returns how many more of the live voters may fail, whichever they are, before a majority is lost. */
    int tolerableFailures(Predicate<NodeId> isLive) {
        int spare = spare(voters, isLive);
        return Math.max(0, isJoint() ? Math.min(spare, spare(outgoing, isLive)) : spare);
    }

    private int spare(List<Server> half, Predicate<NodeId> isLive) {
        long live = half.stream()
                .filter(voter -> isLive.test(voter.id()) && !hasLostDisk(voter))
                .count();
        return (int) live - majority(half.size());
    }

    /** Whether a voter's node runs with another disk, whose votes don't count for this one. */
    private boolean hasLostDisk(Server voter) {
        return Stream.concat(learners.stream(), voters.stream())
                .anyMatch(other -> other.id().equals(voter.id()) && other.identity() > voter.identity());
    }

    /**
     * Returns whether these votes decide an election. Servers that aren't voters don't count.
     *
     * @param granted the servers that voted for the candidate
     * @param denied the servers that voted against it
     * @return the outcome so far; in a joint configuration both halves must be won
     */
    public Outcome tally(Set<Server> granted, Set<Server> denied) {
        Outcome incoming = tally(voters, granted, denied);
        // planted: own-05
        if (!isJoint() || incoming == Outcome.LOST) {
            return incoming;
        }
        Outcome old = tally(outgoing, granted, denied);
        return old == Outcome.WON ? incoming : old;
    }

    private static Outcome tally(List<Server> half, Set<Server> granted, Set<Server> denied) {
        int yes = 0;
        int no = 0;
        for (Server voter : half) {
            if (granted.stream().anyMatch(voter::is)) {
                yes++;
            } else if (denied.stream().anyMatch(voter::is)) {
                no++;
            }
        }
        int needed = majority(half.size());
        if (yes >= needed) {
            return Outcome.WON;
        }
        return half.size() - no < needed ? Outcome.LOST : Outcome.PENDING;
    }

    /** {@return the joint configuration that leads to the wanted voters} */
    public Configuration joint() {
        List<Server> still = new ArrayList<>(learners);
        still.removeAll(target);
        return new Configuration(target, voters, still, List.of(), addresses, cluster, settings, timeouts);
    }

    /**
     * {@return the configuration that follows a joint one: without the old voters, and without the addresses of
     * nodes that left the group}
     */
    public Configuration left() {
        return new Configuration(voters, List.of(), learners, List.of(), addresses, cluster, settings, timeouts)
                .withoutStrangers();
    }

    /** {@return the same configuration without the addresses of nodes that aren't members} */
    public Configuration withoutStrangers() {
        TreeMap<NodeId, String> known = new TreeMap<>(addresses);
        Set<NodeId> ids = new TreeSet<>(members());
        target.forEach(server -> ids.add(server.id()));
        known.keySet().retainAll(ids);
        return new Configuration(voters, outgoing, learners, target, known, cluster, settings, timeouts);
    }
}
