package io.sinkron.examples.migrate;

import io.sinkron.NodeId;
import io.sinkron.cluster.Configuration;
import io.sinkron.cluster.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The old cluster, as described by the newest log among its data directories.
 *
 * <p>The newest log among a majority of the voters contains every committed entry, because its node could win an
 * election (Ongaro 2014, section 3.6.1). All entries of that log are applied, as they would be if that node became the
 * leader. That is safe for uncommitted entries too, because their callers were told that the outcome is unknown.
 *
 * @param disks a summary of each given directory
 * @param newest the node whose log was replayed
 * @param state the old replicated state after that log's last entry
 * @param voters the voters; if a membership change was in progress, the new ones
 * @param learners the other members
 * @param addresses where the members listen
 */
@NullMarked
record OldCluster(
        SortedMap<NodeId, Disk> disks,
        NodeId newest,
        OldValue state,
        List<NodeId> voters,
        List<NodeId> learners,
        SortedMap<NodeId, String> addresses) {
    /**
     * How far a directory's start number (its <i>incarnation</i>) may be ahead of the last one that the log has for its
     * node. Start numbers begin at the time of the first start in milliseconds, and grow by one per start. No node
     * restarts this many times without rejoining the cluster, so a larger gap means that the directory belongs to
     * another node.
     */
    private static final long MOST_UNSEEN_STARTS = 100_000;

    /** A summary of one data directory. {@link OldLog} explains the components. */
    record Disk(long incarnation, long identity, long lastIndex, long lastTerm) {}

    /**
     * Reads the directories, and rejects them unless they cover a majority of one cluster's voters. At most two logs
     * are in memory at a time.
     */
    static OldCluster read(OldRelease release, MigrationPlan plan) throws IOException {
        SortedMap<NodeId, Disk> disks = new TreeMap<>();
        Map.Entry<NodeId, OldLog> newest = null;
        for (Map.Entry<NodeId, Path> directory : plan.directories().entrySet()) {
            NodeId node = directory.getKey();
            OldLog log = release.read(directory.getValue());
            disks.put(node, new Disk(log.incarnation(), log.identity(), log.lastIndex(), log.lastTerm()));
            if (newest != null && log.contradicts(newest.getValue())) {
                throw new MigrationException("the directories of " + newest.getKey() + " and " + node
                        + " are from different clusters; give only those of one cluster");
            }
            if (newest == null || OldLog.NEWEST_LAST.compare(log, newest.getValue()) > 0) {
                newest = Map.entry(node, log);
            }
        }
        OldLog log = Objects.requireNonNull(newest).getValue();
        if (log.lastIndex() == 0) {
            throw new MigrationException("the logs of " + disks.keySet() + " are empty: there is nothing to migrate");
        }
        OldValue state = release.replay(log, plan.lockLimits());
        Map<NodeId, Long> seen = new TreeMap<>();
        for (OldValue known : state.call("view").call("snapshot").list("known")) {
            seen.put(known.node("node"), known.number("incarnation"));
        }
        Configuration members =
                release.membership(log).map(old -> convert(old, plan.peers())).orElseGet(() -> founders(plan, seen));
        checkOwners(disks, members, seen);
        checkMajority(disks, members.voters());
        checkMajority(disks, members.outgoing());
        List<NodeId> voters = members.voters().stream().map(Server::id).toList();
        List<NodeId> learners = members.learners().stream()
                .map(Server::id)
                .filter(node -> !voters.contains(node))
                .toList();
        return new OldCluster(disks, newest.getKey(), state, voters, learners, members.addresses());
    }

    private static Configuration founders(MigrationPlan plan, Map<NodeId, Long> seen) {
        if (!plan.peers().keySet().containsAll(seen.keySet())) {
            throw new MigrationException("--peers names " + plan.peers().keySet() + ", and the old cluster had "
                    + seen.keySet() + ": give the --peers of the old servers");
        }
        return Configuration.founding(plan.peers().keySet(), plan.peers());
    }

    private static Configuration convert(OldValue old, Map<NodeId, String> peers) {
        SortedMap<NodeId, String> addresses = new TreeMap<>();
        ((Map<?, ?>) old.call("addresses").value())
                .forEach((node, address) ->
                        addresses.put(NodeId.of(new OldValue(node).text("value")), (String) address));
        addresses.putAll(peers);
        Configuration none = Configuration.EMPTY;
        return new Configuration(
                servers(old, "voters"),
                servers(old, "outgoing"),
                servers(old, "learners"),
                List.of(),
                addresses,
                none.cluster(),
                none.settings(),
                none.timeouts());
    }

    private static List<Server> servers(OldValue membership, String component) {
        return membership.list(component).stream()
                .map(server -> new Server(server.node("id"), server.number("identity")))
                .toList();
    }

    /**
     * Checks that each directory belongs to the node for which it was given. An old directory doesn't record its node's
     * name, so its start number is compared with the last one that the log has for that node.
     */
    private static void checkOwners(Map<NodeId, Disk> disks, Configuration members, Map<NodeId, Long> seen) {
        Map<Long, NodeId> byStart = new HashMap<>();
        disks.forEach((node, disk) -> {
            if (!members.contains(node)) {
                throw new MigrationException(
                        node + " is not among the old cluster's members " + members.members() + ": leave it out");
            }
            long unseen = disk.incarnation - seen.getOrDefault(node, disk.incarnation);
            if (unseen < 0 || (unseen > MOST_UNSEEN_STARTS && members.lists(new Server(node, disk.identity)))) {
                throw new MigrationException("the directory given for " + node + " is not the one that " + node
                        + " last ran with: it is an earlier copy, or another node's");
            }
            NodeId twin = byStart.put(disk.incarnation, node);
            if (twin != null && !Objects.equals(seen.get(twin), seen.get(node))) {
                throw new MigrationException(
                        "the directories given for " + twin + " and " + node + " are copies of the same one");
            }
        });
    }

    /**
     * Checks that the directories cover a majority of the voters. A directory that was emptied or repaired doesn't
     * count, because it may have lost committed entries.
     */
    private static void checkMajority(Map<NodeId, Disk> disks, List<Server> voters) {
        List<NodeId> missing = voters.stream()
                .filter(voter -> Optional.ofNullable(disks.get(voter.id()))
                        .filter(disk -> disk.identity == voter.identity())
                        .isEmpty())
                .map(Server::id)
                .toList();
        int present = voters.size() - missing.size();
        if (!voters.isEmpty() && present < Configuration.majority(voters.size())) {
            throw new MigrationException("the given directories cover only " + present + " of " + voters.size()
                    + " voters, and only a majority is sure to have all acknowledged data: add those of " + missing
                    + ". An emptied or repaired directory doesn't count");
        }
    }

    /** Returns the highest incarnation (the number of a node's start) that the log records for any node. */
    long lastIncarnation() {
        return Stream.concat(
                        state.call("view").call("snapshot").list("known").stream(),
                        state.call("answers").list("snapshot").stream())
                .mapToLong(start -> start.number("incarnation"))
                .max()
                .orElse(0);
    }

    /** Returns the epoch, which is the number of the cluster's newest view of its members. */
    long epoch() {
        return state.call("view").call("current").number("epoch");
    }
}
