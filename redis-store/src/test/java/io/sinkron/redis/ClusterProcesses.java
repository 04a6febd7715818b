package io.sinkron.redis;

import io.lettuce.core.cluster.SlotHash;
import io.sinkron.FreePorts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Assumptions;

/** A Redis Cluster of three primaries, of the Redis that is installed on this machine. */
final class ClusterProcesses implements AutoCloseable {
    private static final int NODES = 3;

    private final List<RedisProcess> nodes = new ArrayList<>();
    private final List<String> ids = new ArrayList<>();

    /** Skips the test where no redis-server is on the path. */
    ClusterProcesses() throws IOException {
        String binary = RedisProcess.installed().orElse("");
        Assumptions.assumeFalse(binary.isEmpty(), "a Redis Cluster needs redis-server 7 on the path");
        String[] buses = new String[NODES];
        for (int i = 0; i < NODES; i++) {
            buses[i] = Integer.toString(FreePorts.next());
            nodes.add(RedisProcess.startBinary(
                    binary, "cluster-enabled", "yes", "cluster-port", buses[i], "cluster-node-timeout", "2000"));
            ids.add(nodes.get(i).command("CLUSTER", "MYID").split("\r\n")[1]);
            nodes.get(i).command("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(i + 1));
            int from = SlotHash.SLOT_COUNT * i / NODES;
            int to = SlotHash.SLOT_COUNT * (i + 1) / NODES - 1;
            nodes.get(i).command("CLUSTER", "ADDSLOTSRANGE", Integer.toString(from), Integer.toString(to));
        }
        for (int i = 1; i < NODES; i++) {
            nodes.get(0).command("CLUSTER", "MEET", "127.0.0.1", nodes.get(i).port(), buses[i]);
        }
        for (RedisProcess node : nodes) {
            node.awaitReply("cluster_state:ok", "CLUSTER", "INFO");
            node.awaitReply("cluster_known_nodes:" + NODES, "CLUSTER", "INFO");
        }
        awaitSameEpoch();
    }

    /** Gives each primary a replica: that of node {@code i} is node {@code i + 3}. */
    void addReplicas() throws IOException {
        for (int i = 0; i < NODES; i++) {
            String bus = Integer.toString(FreePorts.next());
            RedisProcess replica = RedisProcess.startBinary(
                    RedisProcess.required(),
                    "cluster-enabled",
                    "yes",
                    "cluster-port",
                    bus,
                    "cluster-node-timeout",
                    "2000");
            nodes.add(replica);
            for (int primary = 0; primary < NODES; primary++) {
                nodes.get(primary).command("CLUSTER", "MEET", "127.0.0.1", replica.port(), bus);
            }
        }
        for (int i = 0; i < NODES; i++) {
            nodes.get(NODES + i).awaitReply("+OK", "CLUSTER", "REPLICATE", ids.get(i));
        }
        for (int i = 0; i < NODES; i++) {
            nodes.get(NODES + i).awaitPrimary();
            for (RedisProcess node : nodes) {
                node.awaitReply("slave " + ids.get(i), "CLUSTER", "NODES");
                node.awaitReply("cluster_state:ok", "CLUSTER", "INFO");
            }
        }
    }

    /** Makes a replica the primary, as for maintenance, and waits until the former primary follows it. */
    void failOver(int from, int to) {
        nodes.get(to).command("CLUSTER", "FAILOVER");
        nodes.get(to).awaitReply("role:master", "INFO", "replication");
        nodes.get(from).awaitPrimary();
        String id = nodes.get(to).command("CLUSTER", "MYID").split("\r\n")[1];
        nodes.forEach(node -> node.awaitReply("slave " + id, "CLUSTER", "NODES"));
    }

    List<RedisProcess> nodes() {
        return List.copyOf(nodes);
    }

    String uri() {
        return "redis://127.0.0.1:" + nodes.get(0).port() + ",127.0.0.1:"
                + nodes.get(1).port();
    }

    RedisProcess node(int index) {
        return nodes.get(index);
    }

    /** Which node serves the key. */
    int nodeOf(String key) {
        int slot = SlotHash.getSlot(key);
        for (int i = 0; i < NODES; i++) {
            if (!nodes.get(i)
                    .command("CLUSTER", "COUNTKEYSINSLOT", Integer.toString(slot))
                    .equals(":0\r\n")) {
                return i;
            }
        }
        return slot * NODES / SlotHash.SLOT_COUNT;
    }

    /** Moves the key's slot to the next node, as {@code redis-cli --cluster reshard} does it: with all its keys, one after the other. */
    void move(String key) {
        Move move = new Move(key);
        while (move.moveKey()) {
            LockSupport.parkNanos(
                    TimeUnit.MILLISECONDS.toNanos(3)); // so that calls meet a slot of which a part has moved
        }
        move.end();
    }

    /** A slot on its way to the next node. */
    final class Move {
        private final String slot;
        private final int to;
        private final RedisProcess source;
        private final RedisProcess target;

        /** Begins with none of the slot's keys moved. */
        Move(String key) {
            int from = nodeOf(key);
            slot = Integer.toString(SlotHash.getSlot(key));
            to = (from + 1) % NODES;
            source = nodes.get(from);
            target = nodes.get(to);
            target.command("CLUSTER", "SETSLOT", slot, "IMPORTING", ids.get(from));
            source.command("CLUSTER", "SETSLOT", slot, "MIGRATING", ids.get(to));
        }

        /** Returns the keys that haven't moved yet, sorted. Their names must have no line breaks. */
        List<String> keys() {
            return Arrays.stream(source.command("CLUSTER", "GETKEYSINSLOT", slot, "500")
                            .split("\r\n"))
                    .filter(line -> !line.startsWith("*") && !line.startsWith("$"))
                    .sorted()
                    .toList();
        }

        /** Moves the next key; whether there was one. */
        boolean moveKey() {
            List<String> keys = keys();
            if (!keys.isEmpty()) {
                moveKey(keys.get(0));
            }
            return !keys.isEmpty();
        }

        void moveKey(String key) {
            String moved = source.command("MIGRATE", "127.0.0.1", target.port(), key, "0", "5000");
            if (!moved.startsWith("+")) {
                throw new IllegalStateException(key + " was not moved: " + moved);
            }
        }

        /** Tells all nodes who has the slot. */
        void end() {
            for (RedisProcess node : List.of(target, source, nodes.get((to + 1) % NODES))) {
                node.command("CLUSTER", "SETSLOT", slot, "NODE", ids.get(to));
            }
            awaitSameEpoch();
        }
    }

    /** Or the next owner of the slot may take an epoch that is in use, and the nodes quarrel about it. */
    private void awaitSameEpoch() {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (nodes.stream().map(ClusterProcesses::epoch).distinct().count() > 1) {
            if (System.nanoTime() > end) {
                throw new IllegalStateException("the nodes don't agree on an epoch");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
        }
    }

    private static String epoch(RedisProcess node) {
        return node.command("CLUSTER", "INFO")
                .lines()
                .filter(line -> line.startsWith("cluster_current_epoch"))
                .findFirst()
                .orElseThrow();
    }

    @Override
    public void close() {
        nodes.forEach(RedisProcess::close);
    }
}
